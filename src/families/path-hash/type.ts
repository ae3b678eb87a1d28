/** How handlers find the path hashes of a keyspace. */
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { eventNamed, typeNamed } from '../family-code.ts';
import type { PathHashes } from './path-hashes.ts';

export const pathHashType = typeNamed('pathhash');

export const events = {
  phdel: eventNamed('phdel'),
  phmset: eventNamed('phmset'),
  phpathdel: eventNamed('phpathdel'),
  phset: eventNamed('phset'),
};

export function pathHashesOf(keyspace: Keyspace): PathHashes {
  return keyspace.kindOfType(pathHashType) as PathHashes;
}
