/**
 * What the reference says of each of its commands in COMMAND, as text: a line a command, with its name and then its arity, flags,
 * categories, tips and keys. `node test/agreement/commands/server/command-rows.ts` records it anew.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { connect, startReference } from '../../../support/start-server.ts';
import type { Reply } from '../../../support/resp-reply.ts';

const FILE = new URL('command-rows.txt', import.meta.url).pathname;
/** What a description holds, in its order. Where the keys are is said twice, and the second form says more. */
const partNames = ['name', 'arity', 'flags', 'first', 'last', 'step', 'categories', 'tips', 'keys'] as const;
const [subcommandsAt, left] = [9, new Set(['first', 'last', 'step'])];

/** Returns the recorded lines by the names of their commands. */
export function readCommandRows(): Map<string, string> {
  return new Map(readFileSync(FILE, 'utf8').trimEnd().split('\n').map((line) => [line.slice(0, line.indexOf(' ')), line]));
}

/** Returns the lines about commands and their subcommands, as COMMAND describes them. */
export function commandLines(described: readonly Reply[]): string[] {
  return described.flatMap((one) => {
    const parts = one as Reply[];
    return [lineOf(parts), ...commandLines((parts[subcommandsAt] as Reply[] | undefined) ?? [])];
  });
}

export async function askCommandRows(): Promise<string[]> {
  const server = await startReference();
  const client = await connect(server);
  const lines = commandLines((await client.call('COMMAND')) as Reply[]).toSorted();
  client.close();
  await server.stop();
  return lines;
}

function lineOf(parts: readonly Reply[]): string {
  const [name, ...rest] = partNames.flatMap((part, i) => (left.has(part) ? [] : [i === 0 ? String(parts[0]) : `${part}=${textOf(parts[i]!)}`]));
  return [name, ...rest].join(' ');
}

/** Sets come in any order, and notes on keys are free text. */
function textOf(reply: Reply): string {
  if (!Array.isArray(reply)) return String(reply);
  const notesAt = reply.indexOf('notes');
  const kept = notesAt < 0 ? reply : reply.toSpliced(notesAt, 2);
  const texts = kept.map(textOf);
  return `[${(kept.every((one) => typeof one === 'string') ? texts.toSorted() : texts).join(' ')}]`;
}

if (import.meta.main) writeFileSync(FILE, `${(await askCommandRows()).join('\n')}\n`);
