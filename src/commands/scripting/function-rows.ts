/** FUNCTION and FCALL. What shards do with functions is in src/scripting, and the libraries are in channel/function-store.ts. */
import type { StoredFunction, StoredLibrary } from '../../channel/function-store.ts';
import { ScriptKind, type ScriptStore } from '../../channel/script-store.ts';
import * as errors from '../../protocol/function-errors.ts';
import { busyScript } from '../../protocol/script-errors.ts';
import type { ReplyWriter } from '../../protocol/reply-writer.ts';
import { Glob } from '../../structures/glob.ts';
import type { DoorCall } from '../call/door-call.ts';
import { Extent } from '../call/extent-kinds.ts';
import { CommandOptions } from '../call/options.ts';
import type { FlagName, ShardCommand } from '../table/command.ts';
import { countedKeys } from '../table/key-specs.ts';
import { functionHelp } from './function-help.ts';
import { killRow } from './kill.ts';
import { dumpLibraries } from './library-payload.ts';
import { callFlags, scriptFlags, traitsOfFlags } from './script-flags.ts';
import { containerRow, doorRow, helpRow, shardRow } from './family.ts';

const perFunction = 'O(N) with N functions';

/** What FUNCTION LIST asks for. */
interface Listing {
  withCode: boolean;
  /** The pattern of the libraries' names. */
  glob: Glob | undefined;
}

const listOptions = new CommandOptions<Listing, DoorCall>({ repeatable: false, unknown: (call, i) => errors.unknownListArgument(call.latin1(i)) })
  .on('withcode', 0, (listing) => { listing.withCode = true; })
  .on('libraryname', 0, (listing, call, i) => {
    if (i + 1 === call.argc) return call.fail(errors.patternMissing);
    listing.glob = new Glob().of(call.bytes(i + 1), 0, call.length(i + 1), true);
    return i + 1;
  });

/** The row of FCALL, or of FCALL_RO, whose function must not write. */
function callRow(name: string, summary: string): ShardCommand {
  const isReadOnly = name.endsWith('_ro');
  const flags: readonly FlagName[] = ['noscript', 'stale', 'skip_monitor', 'no_mandatory_keys', 'movablekeys'];
  return shardRow(name, {
    arity: -3, flags: isReadOnly ? [...flags, 'readonly'] : flags, keys: countedKeys(isReadOnly ? 'RO access' : 'RW access update', 2),
    since: '7.0.0', summary, syntax: `${name.toUpperCase()} function numkeys [key [key ...]] [arg [arg ...]]`,
    complexity: 'Depends on the function that is executed.', extent: Extent.function,
    readsOtherKeys: (request, scripts) => scripts?.functions.ownerOf(request.text(1))?.usesOnlyGivenKeys !== true,
    flagsOfCall: (request, ofCommand, { functions }) => {
      const declared = functions.find(request.text(1));
      return declared === undefined ? ofCommand : callFlags(ofCommand, traitsOfFlags(scriptFlags(declared.flags)));
    },
    crossesSlots: true,
    execute: (call) => call.host.scripts().functions.call(call, isReadOnly),
  });
}

/** Libraries are the same for all shards, so a change of them takes its place among the commands of all. */
const onAllShards = { place: 'every-shard', complexity: perFunction } as const;

function storeOf({ server }: DoorCall): ScriptStore {
  return server.door.scripts as ScriptStore;
}

function list(call: DoorCall): void {
  const listing: Listing = { withCode: false, glob: undefined };
  if (!listOptions.read(call, 2, listing)) return;
  const { withCode, glob } = listing;
  const wanted = storeOf(call).functions.libraries.filter(({ name }) => glob?.matches(Buffer.from(name)) !== false);
  call.reply.array(wanted.length);
  for (const library of wanted) replyLibrary(call.reply, library, withCode);
}

function replyLibrary(reply: ReplyWriter, { name, source, functions }: StoredLibrary, withCode: boolean): void {
  reply.map(withCode ? 4 : 3);
  for (const word of ['library_name', name, 'engine', 'LUA', 'functions']) reply.bulkString(word);
  reply.array(functions.length);
  for (const each of functions) replyFunction(reply, each);
  if (!withCode) return;
  reply.bulkString('library_code');
  reply.bulkLatin1(source);
}

function replyFunction(reply: ReplyWriter, { name, description, flags }: StoredFunction): void {
  reply.map(3);
  for (const word of ['name', name, 'description']) reply.bulkString(word);
  if (description === undefined) reply.nil();
  else reply.bulkLatin1(description);
  reply.bulkString('flags');
  reply.set(flags.length);
  for (const flag of flags) reply.simple(flag);
}

function stats(call: DoorCall): void {
  const { reply, nowMs } = call;
  const scripts = storeOf(call);
  const { functions } = scripts;
  if (scripts.hasHeldUp && scripts.kindHoldingUp === ScriptKind.script) return call.fail(busyScript);
  const { running } = functions;
  reply.map(2);
  reply.bulkString('running_script');
  if (running === undefined) {
    reply.nil();
  } else {
    reply.map(3);
    for (const word of ['name', running.name, 'command']) reply.bulkString(word);
    reply.array(running.command.length);
    for (const word of running.command) reply.bulkLatin1(word);
    reply.bulkString('duration_ms');
    reply.integer(Math.max(0, Math.floor(nowMs - running.fromMs)));
  }
  reply.bulkString('engines');
  reply.map(1);
  reply.bulkString('LUA');
  reply.map(2);
  reply.bulkString('libraries_count');
  reply.integer(functions.libraries.length);
  reply.bulkString('functions_count');
  reply.integer(functions.functionCount);
}

const functionContainer = containerRow('function', {
  since: '7.0.0', summary: 'Holds the commands about functions.', syntax: 'FUNCTION', complexity: 'Depends on subcommand.',
  subcommands: [
    shardRow('delete', {
      ...onAllShards, arity: 3, flags: ['noscript', 'write'],
      since: '7.0.0', summary: 'Removes a library with its functions.', syntax: 'FUNCTION DELETE library-name',
      tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
      execute: (call) => call.host.scripts().functions.delete(call),
    }),
    doorRow('dump', {
      arity: 2, flags: ['noscript'], showsData: true,
      since: '7.0.0', summary: 'Gives all libraries in a serialized form.', syntax: 'FUNCTION DUMP', complexity: perFunction,
      execute(call) {
        const payload = dumpLibraries(storeOf(call).functions.sources());
        call.reply.bulk(payload, 0, payload.length);
      },
    }),
    shardRow('flush', {
      ...onAllShards, arity: -2, flags: ['noscript', 'write'],
      since: '7.0.0', summary: 'Removes all libraries.', syntax: 'FUNCTION FLUSH [ASYNC | SYNC]',
      tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
      execute: (call) => call.host.scripts().functions.flush(call),
    }),
    helpRow('FUNCTION', '7.0.0', functionHelp),
    killRow(ScriptKind.function, '7.0.0', 'Ends the functions that run and have written nothing.', 'FUNCTION KILL'),
    doorRow('list', {
      arity: -2, flags: ['noscript'], showsData: true,
      since: '7.0.0', summary: 'Tells of the libraries and their functions.', syntax: 'FUNCTION LIST [LIBRARYNAME library-name-pattern] [WITHCODE]', complexity: perFunction,
      tips: ['nondeterministic_output_order'],
      execute: list,
    }),
    shardRow('load', {
      ...onAllShards, arity: -3, flags: ['noscript', 'write', 'denyoom'],
      since: '7.0.0', summary: 'Adds a library of functions.', syntax: 'FUNCTION LOAD [REPLACE] function-code',
      tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
      execute: (call) => call.host.scripts().functions.load(call),
    }),
    shardRow('restore', {
      ...onAllShards, arity: -3, flags: ['noscript', 'write', 'denyoom'],
      since: '7.0.0', summary: 'Adds libraries from their serialized form.', syntax: 'FUNCTION RESTORE serialized-value [FLUSH | APPEND | REPLACE]',
      tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
      execute: (call) => call.host.scripts().functions.restore(call),
    }),
    doorRow('stats', {
      arity: 2, flags: ['noscript', 'allow_busy'], showsData: true,
      since: '7.0.0', summary: 'Tells of the function that runs, and how many there are.', syntax: 'FUNCTION STATS', complexity: perFunction,
      tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
      execute: stats,
    }),
  ],
});

export const functionCommands = [
  callRow('fcall', 'Calls a function.'),
  callRow('fcall_ro', 'Calls a function that must not write.'),
  functionContainer,
];
