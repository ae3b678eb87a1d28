/**
 * Judges the error replies to commands that another server has executed: those of a primary's stream, and of an AOF of
 * Redis or Valkey. Any error that is not listed here means that a write is missing, as when an option is not known.
 */

/** Servers pass on scripts and commands of modules as they came, also if a part of them has failed. */
const partialFailure = /TSDB: |filter is full|^Maximum expansions|user_script|script: /i;
const notUnderstood = /unknown|syntax error|wrong number of arg|wrong param/i;
const otherData = /^(?:WRONGTYPE|BUSYKEY|BUSYGROUP|NOGROUP) |no such key|index out of range|equal or smaller|overflow/;
/** A value gives these errors, and so does an option in the place of a number. */
const noNumber = /is not (?:an integer|a valid float|a float)/;

/** Whether the command has had the same error on the other server. */
export function hasFailedThereToo(reply: string): boolean {
  return partialFailure.test(reply) && !notUnderstood.test(reply);
}

/** Whether the command was understood, and does not fit the data. `name` is the command's, if it is known. */
export function isCausedByData(reply: string, name?: string): boolean {
  return otherData.test(reply) || (noNumber.test(reply) && (name === undefined || /incr|decr/i.test(name)));
}

/** Whether a link has ended because the primary's stream or data set uses a database that this server does not have. */
export function lacksDatabase({ message }: Error): boolean {
  return / database \d+, and there (?:is|are) only /.test(message);
}

const namedBytesMax = 64 * 1024;
const namesMax = 5;

/** Ends a link to a primary. `piece` is the part of the stream in which a command has failed. */
export class UnappliedError extends Error {
  override readonly name = 'UnappliedError';

  constructor(reply: string, piece: Uint8Array) {
    super(`this server cannot apply ${commandsIn(piece)} (${reply}), so only a full sync can give it the same data`);
  }
}

/** Replies do not tell which command they are for, so all of a small piece are named. */
function commandsIn(piece: Uint8Array): string {
  const text = piece.length > namedBytesMax ? '' : Buffer.from(piece).toString('latin1');
  const all = Array.from(text.matchAll(/^\*\d+\r\n\$\d+\r\n([\w.]{1,32})\r$/gm), ([, name]) => name!.toUpperCase());
  const names = [...new Set(all)].filter((name) => !['SELECT', 'MULTI', 'EXEC', 'PING'].includes(name));
  return names.length === 0 || names.length > namesMax ? 'one of its commands' : `its command ${names.join(' or ')}`;
}
