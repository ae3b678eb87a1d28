/**
 * The command table as COMMAND shows it: commands by their full names, with their subcommands, and
 * the keys of a call that is not executed. Handlers reach it through the server, since the table is
 * made of them.
 */
import type { CommandRow } from '../table/command.ts';
import { keyUseOf } from '../table/key-uses.ts';
import { findKeys, KeyList } from '../table/keys.ts';
import { Request } from '../../protocol/request.ts';
import { fullNames, hasExtraWord, idOf, rows, topLevelCount } from '../table/table.ts';
import type { FoundKey, ListedCommand, ListedCommands } from './listed-command.ts';

export class CommandIndex implements ListedCommands {
  readonly topLevel: readonly ListedCommand[];
  /** Top-level commands, each followed by its subcommands. */
  readonly all: readonly ListedCommand[];
  readonly #byName: ReadonlyMap<string, ListedCommand>;

  /**
   * `newNames` has what clients call the commands that rename-command is about, by the commands' own names. One with an empty new
   * name is not listed.
   */
  constructor(newNames: ReadonlyMap<string, string> = new Map()) {
    const nameOf = ({ name }: ListedCommand): string => newNames.get(name) ?? name;
    this.topLevel = rows.slice(0, topLevelCount).map(listed).filter((command) => nameOf(command) !== '');
    this.all = this.topLevel.flatMap((command) => [command, ...command.subcommands]);
    this.#byName = new Map(this.topLevel.flatMap((command) => [
      [nameOf(command), command] as const, ...command.subcommands.map((sub) => [`${nameOf(command)}|${sub.row.name}`, sub] as const),
    ]));
  }

  /** Finds a command by the full name that clients use, in any case. */
  find(name: string): ListedCommand | undefined {
    return this.#byName.get(name.toLowerCase());
  }

  /** Finds the command that these words would execute. */
  resolve(words: readonly Uint8Array[]): ListedCommand | undefined {
    const command = this.#byName.get(latin1(words[0]!).toLowerCase());
    if (command === undefined || command.subcommands.length === 0 || words.length === 1) return command;
    // The row also has the subcommands that are not listed.
    const name = latin1(words[1]!).toLowerCase();
    const row = 'subcommands' in command.row ? command.row.subcommands.find((sub) => sub.name === name) : undefined;
    return row && listed(row);
  }

  hasArity({ id, row: { arity } }: ListedCommand, words: readonly Uint8Array[]): boolean {
    return arity > 0 ? words.length === arity || hasExtraWord(id, Request.of(id, words)) : words.length >= -arity;
  }

  /** Finds the keys among the words of a call. Returns undefined where the words make no sense of the command's specifications. */
  keysOf({ id, row }: ListedCommand, words: readonly Uint8Array[]): FoundKey[] | undefined {
    const found = new KeyList();
    const request = Request.of(id, words);
    if (!findKeys(request, found)) return undefined;
    const use = row.keyUses?.[keyUseOf(request)];
    return Array.from({ length: found.length }, (_, i) => {
      const { flags } = use ?? row.keys[found.specOf(i)]!;
      return { at: found.at(i), flags: flags.filter((flag) => flag !== 'incomplete') };
    });
  }
}

function listed(row: CommandRow): ListedCommand {
  const id = idOf(row);
  const shown = 'subcommands' in row && row.opaque !== true ? row.subcommands.filter((sub) => !('isInternal' in sub)) : [];
  return { id, name: fullNames[id]!, row, subcommands: shown.map(listed) };
}

function latin1(word: Uint8Array): string {
  return Buffer.from(word).toString('latin1');
}
