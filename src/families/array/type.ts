/** How handlers find the arrays of a keyspace. */
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { eventNamed, typeNamed } from '../family-code.ts';
import type { Arrays } from './arrays.ts';

export const arrayType = typeNamed('array');

export const events = {
  ardel: eventNamed('ardel'),
  ardelrange: eventNamed('ardelrange'),
  arinsert: eventNamed('arinsert'),
  armset: eventNamed('armset'),
  arring: eventNamed('arring'),
  arseek: eventNamed('arseek'),
  arset: eventNamed('arset'),
};

export function arraysOf(keyspace: Keyspace): Arrays {
  return keyspace.kindOfType(arrayType) as Arrays;
}
