/** A Sentinel answers INFO like a server without keys, but is never the one that a command is meant for. */
import { type Fields, rowsNamed } from '../health/info-fields.ts';
import { CommandError } from './usage.ts';

/** Throws CommandError with the primaries to ask instead, if `info` is that of a Sentinel. */
export function refuseSentinel(name: string, info: Fields): void {
  if (!info.has('sentinel_masters')) return;
  const watched = rowsNamed(info, /^master\d+$/).map((row) => `${row.get('address')} (${row.get('name')})`).join(', ');
  throw new CommandError(`${name} is a Sentinel; name a primary that it watches: ${watched || 'it has none'}`);
}
