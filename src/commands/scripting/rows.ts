/** EVAL and its kind, and SCRIPT. What they do is in src/scripting. */
import { digestOf, ScriptKind, type ScriptStore, ScriptTrait } from '../../channel/script-store.ts';
import type { Call } from '../call/call.ts';
import { Extent } from '../call/extent-kinds.ts';
import { Request } from '../../protocol/request.ts';
import * as errors from '../../protocol/script-errors.ts';
import {
  type CommandRow, type FlagName, type RequestArguments, type ShardCommand, usualQuickArgc,
} from '../table/command.ts';
import { countedKeys } from '../table/key-specs.ts';
import { containerRow, doorRow, helpRow, shardRow } from './family.ts';
import { functionCommands } from './function-rows.ts';
import { killRow } from './kill.ts';
import { callFlags, flagsOfScript, ScriptRefusal, traitsOfFlags } from './script-flags.ts';

/** To look a longer script up may take long, since its text is hashed. */
const weighedBytesMax = 64 * 1024;

/** The row of EVAL and its kind: with 'ro' in the name the script must not write, with 'sha' it is called by its digest. */
function evalRow(name: string, since: string, summary: string, syntax: string): ShardCommand {
  const isReadOnly = name.endsWith('_ro');
  const isDigest = name.startsWith('evalsha');
  const flags: readonly FlagName[] = ['noscript', 'stale', 'skip_monitor', 'no_mandatory_keys', 'movablekeys'];
  return shardRow(name, {
    arity: -3, flags: isReadOnly ? [...flags, 'readonly'] : [...flags, 'may_replicate'],
    keys: countedKeys(isReadOnly ? 'RO access' : 'RW access update', 2),
    since, summary, syntax, complexity: 'Depends on the script that is executed.',
    extent: isDigest ? Extent.script : Extent.scriptText,
    readsOtherKeys: (request, scripts) => !hasTrait(request, isDigest, scripts, ScriptTrait.usesOnlyGivenKeys),
    extendsKeys: (request, scripts) => hasTrait(request, isDigest, scripts, ScriptTrait.keysBeginWithGiven),
    flagsOfCall: (request, ofCommand, scripts) => callFlags(ofCommand, isDigest ? traitsOfDigest(request, scripts) : traitsOfText(request.text(1))),
    crossesSlots: true,
    execute: (call) => call.host.scripts().evaluate(call, { isDigest, isReadOnly }),
  });
}

/** Whether the script has a ScriptTrait. Unknown scripts have none. */
function hasTrait(request: RequestArguments, isDigest: boolean, scripts: ScriptStore | undefined, trait: number): boolean {
  if (scripts === undefined) return false;
  const traits = isDigest ? traitsOfDigest(request, scripts) : traitsOfEvaluated(request, scripts);
  return (traits & trait) !== 0;
}

function traitsOfDigest(request: RequestArguments, scripts: ScriptStore): number {
  if (request instanceof Request) return scripts.traitsAt(request.bytes, request.offset(1), request.length(1));
  return scripts.traitsOf(request.text(1).toLowerCase());
}

function traitsOfEvaluated(request: RequestArguments, scripts: ScriptStore): number {
  if (request instanceof Request) return scripts.traitsOfText(request.bytes, request.offset(1), request.length(1));
  return scripts.traitsOf(digestOf(request.text(1)));
}

/** Returns what a script's first line says. A line that makes no sense says nothing, and is refused later. */
export function traitsOfText(text: string): number {
  try {
    return traitsOfFlags(flagsOfScript(text));
  } catch (thrown) {
    if (thrown instanceof ScriptRefusal) return 0;
    throw thrown;
  }
}

/** Whether the text of SCRIPT LOAD has been loaded before, as it has by each client but the first. */
function isLoaded(call: Call): boolean {
  return (call.control.scripts.traitsOfText(call.bytes, call.offset(2), call.length(2)) & ScriptTrait.loaded) !== 0;
}

/** Scripts are the same in all shards, so any of them answers. */
const anyShard = { route: () => 0, quickArgc: 0 };
/** What adds or removes scripts holds every shard, so that it keeps its place among the calls on each. */
const everyShard = { route: () => -1, quickArgc: 0 };

const script = containerRow('script', {
  since: '2.6.0', summary: 'Holds the commands about scripts.', syntax: 'SCRIPT', complexity: 'Depends on subcommand.',
  subcommands: [
    doorRow('debug', {
      arity: 3, flags: ['noscript'],
      since: '3.2.0', summary: 'Answers that there is no debugger.', syntax: 'SCRIPT DEBUG <YES | SYNC | NO>',
      execute: (call) => call.fail(errors.debuggerMissing),
    }),
    shardRow('exists', {
      ...anyShard, arity: -3, flags: ['noscript'], quickArgc: usualQuickArgc,
      since: '2.6.0', summary: 'Tells which scripts are known.', syntax: 'SCRIPT EXISTS sha1 [sha1 ...]',
      complexity: 'O(N) with N being the number of scripts to check.',
      tips: ['request_policy:all_shards', 'response_policy:agg_logical_and'],
      execute: (call) => call.host.scripts().exists(call),
    }),
    shardRow('flush', {
      ...everyShard, arity: -2, flags: ['noscript'],
      since: '2.6.0', summary: 'Forgets all scripts.', syntax: 'SCRIPT FLUSH [ASYNC | SYNC]', complexity: 'O(N) with N being the number of scripts.',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      execute: (call) => call.host.scripts().flush(call),
    }),
    helpRow('SCRIPT', '5.0.0', [
      'DEBUG (YES|SYNC|NO)',
      '    Set the debug mode for subsequent scripts executed.',
      'EXISTS <sha1> [<sha1> ...]',
      '    Return information about the existence of the scripts in the script cache.',
      'FLUSH [ASYNC|SYNC]',
      '    Flush the Lua scripts cache. Very dangerous on replicas.',
      '    When called without the optional mode argument, the behavior is determined by the',
      '    lazyfree-lazy-user-flush configuration directive. Valid modes are:',
      '    * ASYNC: Asynchronously flush the scripts cache.',
      '    * SYNC: Synchronously flush the scripts cache.',
      'KILL',
      '    Kill the currently executing Lua script.',
      'LOAD <script>',
      '    Load a script into the scripts cache without executing it.',
    ]),
    killRow(ScriptKind.script, '2.6.0', 'Ends the scripts that run and have written nothing.', 'SCRIPT KILL'),
    shardRow('load', {
      ...everyShard, arity: 3, flags: ['noscript', 'stale'],
      since: '2.6.0', summary: 'Keeps a script for EVALSHA.', syntax: 'SCRIPT LOAD script',
      complexity: 'O(N) with N being the length in bytes of the script.',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      weigh: (call) => (call.length(2) <= weighedBytesMax && isLoaded(call) ? 0 : Infinity),
      execute: (call) => (isLoaded(call) ? call.reply.bulkLatin1(digestOf(call.latin1(2))) : call.host.scripts().load(call)),
    }),
    shardRow('show', {
      ...anyShard, arity: 3, flags: ['noscript', 'stale'],
      since: '8.0.0', summary: 'Shows the text of a script.', syntax: 'SCRIPT SHOW sha1',
      execute: (call) => call.host.scripts().show(call),
    }),
  ],
});

export const scriptingCommands: readonly CommandRow[] = [
  evalRow('eval', '2.6.0', 'Executes a script.', 'EVAL script numkeys [key [key ...]] [arg [arg ...]]'),
  evalRow('evalsha', '2.6.0', 'Executes a script by its SHA-1 digest.', 'EVALSHA sha1 numkeys [key [key ...]] [arg [arg ...]]'),
  evalRow('evalsha_ro', '7.0.0', 'Executes a script by its digest, which must not write.', 'EVALSHA_RO sha1 numkeys [key [key ...]] [arg [arg ...]]'),
  evalRow('eval_ro', '7.0.0', 'Executes a script, which must not write.', 'EVAL_RO script numkeys [key [key ...]] [arg [arg ...]]'),
  script,
  ...functionCommands,
];
