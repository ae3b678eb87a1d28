/** A row of the command table (../commands.ts). */
import type { Terminal } from '../terminal.ts';
import type { Argument, ArgumentFacts } from './argument.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** A name in capitals is an operand, and any other an option. The name `--` gets all words after `--`. */
export type Arguments = Readonly<Record<string, Argument<unknown>>>;

export type Values<A extends Arguments> = { readonly [Name in keyof A]: ReturnType<A[Name]['read']> };

export interface Command<A extends Arguments = Arguments, Request = unknown> {
  /** The words after `tessera`, such as `group add`. */
  readonly name: string;
  /** Half a line, for lists of commands. */
  readonly summary: string;
  /** Follows the summary in the command's own help, which wraps it anew. */
  readonly details?: string;
  readonly arguments: A;
  /** Options of related commands that this one ignores if they are empty, so that a script can pass them to all. */
  readonly ignoredIfEmpty?: readonly string[];
  /** The exit code if `run` throws, unless that is 1. */
  readonly failureCode?: number;
  /** Combines the arguments. Throws UsageError. */
  read(values: Values<A>, environment: Environment): Request;
  /** Imports the command's code and runs it. The exit code is 1 if it resolves with false. */
  run(request: Request, terminal: Terminal): Promise<boolean | void>;
}

export interface NamedArgument extends ArgumentFacts {
  readonly name: string;
  readonly kind: 'operand' | 'option' | 'rest';
}

/** Infers the types of a row's values and request. */
export function command<A extends Arguments, const Request>(row: Command<A, Request>): Command {
  return row;
}

export function listArguments(all: Arguments, only?: NamedArgument['kind']): NamedArgument[] {
  return Object.entries(all)
    .map(([name, { facts }]) => ({ ...facts, name, kind: kindOf(name) }))
    .filter(({ kind }) => kind === (only ?? kind));
}

function kindOf(name: string): NamedArgument['kind'] {
  if (name === '--') return 'rest';
  return /^[A-Z]/.test(name) ? 'operand' : 'option';
}
