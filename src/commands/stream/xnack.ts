/** XNACK: gives pending entries back to their group, where they are pending for no consumer and may be claimed at once. */
import { KeyEvent } from '../../effects/key-events.ts';
import { PendingWord, readLong, writeLong64 } from '../../keyspace/streams/group-records.ts';
import type { Streams } from '../../keyspace/streams/streams.ts';
import { INT64_MAX } from '../../base/int64.ts';
import * as errors from '../../protocol/errors.ts';
import * as streamErrors from '../../protocol/stream-errors.ts';
import { StreamId } from '../../structures/stream-id.ts';
import { logVerbatim } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import { WordChoice } from '../call/word-choice.ts';
import { findGroupForWrite, FoundGroup } from './group-lookup.ts';
import { IdBlock } from './reference-options.ts';
import { parseId } from './stream-ids.ts';
import { shardRow } from './family.ts';

const MODE_AT = 3;
const modes = new WordChoice('silent', 'fail', 'fatal');
const id = new StreamId();

/** What a command asks for. */
class Release {
  readonly #options = new CommandOptions()
    .on('force', 0, () => { this.isForced = true; })
    .on('retrycount', 1, (_, call, i) => {
      this.deliveries = call.int64(i);
      if (this.deliveries === undefined) call.fail(errors.notInteger);
      else if (this.deliveries < 0n) call.fail(errors.notPositive);
    });
  readonly ids = new IdBlock(this.#options);
  mode: ReturnType<typeof modes.at>;
  /** The number of deliveries that the entries get; undefined if the mode decides. */
  deliveries: bigint | undefined;
  isForced = false;

  /** Reads the arguments behind the group; false after an error reply. */
  read(call: Call): boolean {
    this.ids.idsAt = 0;
    this.deliveries = undefined;
    this.isForced = false;
    this.mode = modes.at(call, MODE_AT);
    if (this.mode !== undefined && !this.#options.read(call, MODE_AT + 1)) return false;
    if (this.mode === undefined || this.ids.idsAt === 0) call.fail(errors.syntax);
    return !call.failed;
  }
}

const asked = new Release();
const found = new FoundGroup();

export const xnack = shardRow('xnack', {
  arity: -7, flags: ['write', 'fast'], keys: 'RW update',
  since: '8.8.0', summary: 'Gives pending entries back to their group, for other consumers to claim.',
  syntax: 'XNACK key group <SILENT | FAIL | FATAL> IDS numids id [id ...] [RETRYCOUNT count] [FORCE]', complexity: 'O(log N) for each id',
  execute(call) {
    if (!asked.read(call) || !asked.ids.areIds(call) || !findGroupForWrite(call, found, 1, 2)) return;
    if (found.group === 0) return call.fail(streamErrors.noKeyOrGroup(call.latin1(1), call.latin1(2)));
    const { streams } = call.keyspaceOf(1);
    let released = 0;
    for (let i = asked.ids.idsAt; i < asked.ids.idsEnd; i++) {
      parseId(call, i, id);
      if (release(streams, found, asked)) released++;
    }
    if (released > 0) {
      call.changes += released;
      logVerbatim(call, 'XNACK', KeyEvent.unnamed);
    }
    call.reply.integer(released);
  },
});

/** Takes an entry away from its consumer. Returns whether it was pending, or is now. */
function release(streams: Streams, { head, group }: FoundGroup, { mode, deliveries, isForced }: Release): boolean {
  const { groups, arena } = streams;
  let pending = groups.findPending(group, id);
  if (pending === 0) {
    if (!isForced || !streams.has(head, id)) return false;
    pending = groups.addPending(group, 0, id);
  }
  groups.assign(group, pending, 0);
  groups.idle.setDeliveredAt(group, pending, 0);
  const { i32 } = arena;
  const at = pending * 2 + PendingWord.deliveries;
  if (deliveries !== undefined) writeLong64(i32, at, deliveries);
  else if (mode === 'fatal') writeLong64(i32, at, INT64_MAX);
  else if (mode === 'silent' && readLong(i32, at) > 0) decrementLong(i32, at);
  return true;
}

function decrementLong(i32: Int32Array, at: number): void {
  i32[at + 1] = (i32[at + 1]! - 1) | 0;
  if (i32[at + 1] === -1) i32[at] = (i32[at]! - 1) | 0;
}
