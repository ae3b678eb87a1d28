/** How handlers find the vector sets of a keyspace. */
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { typeNamed } from '../family-code.ts';
import type { VectorSets } from './store/vector-sets.ts';

export const vectorSetType = typeNamed('vectorset');

export function vectorSetsOf(keyspace: Keyspace): VectorSets {
  return keyspace.kindOfType(vectorSetType) as VectorSets;
}
