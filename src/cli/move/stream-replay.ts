/**
 * Repeats the commands of a source's replication stream on the target. The target is no replica: it expires keys by its own clock, and may
 * have other databases and slots. So a command is repeated only if its effect depends on nothing but a key that is known to be equal. For
 * all others the keys are copied again (key-copier.ts). Among them are those that extend a key's life, which may be over on the target.
 * Any other command may come too late for its key as well, so the keys of repeated commands are compared in the end (verifier.ts).
 */
import { CommandError } from '../usage.ts';
import type { Definitions } from './definitions.ts';
import type { KeyCopier } from './key-copier.ts';
import type { Value } from './resp-reader.ts';
import { type Side, StartOver } from './side.ts';
import type { TargetWriter } from './target-writer.ts';
import type { Verifier } from './verifier.ts';

export interface ReplayParts {
  readonly source: Side;
  readonly target: Side;
  readonly databases: ReadonlyMap<number, number>;
  readonly writer: TargetWriter;
  readonly copier: KeyCopier;
  readonly verifier: Verifier;
  readonly definitions: Definitions;
}

/** A row of the reply to COMMAND. */
type CommandRow = readonly [name: string, arity: number, flags: readonly string[], firstKey: number, lastKey: number, step: number, ...rest: unknown[]];

const names = (text: string): ReadonlySet<string> => new Set(text.split(' '));
const withoutEffect = names('ping replconf multi exec publish spublish script _ft._setversion');
const ofLifetimes = names('expire pexpire expireat pexpireat persist getex hexpire hpexpire hexpireat hpexpireat hpersist hgetex hsetex sexpire spexpire sexpireat spexpireat spersist saddex');
/** Redis 6 passes these on with times that count from the moment of their execution. */
const relativeInRedis6 = names('setex psetex');
const alwaysCopied = names('restore restore-asking eval evalsha');
/** These are repeated though they have several keys. Those that move an element say so if there was none. */
const overSeveralKeys = names('del unlink mset lmove rpoplpush');

export class StreamReplay {
  /** The commands so far that have changed what is imported. */
  changeCount = 0;
  /** While this is set no command is repeated, so that there is nothing to verify. */
  copiesOnly = false;
  readonly #parts: ReplayParts;
  readonly #rows = new Map<string, CommandRow>();
  readonly #doubts: [db: number, words: readonly string[]][] = [];

  constructor(parts: ReplayParts, rows: readonly CommandRow[]) {
    this.#parts = parts;
    for (const row of rows) for (const each of [row, ...(row[9] ?? []) as readonly CommandRow[]]) this.#rows.set(each[0].toLowerCase(), each);
    const sourceOf = new Map([...parts.databases].map(([from, to]) => [to, from]));
    parts.writer.onDoubt = (db, words) => this.#doubts.push([sourceOf.get(db)!, words]);
  }

  static async open(parts: ReplayParts): Promise<StreamReplay> {
    return new StreamReplay(parts, await parts.target.call(parts.target.nodes[0]!, 0, 'COMMAND') as unknown as readonly CommandRow[]);
  }

  /** `selected` is the database of the stream. Throws StartOver. */
  async repeat(commands: readonly (readonly Value[])[], selected: { db: number }): Promise<void> {
    const { databases, writer } = this.#parts;
    const found = await this.#movableKeysIn(commands as readonly (readonly string[])[]);
    for (const command of commands) {
      const words = command as readonly string[];
      const name = words[0]!.toLowerCase();
      if (name === 'select') selected.db = Number(words[1]);
      else if (withoutEffect.has(name)) continue;
      else if (/^(?:flush|swapdb$|function$|move$|copy$|_?ft\.)/.test(name)) await this.#repeatSpecial(name, words, selected.db);
      else if (databases.has(selected.db)) this.#repeatOnKeys(name, words, selected.db, found.get(words) ?? this.#keysOf(words));
      if (writer.isFull) await writer.room();
    }
  }

  /** Has the keys copied again whose commands may not have had their effect. */
  async settleDoubts(): Promise<void> {
    const doubts = this.#doubts.splice(0);
    const found = await this.#movableKeysIn(doubts.map(([, words]) => words));
    for (const [db, words] of doubts) for (const key of found.get(words) ?? this.#keysOf(words)) this.#parts.copier.noteChange(db, key);
  }

  #repeatOnKeys(name: string, words: readonly string[], db: number, keys: readonly string[]): void {
    const { databases, writer, copier, verifier } = this.#parts;
    this.changeCount++;
    if (this.#isRepeatable(name, words, keys) && !keys.some((key) => copier.isOutOfStep(db, key))) {
      writer.command(databases.get(db)!, keys[0]!, words);
      for (const key of keys) verifier.noteChange(db, key);
    } else {
      for (const key of keys) if (!copier.isAhead(db, key)) copier.noteChange(db, key);
    }
  }

  #isRepeatable(name: string, words: readonly Value[], keys: readonly string[]): boolean {
    const { source, target } = this.#parts;
    if (this.copiesOnly || ofLifetimes.has(name) || alwaysCopied.has(name) || words.some((word) => typeof word !== 'string')) return false;
    if (source.majorVersion < 7 && (relativeInRedis6.has(name) || (name === 'set' && words.length > 3))) return false;
    // A key that leaves a node of a cluster may have come to another.
    if (source.kind === 'cluster' && (name === 'del' || name === 'unlink')) return false;
    return keys.length === 1 || (overSeveralKeys.has(name) && target.kind !== 'cluster');
  }

  async #repeatSpecial(name: string, words: readonly string[], db: number): Promise<void> {
    const { source, databases, copier, definitions } = this.#parts;
    const concerned = { flushall: [...databases.keys()], flushdb: [db], swapdb: [Number(words[1]), Number(words[2])] }[name];
    if (concerned?.some((each) => databases.has(each)) === true) throw new StartOver(`${source.name} has executed ${name.toUpperCase()}`);
    if (concerned !== undefined) return;
    this.changeCount++;
    if (name === 'move' || name === 'copy') copier.noteChange(undefined, words[name === 'move' ? 1 : 2]!);
    else if (name === 'function') await definitions.copyFunctions();
    else await definitions.repeatIndexCommand(words);
  }

  #keysOf(words: readonly string[]): string[] {
    const name = words[0]!.toLowerCase();
    const row = this.#rows.get(name);
    if (row === undefined) throw new CommandError(`${this.#parts.source.name} has executed ${name.toUpperCase()}, which Tessera does not have`);
    const [, , , first, last, step] = row[3] === 0 && typeof words[1] === 'string' ? this.#rows.get(`${name}|${words[1].toLowerCase()}`) ?? row : row;
    const keys: string[] = [];
    for (let at = first; at > 0 && at <= (last < 0 ? words.length + last : last); at += step) keys.push(words[at]!);
    if (keys.some((key) => typeof key !== 'string')) throw new CommandError(`${this.#parts.source.name} has a key whose name is longer than 4 MB`);
    return keys;
  }

  /** Resolves with the keys of those commands in which their places depend on other arguments. */
  async #movableKeysIn(commands: readonly (readonly string[])[]): Promise<Map<readonly string[], string[]>> {
    const movable = commands.filter(([name]) => this.#rows.get(name!.toLowerCase())?.[2].includes('movablekeys'));
    return new Map(await Promise.all(movable.map(async (words) => [words, await this.#askForKeys(words)] as const)));
  }

  async #askForKeys(words: readonly string[]): Promise<string[]> {
    const { target } = this.#parts;
    return await target.tryCall(target.nodes[0]!, 0, 'COMMAND', 'GETKEYS', ...words.map((word) => (typeof word === 'string' ? word : ''))) as string[] | undefined ?? [];
  }
}
