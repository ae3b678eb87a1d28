/** A request is what a server has to execute whole or refuse whole: a command, a transaction or a script. */
import { splitElements } from '../../support/resp-reply.ts';
import { describeCommand } from '../episode.ts';
import type { Command } from '../grammar.ts';

export interface Request {
  /** A `flagged script` begins with `#!lua`, so it is admitted before it runs. */
  readonly form: 'command' | 'transaction' | 'script' | 'flagged script';
  readonly commands: readonly Command[];
  /** The keys that a transaction watches, or that a script declares. */
  readonly keys?: readonly string[];
  /** The most plain memory that it adds. */
  readonly growthBytes: number;
  /** Whether what it adds does not shrink. */
  readonly isNoise?: boolean;
  /** Whether it needs so much at once that the limit of the process may refuse it at any time. */
  readonly isLarge?: boolean;
}

/** Executes the commands in ARGV, each behind its number of words. It returns their replies, up to the first OOM. */
const script = `
local replies, at = {}, 1
while at <= #ARGV do
  local reply = redis.pcall(unpack(ARGV, at + 1, at + ARGV[at]))
  replies[#replies + 1] = reply
  if type(reply) == 'table' and reply.err and reply.err:find('^OOM') then break end
  at = at + ARGV[at] + 1
end
return replies`;

/** Returns what is sent. The last of these commands gets the reply that counts. */
export function commandsOf({ form, commands, keys = [] }: Request): readonly Command[] {
  if (form === 'command') return commands;
  if (form === 'transaction')
    return [...(keys.length > 0 ? [['WATCH', ...keys]] : []), ['MULTI'], ...commands, ['EXEC']];
  const words = commands.flatMap((command) => [String(command.length), ...command]);
  return [['EVAL', form === 'script' ? script : `#!lua${script}`, String(keys.length), ...keys, ...words]];
}

/** Returns the replies to the request's own commands, or undefined if one error stands for all. */
export function partsOf({ form }: Request, replies: readonly Buffer[]): readonly Buffer[] | undefined {
  return form === 'command' ? replies : splitElements(replies.at(-1)!)?.elements;
}

export function isError(reply: Buffer): boolean {
  return reply.toString('latin1', 0, 1) === '-';
}

export function isOom(reply: Buffer): boolean {
  return isError(reply) && reply.includes('OOM ');
}

export function describeRequest({ form, commands }: Request): string {
  const shown = commands.slice(0, 6).map(abridge).join('; ');
  return form === 'command' ? shown : `a ${form} of ${commands.length} commands (${shown})`;
}

export function abridge(command: Command): string {
  return describeCommand(command.slice(0, 6).map((word) => word.slice(0, 20)));
}
