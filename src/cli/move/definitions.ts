/** Copies what belongs to a whole server: libraries of functions, and the definitions of search indexes. Those of other imports are left alone. */
import { commandsOfDefinitions } from '../../persistence/rdb/index-definitions.ts';
import type { RdbFile } from '../../persistence/rdb/rdb-file.ts';
import { CommandError } from '../usage.ts';
import { createCommandOf } from './index-info.ts';
import { keyText, type Progress } from './progress.ts';
import { ErrorReply, pairsIn, type Value } from './resp-reader.ts';
import type { Node, Side } from './side.ts';

/** What an import has put into the target: the code of libraries, and the commands that made indexes, by their names. */
export interface Copied {
  readonly libraries: Map<string, string>;
  readonly indexes: Map<string, string>;
}

export interface DefinitionsParts {
  readonly source: Side;
  readonly target: Side;
  readonly databases: ReadonlyMap<number, number>;
  /** Whether a library that the target has under the same name is replaced. */
  readonly replaces: boolean;
  readonly copied: Copied;
  readonly progress: Progress;
}

export class Definitions {
  readonly #parts: DefinitionsParts;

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

  /** Copies the indexes that the source lists, as FT.INFO describes them. */
  async copyIndexes(): Promise<void> {
    const { source, progress } = this.#parts;
    const node = source.nodes[0]!;
    const listed = await source.tryCall(node, 0, 'FT._LIST') as readonly string[] | undefined ?? [];
    const infos = await Promise.all(listed.map((name) => source.call(node, 0, 'FT.INFO', name)));
    if (await this.#setIndexes(infos.map((info) => createCommandOf(info)))) progress.note('indexes are made from FT.INFO, which does not tell their aliases: add those with FT.ALIASADD');
  }

  async copyFromSnapshot({ functions, definitions, leftOut }: RdbFile): Promise<void> {
    const sources = functions.map((code) => Buffer.from(code).toString('latin1'));
    await this.#setLibraries(new Map(sources.map((code) => [/^#!.*\sname=["']?(\w+)/.exec(code)?.[1] ?? code, code])));
    const commands = definitions.map((definition) => commandsOfDefinitions([definition], ''));
    if (await this.#setIndexes(commands.map(([create]) => ['FT.CREATE', ...create!.slice(1)]))) {
      for (const [, alias, index] of commands.flatMap((each) => each.slice(1))) await this.repeatIndexCommand(['FT.ALIASUPDATE', alias!, index!]);
    }
    for (const name of leftOut.modules) this.#parts.progress.note(`the data of the module ${name} is left out`);
  }

  /** Executes a command that changes indexes. */
  async repeatIndexCommand(words: readonly string[]): Promise<void> {
    const { target, progress } = this.#parts;
    if (!this.#takesIndexes()) return;
    // A node passes a client's command on to the rest of its cluster, but not one of a replication stream.
    for (const node of /^_|\._/.test(words[0]!) ? target.nodes : target.nodes.slice(0, 1)) {
      const [reply] = await target.use(node, 0, (link) => link.ask([words]));
      if (reply instanceof ErrorReply) progress.note(`${words[0]} ${keyText(words[1] ?? '')} has failed on ${target.name}: ${reply.text}`);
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

  /** Resolves with whether any index is wanted. */
  async #setIndexes(creates: readonly (readonly string[])[]): Promise<boolean> {
    const { indexes } = this.#parts.copied;
    if (creates.length + indexes.size === 0 || !this.#takesIndexes()) return false;
    const { target } = this.#parts;
    const wanted = new Map(creates.map((words) => [words[1]!, JSON.stringify(words)]));
    for (const [name, made] of indexes) {
      if (wanted.get(name) === made) continue;
      // FT.DROPINDEX would delete the documents of a TEMPORARY index.
      await target.tryCall(target.nodes[0]!, 0, 'FT.DROP', name, 'KEEPDOCS');
      indexes.delete(name);
    }
    const present = await target.call(target.nodes[0]!, 0, 'FT._LIST') as readonly string[];
    for (const words of creates.filter(([, name]) => !(present.includes(name!) && indexes.has(name!)))) {
      await this.repeatIndexCommand(words);
      if (!present.includes(words[1]!)) indexes.set(words[1]!, JSON.stringify(words));
    }
    return creates.length > 0;
  }

  #takesIndexes(): boolean {
    const { databases, progress } = this.#parts;
    if (databases.has(0) && databases.get(0) !== 0) progress.note('search indexes cover database 0 only, so those of the source are left out');
    return databases.get(0) === 0;
  }
}

/** Resolves with undefined if the node does not tell. */
async function librariesOf(side: Side, node: Node): Promise<Map<string, string> | undefined> {
  const listed = await side.tryCall(node, 0, 'FUNCTION', 'LIST', 'WITHCODE') as readonly Value[] | undefined;
  const libraries = listed?.map((library) => pairsIn(library)).map((facts) => [facts.get('library_name') as string, facts.get('library_code') as string] as const);
  if (libraries?.some(([, code]) => typeof code !== 'string') === true) throw new CommandError(`${side.name} has a library of functions that is larger than 4 MB`);
  return libraries && new Map(libraries);
}
