/**
 * The optional words of a command, declared once. Reading them allocates nothing.
 *
 * A flag or a value that needs no judgement is found where the option says, until the next command reads its own:
 *
 *   const options = new CommandOptions();
 *   const condition = options.group();
 *   const nx = options.flag('nx', condition);
 *   const ex = options.valued('ex');
 *   …
 *   if (!options.read(call, 3)) return;
 *   if (nx.at !== 0) …
 *
 * Where values are judged as they come, or later options overrule earlier ones, functions take them into an object that says
 * what the call asks for:
 *
 *   const options = new CommandOptions<Request>()
 *     .on('desc', 0, (request) => { request.isDescending = true; })
 *     .on('limit', 2, readLimit);
 *   …
 *   if (!options.read(call, 2, request)) return;
 */
import { wordBytes } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from './call.ts';

/** The arguments of a call, on a shard or on the door. */
interface Arguments {
  readonly argc: number;
  readonly failed: boolean;
  length(i: number): number;
  is(i: number, lowerCaseWord: Uint8Array): boolean;
  int(i: number): number;
  fail(text: string): void;
}

/**
 * Takes an option into the request, or fails the call. Argument `i` is the first value, or the flag itself. An option whose values
 * tell how many they are returns the index of the last.
 */
export type TakeOption<Request, Args = Call> = (request: Request, call: Args, i: number) => number | void;

export class OptionGroup {
  /** Whether the same option may be given again. */
  readonly isRepeatable: boolean;
  given: object | undefined;

  constructor(isRepeatable: boolean) {
    this.isRepeatable = isRepeatable;
  }
}

export class CommandOption<Request = void, Args = Call> {
  readonly word: Uint8Array;
  /** How many values follow the word, at least. */
  readonly valueCount: number;
  readonly group: OptionGroup | undefined;
  readonly take: TakeOption<Request, Args> | undefined;
  /** Index of the option's first value, or of the flag itself; 0 when it is absent. */
  at = 0;

  constructor(lowerCaseWord: string, valueCount: number, group?: OptionGroup, take?: TakeOption<Request, Args>) {
    this.word = wordBytes(lowerCaseWord);
    this.valueCount = valueCount;
    this.group = group;
    this.take = take;
  }
}

interface OptionRules<Args> {
  /** Whether an option may be given again, so that its last value counts. */
  readonly repeatable?: boolean;
  /** Returns the error about an argument that is no option, or one that lacks values. It is a syntax error by default. */
  readonly unknown?: (call: Args, i: number) => string;
}

export class CommandOptions<Request = void, Args extends Arguments = Call> {
  readonly #options: CommandOption<Request, Args>[] = [];
  readonly #groups: OptionGroup[] = [];
  /** The options by the lengths of their words. */
  readonly #byLength: CommandOption<Request, Args>[][] = [];
  /** Whether the last call has given any option. */
  #hasGiven = false;
  readonly #repeatable: boolean;
  readonly #unknown: (call: Args, i: number) => string;

  constructor({ repeatable = true, unknown = () => errors.syntax }: OptionRules<Args> = {}) {
    this.#repeatable = repeatable;
    this.#unknown = unknown;
  }

  /** Declares a group of options, of which a call may give at most one. It may give it again if that is allowed. */
  group({ repeatable = this.#repeatable }: { readonly repeatable?: boolean } = {}): OptionGroup {
    const group = new OptionGroup(repeatable);
    this.#groups.push(group);
    return group;
  }

  flag(lowerCaseWord: string, group?: OptionGroup): CommandOption<Request, Args> {
    return this.#declare(new CommandOption(lowerCaseWord, 0, group));
  }

  valued(lowerCaseWord: string, group?: OptionGroup): CommandOption<Request, Args> {
    return this.#declare(new CommandOption(lowerCaseWord, 1, group));
  }

  /** Declares an option whose value is any int64. */
  integer(lowerCaseWord: string, group?: OptionGroup): CommandOption<Request, Args> {
    return this.#declare(new CommandOption(lowerCaseWord, 1, group, checkInteger));
  }

  /** Declares an option with at least `valueCount` values, which `take` takes into the request. */
  on(lowerCaseWord: string, valueCount: number, take: TakeOption<Request, Args>): this {
    this.#declare(new CommandOption(lowerCaseWord, valueCount, undefined, take));
    return this;
  }

  /** Reads the arguments from `first` to the last, if there are any. Returns false after an error reply. */
  read(call: Args, first: number, request: Request): boolean {
    const end = this.readLeading(call, first, request);
    if (end >= call.argc) return true;
    if (end !== 0) call.fail(this.#unknown(call, end));
    return false;
  }

  /** Reads the options from argument `first` on. Returns the index of the argument behind them, or 0 after an error reply. */
  readLeading(call: Args, first: number, request: Request): number {
    if (this.#hasGiven) this.#forget();
    let i = first;
    while (i < call.argc) {
      const option = this.#match(call, i);
      if (option === undefined || i + option.valueCount >= call.argc || !this.#admits(option)) return i;
      this.#hasGiven = true;
      option.at = option.valueCount === 0 ? i : i + 1;
      if (option.group !== undefined) option.group.given = option;
      const last = option.take?.(request, call, option.at);
      if (call.failed) return 0;
      i = 1 + (last ?? i + option.valueCount);
    }
    return i;
  }

  #declare(option: CommandOption<Request, Args>): CommandOption<Request, Args> {
    this.#options.push(option);
    while (this.#byLength.length <= option.word.length) this.#byLength.push([]);
    this.#byLength[option.word.length]!.push(option);
    return option;
  }

  #forget(): void {
    this.#hasGiven = false;
    for (let i = 0; i < this.#options.length; i++) this.#options[i]!.at = 0;
    for (let i = 0; i < this.#groups.length; i++) this.#groups[i]!.given = undefined;
  }

  #match(call: Args, i: number): CommandOption<Request, Args> | undefined {
    const length = call.length(i);
    if (length >= this.#byLength.length) return undefined;
    const options = this.#byLength[length]!;
    for (let at = 0; at < options.length; at++) if (call.is(i, options[at]!.word)) return options[at];
    return undefined;
  }

  #admits(option: CommandOption<Request, Args>): boolean {
    const { group } = option;
    if (group === undefined) return this.#repeatable || option.at === 0;
    return group.given === undefined || (group.isRepeatable && group.given === option);
  }
}

function checkInteger(_request: unknown, call: Arguments, i: number): void {
  if (Number.isNaN(call.int(i))) call.fail(errors.notInteger);
}
