/**
 * What the server knows of a family of data types without loading its code. Every thread reads these facts at its start, so a
 * `family.ts` holds data only. The code is in `code.ts` beside it (family-code.ts), and is loaded at a thread's first command or
 * value of the family.
 */
import type { Extent } from '../commands/call/extent-kinds.ts';
import type { CommandText, KeySpec, RowBase } from '../commands/table/row-facts.ts';

export interface Family {
  /** The name of its folder. */
  readonly name: string;
  /** The module that has these types in Redis, if they are not built into it. */
  readonly module?: BuiltInModule;
  readonly types: readonly FamilyType[];
  readonly commands: readonly CommandGroup[];
  /** The names of its keyspace events, and the letter of their class in `notify-keyspace-events`. */
  readonly events?: { readonly letter: string; readonly names: readonly string[] };
  readonly directives?: readonly Directive[];
  /** One family at most has indexes over keys (commands/call/indexes.ts). */
  readonly indexes?: IndexFacts;
}

/** The module id under which RDB files hold the definitions of indexes. */
export interface IndexFacts extends ModuleType {
  /** The commands that change definitions, as they are logged. */
  readonly effects: readonly string[];
  /** The id of the dictionaries for spelling, which are kept among the definitions. */
  readonly dictionaries: ModuleType;
}

export interface BuiltInModule {
  /** The name and version in MODULE LIST. */
  readonly name: string;
  readonly version: number;
  /** The names of its shared library, without folder and `.so`, for which `loadmodule` is accepted. */
  readonly files: readonly string[];
}

export type FamilyType = ModuleType | NativeType;

interface TypeFacts {
  /** The name that TYPE answers. */
  readonly name: string;
}

/** A type that RDB files hold as a module's value. Its name has the nine characters of the module id. */
export interface ModuleType extends TypeFacts {
  /** The version of the encoding that is written, and the oldest and newest that are read. */
  readonly versions: { readonly written: number; readonly oldest: number; readonly newest: number };
}

/** A type with a number of its own in RDB files (persistence/rdb/rdb-types.ts) and in DEBUG DIGEST. */
export interface NativeType extends TypeFacts {
  readonly rdbType: number;
  readonly digestType: number;
}

/** Commands that share an ACL category. */
export interface CommandGroup {
  readonly aclCategory: string;
  /** The group in COMMAND DOCS. With `module` errors and statistics name the commands in upper case, as in Redis. */
  readonly group: string;
  /** The rows by the commands' names in lower case. */
  readonly rows: Readonly<Record<string, FamilyRow>>;
}

/** A row of the command table without its handler. commands/table/command.ts describes the fields. */
export interface FamilyRow extends Omit<RowBase, 'name' | 'acl' | 'keys' | 'text'>, Omit<CommandText, 'group' | 'complexity'> {
  readonly mayWait?: (request: { readonly argc: number; text(i: number): string }) => boolean;
  readonly afterTimeout?: (words: readonly string[]) => string[];
  readonly complexity?: string;
  /** The ACL categories beyond that of its group and those that follow from flags. */
  readonly acl?: readonly string[];
  /** The flags of the one key, which is argument 1, or whole specifications. Without `keys` the command has none. */
  readonly keys?: string | readonly KeySpec[];
  /** With `door` the main thread executes the command, which scripts cannot call. Its handler is among the `doorHandlers`. */
  readonly place?: 'every-shard' | 'door';
  /** Whether the command has an `acrossNodes`, which is among the `doorHandlers`. */
  readonly spansNodes?: true;
  readonly quickArgc?: number;
  readonly extent?: Extent;
  /** Whether the command has a `weigh`, which is among the `weights` of the code. */
  readonly isWeighed?: true;
  readonly addedBytes?: (call: CallArguments) => number;
  readonly mayTakeLong?: true;
  readonly movesValue?: true;
  readonly leavesValues?: true;
  readonly showsData?: true;
  /** The subcommands, which clients see as one command. Their handlers are named `command|subcommand`. */
  readonly subcommands?: Readonly<Record<string, FamilyRow>>;
}

/** A directive that handlers read with `directiveValue` (family-code.ts). CONFIG SET may change it. */
export type Directive = (NumberDirective | ChoiceDirective | TextDirective) & {
  /** Whether it decides nothing about which data is kept. A bad value in a file then gets a warning, and does not stop the start. */
  readonly onlyTunes?: true;
  /** Whether it is set only at the start. */
  readonly isFixed?: true;
};

export interface NumberDirective {
  readonly name: string;
  readonly kind: 'integer' | 'real';
  readonly usual: number;
  readonly min: number;
  readonly max: number;
}

/** Handlers get the index of the choice. */
export interface ChoiceDirective {
  readonly name: string;
  readonly kind: 'choice';
  readonly usual: string;
  readonly choices: readonly string[];
}

/** It is empty by default. Handlers read it from `call.control.texts`. */
export interface TextDirective {
  readonly name: string;
  readonly kind: 'text';
  /** The values that it accepts, in the words of the manual. */
  readonly domain: string;
  /** Returns the form that CONFIG GET shows and handlers get. Throws SyntaxError with the reason why a text is refused. */
  readonly normalize: (text: string) => string;
  /** Whether any value but the empty one has commands link their keys to others, in any slot (`linkedKeys` of rows). */
  readonly linksKeys?: true;
}

/** The arguments of a call, for what a row works out before the family's code is loaded. */
export interface CallArguments {
  readonly argc: number;
  readonly bytes: Uint8Array;
  readonly spanBytes: number;
  offset(i: number): number;
  length(i: number): number;
}
