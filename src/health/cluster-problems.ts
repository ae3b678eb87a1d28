/** Finds what is wrong with a cluster, as one of its nodes sees it. */
import { SLOT_COUNT } from '../base/crc16.ts';
import type { Fields } from './info-fields.ts';
import { type Member, membersOf } from './members.ts';
import type { Level, Problem } from './problem.ts';
import { slowBusProblems } from './slow-links.ts';

/** `info` has the fields of CLUSTER INFO, and `nodes` is the text of CLUSTER NODES. */
export function clusterProblems(info: Fields, nodes: string): Problem[] {
  const witnessIds = info.get('cluster_witnesses') ?? '';
  const members = membersOf(nodes).filter(({ flags }) => !flags.includes('handshake'))
    .map((member) => (witnessIds.includes(member.id) ? { ...member, flags: [...member.flags, 'witness'] } : member));
  const unassignedCount = SLOT_COUNT - members.reduce((sum, { slotCount }) => sum + slotCount, 0);
  const forming = unassignedCount === SLOT_COUNT ? info.get('cluster_forming_status') : undefined;
  return [
    forming !== undefined && { ...problem('cluster-forming', 'down', `the cluster is not formed: ${forming}`, ''), scope: 'node' as const },
    info.get('cluster_state') !== 'ok'
      && problem('cluster-down', 'down', 'the cluster is down', `Clients get CLUSTERDOWN. ${causeOfOutage(members, unassignedCount)}`),
    unassignedCount > 0 && problem('slots-unassigned', 'error', `no node has ${slotsText(unassignedCount)}`, 'Commands for their keys fail.'),
    info.has('cluster_replacing_status') && unassignedCount === 0
      && { ...problem('node-replacing', 'warning', `this node is ${info.get('cluster_replacing_status')}`, ''), scope: 'node' as const },
    info.get('cluster_can_vote') === '0' && {
      ...problem('node-cannot-vote', 'warning', 'nodes.conf cannot be written, so this node cannot vote', 'Do not count on it in a failover. Its log says what fails.'), scope: 'node' as const,
    },
    info.get('cluster_voting_witness') === ''
      && problem('witness-without-vote', 'warning', 'the witness does not vote, as when a member is no Tessera or a second witness', 'Its log names the node.'),
    ...splitShardsIn(info).map((ids) => splitProblem(members.filter(({ id }) => ids.includes(id)))),
    ...members.map((member) => memberProblem(member, members)),
    ...slowBusProblems(info, members.filter(isReached)),
  ].filter((found) => found !== false);
}

/** Returns the ids of the primaries of each shard that has split, according to CLUSTER INFO. */
export function splitShardsIn(info: Pick<Fields, 'get'>): string[][] {
  return info.get('cluster_split_shards')?.split(',').map((ids) => ids.split('+')) ?? [];
}

function splitProblem(primaries: readonly Member[]): Problem {
  const names = primaries.map(({ address }) => address).toSorted().join(' and ');
  const detail = 'A failover during a migration has left each with slots, and one without a replica. ' +
    '"tessera cluster rebalance" reunites them.';
  return problem('shard-split', 'warning', `a replica set has split into the primaries ${names}`, detail);
}

function causeOfOutage(members: readonly Member[], unassignedCount: number): string {
  const owners = members.filter(({ slotCount }) => slotCount > 0);
  const reachedCount = owners.filter(isReached).length;
  if (owners.length === 0) return 'It has not been formed yet, or this node has not joined it.';
  if (reachedCount <= owners.length / 2) return `This node reaches ${reachedCount} of ${owners.length} primaries, and needs a majority.`;
  if (unassignedCount > 0 || reachedCount < owners.length) return 'Every slot needs a primary that works (cluster-require-full-coverage).';
  return 'This node waits until it reaches a majority of the primaries.';
}

function memberProblem(member: Member, members: readonly Member[]): Problem | false {
  if (isReached(member)) return false;
  const { id, address, flags, primaryId, slotCount } = member;
  const role = flags.includes('slave') ? 'replica' : flags.includes('witness') ? 'witness' : 'primary';
  // A node loses its address when another one answers there.
  const hasAddress = !flags.includes('noaddr');
  const name = hasAddress ? address : id.slice(0, 8);
  const [code, summary] = flags.includes('fail') ? ['node-failed', `the ${role} ${name} has failed`]
    : !hasAddress ? ['node-without-address', `the address of the ${role} ${name} is not known`]
      : ['node-unreachable', `the ${role} ${address} does not answer`];
  if (slotCount === 0) {
    const primary = members.find((other) => other.id === primaryId);
    const remedy = hasAddress ? 'Start it again, or remove it from the cluster.' : `Remove ${id} from the cluster.`;
    const detail = primary === undefined ? `It has no slots. ${remedy}` : `${primary.address} has one replica less.`;
    return { ...problem(code, 'warning', summary, detail), nodeId: id };
  }
  const hasReplica = members.some((other) => other.primaryId === id && isReached(other));
  const outlook = hasReplica ? 'until it is back or a replica takes over' : 'until it is back: no replica can take over';
  return { ...problem(code, 'error', summary, `${slotsText(slotCount)} cannot be reached ${outlook}.`), nodeId: id };
}

function isReached({ flags, isLinked }: Member): boolean {
  return flags.includes('myself') || (isLinked && !flags.some((flag) => flag === 'fail' || flag === 'fail?' || flag === 'noaddr'));
}

function slotsText(count: number): string {
  return `${count} of the ${SLOT_COUNT} slots`;
}

function problem(code: string, level: Level, summary: string, detail: string): Problem {
  return { code, level, scope: 'cluster', summary, detail };
}
