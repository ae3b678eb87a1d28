/**
 * Trimming a stream from its beginning, as Redis does it: whole nodes first, then, if the trimming is to
 * be exact, entries of the first node that stays. Entries that groups still need may have to stay behind.
 */
import { StreamId } from '../../structures/stream-id.ts';
import { HeadWord, lengthOf } from './stream-head.ts';
import type { References } from './stream-references.ts';
import type { Streams } from './streams.ts';

/** Tells which entries are to go: those beyond a length, or below an id. */
export class Trimming {
  by: 'length' | 'id' = 'length';
  maxLength = 0;
  readonly minId = new StreamId();
  references: References = 'keep';
  /** Entries go only with their whole node, unless what groups know of them matters. */
  isApproximate = false;
  /** The most entries to go, 0 for no limit. */
  limit = 0;
  /** An id above all entries that went and not above any other that was to go. It is set by an approximate trimming. */
  readonly firstKept = new StreamId();
}

/**
 * Throws ArenaFullError unless there is room for a trimming. Only entries that stay make it change more than one node.
 */
export function assureRoomToTrim(streams: Streams, head: number, { references }: Trimming): void {
  if (references === 'acked') streams.assureRoomToRemove(head, streams.nodeCount(head));
}

/** Trims the stream and returns the number of entries that went. `assureRoomToTrim` has to come before any change. */
export function trimStream(streams: Streams, head: number, trimming: Trimming): number {
  let removed = 0;
  let node = streams.firstNode(head);
  streams.sweep.begin(head);
  while (node !== 0) {
    if (trimming.by === 'length' && lengthOf(streams.arena, head) <= trimming.maxLength) break;
    const count = streams.nodes.liveCount(node);
    if (trimming.limit > 0 && removed + count > trimming.limit) break;
    const isWhole = goesWhole(streams, head, node, count, trimming);
    if (!isWhole && trimming.isApproximate && trimming.references === 'keep') break;
    if (isWhole && trimming.isApproximate) noteKept(streams, node, trimming);
    const areRestUnread = trimming.references === 'acked' && isLastUnread(streams, node);
    const next = trimming.references === 'acked' ? streams.nodeAfter(head, node) : 0;
    if (isWhole && mayGoWhole(streams, head, node, trimming)) removed += removeNode(streams, head, node, count);
    else removed += trimNode(streams, head, node, trimming);
    if (!isWhole || areRestUnread) break;
    node = trimming.references === 'acked' ? next : streams.firstNode(head);
  }
  streams.sweep.end();
  if (removed > 0) streams.settleFirstId(head);
  return removed;
}

const edge = new StreamId();

function goesWhole(streams: Streams, head: number, node: number, count: number, trimming: Trimming): boolean {
  if (trimming.by === 'length') return lengthOf(streams.arena, head) - count >= trimming.maxLength;
  streams.lastIdOf(node, edge);
  return edge.compare(trimming.minId) < 0;
}

function isLastUnread(streams: Streams, node: number): boolean {
  streams.lastIdOf(node, edge);
  return streams.sweep.isUnread(edge);
}

function noteKept(streams: Streams, node: number, { firstKept }: Trimming): void {
  streams.lastIdOf(node, firstKept);
  firstKept.increment();
}

/** Whether no entry of the node has to stay. Where groups are to forget the entries, they have done so afterwards. */
function mayGoWhole(streams: Streams, head: number, node: number, { references }: Trimming): boolean {
  if (references === 'keep' || streams.groups.count(head) === 0) return true;
  const entry = streams.trimmedEntry;
  streams.nodes.open(node, entry);
  for (let position = entry.firstPosition; entry.read(position); position = entry.nextPosition()) {
    if (entry.isDeleted) continue;
    if (references === 'drop') streams.sweep.drop(entry.id);
    else if (streams.sweep.isReferenced(entry.id)) return false;
  }
  return true;
}

function removeNode(streams: Streams, head: number, node: number, count: number): number {
  streams.removeNode(head, node);
  streams.arena.i32[head * 2 + HeadWord.length]! -= count;
  return count;
}

/**
 * Marks entries of a node as deleted, and returns how many. Entries that go from behind one that stays leave a gap, which the
 * stream notes.
 */
function trimNode(streams: Streams, head: number, node: number, trimming: Trimming): number {
  const { by, maxLength, minId, references } = trimming;
  const entry = streams.trimmedEntry;
  streams.nodes.open(node, entry);
  const lengthAt = head * 2 + HeadWord.length;
  const asks = references !== 'keep' && streams.groups.count(head) > 0;
  const wasPacked = streams.nodes.isPacked(node);
  let removed = 0;
  for (let position = entry.firstPosition; entry.read(position); position = entry.nextPosition()) {
    if (by === 'length' ? streams.arena.i32[lengthAt]! <= maxLength : entry.id.compare(minId) >= 0) break;
    if (entry.isDeleted) continue;
    if (asks && references === 'acked' && streams.sweep.isReferenced(entry.id)) continue;
    if (asks && references === 'drop') streams.sweep.drop(entry.id);
    if (references === 'acked') streams.noteDeleted(head, entry.id);
    streams.nodes.markDeleted(node, position);
    streams.arena.i32[lengthAt]! -= 1;
    trimming.firstKept.copy(entry.id);
    removed++;
  }
  if (removed > 0) {
    streams.nodes.countDeleted(node, removed);
    if (wasPacked) streams.afterExpanding(head, node);
    trimming.firstKept.increment();
  }
  return removed;
}
