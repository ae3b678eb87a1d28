/** Writes help texts from the command table. */
import { connectionOptions, serverForms } from '../server-arguments.ts';
import { type Command, listArguments, type NamedArgument } from './command.ts';

export interface Section {
  readonly title: string;
  /** The page in docs that explains these commands. */
  readonly page: string;
  readonly commands: readonly Command[];
}

const width = 100;
const termWidth = 24;

const usage = `Usage: tessera [/path/to/cluster.conf] [--DIRECTIVE VALUE]... [-]
       tessera COMMAND [--help]
       tessera --version

Without a command it runs a server. Every directive of cluster.conf is also an option, which wins
over the file. With - it reads directives from standard input too.`;

const examples = `Examples:
  tessera /etc/redis/redis.conf                     a server with the configuration that you have
  tessera --port 7000 --requirepass PASSWORD        a server with a password
  tessera status -h 127.0.0.1 -p 7000 -a PASSWORD   is it healthy?
  tessera --http-port 8080                          with the live page at http://127.0.0.1:8080/
  tessera group create --dir /tmp/group             three members that fail over, from port 7000 on`;

export function programHelp(sections: readonly Section[]): string {
  const lists = sections.map(({ title, commands }) => `${title}:\n${summaries(commands)}`);
  return [usage, ...lists, examples].join('\n\n');
}

/** The help of a word that several commands begin with, such as `group`. */
export function familyHelp(word: string, commands: readonly Command[]): string {
  const lines = commands.map(synopsis).join('\n       ');
  return `Usage: ${lines}\n\n${summaries(commands)}\n\n"tessera ${word} COMMAND --help" lists the options.`;
}

export function commandHelp(command: Command): string {
  const shared = listArguments(command.arguments).filter(({ name }) => isConnectionOption(command, name));
  const connection = shared.length === 0 ? [] : [wrap(serverForms), shared.map(describe).join('\n')];
  return [`Usage: ${ownHelp(command)}`, ...connection].join('\n\n');
}

/** A command's help without the options for connecting, which most commands share. */
export function ownHelp(command: Command): string {
  const { summary, details = '' } = command;
  const own = listArguments(command.arguments)
    .filter(({ name }) => !isConnectionOption(command, name))
    .toSorted((a, b) => a.kind.localeCompare(b.kind));
  const about = wrap(`${summary[0]!.toUpperCase()}${summary.slice(1)}. ${details}`);
  return [synopsis(command), about, own.map(describe).join('\n')].join('\n\n');
}

export function synopsis(command: Command): string {
  const words = listArguments(command.arguments).flatMap(({ name, kind, value, isRequired, isRepeated }) => {
    if (kind === 'rest') return `[-- ${value}...]`;
    if (kind === 'option') return isRequired ? `--${name} ${value}` : [];
    const word = isRepeated ? `${name}...` : name;
    return isRequired ? word : `[${word}]`;
  });
  return ['tessera', command.name, ...words].join(' ');
}

function isConnectionOption(command: Command, name: string): boolean {
  return Object.values<unknown>(connectionOptions).includes(command.arguments[name]);
}

function summaries(commands: readonly Command[]): string {
  return commands.map(({ name, summary }) => entry(name, summary)).join('\n');
}

function describe({ name, kind, short, value, help, fallback, isRepeated, needs }: NamedArgument): string {
  if (kind !== 'option') return entry(kind === 'rest' ? `-- ${value}...` : name, help);
  const term = [short && `-${short},`, `--${name}`, value].filter(Boolean).join(' ');
  const parts = [needs && `with --${needs}:`, help, isRepeated && '(repeatable)', fallback && `(default: ${fallback})`];
  return entry(term, parts.filter(Boolean).join(' '));
}

function entry(term: string, text: string): string {
  const indent = ' '.repeat(termWidth + 2);
  return `  ${term.length + 2 > termWidth ? `${term}\n${indent}` : term.padEnd(termWidth)}${wrap(text, indent)}`;
}

function wrap(text: string, indent = ''): string {
  const line = new RegExp(String.raw`\S.{0,${width - indent.length - 1}}(?= |$)|\S+`, 'g');
  return text.trim().replaceAll(/\s+/g, ' ').match(line)!.join(`\n${indent}`);
}
