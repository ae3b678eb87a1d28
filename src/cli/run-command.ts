/** Runs a command of the table, and turns its outcome into the exit code and a message. */
import { existsSync } from 'node:fs';
import { suggestion } from '../config/nearest-name.ts';
import { commands, sections } from './commands.ts';
import { commandHelp, familyHelp, programHelp } from './line/help.ts';
import { asksForHelp, findCommand, parseRequest } from './line/parse.ts';
import { processTerminal, type Terminal } from './terminal.ts';
import { failureText, UsageError } from './usage.ts';

/** `argv` has the words after `tessera`. Resolves with the exit code, or undefined if the words are for a server. */
export async function runCommand(argv: readonly string[], terminal = processTerminal()): Promise<number | undefined> {
  // A server's configuration file may have this name.
  if (argv[0] === 'help' && !existsSync('help')) {
    const topic = commands.some(({ name }) => name.split(' ')[0] === argv[1]) ? argv.slice(1, 3) : [];
    return await runCommand([...topic.filter((word) => !word.startsWith('-')), '--help'], terminal);
  }
  const invocation = findCommand(commands, argv);
  if (invocation === undefined) return explain(argv, terminal);
  const { command, words } = invocation;
  // Elsewhere `help` could be the name of a host or a directory.
  if (asksForHelp(words, command) || ('ARCHIVE' in command.arguments && words[0] === 'help')) {
    terminal.say(commandHelp(command));
    return 0;
  }
  try {
    return (await command.run(parseRequest(invocation, process.env), terminal)) === false ? 1 : 0;
  } catch (error) {
    reportFailure(command.name, error, argv, terminal);
    return error instanceof UsageError ? 2 : (command.failureCode ?? 1);
  }
}

/** Answers a command line that names no command. */
function explain(argv: readonly string[], terminal: Terminal): number | undefined {
  const [first = '', second = '-'] = argv;
  const family = commands.filter(({ name }) => name.startsWith(`${first} `));
  if (family.length > 0 && (asksForHelp(argv) || second === 'help')) {
    terminal.say(familyHelp(first, family));
    return 0;
  }
  if (family.length > 0) {
    const actions = family.map(({ name }) => name.split(' ')[1]!);
    const reason = second.startsWith('-')
      ? 'what to do is missing'
      : `there is no '${second}'${suggestion(second, actions)}`;
    reportFailure(first, new UsageError(reason), argv, terminal);
    return 2;
  }
  if (first.startsWith('-') && asksForHelp(argv)) {
    terminal.say(programHelp(sections));
    return 0;
  }
  if (first.startsWith('-')) {
    terminal.complain(`tessera: ${first} needs a command, as in "tessera status -h HOST -p PORT"`);
    terminal.complain('A server takes --bind and --port. "tessera --help" lists the commands.');
    return 2;
  }
  const names = commands.map(({ name }) => name.split(' ')[0]!);
  if (suggestion(first, names) === '' || existsSync(first)) return undefined;
  terminal.complain(`tessera: '${first}' is neither a command nor a file${suggestion(first, names)}`);
  return 1;
}

function reportFailure(name: string, error: unknown, argv: readonly string[], { say, complain }: Terminal): void {
  if (argv.includes('--json')) say(JSON.stringify({ isOk: false, error: failureText(error) }));
  complain(`tessera ${name.split(' ')[0]}: ${failureText(error)}`);
  if (error instanceof UsageError) complain(`"tessera ${name} --help" tells how.`);
}
