/** XCFGSET and XIDMPRECORD: how a stream remembers what its producers have sent, and what it is to remember. */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import type { Streams } from '../../keyspace/streams/streams.ts';
import * as errors from '../../protocol/errors.ts';
import * as streamErrors from '../../protocol/stream-errors.ts';
import { StreamId } from '../../structures/stream-id.ts';
import { logVerbatim, noteChange } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import { findCollectionForWrite, wrongTypeEntry } from '../call/collection.ts';
import { logProducerSettings } from './producer-effects.ts';
import { ArgumentName } from './producer-options.ts';
import { readId } from './stream-ids.ts';
import { weighSettings } from './weights.ts';
import { shardRow } from './family.ts';

const DURATION_MAX_SECONDS = 86_400;
const MAX_SIZE_MAX = 10_000;
const producer = new ArgumentName();
const own = new ArgumentName();
const id = new StreamId();

/** The settings that are asked for. NaN leaves one as it is. */
interface Config {
  durationSeconds: number;
  maxSize: number;
}

const options = new CommandOptions<Config>()
  .on('idmp-duration', 1, (config, call, i) => {
    if (!Number.isNaN(config.durationSeconds)) return call.fail(streamErrors.givenTwice('IDMP-DURATION'));
    config.durationSeconds = readUpTo(call, i, DURATION_MAX_SECONDS, streamErrors.idmpDuration);
  })
  .on('idmp-maxsize', 1, (config, call, i) => {
    if (!Number.isNaN(config.maxSize)) return call.fail(streamErrors.givenTwice('IDMP-MAXSIZE'));
    config.maxSize = readUpTo(call, i, MAX_SIZE_MAX, streamErrors.idmpMaxSize);
  });

export const xcfgset = shardRow('xcfgset', {
  arity: -2, flags: ['write', 'fast'], keys: 'RW update', weigh: weighSettings,
  since: '8.6.0', summary: 'Sets for how long, and how many, ids of its producers a stream remembers.',
  syntax: 'XCFGSET key [IDMP-DURATION idmp-duration] [IDMP-MAXSIZE idmp-maxsize]',
  execute(call) {
    const head = findStream(call);
    if (head === 0) return;
    const config: Config = { durationSeconds: Number.NaN, maxSize: Number.NaN };
    if (!options.read(call, 2, config)) return;
    if (call.argc === 2) return call.fail(streamErrors.idmpConfigEmpty);
    const { streams } = call.keyspaceOf(1);
    if (configure(streams, head, config)) {
      call.changes++;
      noteChange(call, 1, KeyEvent.unnamed);
      logProducerSettings(call, streams, head);
    }
    call.reply.ok();
  },
});

export const xidmprecord = shardRow('xidmprecord', {
  arity: 5, flags: ['write', 'denyoom', 'fast'], keys: 'RW update',
  since: '8.6.2', summary: 'Notes what a producer calls an entry of a stream, as replication needs it.',
  syntax: 'XIDMPRECORD key pid iid stream-id',
  execute(call) {
    if (call.length(2) === 0) return call.fail(streamErrors.idmpProducerEmpty);
    if (call.length(3) === 0) return call.fail(streamErrors.idmpIdEmpty);
    if (!readId(call, 4, id)) return;
    const head = findStream(call);
    if (head !== 0) record(call, head);
  },
});

/** The head of the stream at key argument 1, or 0 after an error. */
function findStream(call: Call): number {
  const entry = findCollectionForWrite(call, 1, ValueType.stream);
  if (entry === wrongTypeEntry) return 0;
  if (entry !== 0) return call.keyspaceOf(1).streams.headOf(entry);
  call.fail(errors.noSuchKey);
  return 0;
}

/** Returns the number from 1 to `most` in argument `i`. It may be any after an error reply. */
function readUpTo(call: Call, i: number, most: number, error: string): number {
  const n = call.int(i);
  if (Number.isNaN(n)) call.fail(errors.notInteger);
  else if (n < 1 || n > most) call.fail(error);
  return n;
}

/** Changes the settings. Returns false when all stay as they are. */
function configure({ producers }: Streams, head: number, { durationSeconds, maxSize }: Config): boolean {
  const present = producers.configOf(head);
  const duration = Number.isNaN(durationSeconds) ? present.durationSeconds : durationSeconds;
  const size = Number.isNaN(maxSize) ? present.maxSize : maxSize;
  if (duration === present.durationSeconds && size === present.maxSize) return false;
  producers.configure(producers.stateForWrite(head), duration, size);
  return true;
}

/**
 * Takes up the record of an entry that a producer has sent. One that is known already stands, while a log is loaded, for an entry
 * that was sent again.
 */
function record(call: Call, head: number): void {
  const { streams } = call.keyspaceOf(1);
  const { producers, arena: { i32 } } = streams;
  if (call.nowMs !== 0 && !streams.has(head, id)) return call.fail(streamErrors.idmpEntryGone);
  producer.take(call, 2);
  own.take(call, 3);
  const known = producers.stateOf(head) === 0 ? 0 : producers.find(producers.stateOf(head), producer, own, 0);
  if (known !== 0) {
    if (id.compareAt(i32, known * 2) !== 0) return call.fail(streamErrors.idmpEntryOther);
    if (call.nowMs === 0) producers.countDuplicate(producers.stateOf(head));
    return call.reply.ok();
  }
  if (!streams.has(head, id)) return call.fail(streamErrors.idmpEntryGone);
  const state = producers.stateForWrite(head);
  producers.record(state, producer, own, id);
  producers.settle(state, producer, id);
  call.changes++;
  logVerbatim(call, 'XIDMPRECORD', KeyEvent.unnamed);
  call.reply.ok();
}
