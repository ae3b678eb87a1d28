/** Finds the row that a command line names, and parses the other words by that row. */
import { parseArgs } from 'node:util';
import { suggestion } from '../../config/nearest-name.ts';
import { isHost } from '../server-arguments.ts';
import { UsageError } from '../usage.ts';
import { type Command, type Environment, listArguments, type NamedArgument } from './command.ts';

export interface Invocation {
  readonly command: Command;
  /** The command line without the command's name. */
  readonly words: readonly string[];
}

type Token = NonNullable<ReturnType<typeof parseArgs>['tokens']>[number];
/** The words of each argument that is given, by its name. */
type Given = Map<string, readonly string[]>;

/** Options may come before the command's name, as for redis-cli. */
export function findCommand(commands: readonly Command[], argv: readonly string[]): Invocation | undefined {
  const matches = commands.flatMap((command) => {
    const name = command.name.split(' ');
    if (!name.every((word) => argv.includes(word))) return [];
    const first = tokenize(command, argv)
      .filter((token) => token.kind === 'positional')
      .slice(0, name.length);
    if (!name.every((word, at) => first[at]?.value === word)) return [];
    return { command, words: argv.filter((_, at) => !first.some(({ index }) => index === at)) };
  });
  return matches[0];
}

/**
 * `-h` asks for help unless it names the server. Beside `-p`, or before an empty word, it is always meant to: a health
 * check with a wrong or unset host must not exit with 0.
 */
export function asksForHelp(words: readonly string[], command?: Command): boolean {
  const own = words.includes('--') ? words.slice(0, words.indexOf('--')) : words;
  if (own.includes('--help')) return true;
  if (!own.includes('-h')) return false;
  if (command !== undefined && !('host' in command.arguments)) return true;
  const next = own[own.lastIndexOf('-h') + 1];
  if (next === undefined) return true;
  if (next === '' || own.some((word) => /^(-p|--port\b)/.test(word))) return false;
  // A mistyped command after an address must not exit with 0 either.
  if (command === undefined) return !/[.:]|^localhost$/.test(next) || own.at(-1) === next;
  return next.startsWith('-') || !isHost(next) || excludesHost({ command, words });
}

/** Returns the request for the command's `run`. Throws UsageError. */
export function parseRequest(invocation: Invocation, environment: Environment): unknown {
  const { command } = invocation;
  const given = assignWords(invocation);
  const values = listArguments(command.arguments).map((argument) => {
    const { name, kind, needs, excludes, replacedBy } = argument;
    const label = kind === 'option' ? `--${name}` : name;
    const isGiven = (other: string): boolean => given.has(other);
    if (isGiven(name)) {
      if (needs !== undefined && !isGiven(needs)) throw new UsageError(`${label} is for --${needs}`);
      if (excludes?.some(isGiven)) throw new UsageError(`${label} and --${excludes.find(isGiven)} exclude each other`);
    } else if (argument.isRequired && !replacedBy?.some(isGiven)) {
      throw new UsageError(`${label} is missing: ${argument.help}`);
    }
    return [name, command.arguments[name]!.read(given.get(name) ?? [], label)] as const;
  });
  return command.read(Object.fromEntries(values), environment);
}

/** Whether the line leaves no room for a host, as when an operand or another option names the server. */
function excludesHost({ command, words }: Invocation): boolean {
  const tokens = tokenize(command, words);
  const operands = listArguments(command.arguments, 'operand').filter(
    ({ replacedBy }) => !replacedBy?.includes('host'),
  );
  const countMax = operands.some(({ isRepeated }) => isRepeated) ? Infinity : operands.length;
  if (tokens.filter(({ kind }) => kind === 'positional').length > countMax) return true;
  const rivals = listArguments(command.arguments, 'option').filter(({ excludes }) => excludes?.includes('host'));
  return tokens.some(
    (token) => token.kind === 'option' && token.value && rivals.some(({ name }) => name === token.name),
  );
}

function assignWords({ command, words }: Invocation): Given {
  const given: Given = new Map();
  const operands: string[] = [];
  const options = listArguments(command.arguments, 'option');
  for (const token of tokenize(command, words)) {
    if (token.kind === 'positional') {
      operands.push(token.value);
    } else if (token.kind === 'option') {
      if (token.value === '' && command.ignoredIfEmpty?.includes(token.name)) continue;
      const { name, ignoresEmpty } = checkOption(token, options);
      if (ignoresEmpty && token.value === '') given.delete(name);
      else given.set(name, [...(given.get(name) ?? []), token.value ?? '']);
    } else if ('--' in command.arguments) {
      given.set('--', words.slice(token.index + 1));
      break;
    }
  }
  let hint = '';
  for (const { name, isRepeated, replacedBy } of listArguments(command.arguments, 'operand')) {
    const replacement = replacedBy?.find((option) => given.has(option));
    if (replacement !== undefined) hint = `, since --${replacement} stands for ${name}`;
    else if (operands.length > 0) given.set(name, operands.splice(0, isRepeated ? Infinity : 1));
  }
  if (operands.length > 0) throw new UsageError(`'${operands[0]}' is one word too many${hint}`);
  return given;
}

function checkOption(token: Extract<Token, { kind: 'option' }>, options: readonly NamedArgument[]): NamedArgument {
  const { rawName, value, inlineValue } = token;
  const option = options.find(({ name }) => name === token.name);
  const names = options.map(({ name }) => `--${name}`);
  if (option === undefined) throw new UsageError(`unknown option '${rawName}'${suggestion(rawName, names)}`);
  if (option.value === undefined) {
    if (value !== undefined) throw new UsageError(`${rawName} takes no value`);
  } else if (value === undefined) {
    throw new UsageError(`${rawName} needs a value: ${option.value}`);
  } else if (!inlineValue && /^-./s.test(value)) {
    throw new UsageError(`${rawName} needs a value; write --${option.name}=${option.value} if it begins with a dash`);
  }
  return option;
}

function tokenize(command: Command, words: readonly string[]): Token[] {
  const options = listArguments(command.arguments, 'option').map(({ name, value, short }) => {
    return [name, { type: value === undefined ? 'boolean' : 'string', ...(short && { short }) }] as const;
  });
  const ignored = (command.ignoredIfEmpty ?? []).map((name) => [name, { type: 'string' }] as const);
  const all = Object.fromEntries([...options, ...ignored]);
  return parseArgs({ args: [...words], options: all, strict: false, tokens: true }).tokens;
}
