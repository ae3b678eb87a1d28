/** The commands that a Redis or Valkey replica must have, by what it has told in its greeting. */
import { rows, topLevelCount } from '../../commands/table/table.ts';
import type { Replica } from './replica.ts';

const ofFieldExpiry = ['HEXPIRE', 'HEXPIREAT', 'HPEXPIRE', 'HPEXPIREAT', 'HPERSIST', 'HGETEX', 'HSETEX'];
/** A replica has to be of Redis 7.0 or newer, as each Valkey is. Modules have versions of their own. */
const ofRedis7 = rows
  .slice(0, topLevelCount)
  .filter(({ name, text }) => text.since === '7.0.0' && !name.includes('.'))
  .map(({ name }) => name.toUpperCase());
const ofRedis8 = [...ofFieldExpiry, 'HGETDEL'];
/** The writes that came with each version of Valkey. */
const ofValkey = [
  ['9.0', [...ofFieldExpiry, 'DELIFEQ']],
  ['9.1', ['HGETDEL', 'MSETEX']],
  ['9.2', ['XDELEX', 'XACKDEL', 'PHSET', 'PHMSET', 'PHDEL', 'PHPATHDEL']],
] as const;

export function toldCommands({ isRedis8, valkeyVersion }: Pick<Replica, 'isRedis8' | 'valkeyVersion'>): string[] {
  const isAtLeast = (version: string): boolean => numberOf(valkeyVersion) >= numberOf(version);
  return [
    ...ofRedis7,
    ...(isRedis8 ? ofRedis8 : []),
    ...ofValkey.flatMap(([version, commands]) => (isAtLeast(version) ? commands : [])),
  ];
}

/** Returns NaN for a text that is no version. */
function numberOf(version: string): number {
  const [major, minor] = version.split('.');
  return Number(major) * 1000 + Number(minor);
}
