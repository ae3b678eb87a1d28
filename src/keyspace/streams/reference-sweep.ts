/**
 * Tells a trimming which of its entries the groups still know (stream-references.ts). It looks at each group once, and
 * again only at its pending entries among those that are trimmed. The ids have to ascend, apart from those that were
 * found not to be referenced.
 */
import { empty } from '../../base/empty.ts';
import { StreamId } from '../../structures/stream-id.ts';
import { GroupWord } from './group-records.ts';
import type { Streams } from './streams.ts';

/** A group, and the least id that it may have pending of those that the trimming has not passed. */
interface NextPending {
  readonly group: number;
  readonly id: StreamId;
}

export class ReferenceSweep {
  readonly #streams: Streams;
  #head = 0;
  /** The last id that all groups have read. */
  readonly #readByAll = new StreamId();
  #knowsRead = false;
  /** The least id is the last. */
  readonly #next: NextPending[] = [];
  #knowsPending = false;

  constructor(streams: Streams) {
    this.#streams = streams;
  }

  begin(head: number): void {
    this.#head = head;
    this.#knowsRead = this.#knowsPending = false;
  }

  end(): void {
    empty(this.#next);
  }

  /** Whether some group has read neither the entry nor any later one. */
  isUnread(id: StreamId): boolean {
    if (!this.#knowsRead) this.#findReadByAll();
    return id.compare(this.#readByAll) > 0;
  }

  isReferenced(id: StreamId): boolean {
    return this.isUnread(id) || this.#groupWith(id) !== 0;
  }

  /** Lets the entry be pending for no group. */
  drop(id: StreamId): void {
    const { groups } = this.#streams;
    for (let group = this.#groupWith(id); group !== 0; group = this.#groupWith(id)) {
      groups.removePending(group, groups.findPending(group, id));
    }
  }

  #findReadByAll(): void {
    const { groups, arena, groupWalk: cursor } = this.#streams;
    const least = this.#readByAll;
    least.setMax();
    for (let on = groups.first(this.#head, cursor); on; on = cursor.next()) {
      const at = cursor.ref * 2 + GroupWord.lastId;
      if (least.compareAt(arena.i32, at) > 0) least.load(arena.i32, at);
    }
    this.#knowsRead = true;
  }

  /** Returns a group that has the entry pending, or 0. */
  #groupWith(id: StreamId): number {
    if (!this.#knowsPending) this.#findPending(id);
    const all = this.#next;
    while (all.length > 0 && all.at(-1)!.id.compare(id) <= 0) {
      const next = all.pop()!;
      if (!this.#advance(next, id)) continue;
      all.splice(this.#placeOf(next.id), 0, next);
      if (next.id.compare(id) === 0) return next.group;
    }
    return 0;
  }

  #findPending(from: StreamId): void {
    const { groups, groupWalk: cursor } = this.#streams;
    for (let on = groups.first(this.#head, cursor); on; on = cursor.next()) {
      if (groups.pendingCount(cursor.ref) === 0) continue;
      const next = { group: cursor.ref, id: new StreamId() };
      if (this.#advance(next, from)) this.#next.push(next);
    }
    this.#next.sort(descending);
    this.#knowsPending = true;
  }

  /** Returns false if the group has nothing pending from `from` on. */
  #advance({ group, id }: NextPending, from: StreamId): boolean {
    const { groups, arena, pendingWalk: cursor } = this.#streams;
    if (!groups.seekPending(group, from, cursor)) return false;
    id.load(arena.i32, cursor.ref * 2);
    return true;
  }

  #placeOf(id: StreamId): number {
    let low = 0;
    for (let high = this.#next.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.#next[middle]!.id.compare(id) >= 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function descending(one: NextPending, other: NextPending): number {
  return other.id.compare(one.id);
}
