/** Runs the formation (cluster/forming) of a node with `cluster-seeds`: takes surveys, carries out the decisions, and logs what is waited for. */
import { setTimeout as delay } from 'node:timers/promises';
import type { ClusterNode } from '../../cluster/cluster-node.ts';
import { type Action, Formation } from '../../cluster/forming/formation.ts';
import { Replacement } from '../../cluster/forming/replacement.ts';
import { othersIn, type View, viewOf } from '../../cluster/forming/survey.ts';
import { changeSlotRanges } from '../../cluster/slot-operations.ts';
import { withNode } from '../../cluster/state.ts';
import type { Host } from '../host.ts';
import { takeSurvey } from './seed-survey.ts';

type Surroundings = Pick<Host, 'config' | 'clock' | 'logger' | 'pool' | 'onFault' | 'replication'>;

/**
 * The pause between surveys: short for some surveys after the status has changed, and then a quarter of the time for
 * which no member has changed, within limits. A cluster with dead members goes on asking its seeds for good.
 */
const shortPauseMs = 200;
const shortPauseCount = 10;
const [longPauseMsMin, formingPauseMsMax, formedPauseMsMax] = [1000, 5000, 30_000];
const quietShare = 0.25;

export class Forming {
  readonly #host: Surroundings;
  readonly #node: ClusterNode;
  readonly #formation: Formation;
  readonly #replacement: Replacement;
  #isStopped = false;
  /** Why the bus has refused the last node that was to be met. */
  #refusal: string | undefined;
  /** The uptime at which the members or the status last changed. */
  #changedMs: number;
  #onChange = (): void => undefined;

  /** Has to be made before the bus is opened. */
  constructor(host: Surroundings, node: ClusterNode) {
    const { values } = host.config;
    this.#host = host;
    this.#node = node;
    this.#changedMs = host.clock.uptimeMs();
    // The node may have been started at another address, which it learns from the first node that pings it.
    if (values['cluster-announce-ip'] === '') node.adopt(withNode(node.state, node.state.myId, { ip: '' }));
    this.#formation = new Formation({
      shape: { primaries: values['cluster-primaries'], replicas: values['cluster-replicas'] },
      view: this.#view(), hasKeys: host.pool.keyCount(0) > 0, isWitness: values.witness, silenceMsMax: values['cluster-node-timeout'],
      zone: encodeURIComponent(values['availability-zone']),
    });
    const [formation, replacement] = [this.#formation, new Replacement({ view: this.#view(), replicaCount: values['cluster-replicas'], isWitness: values.witness })];
    this.#replacement = replacement;
    node.forming = {
      get status() { return formation.status; }, get plan() { return formation.plan; }, zone: formation.zone, get replacing() { return replacement.status; },
    };
    let { nodes } = node.state;
    node.onChange(({ state }) => {
      this.#formation.observe(this.#view());
      if (state.nodes === nodes) return;
      nodes = state.nodes;
      this.#changedMs = host.clock.uptimeMs();
      this.#onChange();
    });
  }

  start(): void {
    this.#run().catch((error: unknown) => this.#host.onFault(error));
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** CLUSTER RESET ends the formation too, so that a node which was removed from its cluster stays out. */
  #isOver(): boolean {
    return this.#isStopped || this.#node.forming === undefined;
  }

  async #run(): Promise<void> {
    const { config, clock, logger, replication } = this.#host;
    const [formation, replacement] = [this.#formation, this.#replacement];
    const status = (): string => (replacement.isUnderWay ? replacement.status : formation.status);
    let logged = status();
    for (let quietCount = 0; !this.#isOver(); await this.#pause(quietCount++ < shortPauseCount)) {
      const view = this.#view();
      const addresses = replacement.isOver ? formation.addressesToAsk(view) : othersIn(view);
      const survey = addresses && await takeSurvey(config.values, addresses);
      if (survey !== undefined && !this.#isOver()) {
        for (const action of formation.decide(this.#view(), survey, clock.uptimeMs())) this.#carryOut(action);
        for (const action of replacement.decide(this.#view(), survey.reports, replication.port.progress().isConnected)) this.#carryOut(action);
      }
      if (status() === logged) continue;
      logged = status();
      quietCount = 0;
      this.#changedMs = clock.uptimeMs();
      logger.notice(`Cluster formation: ${logged}`);
    }
  }

  /** A change of the members cuts a long pause down to the least. */
  async #pause(isShort: boolean): Promise<void> {
    await delay(isShort ? shortPauseMs : longPauseMsMin, undefined, { ref: false });
    if (isShort || this.#replacement.isUnderWay) return;
    const longestMs = this.#node.state.owners.ranges.length > 0 ? formedPauseMsMax : formingPauseMsMax;
    const leftMs = Math.min(longestMs, (this.#host.clock.uptimeMs() - this.#changedMs) * quietShare) - longPauseMsMin;
    if (leftMs <= 0) return;
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, leftMs).unref();
      this.#onChange = () => resolve(clearTimeout(timer));
    });
  }

  #carryOut(action: Action): void {
    const node = this.#node;
    if (action.do === 'meet') {
      const refusal = node.meet(action.ip, action.port, action.busPort);
      if (refusal !== undefined && refusal !== this.#refusal) {
        this.#host.logger.warning(`Cluster formation: ${refusal}`);
      }
      this.#refusal = refusal;
      return undefined;
    }
    if (action.do === 'forget') return void node.banish(action.id);
    const [failure, step] = action.do === 'replicate'
      ? [node.replicate(action.primaryId), `replicating ${action.primaryId}`]
      : [node.adopt(changeSlotRanges(node.state, 'add', [String(action.range.start), String(action.range.end)])), `taking slots ${action.range.start}-${action.range.end}`];
    if (failure === undefined) return this.#host.logger.notice(`Cluster formation: ${step}`);
    return this.#host.logger.warning(`Cluster formation: ${step} has failed: ${failure}`);
  }

  #view(): View {
    const node = this.#node;
    return viewOf(node.seen(), node.settings.overTls, node.nowMs);
  }
}
