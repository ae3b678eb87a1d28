/** PFADD: elements added to a HyperLogLog. A dense one is changed in place, and nothing is allocated. */
import { Setting } from '../../channel/control.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { valueOffset } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import * as errors from '../../protocol/errors.ts';
import { Outcome } from '../../structures/hyperloglog.ts';
import { Encoding, encodingAt, HEADER_BYTES, INDEX_BITS, markCountStale, REGISTER_COUNT, registerOf } from '../../structures/hyperloglog-format.ts';
import { raiseRegister } from '../../structures/hyperloglog-registers.ts';
import { logVerbatim } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import { draft, holdsHyperLogLog, loadDraft, logDraft, storeDraft } from './stored.ts';
import { shardRow } from './family.ts';

const firstElement = 2;
const indexMask = REGISTER_COUNT - 1;
/** What has come of adding elements to the draft, as bits. */
const Added = { changed: 1, corrupt: 2 } as const;

export const pfadd = shardRow('pfadd', {
  arity: -2, flags: ['write', 'denyoom', 'fast'], keys: 'RW insert',
  since: '2.8.9', summary: 'Adds elements to a HyperLogLog; creates the key if need be.', syntax: 'PFADD key [element [element ...]]',
  complexity: 'O(1) for each element.',
  execute(call) {
    const entry = call.findForWrite(1);
    if (entry !== 0 && !holdsHyperLogLog(call, 1, entry)) return;
    const keyspace = call.keyspaceOf(1);
    const isDense = entry !== 0 && encodingAt(keyspace.arena.u8, valueOffset(keyspace.arena, entry)) === Encoding.dense;
    const outcome = isDense ? addToDense(call, keyspace, entry) : addToDraft(call, entry);
    if (outcome === Outcome.corrupt) return call.fail(errors.corruptHyperLogLog);
    if (outcome === Outcome.changed) {
      call.changes++;
      logVerbatim(call, 'PFADD', KeyEvent.pfadd);
    }
    call.reply.integer(outcome === Outcome.changed ? 1 : 0);
  },
});

function addToDense(call: Call, { arena }: Keyspace, entry: number): Outcome {
  const { u8 } = arena;
  const offset = valueOffset(arena, entry);
  let outcome: Outcome = Outcome.unchanged;
  for (let i = firstElement; i < call.argc; i++) {
    const register = registerOf(call.bytes, call.offset(i), call.length(i));
    if (raiseRegister(u8, offset + HEADER_BYTES, register & indexMask, register >>> INDEX_BITS)) outcome = Outcome.changed;
  }
  if (outcome === Outcome.changed) markCountStale(u8, offset);
  return outcome;
}

/**
 * Adds the elements to a copy, which is stored if it has changed. If the value turns out to be corrupt, what has been added before
 * stays, as in Redis.
 */
function addToDraft(call: Call, entry: number): Outcome {
  loadDraft(call, 1, entry);
  const added = addElements(call);
  const isChanged = (added & Added.changed) !== 0 || entry === 0;
  const isCorrupt = (added & Added.corrupt) !== 0;
  if (isChanged) {
    draft.markStale();
    storeDraft(call, 1, entry);
  }
  if (isCorrupt && isChanged) logDraft(call, 1, KeyEvent.unnamed);
  if (isCorrupt) return Outcome.corrupt;
  return isChanged ? Outcome.changed : Outcome.unchanged;
}

/** Adds elements to the draft, up to where it is found to be corrupt. Returns bits of Added. */
function addElements(call: Call): number {
  const sparseBytesMax = call.control.settings[Setting.hllSparseMaxBytes]!;
  let added = 0;
  for (let i = firstElement; i < call.argc && (added & Added.corrupt) === 0; i++) {
    const register = registerOf(call.bytes, call.offset(i), call.length(i));
    const outcome = draft.raise(register & indexMask, register >>> INDEX_BITS, sparseBytesMax);
    if (outcome === Outcome.changed) added |= Added.changed;
    else if (outcome === Outcome.corrupt) added |= Added.corrupt;
  }
  return added;
}
