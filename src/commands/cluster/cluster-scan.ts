/**
 * CLUSTERSCAN, as in Valkey 9.1: walks through the keys of a whole cluster, slot by slot, whichever node has them.
 *
 * A cursor is `fingerprint-{tag}-position`. The tag belongs to the slot where the walk goes on, so clients send the cursor to the node that
 * has it, as they would a key. Where a walk comes to a slot of another node it ends its part. Positions count only where they were
 * given, which the fingerprint tells; elsewhere the slot is begun anew.
 */
import { keySlot, SLOT_COUNT } from '../../base/crc16.ts';
import { slotTag } from '../../base/slot-tags.ts';
import { Setting, SlotAccess } from '../../channel/control.ts';
import { findType } from '../../keyspace/family-types.ts';
import * as clusterErrors from '../../protocol/cluster-errors.ts';
import * as errors from '../../protocol/errors.ts';
import { scanEnd } from '../../structures/scan-end.ts';
import type { Call } from '../call/call.ts';
import { ScanOptions } from '../call/scan-arguments.ts';
import { type FoundKeys, foundKeys } from '../generic/found-keys.ts';
import { shardRow } from './family.ts';

const options = new ScanOptions();
const typeOption = options.valued('type');
const slotOption = options.valued('slot');
const cursorForm = /^([^-]*)-([^-]*)-(\d{1,15})$/;

export const clusterscan = shardRow('clusterscan', {
  arity: -2, flags: ['readonly'], acl: ['keyspace'],
  keys: [{ begin: { index: 1 }, find: { lastKey: 0, step: 1, limit: 0 }, flags: ['not_key'] }],
  locateKeys: () => ({ first: 1, count: 1, spec: 0 }),
  since: '9.1.0', summary: 'Walks through the keys of the cluster.',
  syntax: 'CLUSTERSCAN cursor [MATCH pattern] [COUNT count] [TYPE type] [SLOT slot]',
  complexity: 'O(N) with N keys to look at in this call',
  tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'],
  readsOtherKeys: () => true,
  crossesSlots: true,
  execute(call) {
    if (call.control.settings[Setting.clusterEnabled] !== 1) return call.fail(clusterErrors.clusterDisabled);
    if (!options.read(call, 2)) return undefined;
    const { at: type } = typeOption;
    const onlySlot = slotOption.at === 0 ? undefined : call.int(slotOption.at);
    if (onlySlot !== undefined && !(onlySlot >= 0 && onlySlot < SLOT_COUNT)) return call.fail(clusterErrors.invalidSlotArgument);
    if (type !== 0 && findType(call.latin1(type)) < 0) return call.fail(errors.unknownTypeName(call.latin1(type)));
    const found = foundKeys.begin();
    const next = call.latin1(1) === '0' ? beginningOf(onlySlot ?? 0) : walk(call, found, onlySlot, options.count);
    if (next === undefined) return undefined;
    call.reply.array(2);
    call.reply.bulkString(next);
    return found.reply(call, options.match, type);
  },
});

/**
 * Collects at least `count` keys from the client's cursor on, as far as they are here. Returns the next cursor, or undefined after
 * an error reply.
 */
function walk(call: Call, found: FoundKeys, onlySlot: number | undefined, count: number): string | undefined {
  const [, givenBy, tag, given] = cursorForm.exec(call.latin1(1)) ?? [];
  if (tag === undefined) return refuse(call, clusterErrors.invalidClusterCursor);
  let slot = keySlot(call.bytes, call.offset(1), call.length(1));
  if (onlySlot !== undefined && slot !== onlySlot) return refuse(call, clusterErrors.cursorOfOtherSlot);
  const fingerprint = call.keyspaceOfSlot(slot).fingerprint;
  let position = givenBy === fingerprint ? Number(given) : 0;
  while (found.length < count) {
    position = found.collect(call, slot, Math.min(position, scanEnd));
    if (position < scanEnd) continue;
    slot++;
    position = 0;
    if (onlySlot !== undefined || slot === SLOT_COUNT) return '0';
    if (!isHere(call, slot)) return beginningOf(slot);
  }
  return `${fingerprint}-{${slotTag(slot)}}-${position}`;
}

function isHere({ control }: Call, slot: number): boolean {
  const access = control.slotAccess[slot];
  return access === SlotAccess.all || access === SlotAccess.reads;
}

function beginningOf(slot: number): string {
  return `0-{${slotTag(slot)}}-0`;
}

function refuse(call: Call, text: string): undefined {
  call.fail(text);
  return undefined;
}
