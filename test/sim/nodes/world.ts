/** All that one seed plays with: the nodes, the network between them, the history of the clients, and the trace. */
import { Random } from '../../../src/base/random.ts';
import { Network } from '../platform/network.ts';
import { capacities, environment } from '../platform/platform.ts';
import type { Site } from '../platform/process.ts';
import { statePrefix } from '../platform/rare-states.ts';
import type { Realms } from '../platform/realm.ts';
import { Scheduler } from '../platform/scheduler.ts';
import { releaseSharedMemory } from '../platform/shared-memory.ts';
import { fail, type Invariant } from '../violation.ts';
import type { Archive } from './archive.ts';
import { Causes, codeOf } from './causes.ts';
import { describe, type Loss, type Operation } from './history.ts';
import { Node } from './node.ts';
import { Passwords } from './passwords.ts';
import { drawPlan, type Mode, type Plan } from './plan.ts';
import type { SeenState } from './seen-states.ts';

/** What clients and operators do over time. It yields a function that calls back when it may go on. */
export type Task<Result = void> = Generator<(resume: () => void) => void, Result, void>;

export interface Time {
  readonly fromMs: number;
  toMs: number;
}

/** How long anything may take that has to happen once the faults are over. */
export const patienceMs = 30_000;

export class World implements Site {
  readonly scheduler: Scheduler;
  readonly network: Network;
  readonly realms: Realms;
  /** Each round of a steady seed has its own. */
  plan: Plan;
  /** All that run or will start again. */
  nodes: readonly Node[] = [];
  readonly operations: Operation[] = [];
  /** The number of operations that have been judged and forgotten, and of those among them whose replies were checked. */
  readonly counts = { operations: 0, checked: 0 };
  /** The number of tokens that writes have been given. */
  tokenCount = 0;
  readonly losses: Loss[] = [];
  /** With synchronous replication, what the nodes may each have lost since they were last found well. It is lost only if no copy is left. */
  readonly risks: Loss[] = [];
  /** The times in which nodes have had a memory limit during an episode of faults. */
  readonly limitedTimes: Time[] = [];
  /** Operations are put into words only if somebody reads the trace. */
  readonly trace: { readonly atMs: number; readonly who: string; readonly what: string | Operation }[] = [];
  /** When the nodes were last found well and up to date. */
  settledMs = 0;
  /** `endCount` at that time. */
  settledEndCount = 0;
  /** Whether a FAILOVER outside a cluster has been asked for, which a restart takes back. */
  areRolesUnsaved = false;
  /** Whether the faults are over, so that every request has to succeed. */
  isCalm = false;
  /** Whether an episode of faults is under way. */
  isInEpisode = false;
  /** Whether clients send nothing new, so that copies can be compared. */
  isHalted = false;
  /** Undefined if the nodes upload nothing. */
  archive: Archive | undefined;
  readonly causes = new Causes();
  readonly passwords: Passwords;
  /** The features and policies that have had an effect. */
  readonly used = new Set<string>();
  /** The primaries when the nodes were last found well. */
  primaries: readonly Node[] = [];
  readonly #allNodes: Node[] = [];
  #isRepairing = false;
  #rushUntilMs = 0;
  #invertedMs = -1;
  /** The tasks that wait for the next rush, and for the next change of a node's state. */
  readonly #onRush = new Set<(signal: void) => void>();
  readonly #onChange = new Set<(node: Node) => void>();

  constructor(seed: number, realms: Realms, mode: Mode | undefined) {
    this.scheduler = new Scheduler(new Random(seed));
    this.network = new Network(this.scheduler);
    this.realms = realms;
    this.plan = drawPlan(this.scheduler, seed, mode);
    this.passwords = new Passwords(this);
    this.scheduler.onLongInversion = () => {
      this.#invertedMs = this.nowMs;
      this.causes.plant('stalled thread');
    };
    Object.assign(capacities, this.plan.capacities);
    environment['TESSERA_HEAD_START'] = this.plan.headStart;
    for (let left = this.plan.nodeCount; left > 0; left--) this.addNode(left <= this.plan.witnessCount);
  }

  /** How often any node has ended. */
  get endCount(): number {
    return this.#allNodes.reduce((sum, { endCount }) => sum + endCount, 0);
  }

  /** Whether a node has ended or stalled since all were found well. The scheduler may cause that at any time. */
  get isDisturbed(): boolean {
    return this.endCount !== this.settledEndCount || this.#invertedMs >= this.settledMs;
  }

  get nowMs(): number {
    return this.scheduler.nowMs;
  }

  has(feature: Plan['features'][number]): boolean {
    return this.plan.features.includes(feature);
  }

  /** Fails unless the error sends the client to another node, or the seed has planted a cause for it. */
  checkRefusal(node: Node, request: string, error: string, sentMs: number): void {
    const code = codeOf(error);
    const isReplica = this.plan.topology !== 'group' && !this.primaries.includes(node);
    const isMisdirected = code === 'MOVED' ? this.plan.isCluster : isReplica && /^(READONLY|MASTERDOWN)$/.test(code);
    if (isMisdirected || this.causes.explain(code, sentMs)) return;
    // The limit of a group may be too low for another primary, which has more shards.
    if (code === 'OOM' && this.plan.topology === 'group' && this.isCalm && this.isDisturbed) return;
    fail('refusals', `${node.name} refuses ${request} without a cause: ${error}`);
  }

  note(who: string, what: string | Operation): void {
    this.trace.push({ atMs: this.nowMs, who, what });
  }

  takeTrace(): string[] {
    return this.trace.splice(0).map(({ atMs, who, what }) => `${atMs.toFixed(2).padStart(9)} ${who} ${typeof what === 'string' ? what : describe(what)}`);
  }

  /** Notes and counts a fault, or an operation of the operator. */
  record(kind: string, target = ''): void {
    this.scheduler.count(kind);
    this.causes.plant(kind);
    this.note('!!', `${kind} ${target}`);
  }

  reach(state: SeenState): void {
    this.scheduler.count(statePrefix + state);
  }

  /** Says that answered writes may be lost, from `fromMs` until the nodes are found well again. */
  allowLoss(kind: Loss['kind'], fromMs: number): void {
    this.note('!!', `may lose writes since ${fromMs.toFixed(0)} (${kind})`);
    this.losses.push({ kind, fromMs, toMs: Infinity });
  }

  /** Says that one node may have lost answered writes. */
  risk(kind: Loss['kind'], fromMs: number): void {
    if (this.plan.isSynchronous) this.risks.push({ kind, fromMs, toMs: Infinity });
    else this.allowLoss(kind, fromMs);
  }

  addNode(isWitness: boolean): Node {
    const node = new Node(this, this.#allNodes.length, isWitness);
    this.#allNodes.push(node);
    this.nodes = [...this.nodes, node];
    this.archive?.mount();
    return node;
  }

  /** Returns false if a member or its disk has been replaced in this episode. An operator does one of these at a time. */
  beginRepair(): boolean {
    const isFirst = !this.#isRepairing;
    this.#isRepairing = true;
    return isFirst;
  }

  /** Turns off the nodes that are members no longer. */
  endRepair(): void {
    const removed = this.nodes.filter(({ isRemoved }) => isRemoved);
    this.nodes = this.nodes.filter(({ isRemoved }) => !isRemoved);
    for (const node of removed) node.process?.end('turned off');
    this.#isRepairing = false;
  }

  /** Has clients hardly pause for some time. */
  rush(forMs: number): void {
    this.#rushUntilMs = Math.max(this.#rushUntilMs, this.nowMs + forMs);
    for (const resume of this.#onRush) resume();
  }

  /** Sleeps, except during a rush. */
  *rest(ms: number): Task {
    if (this.isHalted || this.nowMs > this.#rushUntilMs) yield* this.#signalOf(this.#onRush, ms);
  }

  /** Notes that a node has logged a change of its role, its links or its files. Bugs are most likely in the moments after that. */
  noteChange(node: Node): void {
    if (this.isInEpisode && this.scheduler.chance(0.5)) this.rush(this.scheduler.spread(2, 20));
    for (const resume of this.#onChange) resume(node);
  }

  /** Returns the node that logs the next change; undefined if none does in time. */
  nextChange(timeoutMs: number): Task<Node | undefined> {
    return this.#signalOf(this.#onChange, timeoutMs);
  }

  /** Lets go of all that is large. Realms live on, and a buffer pool or a scratch object in one may still lead here. */
  forget(): void {
    releaseSharedMemory();
    this.operations.length = 0;
    this.archive = undefined;
    this.scheduler.events.clear();
    this.network.endpoints.clear();
    for (const node of this.#allNodes) node.machine.disk.root.entries.clear();
  }

  nodeAt(ip: string): Node {
    return this.#allNodes.find(({ machine }) => machine.ip === ip)!;
  }

  /** Begins a task beside the caller's. Returns a task that waits for its end. */
  spawn(task: Task<unknown>): Task {
    let isDone = false;
    let onDone: (() => void) | undefined;
    const step = (): void => {
      const next = task.next();
      isDone = next.done === true;
      if (next.done === true) return onDone?.();
      let isResumed = false;
      return next.value(() => {
        if (!isResumed) this.scheduler.after(0, step);
        isResumed = true;
      });
    };
    this.scheduler.after(0, step);
    return (function* () {
      if (!isDone) yield (resume) => { onDone = resume; };
    })();
  }

  *all(tasks: readonly Task<unknown>[]): Task {
    for (const end of tasks.map((task) => this.spawn(task))) yield* end;
  }

  *sleep(ms: number): Task {
    yield (resume) => this.scheduler.after(ms, resume);
  }

  /** Asks `objection` again and again until it returns none. The last one is the failure if that takes too long. */
  *until(invariant: Invariant, objection: () => Task<string | undefined> | string | undefined): Task {
    const endMs = this.nowMs + patienceMs;
    for (let pauseMs = 10; ; pauseMs = Math.min(500, pauseMs * 1.5)) {
      const asked = objection();
      const text = typeof asked === 'object' ? yield* asked : asked;
      if (text === undefined) return;
      if (this.nowMs > endMs) fail(invariant, `${text}, after ${patienceMs / 1000} seconds`);
      yield* this.sleep(pauseMs);
    }
  }

  *#signalOf<Value>(listeners: Set<(value: Value) => void>, timeoutMs: number): Task<Value | undefined> {
    let signal: Value | undefined;
    yield (resume) => {
      const listen = (value?: Value): void => {
        if (listeners.delete(listen)) signal = value;
        resume();
      };
      listeners.add(listen);
      this.scheduler.after(timeoutMs, listen);
    };
    return signal;
  }
}
