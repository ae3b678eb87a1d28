/**
 * Decides how a node that has come back without its directory takes the place of its former self. That is the member with its announced host name
 * and port, unless a node that answers has that name too.
 *
 *   the former node is silent, and has no slots -> replicate a primary that lacks a replica -> have its data -> have all forget the former node
 *
 * Forgetting comes last, and only while all primaries answer: a shard may be waiting for the former node's data or vote, and only an operator can give that up.
 */
import type { Action } from './formation.ts';
import { hasAllSlots, knows, type Member, type Report, type View } from './survey.ts';

export interface ReplacementParts {
  readonly view: View;
  /** The number of replicas that a primary should have. */
  readonly replicaCount: number;
  readonly isWitness: boolean;
}

export class Replacement {
  /** What the node waits for, as a clause; '' if nothing. */
  status: string;
  isOver: boolean;
  /** Whether a former node has been found, and is not forgotten yet. */
  isUnderWay = false;
  readonly #replicaCount: number;
  readonly #isWitness: boolean;

  constructor({ view: { me }, replicaCount, isWitness }: ReplacementParts) {
    this.#replicaCount = replicaCount;
    this.#isWitness = isWitness;
    this.isOver = !me.hostname || me.ranges.length > 0;
    this.status = this.isOver || me.primaryId !== '' ? '' : 'looking for a former node of this name';
  }

  /** `isLinked` tells whether the node is a replica that has its primary's data. */
  decide(view: View, all: readonly Report[], isLinked: boolean): Action[] {
    if (this.isOver) return [];
    const { me } = view;
    const reports = all.filter((report) => report.me.id !== me.id && hasAllSlots(report));
    if (me.ranges.length > 0 || all.some((report) => report.me.id !== me.id && report.me.hostname === me.hostname)) return this.#end();
    if (reports.length === 0) return [];
    const seen = reports.flatMap(({ members }) => members);
    // A member whose address another node has taken has no port.
    const formers = seen.filter(({ id, hostname, port }) => id !== me.id && hostname === me.hostname && (port === me.port || port === 0));
    const [former] = formers;
    if (former === undefined) return this.#end();
    this.isUnderWay = true;
    const step = (text: string, ...actions: Action[]): Action[] => {
      this.status = `taking the place of node ${former.id}: ${text}`;
      return actions;
    };
    if (formers.some(({ isHeard }) => isHeard) || !reports.every((report) => knows(report, me.id))) return step('joining the cluster');
    const isNeeded = formers.some(({ id, ranges }) => ranges.length > 0 || seen.some(({ primaryId, isHeard }) => primaryId === id && isHeard));
    if (isNeeded) return step('waiting for a replica to take its slots');
    const silent = seen.find(({ id, ranges }) => ranges.length > 0 && !reports.some((report) => report.me.id === id));
    if (silent !== undefined) return step(`waiting for the primary ${silent.id}`);
    const primary = me.primaryId === '' && !this.#isWitness ? this.#primaryFor(former, reports[0]!) : undefined;
    if (primary !== undefined) return step('copying the data', ...knows(view, primary.id) ? [{ do: 'replicate', primaryId: primary.id } as const] : []);
    return me.primaryId !== '' && !isLinked ? step('copying the data') : step('having it forgotten', { do: 'forget', id: former.id });
  }

  /** Returns the former node's primary, or else the one that lacks most replicas. */
  #primaryFor(former: Member, { members }: View): Member | undefined {
    const primaries = members.filter(({ ranges }) => ranges.length > 0);
    const countOf = ({ id }: Member): number => members.filter(({ primaryId, isHeard }) => primaryId === id && isHeard).length;
    return primaries.find(({ id }) => id === former.primaryId)
      ?? primaries.filter((primary) => countOf(primary) < this.#replicaCount).toSorted((a, b) => countOf(a) - countOf(b))[0];
  }

  #end(): Action[] {
    [this.status, this.isOver, this.isUnderWay] = ['', true, false];
    return [];
  }
}
