/**
 * Has a member of a group serve any client: its doors pass commands on to the primary (src/forward/group), and it announces a new one as a
 * Sentinel does. A planned handover has three steps, of which clients notice only the time:
 *
 *   holding   the primary has told all members, which send it nothing more. It resigns once all is answered
 *   moving    its successor serves, but holds writes back until the members' subscribers and caching clients listen there
 *   none      the successor has asked each member for that, or the time for it is over
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { GroupObserver, GroupView, Handover, MemberView } from '../../commands/call/group.ts';
import type { GroupRoute, Standing } from '../../forward/view.ts';
import { encodeRequest } from '../../protocol/encode-request.ts';
import { memberStops, primaryUnreachable } from '../../protocol/forward-errors.ts';
import { after, waitMsMaxOf } from '../doors/forwarding.ts';
import type { GroupNode } from './group-node.ts';
import type { Host } from '../host.ts';
import type { Scout } from './scout.ts';
import { DownEvents, publish, switchEvents } from './sentinel-events.ts';
import { InternalClient, runInternally } from '../doors/internal-client.ts';

type Surroundings = Pick<Host, 'door' | 'doors' | 'clock' | 'config' | 'messages' | 'onFault' | 'runId'>;
type Members = GroupObserver &
  Pick<GroupNode, 'onChange' | 'onReachability' | 'calls' | 'users' | 'cutoffs'>;

/** The longest time for which a member that stops goes on passing commands to the new primary. */
const drainMsMax = 500;
/** The time without forwarded commands after which the other members are taken to have turned to the new primary. */
const quietMs = 50;
/** A step of a handover waits for a member for group-timeout, within these bounds. */
const [stepMsMin, stepMsMax] = [1000, 3000];

export class GroupClients implements Handover {
  readonly #host: Surroundings;
  readonly #group: Members;
  readonly #downEvents: DownEvents;
  readonly #stopFollowing: () => void;
  /** The last primary that was announced, and the last that was given the scripts, with its epoch. */
  #announced: string | undefined;
  #prepared = '';
  #changeCount = 0;
  #route: GroupRoute | undefined;
  #announcements: GroupRoute['announcements'] = [];
  #streamEnds: GroupRoute['streamEnds'] = new Map();
  /** The handover that is under way: the epoch that ends with it, and whether this member is the successor, and has asked the others. */
  #handover: { readonly epoch: number; readonly cancel: () => void; isSuccessor: boolean; hasAsked: boolean } | undefined;
  /** Ends the time for which the doors go on with the primary that was found during the load. Undefined once that is over. */
  #endScouted: (() => void) | undefined;

  /** The doors' route from the scout stays until the member has heard the others, so that its listening and blocked clients do too. */
  constructor(host: Surroundings, group: Members, scout: Scout | undefined) {
    const scouted = scout?.route;
    this.#announced = scout?.lastPrimary ?? scout?.storedPrimary;
    this.#host = host;
    this.#group = group;
    this.#route = scouted;
    this.#downEvents = new DownEvents(group);
    group.onReachability = () => publish(host, this.#downEvents.look());
    this.#endScouted = scouted && after(this.#stepMs(), () => {
      this.#endScouted = undefined;
      this.#follow();
    });
    this.#stopFollowing = group.onChange(() => this.#follow());
    this.#follow();
  }

  /** Resolves when the commands that have come before the member handed over are answered. */
  async drain(): Promise<void> {
    const { doors, clock } = this.#host;
    const sentCount = (): number => doors.each('forwardedCount').reduce((sum, count) => sum + count, 0);
    const endMs = clock.uptimeMs() + drainMsMax;
    let busyMs = clock.uptimeMs();
    while (this.#route!.standing.kind !== 'leading' && clock.uptimeMs() < Math.min(endMs, busyMs + quietMs)) {
      const before = sentCount();
      await delay(5);
      if (sentCount() !== before) busyMs = clock.uptimeMs();
    }
  }

  stop(): void {
    this.#stopFollowing();
    this.#endScouted?.();
    this.#changeCount++;
    this.#handover?.cancel();
    this.#group.calls.closePrepared();
    this.#handover = undefined;
    this.#tell({ kind: 'failing', error: memberStops });
  }

  async announce(): Promise<void> {
    await this.#until(() => this.#handover?.isSuccessor !== true);
    const { epoch } = this.#group.view();
    this.#beginHandover(epoch);
    await this.#group.calls.askOthers(['GROUP', 'HANDOVER', 'BEGIN', String(epoch)], this.#stepMs());
    if (this.#handover !== undefined) this.#group.calls.prepare();
  }

  async noteStreamEnds(): Promise<void> {
    const { door, doors } = this.#host;
    const streams = [...new Set(doors.each('openEndedStreams').flat())];
    if (streams.length === 0) return;
    const client = new InternalClient(door, { keepsErrors: true });
    const replies = await client.executeAll(Buffer.concat(streams.flatMap((stream) => [
      encodeRequest('SELECT', stream.slice(0, stream.indexOf(' '))), encodeRequest('XINFO', 'STREAM', Buffer.from(stream.slice(stream.indexOf(' ') + 1), 'latin1')),
    ]))).finally(() => client.close());
    this.#streamEnds = new Map(streams.map((stream, i) => {
      const fields = replies[2 * i + 1];
      return [stream, Array.isArray(fields) ? String(fields[fields.map(String).indexOf('last-generated-id') + 1]) : '0-0'];
    }));
  }

  async begin(epoch: number): Promise<void> {
    // A member that was slow to follow may be told twice in a row.
    await this.#until(() => this.#group.view().epoch >= epoch);
    const { state, epoch: own } = this.#group.view();
    if (state !== 'following' || own !== epoch) return;
    this.#beginHandover(epoch);
    // Writes will wait for the calls that load scripts and end the handover.
    this.#group.calls.prepare();
    await this.#until(() => !this.#host.doors.each('isForwarding').includes(true));
  }

  prepareTerm(epoch: number): void {
    if (this.#handover?.epoch !== epoch - 1) return;
    this.#handover.isSuccessor = true;
    this.#host.door.pause.begin('failover', Infinity, false);
  }

  async end(epoch: number): Promise<void> {
    const handover = this.#handover;
    if (handover?.epoch !== epoch - 1) return;
    await this.#until(() => this.#route!.handover !== 'holding');
    await this.#host.doors.ask('awaitMoved');
    if (this.#handover === handover) this.#endHandover();
  }

  #beginHandover(epoch: number): void {
    this.#endHandover();
    this.#handover = { epoch, isSuccessor: false, hasAsked: false, cancel: after(Math.min(waitMsMaxOf(this.#host.config.values), 5 * stepMsMax), () => this.#endHandover()) };
    this.#follow();
  }

  #endHandover(): void {
    const handover = this.#handover;
    if (handover === undefined) return;
    handover.cancel();
    this.#group.calls.closePrepared();
    this.#handover = undefined;
    this.#streamEnds = new Map();
    this.#tell(this.#route!.standing);
    if (!handover.isSuccessor) return;
    this.#host.doors.each('flushCaches');
    if (handover.hasAsked) this.#publish();
    this.#host.door.pause.end('failover');
  }

  /** On the successor: waits until all members have brought their clients here. */
  async #gather(epoch: number): Promise<void> {
    const handover = this.#handover!;
    handover.hasAsked = true;
    const own = Promise.race([this.#host.doors.ask('awaitMoved'), delay(this.#stepMs(), undefined, { ref: false })]);
    await Promise.all([own, this.#group.calls.askOthers(['GROUP', 'HANDOVER', 'END', String(epoch)], this.#stepMs())]);
    if (this.#handover === handover) this.#endHandover();
  }

  #tell(standing: Standing): void {
    const view = this.#group.view();
    const primary = view.primary?.name ?? '';
    this.#route = {
      login: this.#group.calls.keyLoginAt(primary),
      standing, isPrimary: view.state === 'leading' && standing.kind !== 'failing', handover: this.#stepOf(view, standing), memberId: this.#host.runId,
      reachable: new Set(standing.kind === 'failing' ? [] : view.members.filter(({ isReachable }) => isReachable).map(addressOf)),
      announcements: this.#announcements, streamEnds: this.#streamEnds, users: this.#group.users,
      cutoff: this.#group.cutoffs.own(), outdatedMembers: this.#group.cutoffs.outdatedRuns(),
      requiredRevision: this.#group.cutoffs.requiredRevision,
    };
    this.#host.doors.each('followGroup', this.#route);
  }

  #stepOf({ epoch }: GroupView, standing: Standing): GroupRoute['handover'] {
    const handover = this.#handover;
    if (handover === undefined || standing.kind === 'failing') return 'none';
    if (standing.kind === 'waiting' || epoch === handover.epoch) return 'holding';
    return epoch === handover.epoch + 1 && (standing.kind === 'following' || handover.isSuccessor) ? 'moving' : 'none';
  }

  #follow(): void {
    const view = this.#group.view();
    const { state, primary, trouble, epoch } = view;
    const change = ++this.#changeCount;
    const scouted = this.#endScouted && this.#route!.standing;
    if (scouted !== undefined && state === 'electing') return undefined;
    this.#endScouted?.();
    this.#endScouted = undefined;
    if (primary === undefined || (state !== 'leading' && state !== 'following')) return this.#tell({ kind: state === 'no-majority' ? 'failing' : 'waiting', error: trouble });
    // Only a member of this group accepts its key. Without one, the run id tells the primary from another group's.
    const runId = this.#group.calls.keyLoginAt(primary.name) ? undefined : this.#group.lastHeard(primary.name).runId;
    const peer = { host: primary.host, port: primary.port, address: addressOf(primary), isUp: true, runId };
    const standing: Standing = state === 'leading' ? { kind: 'leading' } : { kind: 'following', primary: peer };
    const term = `${epoch} ${primary.name}`;
    const hasScripts = term === this.#prepared || (scouted?.kind === 'following' && scouted.primary.address === peer.address);
    const texts = hasScripts ? [] : this.#host.door.scripts.texts();
    const serve = (): void => {
      if (change !== this.#changeCount) return;
      const isNew = this.#prepared !== term;
      if (isNew) this.#announcements = switchEvents(view.name, this.#announced, primary.name);
      this.#announced = primary.name;
      this.#prepared = term;
      this.#tell(standing);
      if (!isNew) return;
      if (state === 'leading' && this.#route!.handover === 'moving') return void this.#gather(epoch).catch(this.#host.onFault);
      this.#publish();
      if (this.#route!.handover === 'none' || this.#handover!.isSuccessor) this.#endHandover();
    };
    if (texts.length === 0) return serve();
    this.#tell({ kind: 'waiting', error: primaryUnreachable(peer.address) });
    return void this.#load(texts, state === 'leading' ? undefined : primary.name).then(serve);
  }

  /** Loads scripts into another member, or into this one. A script that cannot be loaded is left to its clients, who get NOSCRIPT. */
  async #load(texts: readonly string[], name: string | undefined): Promise<void> {
    const commands = texts.map((text) => ['SCRIPT', 'LOAD', Buffer.from(text, 'latin1')]);
    if (name === undefined) await Promise.allSettled(commands.map((words) => runInternally(this.#host.door, ...words)));
    else await this.#group.calls.callAll(name, commands, waitMsMaxOf(this.#host.config.values));
  }

  #publish(): void {
    publish(this.#host, [...this.#announcements, ...this.#downEvents.look(this.#announced)]);
  }

  #stepMs(): number {
    return Math.max(stepMsMin, Math.min(stepMsMax, this.#host.config.values['group-timeout']));
  }

  async #until(isMet: () => boolean): Promise<void> {
    const { clock } = this.#host;
    const endMs = clock.uptimeMs() + this.#stepMs();
    while (!isMet() && clock.uptimeMs() < endMs) await delay(1);
  }
}

function addressOf({ host, port }: MemberView): string {
  return `${host}:${port}`;
}
