/**
 * Decides what a node with `cluster-seeds` does to become or stay a member of its cluster. It has no clock, network or disk of its own: it is
 * given surveys, one at a time, and returns actions.
 *
 *   meet the seeds -> propose a plan -> all propose the same -> replicas follow their primaries -> primaries take their slots
 *
 * There is no leader, and nothing is saved but the roles themselves, so any node may stop at any moment. A node takes only its own role, and
 * only if every member proposed the same plan during a survey throughout which this node proposed it too. Of two nodes that act by different
 * plans, one has therefore seen what the other did, and a plan keeps the roles that are taken. Replicas come first, so a cluster that has
 * all slots is complete, and nobody takes a role after that. A witness is in no plan, and joins a cluster that is complete.
 */
import { crypto } from '../../base/lazy-modules.ts';
import type { Range } from '../migration/ranges.ts';
import { fits, makePlan, nodeCountOf, type Plan, rangeOf, type Shape } from './plan.ts';
import { type Address, hasAllSlots, hasSlots, knows, type Member, othersIn, type Report, type Survey, type View } from './survey.ts';

export type Action =
  | { readonly do: 'meet'; readonly ip: string; readonly port: number; readonly busPort: number }
  | { readonly do: 'replicate'; readonly primaryId: string }
  | { readonly do: 'forget'; readonly id: string }
  | { readonly do: 'take-slots'; readonly range: Range };

export interface FormationParts {
  readonly shape: Shape;
  /** The node's view and whether it has keys, at its start. */
  readonly view: View;
  readonly hasKeys: boolean;
  readonly isWitness?: boolean;
  /** The node's availability zone, without blanks; '' if it has none. */
  readonly zone?: string;
  /** The time after which a member that does not answer is left out. */
  readonly silenceMsMax: number;
}

interface Proposal {
  readonly plan: Plan;
  /** The ids of all nodes that have to agree. */
  readonly ids: string;
  readonly digest: string;
  readonly sinceMs: number;
}

const formed = 'formed';

export class Formation {
  /** What the node waits for, as a sentence for the log and CLUSTER INFO. */
  status = 'asking the seeds';
  readonly zone: string;
  readonly #shape: Shape;
  readonly #silenceMsMax: number;
  readonly #isWitness: boolean;
  #mayForm: boolean;
  #proposal: Proposal | undefined;
  /** The members that may have taken a role without anybody having heard of it. They are waited for however long they are silent. */
  readonly #mayHaveRole: Set<string>;
  readonly #silentSinceMs = new Map<string, number>();

  constructor({ shape, view, hasKeys, isWitness = false, zone = '', silenceMsMax }: FormationParts) {
    this.zone = zone;
    this.#isWitness = isWitness;
    this.#shape = shape;
    this.#silenceMsMax = silenceMsMax;
    this.#mayForm = !hasKeys;
    this.#mayHaveRole = new Set(view.members.length < nodeCountOf(shape) ? [] : view.members.map(({ id }) => id));
    this.observe(view);
  }

  /** What this node's reports say (`Report.plan`). */
  get plan(): string | undefined {
    return this.#mayForm ? this.#proposal?.digest ?? '' : undefined;
  }

  /** Notes the node's view. Once all slots have had owners, the node never forms a cluster again. */
  observe(view: View): void {
    if (!hasAllSlots(view)) return;
    this.#mayForm = false;
    this.status = formed;
  }

  /** Returns the addresses to ask beside the seeds; undefined if no survey is needed. */
  addressesToAsk(view: View): readonly Address[] | undefined {
    if (this.#mayForm) return othersIn(view);
    return this.status === formed && view.members.every(({ isHeard }) => isHeard) ? undefined : [];
  }

  /** Decides by a survey that has begun after the last call. The actions have to be carried out before the node answers anybody. */
  decide(view: View, { reports: all, silentSeeds }: Survey, nowMs: number): Action[] {
    this.observe(view);
    const reports = all.filter((report) => report.me.id !== view.me.id && (!this.#mayForm || (this.#isWitness ? hasAllSlots(report) : report.isWitness !== true)));
    const owning = [view, ...reports].filter(hasSlots);
    const areSeveral = owning.some(({ members }) => !members.some(({ id }) => knows(owning[0]!, id)));
    const meetings = reports.filter((report) => (isMisplaced(view, report) || (!areSeveral && this.#wantsToMeet(view, report, owning.length > 0))))
      .map(({ address, me: { busPort } }): Action => ({ do: 'meet', ...address, busPort }));
    if (!this.#mayForm) {
      if (this.status !== formed) this.status = 'this node has data, so it neither forms a cluster nor joins another';
      return meetings;
    }
    const obstacle = areSeveral ? 'the seeds belong to different clusters' : this.#obstacle(view, reports, silentSeeds, nowMs);
    if (obstacle === undefined) return [...meetings, ...this.#agree(view, reports, nowMs)];
    this.#proposal = undefined;
    this.status = obstacle;
    return meetings;
  }

  /** Only a node that knows of no slots is introduced to strangers, so two clusters never become one. */
  #wantsToMeet(view: View, report: Report, isAnyOwned: boolean): boolean {
    if (knows(view, report.me.id) && knows(report, view.me.id)) return false;
    const isNew = report.plan !== undefined && !hasSlots(report);
    if (hasSlots(view)) return isNew && (this.#mayForm || hasAllSlots(view));
    return this.#mayForm && (isAnyOwned ? hasSlots(report) : isNew);
  }

  /** Returns why no plan can be proposed now. */
  #obstacle(view: View, reports: readonly Report[], silentSeeds: readonly string[], nowMs: number): string | undefined {
    const missing = this.#missing(view, reports, nowMs);
    const complete = reports.find(hasAllSlots);
    if (complete !== undefined) return `joining the cluster of ${nameOf(complete.address)}`;
    if (silentSeeds.length > 0) return `waiting for the seeds ${silentSeeds.join(', ')}`;
    if (this.#isWitness) return 'waiting for the other nodes to form the cluster';
    const unwilling = reports.find(({ plan }) => plan === undefined);
    if (unwilling !== undefined) return `waiting for ${nameOf(unwilling.address)}, which has data, is starting, was reset, or has no cluster-seeds`;
    if (missing !== undefined) {
      const advice = this.#isLong(this.#silentSinceMs.get(missing.id)!, nowMs) ? '; if it is gone for good, send CLUSTER FORGET to all nodes' : '';
      return `waiting for node ${missing.id} at ${nameOf(missing)}${advice}`;
    }
    const count = reports.length + 1;
    if (count < nodeCountOf(this.#shape)) return `waiting for nodes: ${count} of ${nodeCountOf(this.#shape)} are here`;
    return reports.every(({ me }) => knows(view, me.id)) ? undefined : 'meeting the other nodes';
  }

  /** Returns a member that has not answered and cannot be left out. */
  #missing(view: View, reports: readonly Report[], nowMs: number): Member | undefined {
    const present = new Set([view, ...reports].map(({ me }) => me.id));
    const known = [view, ...reports].flatMap(({ members }) => members);
    for (const { id } of known) {
      if (present.has(id)) this.#silentSinceMs.delete(id);
      else if (!this.#silentSinceMs.has(id)) this.#silentSinceMs.set(id, nowMs);
    }
    return known.find(({ id, ranges }) => !present.has(id) &&
      (ranges.length > 0 || (this.#mayHaveRole.has(id) && knows(view, id)) || !this.#isLong(this.#silentSinceMs.get(id)!, nowMs)));
  }

  #isLong(sinceMs: number, nowMs: number): boolean {
    return nowMs - sinceMs >= this.#silenceMsMax;
  }

  /** Takes this node's next step by the plan if all propose it, or else proposes the plan that follows from the reports. */
  #agree(view: View, reports: readonly Report[], nowMs: number): Action[] {
    const shape = this.#shape;
    const members = [{ ...view.me, zone: this.zone }, ...reports.map(({ me }) => me)];
    const ids = members.map(({ id }) => id).toSorted().join();
    const proposal = this.#proposal;
    if (proposal?.ids === ids && reports.every(({ plan }) => plan === proposal.digest) && fits(proposal.plan, shape, members)) {
      this.status = 'forming the cluster';
      return stepsOf(proposal.plan, shape, view.me, members);
    }
    const plan = makePlan(shape, members);
    const digest = crypto().hash('sha1', JSON.stringify([shape, plan, ids]));
    const sinceMs = digest === proposal?.digest ? proposal.sinceMs : nowMs;
    this.#proposal = plan && { plan, ids, digest, sinceMs };
    for (const id of plan?.flat() ?? []) this.#mayHaveRole.add(id);
    this.status = plan === undefined ? 'slots or replicas are assigned in a way that does not fit cluster-primaries and cluster-replicas'
      : `waiting for all nodes to agree${this.#isLong(sinceMs, nowMs) ? '; they need the same cluster-primaries and cluster-replicas' : ''}`;
    return [];
  }
}

/** Whether a node and this one are members of one cluster, and the bus does not find it, as after a change of addresses. */
function isMisplaced(view: View, report: Report): boolean {
  return knows(report, view.me.id) && view.members.some(({ id, isHeard }) => id === report.me.id && !isHeard);
}

function stepsOf(plan: Plan, shape: Shape, me: Member, members: readonly Member[]): Action[] {
  const index = plan.findIndex((shard) => shard.includes(me.id));
  const primaryId = plan[index]?.[0];
  if (primaryId === undefined || me.primaryId !== '' || me.ranges.length > 0) return [];
  if (primaryId !== me.id) return [{ do: 'replicate', primaryId }];
  const replicaIds = new Set(plan.flatMap((shard) => shard.slice(1)));
  return members.some((member) => replicaIds.has(member.id) && member.primaryId === '') ? [] : [{ do: 'take-slots', range: rangeOf(shape, index) }];
}

function nameOf({ ip, port }: Address): string {
  return `${ip}:${port}`;
}
