/** `tessera check`, `tessera import` and `tessera compare`, with which data moves in from other servers. move-usage.ts has the exit codes. */
import { processTerminal, type Terminal } from '../terminal.ts';
import { failureText, UsageError } from '../usage.ts';
import { check } from './check.ts';
import { compare } from './compare.ts';
import { Import } from './import.ts';
import { type MoveAction, parseCheckArguments, parseCompareArguments, parseImportArguments } from './move-arguments.ts';
import { moveUsage } from './move-usage.ts';
import { StartOver } from './side.ts';

/** Each resolves with whether all is well. */
const actions: Readonly<Record<MoveAction, (argv: readonly string[], terminal: Terminal) => Promise<boolean>>> = {
  check: (argv, terminal) => check(parseCheckArguments(argv, process.env), terminal),
  import: (argv, terminal) => new Import(parseImportArguments(argv, process.env), terminal).run(),
  compare: (argv, terminal) => compare(parseCompareArguments(argv, process.env), terminal),
};

/** Runs the command. `argv` has the words after its name. */
export async function runMoveCommand(action: MoveAction, argv: readonly string[]): Promise<void> {
  const terminal = processTerminal();
  if (argv.includes('-h') || argv.includes('--help')) return terminal.say(moveUsage[action]);
  try {
    process.exitCode = (await actions[action](argv, terminal)) ? 0 : 1;
  } catch (error) {
    const isUsage = error instanceof UsageError;
    const text = error instanceof StartOver ? `${error.message}: run it again` : failureText(error);
    process.exitCode = isUsage ? 2 : action === 'compare' ? 3 : 1;
    if (argv.includes('--json')) terminal.say(JSON.stringify({ isOk: false, error: text }));
    terminal.complain(`tessera ${action}: ${text}${isUsage ? `\n"tessera ${action} --help" tells how.` : ''}`);
  }
  return undefined;
}
