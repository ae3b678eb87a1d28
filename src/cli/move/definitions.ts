/** Copies what belongs to a whole server: libraries of functions, search indexes and dictionaries. Those of other imports are left alone. */
import { isDeepStrictEqual } from 'node:util';
import type { RdbFile } from '../../persistence/rdb/rdb-file.ts';
import { CommandError } from '../usage.ts';
import { askForDictionary, askForIndex } from './index-info.ts';
import { define, dropIndex, idOf, type Index, indexesOf, RefusedDefinition, writeIndex } from './indexes.ts';
import { keyText, type Progress } from './progress.ts';
import { pairsIn, type Value } from './resp-reader.ts';
import type { Node, Side } from './side.ts';

/** What an import has put into the target: the code of libraries by their names, and indexes and dictionaries by `idOf`. */
export interface Copied {
  readonly libraries: Map<string, string>;
  readonly indexes: Map<string, Index>;
}

export interface DefinitionsParts {
  readonly source: Side;
  readonly target: Side;
  readonly databases: ReadonlyMap<number, number>;
  /** Whether a library that the target has under the same name is replaced. */
  readonly replaces: boolean;
  /** Whether the import goes on without what the target cannot have. */
  readonly skipsUnsupported: boolean;
  /** The dictionaries to copy without a snapshot, since no command lists them. */
  readonly dictionaries: readonly string[];
  readonly copied: Copied;
  readonly progress: Progress;
}

export class Definitions {
  readonly #parts: DefinitionsParts;
  #hasSetIndexes = false;

  constructor(parts: DefinitionsParts) {
    this.#parts = parts;
  }

  /** Copies the libraries that the source lists. Throws CommandError. */
  async copyFunctions(): Promise<void> {
    const { source, progress } = this.#parts;
    const libraries = source.majorVersion < 7 ? new Map<string, string>() : await librariesOf(source, source.nodes[0]!);
    if (libraries !== undefined) await this.#setLibraries(libraries);
    else progress.note(`${source.name} does not allow FUNCTION LIST, so its functions are copied only with a snapshot`);
  }

  /** Copies the indexes that the source lists, and the dictionaries that were named. */
  async copyIndexes(): Promise<void> {
    const { source, progress, dictionaries } = this.#parts;
    const node = source.nodes[0]!;
    const listed = await source.tryCall(node, 0, 'FT._LIST') as readonly string[] | undefined ?? [];
    const indexes = await Promise.all(listed.map((name) => askForIndex(source, name, (text) => progress.note(text))));
    const named = await Promise.all(dictionaries.map((name) => askForDictionary(source, name)));
    for (const { name, additions } of named) if (additions.length === 0) progress.note(`${source.name} has no dictionary ${keyText(name)}`);
    await this.#setIndexes([...indexes, ...named]);
    const mayHaveSome = listed.length > 0 || (await source.infoOf(node, 'commandstats')).keys().some((name) => /ft\.dict/i.test(name));
    if (mayHaveSome && named.length === 0) progress.note('no command lists the dictionaries of FT.DICTADD: name any with --dictionary');
  }

  async copyFromSnapshot({ functions, definitions }: RdbFile): Promise<void> {
    const sources = functions.map((code) => Buffer.from(code).toString('latin1'));
    await this.#setLibraries(new Map(sources.map((code) => [/^#!.*\sname=["']?(\w+)/.exec(code)?.[1] ?? code, code])));
    await this.#setIndexes(indexesOf(definitions));
  }

  /** Takes the modules whose data in a snapshot was not read. Throws CommandError. */
  checkModules(names: Iterable<string>): void {
    const { source } = this.#parts;
    for (const name of names) {
      this.#leaveOut(`${source.name} has data of the module ${name}, which Tessera cannot read`);
    }
  }

  /** Executes a command that changes indexes. */
  async repeatIndexCommand(words: readonly string[]): Promise<void> {
    const { target } = this.#parts;
    if (!this.#takesIndexes()) return;
    // A node passes a client's command on to the rest of its cluster, but not one of a replication stream.
    for (const node of /^_|\._/.test(words[0]!) ? target.nodes : target.nodes.slice(0, 1)) {
      await this.#noteRefusal(define(target, words, node).catch(ignoreRepetition));
    }
  }

  async #setLibraries(libraries: ReadonlyMap<string, string>): Promise<void> {
    const { target, replaces, progress, copied: { libraries: copied } } = this.#parts;
    for (const node of libraries.size + copied.size === 0 ? [] : target.nodes) {
      const present = await librariesOf(target, node) ?? new Map<string, string>();
      for (const [name, code] of libraries) {
        if (present.get(name) === code) continue;
        if (present.has(name) && !copied.has(name)) {
          const clash = `${target.name} has another library of functions named ${keyText(name)}`;
          if (!replaces) throw new CommandError(`${clash}: --merge or --flush replaces it, for all databases`);
          progress.note(`${clash}, which is replaced for all databases`);
        }
        await target.call(node, 0, 'FUNCTION', 'LOAD', 'REPLACE', code);
      }
      for (const name of copied.keys()) if (!libraries.has(name)) await target.tryCall(node, 0, 'FUNCTION', 'DELETE', name);
    }
    copied.clear();
    for (const [name, code] of libraries) copied.set(name, code);
  }

  async #setIndexes(indexes: readonly Index[]): Promise<void> {
    const { target, progress, copied: { indexes: copied } } = this.#parts;
    if (indexes.length + copied.size === 0 || !this.#takesIndexes()) return;
    const wanted = new Map(indexes.map((index) => [idOf(index), index]));
    for (const [id, made] of copied) {
      // What an earlier run has made may have been flushed, or changed by its stream.
      if (this.#hasSetIndexes && isDeepStrictEqual(wanted.get(id), made)) continue;
      await dropIndex(target, made);
      copied.delete(id);
    }
    this.#hasSetIndexes = true;
    for (const [id, index] of wanted) {
      if (copied.has(id)) continue;
      const isWritten = await this.#noteRefusal(writeIndex(target, index, false));
      if (isWritten === true) copied.set(id, index);
      else if (isWritten === false) progress.note(`${target.name} has an index ${keyText(index.name)} already, which stays as it is`);
    }
  }

  async #noteRefusal(work: Promise<boolean>): Promise<boolean | undefined> {
    return await work.catch((error: unknown) => {
      if (!(error instanceof RefusedDefinition)) throw error;
      this.#leaveOut(error.message);
      return undefined;
    });
  }

  #leaveOut(reason: string): void {
    const { skipsUnsupported, progress } = this.#parts;
    if (!skipsUnsupported) throw new CommandError(`${reason}. With --skip-unsupported the rest is copied`);
    progress.note(`${reason}, so that is left out`);
  }

  #takesIndexes(): boolean {
    const { databases, progress } = this.#parts;
    if (databases.has(0) && databases.get(0) !== 0) progress.note('search indexes cover database 0 only, so those of the source are left out');
    return databases.get(0) === 0;
  }
}

/** Each node of a source cluster has an index command in its stream, so it may have had its effect already. */
function ignoreRepetition(error: unknown): boolean {
  const isDone = /no such index|unknown index|alias does not exist|duplicate field/i;
  if (error instanceof RefusedDefinition && isDone.test(error.message)) return false;
  throw error;
}

/** Resolves with undefined if the node does not tell. */
export async function librariesOf(side: Side, node: Node): Promise<Map<string, string> | undefined> {
  const listed = await side.tryCall(node, 0, 'FUNCTION', 'LIST', 'WITHCODE') as readonly Value[] | undefined;
  const libraries = listed?.map((library) => pairsIn(library)).map((facts) => [facts.get('library_name') as string, facts.get('library_code') as string] as const);
  if (libraries?.some(([, code]) => typeof code !== 'string') === true) throw new CommandError(`${side.name} has a library of functions that is larger than 4 MB`);
  return libraries && new Map(libraries);
}
