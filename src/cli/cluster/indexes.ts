/** Search indexes belong to the whole cluster, not to slots. One primary is sent their definitions, and passes them on to the others. */
import { commandsOfDefinitions } from '../../persistence/rdb/index-definitions.ts';
import type { Contents } from './backup-files.ts';
import { ignoring } from './fleet.ts';
import type { Fleet } from './fleet.ts';
import type { Member } from './members.ts';

/** An index, or a dictionary for spelling. */
export interface Index {
  /** The name for people. */
  readonly name: string;
  /** The arguments of FT.CREATE, of which the first is the name. A dictionary has none. */
  readonly words: readonly Buffer[];
  readonly aliases: readonly Buffer[];
  /** The commands that add its synonyms or its words. */
  readonly additions: readonly (readonly [string, ...Buffer[]])[];
}

/** Returns each index once. A file that was written just before an FT.ALTER has fewer fields than the others, so the longest definition counts. */
export function indexesOf(definitions: Contents['definitions']): Index[] {
  const all = definitions.map((definition): Index => {
    const commands = commandsOfDefinitions([definition], '').map(([name, ...words]) => [name!.slice(1), ...words.map((word) => Buffer.from(word, 'latin1'))] as const);
    const argumentsOf = (part: string): Buffer[][] => commands.filter(([name]) => name.includes(part)).map(([, ...words]) => words);
    return {
      name: commands[0]![1]!.toString(), words: argumentsOf('CREATE')[0] ?? [], aliases: argumentsOf('ALIAS').map(([alias]) => alias!),
      additions: commands.filter(([name]) => !/CREATE|ALIAS/.test(name)),
    };
  });
  const byName = new Map(all.toSorted((a, b) => a.words.length - b.words.length).map((index) => [index.words[0]?.toString('latin1') ?? `\0${index.name}`, index]));
  return [...byName.values()];
}

/** Creates indexes, and returns how many. An index or alias that the cluster has under the same name stays, unless `replaces`. */
export async function createIndexes(fleet: Fleet, node: Member, indexes: readonly Index[], replaces: boolean): Promise<number> {
  if (indexes.length === 0) return 0;
  if (await fleet.call(node, 'FT._LIST').catch(ignoring(/unknown command/i)) === undefined) {
    fleet.report.note(`${node.name} cannot search, so these indexes are left out: ${indexes.map(({ name }) => name).join(', ')}`);
    return 0;
  }
  let count = 0;
  for (const index of indexes) {
    const isTaken = index.words.length === 0 || await create(fleet, node, index, replaces);
    if (!isTaken) fleet.report.note(`the cluster has an index ${index.name} already, which stays as it is`);
    else if (index.words.length > 0) count++;
    for (const [name, ...words] of isTaken ? index.additions : []) await fleet.call(node, name, ...words);
    for (const alias of index.aliases) {
      await fleet.call(node, replaces ? 'FT.ALIASUPDATE' : 'FT.ALIASADD', alias, index.words[0]!).catch(ignoring(/Alias already exists/));
    }
  }
  return count;
}

async function create(fleet: Fleet, node: Member, { words }: Index, replaces: boolean): Promise<boolean> {
  if (await fleet.call(node, 'FT.CREATE', ...words).catch(ignoring(/Index already exists/)) !== undefined) return true;
  if (!replaces) return false;
  // FT.DROPINDEX would delete the documents of a TEMPORARY index.
  await fleet.call(node, 'FT.DROP', words[0]!, 'KEEPDOCS');
  await fleet.call(node, 'FT.CREATE', ...words);
  return true;
}
