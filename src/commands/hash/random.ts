/** HRANDFIELD: fields by chance, each as likely as any other. */
import { isOverdue } from '../../keyspace/hashes/field-record.ts';
import type { Hashes } from '../../keyspace/hashes/hashes.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import { DrawnNumbers } from '../../structures/drawn-numbers.ts';
import type { Call } from '../call/call.ts';
import { wrongTypeEntry } from '../call/collection.ts';
import { readDrawCount, refusesDraws } from '../call/draw-count.ts';
import { replyElement } from '../call/element.ts';
import { Extent } from '../call/extent-kinds.ts';
import { liveLength, liveRecordDrawer, overdueCount } from '../call/overdue-fields.ts';
import { findHash } from './key.ts';
import { shardRow } from './family.ts';

const drawn = new DrawnNumbers();
const withValuesWord = wordBytes('withvalues');
/** A hash with at least so many times the fields that are asked for is not walked through: they are drawn. */
const sparseFactor = 3;

export const hrandfield = shardRow('hrandfield', {
  arity: -2, flags: ['readonly'], keys: 'RO access', extent: Extent.count,
  since: '6.2.0', summary: 'Returns fields of a hash by chance.', syntax: 'HRANDFIELD key [count [WITHVALUES]]',
  complexity: 'O(N) with N fields to return',
  tips: ['nondeterministic_output'],
  execute(call) {
    if (call.argc > 2) return replySeveral(call);
    const entry = findHash(call);
    if (entry === wrongTypeEntry) return;
    if (entry === 0) return call.reply.nil();
    const { hashes } = call.keyspaceOf(1);
    readLive(call, hashes, entry);
    replyElement(call, hashes.field);
  },
});

function replySeveral(call: Call): void {
  const count = readDrawCount(call, withValuesWord);
  if (Number.isNaN(count)) return;
  const entry = findHash(call);
  if (entry === wrongTypeEntry) return;
  if (entry === 0 || count === 0) return call.reply.array(0);
  if (refusesDraws(call, count)) return;
  const withValues = call.argc === 4;
  const { hashes } = call.keyspaceOf(1);
  const size = liveLength(call, call.keyspaceOf(1), entry);
  const replied = count < 0 ? -count : Math.min(count, size);
  call.reply.array(withValues && call.reply.resp === 2 ? replied * 2 : replied);
  if (count < 0) replyRepeated(call, hashes, entry, replied, withValues);
  else if (hashes.isTable(entry) && replied * sparseFactor <= size) replyDrawn(call, hashes, entry, replied, withValues);
  else replyPassed(call, hashes, entry, replied, withValues);
}

/** Answers with `count` draws, of which any may bring a field again. */
function replyRepeated(call: Call, hashes: Hashes, entry: number, count: number, withValues: boolean): void {
  const keyspace = call.keyspaceOf(1);
  const hidesRecords = hashes.isTable(entry) && overdueCount(call, keyspace, entry) > 0;
  const draw = hidesRecords ? liveRecordDrawer(call, keyspace, entry, count) : undefined;
  for (let left = count; left > 0; left--) {
    if (draw === undefined) readLive(call, hashes, entry);
    else hashes.readRecord(draw());
    replyField(call, hashes, withValues);
  }
}

function readLive(call: Call, hashes: Hashes, entry: number): void {
  do hashes.readRandom(entry, call.random);
  while (isOverdue(hashes.expiryMs, call.nowMs));
}

/** Distinct fields of a table that has many more: drawn until there are enough. */
function replyDrawn(call: Call, hashes: Hashes, entry: number, count: number, withValues: boolean): void {
  drawn.begin(count);
  for (let left = count; left > 0;) {
    const record = hashes.randomRecord(entry, call.random);
    if (!drawn.add(record)) continue;
    hashes.readRecord(record);
    if (isOverdue(hashes.expiryMs, call.nowMs)) continue;
    replyField(call, hashes, withValues);
    left--;
  }
  drawn.end();
}

/** Distinct fields in the order of a walk, each with the odds that leave all choices equally likely. */
function replyPassed(call: Call, hashes: Hashes, entry: number, count: number, withValues: boolean): void {
  let wanted = count;
  hashes.startWalk(entry);
  for (let left = liveLength(call, call.keyspaceOf(1), entry); wanted > 0; left--) {
    do hashes.nextField();
    while (isOverdue(hashes.expiryMs, call.nowMs));
    if (call.random.below(left) >= wanted) continue;
    wanted--;
    replyField(call, hashes, withValues);
  }
}

function replyField(call: Call, hashes: Hashes, withValues: boolean): void {
  if (withValues && call.reply.resp === 3) call.reply.array(2);
  replyElement(call, hashes.field);
  if (withValues) replyElement(call, hashes.value);
}
