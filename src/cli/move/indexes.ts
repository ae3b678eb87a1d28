/** Writes search indexes, with their aliases and synonyms, and dictionaries. One node of a cluster is sent them, and passes them on. */
import { commandsOfDefinitions } from '../../persistence/rdb/index-definitions.ts';
import type { RdbFile } from '../../persistence/rdb/rdb-file.ts';
import { CommandError } from '../usage.ts';
import { keyText } from './progress.ts';
import { ErrorReply } from './resp-reader.ts';
import type { Side } from './side.ts';

/** An index, or a dictionary for spelling. A character is a byte. */
export interface Index {
  readonly name: string;
  /** Its FT.CREATE. That of a dictionary is empty. */
  readonly create: readonly string[];
  readonly aliases: readonly string[];
  /** The commands that add its synonyms or its words. */
  readonly additions: readonly (readonly string[])[];
}

export class RefusedDefinition extends CommandError {}

export function isDictionary({ create }: Index): boolean {
  return create.length === 0;
}

/** An index and a dictionary may have the same name. */
export function idOf(index: Index): string {
  return `${isDictionary(index) ? 'dictionary' : 'index'} ${index.name}`;
}

export function shownName({ name }: Index): string {
  return Buffer.from(name, 'latin1').toString();
}

/** Returns each index once. A file that was written just before an FT.ALTER has fewer fields than the others, so the longest definition counts. */
export function indexesOf(definitions: Readonly<RdbFile['definitions']>): Index[] {
  const all = definitions.flatMap((definition): Index[] => {
    const commands = commandsOfDefinitions([definition], '').map(([name, ...words]) => [name!.slice(1), ...words]);
    const named = (form: RegExp): string[][] => commands.filter(([name]) => form.test(name!));
    return commands.length === 0 ? [] : [{
      name: commands[0]![1]!,
      create: named(/CREATE/)[0]?.with(0, 'FT.CREATE') ?? [],
      aliases: named(/ALIAS/).map(([, alias]) => alias!),
      additions: named(/^(?!.*(?:CREATE|ALIAS))/),
    }];
  });
  return [...new Map(all.toSorted((a, b) => a.create.length - b.create.length).map((index) => [idOf(index), index])).values()];
}

/**
 * Resolves with false if the target has an index of that name, which stays unless `replaces`. A dictionary keeps the words that it has.
 * Throws RefusedDefinition.
 */
export async function writeIndex(target: Side, index: Index, replaces: boolean): Promise<boolean> {
  const isNew = isDictionary(index) || await define(target, index.create);
  if (!isNew && replaces) {
    await dropIndex(target, index);
    await define(target, index.create);
  }
  for (const words of isNew || replaces ? index.additions : []) await define(target, words);
  for (const alias of index.aliases) await define(target, [replaces ? 'FT.ALIASUPDATE' : 'FT.ALIASADD', alias, index.name]);
  return isNew || replaces;
}

/** Takes back what `writeIndex` has written. */
export async function dropIndex(target: Side, index: Index): Promise<void> {
  // FT.DROPINDEX would delete the documents of a TEMPORARY index.
  const commands = isDictionary(index) ? index.additions.map((words) => words.with(0, 'FT.DICTDEL')) : [['FT.DROP', index.name, 'KEEPDOCS']];
  for (const words of commands) await define(target, words);
}

/** Resolves with false if what the command makes is there already, or what it drops is not. Throws RefusedDefinition. */
export async function define(target: Side, words: readonly string[], node = target.nodes[0]!): Promise<boolean> {
  const reply = await target.ask(node, 0, words);
  if (!(reply instanceof ErrorReply)) return true;
  if ((words[0] === 'FT.DROP' ? /no such index|unknown index|not found/i : /already exists/).test(reply.text)) return false;
  throw new RefusedDefinition(`${words[0]} ${keyText(words[1] ?? '')} has failed on ${target.name}: ${reply.text}`);
}
