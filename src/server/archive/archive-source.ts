/** The archive in the place of a primary: up to one point, or on and on as a standby follows it. */
import type { Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import type { Catalog } from '../../archive/catalog.ts';
import type { Point } from '../../archive/line.ts';
import { mainLine } from '../../archive/objects.ts';
import { ArchiveError } from '../../archive/store.ts';
import { PromotionRefusal } from '../../commands/call/replication.ts';
import { standbyWithoutData } from '../../protocol/errors.ts';
import type { Host } from '../host.ts';
import type { PrimaryAddress, PrimarySource } from '../replication/primary-connection.ts';
import { ArchiveLink, type Goal, newTerm } from './archive-link.ts';

/** What is needed of the node. */
export type SourceHost = Pick<Host, 'clock' | 'config' | 'replication'>;

const lookMs = 20;
/** A promotion waits for what the archive has and the standby has not, until nothing has come for this long. */
const catchUpMsMax = 10_000;

export class ArchiveSource implements PrimarySource {
  readonly isAtStart: boolean;
  /** Why the last link has ended; '' once one has sent everything. */
  failure = '';
  /** Whether the node has no data but what it gets from here. */
  isOnlySource = false;
  /** The last point that has been sent, and the uptime at which the archive had no later one. */
  sent: { readonly point: Point; readonly lookedAtMs: number } | undefined;
  /** Called before the node takes writes. */
  onPromotion: () => void | Promise<void> = () => undefined;
  /** Called before the stream up to a new point is sent. */
  onGoal: (goal: Goal) => Promise<void> | void = () => undefined;
  readonly #host: SourceHost;
  readonly #catalog: Catalog;
  readonly #goal: Goal | undefined;
  /** A replica that is loading only says that its link has gone, and this says why. */
  #linkError: Error | undefined;
  #applied: Point | undefined;
  /** Whether a link that has ended had got past its snapshot. One that ends during the load leaves no data. */
  #wasConnected = false;
  #lookedAtMs = -Infinity;
  /** The uptime at which a promotion was asked for. */
  #hurriedAtMs = -Infinity;

  /** Without a `goal` it follows the archive. */
  constructor(host: SourceHost, catalog: Catalog, goal?: Goal, isAtStart = false) {
    this.#host = host;
    this.#catalog = catalog;
    this.#goal = goal;
    this.isAtStart = isAtStart;
  }

  /** What replication is told to follow. */
  get primary(): PrimaryAddress {
    return { host: 'archive', port: 0, source: this };
  }

  /** Whether all that has been sent is executed. */
  get isApplied(): boolean {
    return this.#isConnected && this.#host.replication.figures().history.offset === this.sent?.point.offset;
  }

  get #isConnected(): boolean {
    return this.#host.replication.figures().following?.state === 'connected';
  }

  /** The last point that was found to be executed. */
  get applied(): Point | undefined {
    if (this.isApplied) this.#applied = this.sent!.point;
    return this.#applied;
  }

  open(): Socket {
    this.#linkError = undefined;
    const link = new ArchiveLink({ vault: this.#catalog.vault, next: (reached) => this.#next(reached) });
    return link.on('error', (error: Error) => { this.#linkError = error; }) as unknown as Socket;
  }

  onEnd(error: Error): void {
    const { message } = this.#linkError ?? error;
    this.#wasConnected ||= this.#isConnected;
    if (message === newTerm) this.#lookedAtMs = -Infinity;
    else this.failure = message;
  }

  async catchUp(): Promise<void> {
    const { clock, config: { values } } = this.#host;
    const askedAtMs = this.#hurriedAtMs = clock.uptimeMs();
    this.failure = '';
    const isWhole = (): boolean => this.sent !== undefined && this.sent.lookedAtMs >= askedAtMs && this.isApplied;
    const { history } = this.#host.replication.figures();
    let [offset, movedAtMs] = [history.offset, askedAtMs];
    while (!isWhole() && this.failure === '' && clock.uptimeMs() - movedAtMs < catchUpMsMax) {
      await delay(lookMs);
      // What a primary uploads after the promotion was asked for must not put it off forever.
      const isOwed = (this.sent?.lookedAtMs ?? -Infinity) < askedAtMs;
      if (isOwed && history.offset > offset) [offset, movedAtMs] = [history.offset, clock.uptimeMs()];
    }
    const isLoaded = this.sent !== undefined && (this.#wasConnected || this.#isConnected);
    if (this.isOnlySource && !isLoaded) {
      throw new PromotionRefusal(standbyWithoutData(this.failure || 'it is still reading it'));
    }
    Object.assign(values, { 'archive-standby': false });
    await this.onPromotion();
  }

  async #next(reached: Point | undefined): Promise<Goal> {
    const { clock, config: { values } } = this.#host;
    if (reached !== undefined) [this.sent, this.failure] = [{ point: reached, lookedAtMs: this.#lookedAtMs }, ''];
    const isTime = (): boolean => this.#hurriedAtMs > this.#lookedAtMs || clock.uptimeMs() - this.#lookedAtMs >= values['archive-interval'] * 1000;
    while (!isTime()) await delay(5 * lookMs);
    if (this.isApplied) this.#applied = this.sent!.point;
    this.#lookedAtMs = clock.uptimeMs();
    const goal = this.#goal ?? await latestIn(this.#catalog, reached);
    if (goal === undefined) throw new ArchiveError('the archive has no data yet');
    if (goal.point.source !== reached?.source) await this.onGoal(goal);
    return goal;
  }
}

/** Resolves with the newest point of the archive of a server or a group; undefined if it has none. */
export async function latestIn(catalog: Catalog, known?: Point): Promise<Goal | undefined> {
  const line = await catalog.line(mainLine);
  const point = await (known === undefined ? line.wholeTip() : line.tip(known));
  if (point !== undefined) return { line, point };
  if ((await catalog.lineNames()).some((name) => name !== mainLine)) throw new ArchiveError('it is the archive of a cluster, which "tessera restore" restores');
  return undefined;
}
