/** Has the operator confirm a dangerous step on standard input. */
import { createInterface } from 'node:readline';
import type { Terminal } from './terminal.ts';
import { CommandError } from './usage.ts';

/** Throws CommandError unless the answer is yes. */
export async function askForYes(question: string, { complain }: Pick<Terminal, 'complain'>): Promise<void> {
  complain(`${question} Type yes to go on.`);
  const lines = createInterface({ input: process.stdin });
  const { value: answer = '' } = (await lines[Symbol.asyncIterator]().next()) as { value?: string };
  lines.close();
  if (!/^y(?:es)?$/i.test(answer.trim())) throw new CommandError('nothing was changed: answer yes, or add --yes');
}
