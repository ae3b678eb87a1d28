/** What has happened on a node between two readings of its activity, some seconds apart. */
import type { ClientActivity, LoggedCommand, NodeActivity } from './activity.ts';
import { type Fields, fieldsOf, pairsOf } from './info-fields.ts';

export interface Growth {
  readonly db: number;
  readonly keysPerSecond: number;
}

/** That is four million keys a day. */
const growthPerSecondMin = 50;

export class Watch {
  readonly first: NodeActivity;
  readonly last: NodeActivity;
  readonly before: Fields;
  readonly info: Fields;
  readonly seconds: number;
  /** The notable clients of the whole group, since a command may have come through any member. */
  readonly callers: readonly ClientActivity[];
  /** The prefix of the keys of `growth`, once somebody has found it. */
  prefix: { readonly pattern: string; readonly persistentBytes: number } | undefined;

  constructor(first: NodeActivity, last: NodeActivity, members: readonly NodeActivity[] = [last]) {
    this.callers = members.flatMap(({ clients }) => clients?.notable ?? []);
    this.first = first;
    this.last = last;
    this.before = fieldsOf(first.info ?? '');
    this.info = fieldsOf(last.info ?? '');
    this.seconds = Math.max(1, last.atMs - first.atMs) / 1000;
  }

  /** Returns by how much a counter has grown. It is a field, or the `part` of a field such as `calls=3,usec=9`. */
  increase(name: string, part?: string): number {
    const read = (fields: Fields): number => Number((part === undefined ? fields.get(name) : pairsOf(fields.get(name) ?? '').get(part)) ?? 0);
    return Math.max(0, read(this.info) - read(this.before));
  }

  perSecond(name: string): number {
    return Math.round(this.increase(name) / this.seconds);
  }

  /** The share of the time in which the node's threads had a core when they wanted one; 1 if that is not known. */
  get coreShare(): number {
    const [before, now] = [this.first.cpu, this.last.cpu];
    if (before === undefined || now === undefined || now.ranMs <= before.ranMs) return 1;
    const ranMs = now.ranMs - before.ranMs;
    return ranMs / (ranMs + Math.max(0, now.waitedMs - before.waitedMs));
  }

  /** Returns the entries that a log has gained, the worst first. */
  logged(log: 'slow' | 'largeReplies'): LoggedCommand[] {
    const knownId = this.first[log]?.[0]?.id ?? -1;
    return (this.last[log] ?? []).filter(({ id }) => id > knownId).toSorted((a, b) => b.figure - a.figure);
  }

  /** The database of a primary whose keys without expiry have grown the most, and by how many a second. */
  get growth(): Growth | undefined {
    const growths = [...this.info.keys()].filter((name) => /^db\d+$/.test(name)).map((name) => (
      { db: Number(name.slice(2)), keysPerSecond: (persistentCount(this.info, name) - persistentCount(this.before, name)) / this.seconds }));
    // A replica only repeats its primary, and a full cache makes room for what comes.
    if (this.info.get('role') !== 'master' || this.before.get('loading') === '1' || this.#evictsAnyKey()) return undefined;
    return growths.filter(({ keysPerSecond }) => keysPerSecond >= growthPerSecondMin).toSorted((a, b) => b.keysPerSecond - a.keysPerSecond)[0];
  }

  #evictsAnyKey(): boolean {
    return Number(this.info.get('maxmemory')) > 0 && this.info.get('maxmemory_policy')?.startsWith('allkeys') === true;
  }
}

function persistentCount(info: Fields, db: string): number {
  const row = pairsOf(info.get(db) ?? 'keys=0,expires=0');
  return Number(row.get('keys')) - Number(row.get('expires'));
}
