/**
 * Checks what must hold at every step of a simulation, whatever happens:
 *
 *   vote once       a node gives one vote an epoch, over all its lives, and has kept it on disk before it leaves
 *   majority        who wins an election has votes of most primaries with slots, cast for it in that epoch; nobody else
 *                   wins in that epoch
 *   best copy       of replicas that could hear each other, none wins while another has newer data, unless an operator chose it
 *   epochs          a node's currentEpoch, its lastVoteEpoch and, while it is a primary, its configEpoch never go back,
 *                   over restarts too; no configEpoch is beyond the currentEpoch
 *   one owner       see owner-watch.ts
 *   failed          a node takes another one for failed only when most primaries with slots, itself among them, have
 *                   said lately that they cannot reach it, or a member says in a FAIL message that it has failed; and
 *                   says so in a FAIL message only when it has found that itself. A node whose address another has
 *                   taken needs no majority
 *   consistent      owners, primaries and marks name members; flags and roles agree
 *
 * convergence.ts checks that all agree in the end.
 */
import { MessageFlag } from '../../src/cluster/bus/message.ts';
import type { BusMessage } from '../../src/cluster/bus/message.ts';
import { NodeFlag, hasFailed, isPrimary, isReplica } from '../../src/cluster/node-info.ts';
import { myself } from '../../src/cluster/state.ts';
import type { ClusterState } from '../../src/cluster/state.ts';
import { votersOf } from '../../src/cluster/voters.ts';
import { OwnerWatch } from './owner-watch.ts';
import type { SimNode } from './sim-node.ts';
import { fail } from './violation.ts';
import type { World } from './world.ts';

/** The last times at which a node said that another one is down: at all, and as a primary with slots. */
interface Report {
  atMs: number;
  asVoterMs: number;
}

/** The watcher's memory of one node. */
interface Memory {
  currentEpoch: bigint;
  lastVoteEpoch: bigint;
  /** What others have reported to the node in its present life, by the failing node and then by who says so. */
  readonly reports: Map<string, Map<string, Report>>;
  /** The node's state before the present step. */
  state: ClusterState;
  /** The message that has caused the present step, if one has. */
  hearing: BusMessage | undefined;
  /** The last epoch for which the node has asked for votes because an operator wants it to lead. */
  chosenInEpoch: bigint;
}

const downFlags = NodeFlag.failed | NodeFlag.maybeFailed;
const reportValidity = 2;
/** The number of node timeouts for which nothing may have kept replicas from hearing each other before their data is compared. */
const quietTime = 3;

export class Watcher {
  readonly #world: World;
  readonly #memories = new Map<SimNode, Memory>();
  /** The candidate that got a vote, by the voter's id and the epoch. */
  readonly #votes = new Map<string, string>();
  /** The node that won an election, by the epoch. */
  readonly #winners = new Map<bigint, string>();
  readonly #owners: OwnerWatch;

  constructor(world: World) {
    this.#world = world;
    this.#owners = new OwnerWatch(world);
  }

  get electionCount(): number {
    return this.#winners.size;
  }

  /** Whether the node has won an election. */
  hasWon(node: SimNode): boolean {
    return this.#owners.hasWon(node);
  }

  started(node: SimNode): void {
    const memory = this.#memoryOf(node);
    const { currentEpoch, lastVoteEpoch } = node.state;
    if (currentEpoch < memory.currentEpoch) fail('epochs', `${node.name} starts at epoch ${currentEpoch} and was at ${memory.currentEpoch}`);
    if (lastVoteEpoch < memory.lastVoteEpoch) fail('epochs', `${node.name} has voted in ${memory.lastVoteEpoch} and starts with ${lastVoteEpoch}`);
    memory.reports.clear();
    this.#remember(memory, node.state);
    if (node.node.term === undefined) this.#owners.started(node);
  }

  hears(node: SimNode, message: BusMessage): void {
    const memory = this.#memoryOf(node);
    memory.hearing = message;
    this.#owners.hears(node, message);
    if (message.kind !== 'ping' && message.kind !== 'pong' && message.kind !== 'meet') return;
    const { sender, currentEpoch } = message.header;
    // A message that has been overtaken by news of its sender withdraws no report.
    const isOvertaken = currentEpoch < (node.state.nodes.get(sender)?.configEpoch ?? 0n);
    for (const { nodeId, flags } of message.gossip) {
      const reports = memory.reports.get(nodeId);
      if ((flags & downFlags) !== 0) this.#note(node, memory, nodeId, sender);
      else if (!isOvertaken) reports?.delete(sender);
    }
  }

  says(node: SimNode, message: BusMessage, to: SimNode | undefined): void {
    if (message.kind === 'auth-ack') this.#castVote(node, message.header.currentEpoch, to);
    if (message.kind === 'auth-req' && (message.header.messageFlags & MessageFlag.forceAck) !== 0) this.#memoryOf(node).chosenInEpoch = message.header.currentEpoch;
    if (message.kind === 'auth-req' && node.state.lastVoteEpoch === message.header.currentEpoch) this.#votes.set(`${node.state.myId} ${node.state.lastVoteEpoch}`, node.name);
    if (message.kind !== 'fail') return;
    // The step may have changed who is a voter and who is a member, before that or after it.
    const states = [node.state, this.#memoryOf(node).state];
    if (!states.some((state) => this.#mayThinkFailed(node, state, message.nodeId))) {
      fail('failed', `${node.name} tells that ${this.#name(message.nodeId)} has failed, without a majority`);
    }
  }

  changed(node: SimNode, former: ClusterState, state: ClusterState): void {
    const memory = this.#memoryOf(node);
    if (former.myId !== state.myId) memory.currentEpoch = memory.lastVoteEpoch = 0n;
    this.#checkEpochs(node, memory, former, state);
    if (former.nodes !== state.nodes) this.#checkFailed(node, former, state);
    if (former.nodes !== state.nodes || former.owners !== state.owners) checkConsistent(node, state);
    const { hearing } = memory;
    // A vote is what makes a replica lead that was elected.
    if (hearing?.kind === 'auth-ack' && isReplica(myself(former)) && isPrimary(myself(state))) this.#elected(node, former, hearing.header.currentEpoch);
    // With synchronous replication rosters decide who owns slots, which sync-node.ts checks.
    if (state.registers === undefined) this.#owners.changed(node, former, state, hearing);
    this.#remember(memory, state);
  }

  stepped(node: SimNode): void {
    const memory = this.#memoryOf(node);
    this.#noteNewVoter(node, memory);
    memory.hearing = undefined;
  }

  #elected(node: SimNode, former: ClusterState, epoch: bigint): void {
    const real = [...this.#votes].filter(([vote, candidate]) => candidate === node.name && vote.endsWith(` ${epoch}`));
    const needed = Math.floor(votersOf(node.state).length / 2) + 1;
    if (real.length < needed) fail('majority', `${node.name} wins in epoch ${epoch} with ${real.length} of ${needed} votes`);
    const winner = this.#winners.get(epoch);
    if (winner !== undefined) fail('majority', `${node.name} wins in epoch ${epoch}, which ${winner} has won`);
    this.#winners.set(epoch, node.name);
    this.#owners.elected(node, epoch);
    if (this.#memoryOf(node).chosenInEpoch !== epoch) this.#checkCopy(node, former);
  }

  /** Checks that no replica has newer data than the one that was elected, where replicas could hear each other all the time. */
  #checkCopy(node: SimNode, former: ClusterState): void {
    const { running, settings, queue, troubledMs } = this.#world;
    const { primaryId } = myself(former);
    const quietMs = settings.nodeTimeoutMs * quietTime;
    if (queue.nowMs - troubledMs < quietMs || running.some(({ lastId }) => lastId === primaryId)) return;
    const better = running.find(({ state, link, startedMs }) => myself(state).primaryId === primaryId && former.nodes.get(state.myId)?.primaryId === primaryId &&
      queue.nowMs - startedMs > quietMs && link.heardShard === myself(state).shardId && (link.last?.offset ?? 0) > (node.link.last?.offset ?? 0));
    if (better !== undefined) fail('best copy', `${node.name} takes the place of ${this.#name(primaryId)}, and ${better.name} has newer data`);
  }

  #castVote(node: SimNode, epoch: bigint, to: SimNode | undefined): void {
    const key = `${node.state.myId} ${epoch}`;
    const former = this.#votes.get(key);
    if (former !== undefined) fail('vote once', `${node.name} votes for ${to?.name} in epoch ${epoch}, after it has voted for ${former}`);
    this.#votes.set(key, to?.name ?? 'nobody');
    const kept = BigInt(/lastVoteEpoch (\d+)/.exec(node.synced)?.[1] ?? 0);
    if (kept < epoch) fail('vote on disk', `${node.name} votes in epoch ${epoch}, and its disk knows of ${kept}`);
  }

  #note(node: SimNode, memory: Memory, about: string, by: string): void {
    let reports = memory.reports.get(about);
    if (reports === undefined) memory.reports.set(about, reports = new Map());
    const report = reports.get(by) ?? { atMs: 0, asVoterMs: 0 };
    reports.set(by, report);
    report.atMs = node.now();
    if (isVoter(node.state, by)) report.asVoterMs = report.atMs;
  }

  /** A message may make its sender a voter before it reports: those reports are a voter's, also when it is none any more. */
  #noteNewVoter(node: SimNode, { hearing, reports }: Memory): void {
    const sender = hearing?.header?.sender;
    if (sender === undefined || !isVoter(node.state, sender)) return;
    for (const by of reports.values()) {
      const report = by.get(sender);
      if (report?.atMs === node.now()) report.asVoterMs = report.atMs;
    }
  }

  #checkEpochs(node: SimNode, memory: Memory, former: ClusterState, state: ClusterState): void {
    const [was, is] = [myself(former), myself(state)];
    if (state.currentEpoch < memory.currentEpoch) fail('epochs', `${node.name} goes from epoch ${memory.currentEpoch} back to ${state.currentEpoch}`);
    if (state.lastVoteEpoch < memory.lastVoteEpoch) fail('epochs', `${node.name} forgets its vote in ${memory.lastVoteEpoch}`);
    if (is.configEpoch > state.currentEpoch) fail('epochs', `${node.name} has config epoch ${is.configEpoch} in epoch ${state.currentEpoch}`);
    const goesBack = was.id === is.id && isPrimary(was) && isPrimary(is) && is.configEpoch < was.configEpoch;
    if (goesBack) fail('epochs', `${node.name} goes from config epoch ${was.configEpoch} back to ${is.configEpoch}`);
  }

  #checkFailed(node: SimNode, former: ClusterState, state: ClusterState): void {
    for (const [id, info] of state.nodes) {
      const was = former.nodes.get(id);
      // A new member comes with the flags that another member gives it.
      if (info === was || was === undefined || !hasFailed(info) || hasFailed(was)) continue;
      // The step may have changed who is a voter and who is a member, before that or after it.
      if (!this.#mayThinkFailed(node, state, id) && !this.#mayThinkFailed(node, former, id)) fail('failed', `${node.name} takes ${this.#name(id)} for failed, without a majority`);
    }
  }

  #mayThinkFailed(node: SimNode, state: ClusterState, id: string): boolean {
    const { hearing, reports } = this.#memoryOf(node);
    if (hearing?.kind === 'fail' && hearing.nodeId === id && state.nodes.has(hearing.header.sender)) return true;
    if (((state.nodes.get(id)?.flags ?? 0) & NodeFlag.noAddress) !== 0) return true;
    const oldestMs = node.now() - this.#world.settings.nodeTimeoutMs * reportValidity;
    const reporters = [...reports.get(id) ?? []].filter(([by, { atMs, asVoterMs }]) =>
      state.nodes.has(by) && (asVoterMs >= oldestMs || (atMs >= oldestMs && isVoter(state, by))));
    const mine = isPrimary(myself(state)) || isVoter(state, state.myId) ? 1 : 0;
    return reporters.length + mine > Math.floor(votersOf(state).length / 2);
  }

  #remember(memory: Memory, state: ClusterState): void {
    memory.currentEpoch = state.currentEpoch;
    memory.lastVoteEpoch = state.lastVoteEpoch;
    memory.state = state;
  }

  #memoryOf(node: SimNode): Memory {
    let memory = this.#memories.get(node);
    if (memory === undefined) {
      memory = { currentEpoch: 0n, lastVoteEpoch: 0n, state: node.state, reports: new Map(), hearing: undefined, chosenInEpoch: 0n };
      this.#memories.set(node, memory);
    }
    return memory;
  }

  #name(id: string): string {
    return this.#world.nameOf(id);
  }
}

/** Checks that a state makes sense in itself. */
function checkConsistent(node: SimNode, state: ClusterState): void {
  const me = state.nodes.get(state.myId);
  if (me === undefined || (me.flags & NodeFlag.myself) === 0) fail('consistent', `${node.name} is not its own member`);
  for (const { ownerId } of state.owners.ranges) if (!state.nodes.has(ownerId)) fail('consistent', `${node.name}: a slot's owner is no member`);
  for (const [id, info] of state.nodes) {
    const isOdd = info.id !== id || (info.flags & NodeFlag.myself) !== 0 && id !== state.myId || isPrimary(info) && isReplica(info) ||
      info.primaryId !== '' && (!isReplica(info) || !state.nodes.has(info.primaryId));
    if (isOdd) fail('consistent', `${node.name} has an odd notion of ${node.world.nameOf(id)}`);
  }
  for (const id of [...state.migratingTo.values(), ...state.importingFrom.values()]) {
    if (!state.nodes.has(id)) fail('consistent', `${node.name} marks a slot for who is no member`);
  }
}

function isVoter(state: ClusterState, id: string): boolean {
  return votersOf(state).some((voter) => voter.id === id);
}
