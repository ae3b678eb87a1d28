/**
 * DEBUG: for tests and for looking inside. `enable-debug-command` allows it. It also runs what holds up
 * shards on purpose, so that tests can show that the door stays free.
 */
import { isDefect } from '../../../base/assert.ts';
import { advanceClocks, holdClocks } from '../../../base/clock.ts';
import { parseMemorySize } from '../../../base/memory-size.ts';
import { Setting } from '../../../channel/control.ts';
import { Glob } from '../../../structures/glob.ts';
import * as debugErrors from '../../../protocol/debug-errors.ts';
import * as errors from '../../../protocol/errors.ts';
import * as persistenceErrors from '../../../protocol/persistence-errors.ts';
import { containerRow } from '../family.ts';
import type { DoorCall } from '../../call/door-call.ts';
import { arena } from './debug-arena.ts';
import { debugHelp } from './debug-help.ts';
import { digest, digestValue } from './debug-digest.ts';
import { holdShard } from './debug-hold-shard.ts';
import { tableStatsOfKey } from './debug-htstats.ts';
import { object } from './debug-object.ts';
import { packetParts } from './debug-packets.ts';
import { partition } from './debug-partition.ts';
import { threads } from './debug-threads.ts';
import { populate } from './debug-populate.ts';
import { protocol } from './debug-protocol.ts';
import { doorPart } from './debug-row.ts';
import { sleep } from './debug-sleep.ts';

const plainBytesEnd = 2n ** 32n;

export const debug = containerRow('debug', {
  flags: ['admin', 'noscript', 'loading', 'stale'],
  since: '1.0.0', summary: 'Holds the commands for debugging.', syntax: 'DEBUG', complexity: 'Depends on subcommand.',
  opaque: true,
  gate: 'enable-debug-command',
  subcommands: [
    doorPart('advance-time', [3, 3], advanceTime),
    arena,
    digest,
    digestValue,
    // The command has not failed, although its reply is an error.
    doorPart('error', [3, 3], (call) => call.reply.error(call.latin1(2))),
    doorPart('freeze-time', [3, 3], freezeTime),
    doorPart('help', [2, 2], help),
    holdShard,
    tableStatsOfKey,
    doorPart('loadaof', [2, 2], loadLogs),
    doorPart('log', [3, 3], (call) => {
      call.server.logger.warning(`DEBUG LOG: ${call.text(2)}`);
      call.reply.ok();
    }),
    object,
    partition,
    threads,
    ...packetParts,
    doorPart('pause-walks', [3, 3], pauseWalks),
    populate,
    protocol,
    doorPart('quicklist-packed-threshold', [3, 3], setPlainBytes),
    doorPart('reload', [2, Infinity], reloadDump),
    doorPart('segfault', [2, 2], () => { process.kill(process.pid, 'SIGSEGV'); }),
    doorPart('set-active-expire', [3, 3], (call) => setSwitch(call, Setting.activeExpire)),
    doorPart('set-all-cold', [3, 3], (call) => setSwitch(call, Setting.allCold)),
    sleep,
    doorPart('stringmatch-len', [4, 4], matchString),
  ],
});

/** Moves the clocks forward. They never go back, since what has been is not to come again. */
function advanceTime(call: DoorCall): void {
  const byMs = call.int(2);
  if (Number.isNaN(byMs)) return call.fail(errors.notInteger);
  if (byMs < 0) return call.fail(errors.notPositive);
  advanceClocks(byMs);
  call.reply.ok();
}

function freezeTime(call: DoorCall): void {
  const state = call.int(2);
  if (state !== 0 && state !== 1) return call.fail(errors.notInteger);
  holdClocks(state === 1);
  call.reply.ok();
}

function pauseWalks(call: DoorCall): void {
  const shardCount = call.int(2);
  if (Number.isNaN(shardCount)) return call.fail(errors.notInteger);
  if (shardCount < 0) return call.fail(errors.notPositive);
  call.server.setting(Setting.pausedWalks, shardCount);
  call.reply.ok();
}

function help({ reply }: DoorCall): void {
  reply.array(debugHelp.length);
  for (const line of debugHelp) reply.simple(line);
}

/** Reads the append-only files again, while other clients are told that the data is being loaded. */
async function loadLogs(call: DoorCall): Promise<void> {
  const { server: { config, door, persistence }, reply } = call;
  if (!config.values.appendonly) return call.fail(errors.noLogToLoad);
  if (door.loading) return call.fail(errors.loading);
  beginReload(call);
  try {
    await persistence.reload();
    return reply.ok();
  } catch (error) {
    return refuseReload(call, error, debugErrors.logsNotLoaded);
  } finally {
    door.loading = false;
  }
}

/**
 * Loads a snapshot file. NOFLUSH keeps the keys that are there, but for those that the file has too: there redis-server 7.0 crashes
 * without MERGE.
 */
async function reloadDump(call: DoorCall): Promise<void> {
  const { server: { door, persistence, logger }, reply } = call;
  const options = Array.from({ length: call.argc - 2 }, (_, i) => call.latin1(i + 2).toLowerCase());
  if (options.some((option) => !['merge', 'noflush', 'nosave'].includes(option))) return call.fail(debugErrors.reloadOptions);
  // The end of the other load would let clients write between this snapshot and its load.
  if (door.loading) return call.fail(errors.loading);
  const isSaved = !options.includes('nosave');
  let refusal: string = persistenceErrors.saveFailed;
  beginReload(call);
  try {
    if (isSaved) await persistence.saves.saveAll();
    refusal = debugErrors.reloadFailed;
    await persistence.reloadDump({ isSaved, isMerged: options.includes('noflush') });
    logger.warning('DB reloaded by DEBUG RELOAD');
    return reply.ok();
  } catch (error) {
    return refuseReload(call, error, refusal);
  } finally {
    door.loading = false;
  }
}

/** Keeps clients off. An import of slots fails as at a flush, since the files may lack what it has received. */
function beginReload({ server: { door, pool } }: DoorCall): void {
  door.loading = true;
  pool.control.settings[Setting.flushes]!++;
}

/** Answers when files cannot be loaded. The data stays as it was, and the log tells the reason. */
function refuseReload(call: DoorCall, error: unknown, refusal: string): void {
  if (isDefect(error)) throw error;
  call.server.logger.warning(`The DB was not reloaded: ${(error as Error).message}`);
  call.fail(refusal);
}

/** Sets a setting that is on or off. Whatever is no number is 0, as for C's atoi. */
function setSwitch(call: DoorCall, setting: number): void {
  call.server.setting(setting, Number.parseInt(call.latin1(2), 10) ? 1 : 0);
  call.reply.ok();
}

/** Sets from how many bytes on an element of a list has a node of its own. */
function setPlainBytes(call: DoorCall): void {
  const bytes = parseMemorySize(call.latin1(2));
  if (bytes === undefined || bytes >= plainBytesEnd) return call.fail(debugErrors.packedThreshold);
  call.server.setting(Setting.listPlainBytes, Number(bytes));
  call.reply.ok();
}

function matchString(call: DoorCall): void {
  const [pattern, text] = [call.bytes(2), call.bytes(3)];
  call.reply.integer(new Glob().of(pattern).matches(text) ? 1 : 0);
}
