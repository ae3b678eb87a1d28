/** Runs a command such as `tessera cluster`, and turns its outcome into the exit code and a message. */
import { processTerminal } from './terminal.ts';
import type { Terminal } from './terminal.ts';
import { failureText, UsageError } from './usage.ts';

/** `run` resolves with whether all is well. */
export async function runCommand(kind: string, argv: readonly string[], run: (terminal: Terminal) => Promise<boolean>): Promise<void> {
  const terminal = processTerminal();
  try {
    process.exitCode = (await run(terminal)) ? 0 : 1;
  } catch (error) {
    const isUsage = error instanceof UsageError;
    process.exitCode = isUsage ? 2 : 1;
    if (argv.includes('--json')) terminal.say(JSON.stringify({ isOk: false, error: failureText(error) }));
    terminal.complain(`tessera ${kind}: ${failureText(error)}${isUsage ? `\n"tessera ${kind} --help" tells how.` : ''}`);
  }
}
