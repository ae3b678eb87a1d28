/** COMMAND: what commands there are, what they take, and which words of a call are keys. */
import type { ReplyWriter } from '../../protocol/reply-writer.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import { Glob } from '../../structures/glob.ts';
import type { DoorCall } from '../call/door-call.ts';
import { aclCategoriesOf } from './acl-categories.ts';
import { CommandDescriptions } from './command-descriptions.ts';
import { replyCommandDocs } from './command-docs.ts';
import type { FoundKey, ListedCommand } from './listed-command.ts';
import { replyCommandInfo, replyKeyFlags } from './command-info.ts';
import { containerRow, doorRow, helpRow } from './family.ts';

const perArgument = 'O(N) where N is the number of arguments to the command';
const perCommand = 'O(N) where N is the number of commands to look up';
const filterWord = wordBytes('filterby');
const infos = new CommandDescriptions(replyCommandInfo);
const docs = new CommandDescriptions(replyCommandDocs);

export const command = containerRow('command', {
  arity: -1, flags: ['loading', 'stale'], acl: ['connection'],
  since: '2.8.13', summary: 'Describes all commands.', syntax: 'COMMAND', complexity: 'O(N) where N is the total number of Redis commands',
  tips: ['nondeterministic_output_order'],
  execute: (call) => replyInfo(call, call.server.commandIndex.topLevel),
  subcommands: [
    doorRow('count', {
      arity: 2, flags: ['loading', 'stale'], acl: ['connection'],
      since: '2.8.13', summary: 'Counts the commands.', syntax: 'COMMAND COUNT',
      execute: (call) => call.reply.integer(call.server.commandIndex.topLevel.length),
    }),
    doorRow('docs', {
      arity: -2, flags: ['loading', 'stale'], acl: ['connection'],
      since: '7.0.0', summary: 'Gives the documentation of commands.', syntax: 'COMMAND DOCS [command-name [command-name ...]]',
      complexity: perCommand,
      tips: ['nondeterministic_output_order'],
      execute: replyDocs,
    }),
    doorRow('getkeys', {
      arity: -3, flags: ['loading', 'stale'], acl: ['connection'],
      since: '2.8.13', summary: 'Finds the keys of a call.', syntax: 'COMMAND GETKEYS command [arg [arg ...]]', complexity: perArgument,
      execute: (call) => replyKeys(call, (reply, word) => reply.bulk(word, 0, word.length)),
    }),
    doorRow('getkeysandflags', {
      arity: -3, flags: ['loading', 'stale'], acl: ['connection'],
      since: '7.0.0', summary: 'Finds the keys of a call and how it uses them.', syntax: 'COMMAND GETKEYSANDFLAGS command [arg [arg ...]]',
      complexity: perArgument,
      execute: (call) => replyKeys(call, replyKeyAndFlags),
    }),
    helpRow('COMMAND', '5.0.0', [
      '(no subcommand)',
      '    Return details about all Redis commands.',
      'COUNT',
      '    Return the total number of commands in this Redis server.',
      'LIST',
      '    Return a list of all commands in this Redis server.',
      'INFO [<command-name> ...]',
      '    Return details about multiple Redis commands.',
      '    If no command names are given, documentation details for all',
      '    commands are returned.',
      'DOCS [<command-name> ...]',
      '    Return documentation details about multiple Redis commands.',
      '    If no command names are given, documentation details for all',
      '    commands are returned.',
      'GETKEYS <full-command>',
      '    Return the keys from a full Redis command.',
      'GETKEYSANDFLAGS <full-command>',
      '    Return the keys and the access flags from a full Redis command.',
    ], ['connection']),
    doorRow('info', {
      arity: -2, flags: ['loading', 'stale'], acl: ['connection'],
      since: '2.8.13', summary: 'Describes commands.', syntax: 'COMMAND INFO [command-name [command-name ...]]', complexity: perCommand,
      tips: ['nondeterministic_output_order'],
      execute: (call) =>
        replyInfo(call, call.argc === 2 ? call.server.commandIndex.topLevel : namedCommands(call)),
    }),
    doorRow('list', {
      arity: -2, flags: ['loading', 'stale'], acl: ['connection'],
      since: '7.0.0', summary: 'Lists the names of commands.',
      syntax: 'COMMAND LIST [FILTERBY MODULE module-name | ACLCAT category | PATTERN pattern]',
      complexity: 'O(N) where N is the total number of Redis commands',
      tips: ['nondeterministic_output_order'],
      execute: replyList,
    }),
  ],
});

function namedCommands(call: DoorCall): (ListedCommand | undefined)[] {
  return Array.from({ length: call.argc - 2 }, (_, i) => call.server.commandIndex.find(call.latin1(i + 2)));
}

function replyInfo(call: DoorCall, commands: readonly (ListedCommand | undefined)[]): Promise<void> | void {
  call.reply.array(commands.length);
  return infos.reply(call, commands);
}

function replyDocs(call: DoorCall): Promise<void> | void {
  const commands = call.argc === 2 ? call.server.commandIndex.topLevel : namedCommands(call).filter((one) => one !== undefined);
  call.reply.map(commands.length);
  return docs.reply(call, commands);
}

function replyList(call: DoorCall): void {
  const matches = filterOf(call);
  if (matches === undefined) return call.fail(errors.syntax);
  const names = call.server.commandIndex.all.filter(matches).map(({ name }) => name);
  call.reply.array(names.length);
  for (const name of names) call.reply.bulkString(name);
}

/** Makes the filter that COMMAND LIST asks for. Returns undefined if the arguments make no sense. */
function filterOf(call: DoorCall): ((command: ListedCommand) => boolean) | undefined {
  if (call.argc === 2) return () => true;
  if (call.argc !== 5 || !call.is(2, filterWord)) return undefined;
  const wanted = call.latin1(4).toLowerCase();
  switch (call.latin1(3).toLowerCase()) {
    case 'module': return () => false;
    case 'aclcat': return ({ row: one }) => aclCategoriesOf(one).includes(wanted);
    case 'pattern': return patternFilter(call.bytes(4));
    default: return undefined;
  }
}

function patternFilter(pattern: Uint8Array): (command: ListedCommand) => boolean {
  const glob = new Glob().of(pattern, 0, pattern.length, true);
  return ({ name }) => glob.matches(Buffer.from(name, 'latin1'));
}

/** Answers with the keys of a call, which stands in the arguments from the third on. */
function replyKeys(call: DoorCall, replyKey: (reply: ReplyWriter, word: Uint8Array, flags: readonly string[]) => void): void {
  const { commandIndex } = call.server;
  const words = Array.from({ length: call.argc - 2 }, (_, i) => call.bytes(i + 2));
  const asked = commandIndex.resolve(words);
  if (asked === undefined) return call.fail(errors.commandInvalid);
  const { keys: specs, flags } = asked.row;
  if (specs.every((spec) => spec.flags.includes('not_key'))) return call.fail(errors.commandWithoutKeys);
  if (!commandIndex.hasArity(asked, words)) return call.fail(errors.commandInvalidArity);
  const keys = commandIndex.keysOf(asked, words) ?? [];
  if (keys.length === 0 && !flags.includes('no_mandatory_keys')) return call.fail(errors.commandInvalidArguments);
  call.reply.array(keys.length);
  for (const key of keys) replyKey(call.reply, words[key.at]!, key.flags);
}

function replyKeyAndFlags(reply: ReplyWriter, word: Uint8Array, flags: FoundKey['flags']): void {
  reply.array(2);
  reply.bulk(word, 0, word.length);
  replyKeyFlags(reply, flags);
}
