/**
 * Reads lists.txt. A line that begins with `=` prepares the data for the calls on the lines below it, and `&&` joins
 * several commands in either.
 *
 *   (m# value)  these words for each item of the list    #                the item's number
 *   * COMMAND   this command for each item               % <more> <twice> their count, one more, and twice as many
 */
import { readFileSync } from 'node:fs';
import type { Word } from '../support/resp-client.ts';
import { fillers, idOf } from './example-calls.ts';
import { small } from './values.ts';

export interface ListCall {
  readonly text: string;
  readonly preparation: string;
  /** The rows of the call's commands. */
  readonly ids: readonly number[];
}

/** Returns the number by which a call names item `i` of `count`. The preparation makes those below `count`. */
export type Naming = (i: number, count: number) => number;

const coprime = 7919;
const idsOf = (text: string): number[] => text.split(' && ').map((command) => idOf(command.replace(/^\* /, '')));

export const namings = {
  existing: (i) => i,
  missing: (i, count) => count + ((i * coprime) % count),
  repeated: () => 0,
} as const satisfies Record<string, Naming>;

export const listCalls: readonly ListCall[] = readFileSync(new URL('lists.txt', import.meta.url), 'utf8')
  .split(/^=/m)
  .slice(1)
  .flatMap((block) => {
    const [preparation, ...lines] = block.split('\n').map((line) => line.trim());
    const calls = lines.filter((line) => line !== '' && !line.startsWith('#'));
    return calls.map((text) => ({ text, preparation: preparation!, ids: idsOf(text) }));
  });

/** Returns the commands that a call or preparation stands for. */
export function listCommands(text: string, count: number, naming: Naming = namings.existing): Word[][] {
  const forEach = (words: string): string[] =>
    Array.from({ length: count }, (_, i) => words.replaceAll('#', String(naming(i, count))));
  return text
    .replaceAll('%', String(count))
    .replaceAll('<more>', String(count + 1))
    .replaceAll('<twice>', String(count * 2))
    .split(' && ')
    .filter((command) => command !== '')
    .flatMap((command) => (command.startsWith('* ') ? forEach(command.slice(2)) : [command]))
    .map((command) => command.replaceAll(/ \((.*?)\)/g, (_, words: string) => ` ${forEach(words).join(' ')}`))
    .map((command) => command.split(' ').map((word) => (word[0] === '<' ? fillers[word.slice(1, -1)]!(small) : word)));
}
