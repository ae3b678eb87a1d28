/**
 * This node as a member of its cluster. It alone holds the current state and the slot table made from it; the CLUSTER commands
 * and the bus change the state through it.
 *
 * A change takes effect here at once, and nobody outside sees it before it is in nodes.conf (save-gate.ts). So a caller
 * awaits `saved` before it answers. All changes happen in one thread, one after the other.
 */
import * as clusterErrors from '../protocol/cluster-errors.ts';
import type { BusDriver, LinkView } from './bus-driver.ts';
import type { ClusterHost } from './cluster-host.ts';
import { clusterInfoText, type FormingInfo } from './cluster-info.ts';
import { ClusterCore } from './core/cluster-core.ts';
import type { Output } from './core/output.ts';
import { tickMs } from './core/pace.ts';
import type { BusMessage } from './bus/message.ts';
import { bumpEpoch, resetNode, setConfigEpoch } from './epoch-operations.ts';
import { announcing, asReplica, misuseOfWitness, withoutMember } from './member-operations.ts';
import type { FailoverKind } from './core/manual-failover.ts';
import { clientIp, clientPort, clientPorts, isReplica } from './node-info.ts';
import type { NodeInfo } from './node-info.ts';
import { nodeLines } from './node-lines.ts';
import { printNodesConf } from './nodes-conf.ts';
import { RoleFollower } from './role-follower.ts';
import { changeSlotRanges, changeSlots, claimSlotsWithKeys, flushSlots, setSlot } from './slot-operations.ts';
import type { SlotChange } from './slot-operations.ts';
import type { ClusterSettings } from './settings.ts';
import { changeMoves, rangesInMoves } from './migration/moves.ts';
import type { MoveChange } from './migration/moves.ts';
import { buildSlotTable, markIncomplete, noHandover } from './slot-table.ts';
import type { Handover, SlotTable, WholeSlotsOf } from './slot-table.ts';
import { type Cause, SaveGate } from './save-gate.ts';
import { NO_OWNER } from './slot-owners.ts';
import { memberOf, myself, replicasOf } from './state.ts';
import type { ClusterState, Outcome } from './state.ts';
import { SyncState } from './sync/sync-state.ts';
import { Term } from './sync/term.ts';
import { clusterShards, servingNodes, splitShards } from './topology.ts';
import type { ClusterShard } from './topology.ts';

export class ClusterNode {
  readonly #host: ClusterHost;
  readonly #role = new RoleFollower(() => this.#host.replication);
  readonly #core: ClusterCore;
  readonly #gate: SaveGate;
  readonly #listeners: ((table: SlotTable) => void)[] = [];
  #settings: ClusterSettings;
  #table: SlotTable;
  /** What was to be logged before the bus was there. A node that is the only voter has elected itself by then. */
  readonly #earlyLines: Output[] = [];
  #bus: BusDriver = {
    linksOverLimit: 0, waitingBytes: () => 0, failedToSave() {}, perform: (output) => { if (output.do === 'log') this.#earlyLines.push(output); },
  };
  #isHeld: boolean;
  #whole: WholeSlotsOf | undefined;
  #isLoading = false;
  #handover = noHandover;
  /** The type of bus packets that are dropped for a test: -1 for none, -2 for all. With `closesLink` their link ends too. */
  readonly dropped = { type: -1, closesLink: false };
  /** What a stop does about the slots: with `isSafe` it is refused while this node votes; with `handsOver` a replica gets them first. */
  atEnd = { isSafe: false, handsOver: false };
  /** What CLUSTER INFO tells of forming a cluster; undefined without `cluster-seeds`, and after a reset. */
  forming: FormingInfo | undefined;
  /** Undefined where replication is asynchronous. */
  readonly term: Term | undefined;

  /** `state` has to be saved before anybody hears of this node, which is the caller's task. */
  constructor(host: ClusterHost, settings: ClusterSettings, state: ClusterState) {
    this.#host = host;
    this.#settings = settings;
    const ip = settings.address.ip === '' ? myself(state).ip : settings.address.ip;
    const announced = announcing(state, settings, ip);
    const sync = host.syncPort && new SyncState(host.syncPort);
    this.#core = new ClusterCore({
      sync,
      state: announced,
      settings,
      random: host.random,
      newId: () => host.newId(),
      keysInSlot: (slot) => host.slotKeyCount(slot),
      progress: () => this.#role.progress(myself(this.#core.state)),
      uptimeMs: () => host.uptimeMs(),
    }, host.now());
    this.term = sync && new Term(this.#core, sync, () => {
      this.#core.reviseRoster(host.now());
      this.#settle(true);
    });
    this.#gate = new SaveGate(host.file, announced, {
      onSaved: (freesSlots) => this.#settle(freesSlots),
      onFailure: (failure) => { if (!this.#settings.savesBestEffort) this.#bus.failedToSave(failure); },
    });
    this.#isHeld = this.#core.isHeld;
    this.#table = buildSlotTable(announced, settings.requireFullCoverage, this.#isHeld);
  }

  /** The current slot table. It is a new object after every change. */
  get table(): SlotTable {
    return this.#table;
  }

  get state(): ClusterState {
    return this.#table.state;
  }

  get settings(): ClusterSettings {
    return this.#settings;
  }

  get myself(): NodeInfo {
    return myself(this.state);
  }

  /** Whether this node is a primary with slots, whose vote the cluster may need. */
  get isVoter(): boolean {
    return !isReplica(this.myself) && this.state.owners.owns(this.state.myId);
  }

  /** Whether the state has a change that nobody may hear of yet. */
  get isSaving(): boolean {
    return this.#gate.isHolding;
  }

  /** Resolves when the changes so far are in nodes.conf, or with the text of an error reply. */
  saved(): Promise<string | undefined> {
    return this.#gate.passed();
  }

  /** Lets nobody hear of the first state until the caller has written it. */
  holdUntil(written: Promise<void>): void {
    this.#gate.holdUntil(this.state, written);
  }

  /** Calls `listener` with every new table. */
  onChange(listener: (table: SlotTable) => void): void {
    this.#listeners.push(listener);
  }

  // These methods change the state. Each returns the text of an error reply, or undefined if it succeeded.

  configure(settings: ClusterSettings): string | undefined {
    const keepsIp = settings.address.ip === '' && this.#settings.address.ip === '';
    const next = announcing(this.state, settings, keepsIp ? this.myself.ip : settings.address.ip);
    const changesFile = printNodesConf(next) !== printNodesConf(this.state);
    if (changesFile && this.#gate.refusal !== undefined) return this.#gate.refusal;
    this.#settings = settings;
    this.#core.configure(this.#host.now(), settings);
    this.#core.adopt(this.#host.now(), next);
    this.#settle(true, changesFile ? this.#undoable(next) : 'bus');
    return undefined;
  }

  changeSlots(change: SlotChange, slots: readonly string[]): string | undefined {
    return this.adopt(changeSlots(this.state, change, slots), true);
  }

  changeSlotRanges(change: SlotChange, bounds: readonly string[]): string | undefined {
    return this.adopt(changeSlotRanges(this.state, change, bounds), true);
  }

  flushSlots(): string | undefined {
    return this.adopt(flushSlots(this.state, this.#host.keyCount()));
  }

  setSlot(args: readonly string[]): string | undefined {
    return this.adopt(setSlot(this.state, args, (slot) => this.#host.slotKeyCount(slot)));
  }

  /** Says whether data is being loaded. Until it is there, no keys are served, and the waits that follow a start do not begin. */
  setLoading(isLoading: boolean): void {
    this.#isLoading = isLoading;
    if (!isLoading) this.#core.begin(this.#host.now());
    this.#settle(true);
  }

  /** Takes responsibility for slots with keys. Called once, after the data has been loaded. */
  claimSlotsWithKeys(): string | undefined {
    if (this.#host.keyCount() === 0) return undefined;
    return this.adopt(claimSlotsWithKeys(this.state, (slot) => this.#host.slotKeyCount(slot), rangesInMoves(this.state, 'receiving', 'granted', 'trimming')));
  }

  /** Carries out a step of a slot migration. A defect may have kept the step before it from reaching the table, but not the core. */
  changeMoves(change: MoveChange): string | undefined {
    return this.adopt(changeMoves(this.#core.state, change), false, 'migration');
  }

  /**
   * Returns what speaks against taking slots that another node hands over whole, or undefined. `sourceEpoch` is the greatest that
   * the source knew then; 0 if it does not tell.
   */
  obstacleToTaking(sourceEpoch: bigint): string | undefined {
    return this.#core.obstacleToTaking(this.#host.now(), sourceEpoch);
  }

  /** Returns the replicas that could be elected in a primary's place. `linkedIds` are connected to it. */
  electableReplicas(primaryId: string, linkedIds: readonly string[] = []): NodeInfo[] {
    return this.#core.electableReplicas(this.#host.now(), primaryId, linkedIds);
  }

  /** Sets which clients wait while slots are handed over. */
  setHandover(handover: Handover): void {
    this.#handover = handover;
    this.#replace(this.state, this.#isHeld);
  }

  /** Sets of which slots this replica's primary has all keys. */
  setWholeSlots(slots: Uint8Array): void {
    this.#whole = { primaryId: this.myself.primaryId, slots };
    this.#replace(this.state, this.#isHeld);
  }

  /** What this replica's primary says about its open slots goes here. */
  get primaryMarks(): Pick<ClusterCore, 'hearSetSlot' | 'resetPrimaryMarks'> {
    return this.#core;
  }

  bumpEpoch(): string | undefined {
    return this.adopt(bumpEpoch(this.state), true);
  }

  setConfigEpoch(epoch: bigint): string | undefined {
    return this.adopt(setConfigEpoch(this.state, epoch));
  }

  async reset(hard: boolean): Promise<string | undefined> {
    const former = this.state;
    const wasReplica = isReplica(this.myself);
    const ids = { nodeId: this.#host.newId(), shardId: this.#host.newId() };
    const failure = this.adopt(resetNode(this.state, hard, ids, this.#host.keyCount()));
    if (failure !== undefined) return failure;
    const unsaved = await this.saved();
    if (unsaved !== undefined && this.state === former) return unsaved;
    this.#core.clearBlacklist();
    this.forming = undefined;
    if (wasReplica) await this.#host.dropKeys();
    return unsaved;
  }

  /** Makes this node a replica of a primary. A node that has slots or keys refuses, since it would lose them. */
  replicate(id: string): string | undefined {
    const primary = memberOf(this.state, id);
    if (primary === undefined) return clusterErrors.clusterUnknownNode(id);
    if (id === this.state.myId) return clusterErrors.replicateSelf;
    if (isReplica(primary)) return clusterErrors.replicateReplica;
    const isUsed = !isReplica(this.myself) && (this.state.owners.owns(this.state.myId) || this.#host.keyCount() > 0);
    if (isUsed) return clusterErrors.replicateNotEmpty;
    if (this.#host.replication === undefined) return clusterErrors.replicateWithoutLink;
    return this.adopt({ ...asReplica(this.state, this.state.myId, id), migratingTo: new Map(), importingFrom: new Map() });
  }

  /** Makes this replica take its primary's place. */
  failOver(kind: FailoverKind): string | undefined {
    const failure = this.#core.failOver(this.#host.now(), kind);
    this.#settle();
    return failure;
  }

  /** Resolves when everything that was executed so far is counted in the stream's offset. */
  async settleStream(): Promise<void> {
    await this.#host.replication?.settle();
  }

  /** Tells the node that writes are paused for a manual failover, and that all earlier ones are in the stream. */
  writesPaused(): void {
    this.#core.writesPaused(this.#host.now());
    this.#settle();
  }

  saveConfig(): Promise<string | undefined> {
    return this.#gate.flush(this.state, 'rewrite');
  }

  /** Makes the node at an address join the cluster. `port` is its client port of the kind that the bus uses. */
  meet(ip: string, port: number, busPort: number): string | undefined {
    const refusal = this.#bus.refusalOf?.(ip);
    if (refusal !== undefined) return refusal;
    const ports = this.#settings.overTls ? { port: 0, tlsPort: port } : { port, tlsPort: 0 };
    this.#core.meet(this.#host.now(), { ip, ...ports, busPort });
    return void this.#settle();
  }

  forget(id: string): string | undefined {
    if (id === this.state.myId) return clusterErrors.clusterForgetSelf;
    if (!this.state.nodes.has(id)) return clusterErrors.clusterUnknownNode(id);
    if (id === this.myself.primaryId) return clusterErrors.clusterForgetMaster;
    return this.banish(id);
  }

  /** Has all members forget a node, which this one need not know. */
  banish(id: string): string | undefined {
    this.#core.blacklist(this.#host.now(), id);
    return this.adopt(withoutMember(this.state, id));
  }

  /**
   * Makes `outcome` the current state, unless it is a refusal or cannot be saved. With `canWait` other nodes hear of it only with
   * the next pings. Slots that are added one by one are told like that, as in Redis: `redis-cli --cluster fix` has to tell a
   * former owner first that it is to keep its keys.
   */
  adopt(outcome: Outcome, canWait = false, cause?: Cause): string | undefined {
    if (typeof outcome === 'string') return outcome;
    if (outcome === this.state) return undefined;
    const misuse = misuseOfWitness(outcome);
    if (misuse !== undefined && misuseOfWitness(this.state) === undefined) return misuse;
    if (this.#gate.refusal !== undefined) return this.#gate.refusal;
    this.#core.adopt(this.#host.now(), outcome, canWait);
    this.#settle(false, cause ?? this.#undoable(outcome));
    return undefined;
  }

  // These methods are for the bus.

  /** Sets who carries out what the node wants done with its links. */
  connectBus(bus: BusDriver): void {
    this.#bus = bus;
    for (const line of this.#earlyLines.splice(0)) bus.perform(line);
  }

  /** The time from the last tick to the next. */
  get tickDelayMs(): number {
    return this.#gate.isDoneWith(this.state) ? this.#core.tickDelayMs : tickMs;
  }

  /** Does what is due. */
  tick(): void {
    this.#core.tick(this.#host.now());
    this.#settle();
    this.#gate.tick(this.state, this.#settings.nodeTimeoutMs / tickMs);
  }

  /** Saves the state at an orderly stop, as the node's last act. Returns what has failed, if anything. */
  close(): Promise<string | undefined> {
    return this.#gate.flush(this.state, 'sync');
  }

  /** Adds a link that another node has opened, and returns its number. An ip is '' if the connection does not tell it. */
  linkAccepted(peerIp: string, localIp: string): number {
    return this.#core.accepted(this.#host.now(), peerIp, localIp);
  }

  linkConnected(link: number): void {
    this.#core.connected(this.#host.now(), link);
    this.#settle();
  }

  linkClosed(link: number): void {
    this.#core.closed(this.#host.now(), link);
    this.#settle();
  }

  /** Ends the links to a member, from it, or both. They are opened again soon. */
  cutLinks(nodeId: string, which: 'to' | 'from' | 'all'): void {
    for (const link of this.#core.memberLinks()) {
      if (link.nodeId !== nodeId || which === (link.isInbound ? 'to' : 'from')) continue;
      this.#bus.perform({ do: 'close', link: link.id });
      this.linkClosed(link.id);
    }
  }

  receive(link: number, message: BusMessage): void {
    this.#core.receive(this.#host.now(), link, message);
    this.#settle();
  }

  /** Sends a message to every node that may have subscribers for it. */
  publish(channel: Uint8Array, message: Uint8Array, isSharded: boolean): void {
    this.#core.publish(this.#host.now(), channel, message, isSharded);
    this.#settle();
  }

  /** Returns whether a member has answered a ping that was sent after `sinceMs`. */
  pingUnlessAnswered(id: string, sinceMs: number): boolean {
    const hasAnswered = this.#core.pingUnlessAnswered(this.#host.now(), id, sinceMs);
    this.#settle();
    return hasAnswered;
  }

  /** Whether the node at the other end of a link is a member of the cluster. */
  isMemberLink(link: number): boolean {
    const known = this.#core.link(link);
    return known !== undefined && this.state.nodes.has(known.nodeId || known.saidId);
  }

  // These methods show the state to commands.

  /** Returns the state with the times of pings and pongs. */
  seen(): ClusterState {
    return this.#core.seen();
  }

  /** The time by which the bus goes. */
  get nowMs(): number {
    return this.#host.now();
  }

  keysInSlot(slot: number): number {
    return this.#host.slotKeyCount(slot);
  }

  infoText(): string {
    const [sentByType, receivedByType] = [this.#core.sentByType(), this.#core.receivedByType()];
    const links = { linksOverLimit: this.#bus.linksOverLimit, slowLinksMs: this.#core.slowLinksMs() };
    const text = clusterInfoText(this.#table, { sentByType, receivedByType, ...links }, this.forming, this.term);
    const splits = splitShards(this.state, (id) => this.isRedis(id)).map((ids) => ids.join('+')).join();
    const all = splits === '' ? text : `${text}cluster_split_shards:${splits}\r\n`;
    const canVote = this.#gate.refusal === undefined;
    // Any other node ends when it cannot save.
    return this.#settings.savesBestEffort ? `${all}cluster_can_vote:${Number(canVote)}\r\n` : all;
  }

  links(): LinkView[] {
    return this.#core.memberLinks().map(({ id, isInbound, nodeId, createdMs }) =>
      ({ isInbound, nodeId, createdMs, waitingBytes: this.#bus.waitingBytes(id) }));
  }

  /** Whether a node is a Redis, whose slots move whole among its own kind only. */
  isRedis(id: string): boolean {
    return this.#core.isRedis(id);
  }

  failureReports(id: string): number {
    return this.#core.failureReports(this.#host.now(), id);
  }

  /** Returns a line of CLUSTER NODES for every member. */
  nodeLines(overTls: boolean, overIpv6 = false): string[] {
    const seen = this.#core.seen();
    return nodeLines(seen, seen.nodes.values(), overTls ? 'tls-client' : 'tcp-client', overIpv6);
  }

  /** Returns the lines of a primary's replicas, or the text of an error if `node` is no primary. */
  replicaLines(node: NodeInfo, overTls: boolean, overIpv6 = false): string[] | string {
    if (isReplica(node)) return clusterErrors.notPrimary;
    const seen = this.#core.seen();
    return nodeLines(seen, replicasOf(seen, node.id), overTls ? 'tls-client' : 'tcp-client', overIpv6);
  }

  servingNodes(): Map<string, NodeInfo[]> {
    return servingNodes(this.#core.seen());
  }

  shards(): ClusterShard[] {
    return clusterShards(this.#core.seen(), (id) => this.isRedis(id));
  }

  /** Returns the host that clients are told for `node`, or null if they are to stay with the one that they have asked. */
  endpointOf(node: NodeInfo, overIpv6 = false): string | null {
    const { preferredEndpoint } = this.#settings;
    if (preferredEndpoint === 'ip') return clientIp(node, overIpv6);
    if (preferredEndpoint === 'hostname') return node.hostname === '' ? '?' : node.hostname;
    return null;
  }

  /** Returns where a client finds a node: `port` is for that client, and a kind of port that the node lacks is 0. */
  addressOf(node: NodeInfo, overTls: boolean, overIpv6: boolean): { ip: string; port: number; tcp: number; tls: number } {
    return { ip: clientIp(node, overIpv6), port: clientPort(node, overTls), ...clientPorts(node) };
  }

  /**
   * Returns the host:port that a redirect of `slot` names: that of the owner for MOVED, and that of the node to which the slot is
   * moving for ASK, for which a replica names the owner. Returns '' if there is no such node.
   */
  redirectEndpoint(redirect: 'moved' | 'ask', slot: number, overTls: boolean, overIpv6 = false): string {
    const { owners, migratingTo, nodes } = this.state;
    const node = nodes.get((redirect === 'moved' || isReplica(this.myself) ? owners.at(slot) : migratingTo.get(slot)) ?? NO_OWNER);
    return node === undefined ? '' : `${this.endpointOf(node, overIpv6) ?? ''}:${clientPort(node, overTls)}`;
  }

  /** Takes over the result of a step of the core, and has its outputs carried out. */
  #settle(mustReplace = false, cause: Cause = 'bus'): void {
    const { state, isHeld } = this.#core;
    const former = this.state;
    this.#gate.admit(former, state, this.#core.takeOutputs(), cause);
    const isSaved = this.#gate.hasRegistersOf(state);
    if (this.term?.follow(isSaved) === true || state !== former || isHeld !== this.#isHeld || mustReplace) this.#replace(state, isHeld);
    for (const output of this.#gate.takeReleased()) this.#bus.perform(output);
    this.#bus.followPace?.();
  }

  #undoable(outcome: ClusterState): Cause {
    const former = this.state;
    const undo = (): boolean => {
      if (this.#core.state !== outcome) return false;
      this.#core.revert(this.#host.now(), former);
      return true;
    };
    return { undo };
  }

  #replace(state: ClusterState, isHeld: boolean): void {
    this.#isHeld = isHeld;
    const waiting = this.#gate.heldSlots.concat(this.term?.uncommittedSlots ?? []);
    const isDown = isHeld || this.#isLoading;
    this.#table = buildSlotTable(state, this.#settings.requireFullCoverage, isDown, this.#handover, waiting);
    if (this.#whole?.primaryId !== myself(state).primaryId || !isReplica(myself(state))) this.#whole = undefined;
    if (this.#whole !== undefined) markIncomplete(this.#table, this.#whole);
    if (!this.#isLoading) this.#role.follow(state, this.#settings.overTls);
    for (const listener of this.#listeners) listener(this.#table);
  }
}
