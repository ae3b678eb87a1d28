/** The types of the options and operands in the command table. Each parses its word, and describes itself for help. */
import { UsageError } from '../usage.ts';

export interface ArgumentFacts {
  readonly help: string;
  /** The placeholder of an option's value, such as `FILE`. A flag has none. */
  readonly value?: string;
  readonly short?: string;
  /** The values that completion offers. */
  readonly choices?: readonly string[];
  /** The default, as help shows it. */
  readonly fallback?: string;
  readonly isRequired?: boolean;
  readonly isRepeated?: boolean;
  /** Whether an empty value, as from an unset shell variable, means that the option is not given. */
  readonly ignoresEmpty?: boolean;
  /** An option without which this one is refused. */
  readonly needs?: string;
  readonly excludes?: readonly string[];
  /** For an operand: the options that take its place. */
  readonly replacedBy?: readonly string[];
}

export class Argument<T> {
  readonly facts: ArgumentFacts;
  /** Takes a word for each occurrence of the argument, and its name for errors. Throws UsageError. */
  readonly read: (words: readonly string[], name: string) => T;

  constructor(facts: ArgumentFacts, read: (words: readonly string[], name: string) => T) {
    this.facts = facts;
    this.read = read;
  }

  with(facts: Partial<ArgumentFacts>): Argument<T> {
    return new Argument({ ...this.facts, ...facts }, this.read);
  }

  default(value: NonNullable<T>): Argument<NonNullable<T>> {
    return new Argument({ ...this.facts, fallback: String(value) }, (words, name) => this.read(words, name) ?? value);
  }

  required(): Argument<NonNullable<T>> {
    return this.with({ isRequired: true }) as Argument<NonNullable<T>>;
  }

  repeated(): Argument<NonNullable<T>[]> {
    return new Argument({ ...this.facts, isRepeated: true }, (words, name) =>
      words.map((word) => this.read([word], name)!),
    );
  }
}

export function flag(help: string): Argument<boolean> {
  return new Argument({ help }, (words) => words.length > 0);
}

/** An argument of any type. If it is given twice, the last one counts. `parse` throws UsageError. */
export function parsed<T>(
  value: string,
  parse: (word: string, name: string) => T,
  help: string,
): Argument<T | undefined> {
  return new Argument({ value, help }, (words, name) => (words.length === 0 ? undefined : parse(words.at(-1)!, name)));
}

export function text(value: string, help: string): Argument<string | undefined> {
  return parsed(value, (word) => word, help);
}

export function integer(value: string, min: number, max: number, help: string): Argument<number | undefined> {
  return parsed(value, (word, name) => parseInteger(name, word, min, max), help);
}

/** From one second to a day. */
export function seconds(help: string): Argument<number | undefined> {
  return integer('SECONDS', 1, 86_400, help);
}

export function oneOf<const T extends string>(choices: readonly T[], help: string): Argument<T | undefined> {
  const parse = (word: string, name: string): T => {
    if (choices.includes(word as T)) return word as T;
    throw new UsageError(`${name} is ${choices.slice(0, -1).join(', ')} or ${choices.at(-1)}, not '${word}'`);
  };
  return parsed(choices.join('|'), parse, help).with({ choices });
}

/** A file or directory. A URL is refused, since the system would take it for a relative path. */
export function path(value: string, help: string): Argument<string | undefined> {
  return parsed(value, parseNonEmptyPath, help);
}

/** The same, but it may be empty. An empty directory name is the working directory. */
export function pathOrEmpty(value: string, help: string): Argument<string | undefined> {
  return parsed(value, parsePath, help);
}

export function parseInteger(name: string, word: string, min: number, max: number): number {
  const value = /^\d{1,9}$/.test(word) ? Number(word) : Number.NaN;
  if (value >= min && value <= max) return value;
  throw new UsageError(`${name} is a number from ${min} to ${max}, not '${word}'`);
}

function parseNonEmptyPath(word: string, name: string): string {
  if (word === '') throw new UsageError(`${name} is empty`);
  return parsePath(word);
}

function parsePath(word: string): string {
  if (/^\w+:\/\//.test(word)) throw new UsageError(`'${word}' is a URL, where a path on this machine is needed`);
  return word;
}
