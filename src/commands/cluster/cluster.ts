/**
 * CLUSTER and what belongs to it: ASKING, READONLY, READWRITE. The handlers put what the cluster
 * node (src/cluster/) says into replies; without cluster-enabled every one of them refuses.
 */
import { isIP } from 'node:net';
import { keySlot, SLOT_COUNT } from '../../base/crc16.ts';
import { Setting } from '../../channel/control.ts';
import type { ClusterNode } from '../../cluster/cluster-node.ts';
import type { FailoverKind } from '../../cluster/core/manual-failover.ts';
import type { NodeInfo } from '../../cluster/node-info.ts';
import * as clusterErrors from '../../protocol/cluster-errors.ts';
import * as errors from '../../protocol/errors.ts';
import type { DoorCommand, FlagName, ShardCommand } from '../table/command.ts';
import type { DoorFacts } from '../table/family.ts';
import type { Call } from '../call/call.ts';
import type { AnyDoorCall, DoorCall } from '../call/door-call.ts';
import { clusterHelp } from './cluster-help.ts';
import { flushSlot, getKeysInSlot } from './cluster-keys.ts';
import { migrationCommands } from './cluster-migration.ts';
import { replyLinks, replyShards, replySlots } from './cluster-replies.ts';
import { slotStats } from './slot-stats.ts';
import { anyDoorRow, containerRow, doorRow } from './family.ts';

type Handler = (call: DoorCall, cluster: ClusterNode) => void | Promise<void>;

const admin: readonly FlagName[] = ['admin', 'stale', 'no_async_loading'];
const view: readonly FlagName[] = ['loading', 'stale'];
const adminView: readonly FlagName[] = ['admin', 'loading', 'stale'];
const session: readonly FlagName[] = ['loading', 'stale', 'fast'];

/** Argument index of the first argument behind the subcommand. */
const FIRST = 2;
/** The distance from a node's client port to the port of its bus, unless the latter is told. */
const busPortDistance = 10_000;

const subcommands: readonly (DoorCommand | ShardCommand)[] = [
  clusterRow('addslots', {
    arity: -3, flags: admin,
    since: '3.0.0', summary: 'Takes hash slots for this node.', syntax: 'CLUSTER ADDSLOTS slot [slot ...]', complexity: 'O(N) with N slots',
    execute: changeSlots('add'),
  }),
  clusterRow('addslotsrange', {
    arity: -4, flags: admin,
    since: '7.0.0', summary: 'Takes ranges of hash slots for this node.',
    syntax: 'CLUSTER ADDSLOTSRANGE start-slot end-slot [start-slot end-slot ...]', complexity: 'O(N) with N slots in the ranges',
    execute: changeSlotRanges('add'),
  }),
  clusterRow('bumpepoch', {
    arity: 2, flags: admin,
    since: '3.0.0', summary: 'Gives this node a new config epoch.', syntax: 'CLUSTER BUMPEPOCH',
    tips: ['nondeterministic_output'],
    execute: bumpEpoch,
  }),
  clusterRow('count-failure-reports', {
    arity: 3, flags: adminView,
    since: '3.0.0', summary: 'Counts who reports a node as failing.', syntax: 'CLUSTER COUNT-FAILURE-REPORTS node-id',
    complexity: 'O(N) with N reports',
    tips: ['nondeterministic_output'],
    execute: countFailureReports,
  }),
  clusterRow('countkeysinslot', {
    arity: 3, flags: ['stale'], showsData: true,
    since: '3.0.0', summary: 'Counts the keys of a hash slot.', syntax: 'CLUSTER COUNTKEYSINSLOT slot',
    execute: countKeysInSlot,
  }),
  clusterRow('delslots', {
    arity: -3, flags: admin,
    since: '3.0.0', summary: 'Leaves hash slots without an owner.', syntax: 'CLUSTER DELSLOTS slot [slot ...]',
    complexity: 'O(N) with N slots',
    execute: changeSlots('delete'),
  }),
  clusterRow('delslotsrange', {
    arity: -4, flags: admin,
    since: '7.0.0', summary: 'Leaves ranges of hash slots without an owner.',
    syntax: 'CLUSTER DELSLOTSRANGE start-slot end-slot [start-slot end-slot ...]', complexity: 'O(N) with N slots in the ranges',
    execute: changeSlotRanges('delete'),
  }),
  clusterRow('failover', {
    arity: -2, flags: admin,
    since: '3.0.0', summary: 'Has this replica take its primary\'s place.', syntax: 'CLUSTER FAILOVER [FORCE | TAKEOVER]',
    execute: failOver,
  }),
  flushSlot,
  clusterRow('flushslots', {
    arity: 2, flags: admin,
    since: '3.0.0', summary: 'Gives up all hash slots of this node.', syntax: 'CLUSTER FLUSHSLOTS',
    execute: (call, cluster) => settled(call, allSlots(), () => cluster.flushSlots()),
  }),
  clusterRow('forget', {
    arity: 3, flags: admin,
    since: '3.0.0', summary: 'Removes a node from those that this one knows.', syntax: 'CLUSTER FORGET node-id',
    execute: (call, cluster) => answer(call, cluster.forget(call.latin1(FIRST))),
  }),
  getKeysInSlot,
  clusterRow('help', {
    arity: 2, flags: view,
    since: '5.0.0', summary: 'Lists the subcommands.', syntax: 'CLUSTER HELP',
    execute: help,
  }),
  clusterRow('info', {
    arity: 2, flags: view,
    since: '3.0.0', summary: 'Shows the state of this node and its cluster.', syntax: 'CLUSTER INFO',
    tips: ['nondeterministic_output'],
    execute: (call, cluster) => call.reply.verbatim('txt', cluster.infoText() + (call.server.migrations?.infoText() ?? '')),
  }),
  clusterRow('keyslot', {
    arity: 3, flags: view,
    since: '3.0.0', summary: 'Tells the hash slot of a key.', syntax: 'CLUSTER KEYSLOT key', complexity: 'O(N) with N bytes of the key',
    execute: slotOfKey,
  }),
  clusterRow('links', {
    arity: 2, flags: view,
    since: '7.0.0', summary: 'Lists the links to other nodes.', syntax: 'CLUSTER LINKS', complexity: 'O(N) with N nodes',
    tips: ['nondeterministic_output'],
    execute: (call, cluster) => replyLinks(call.reply, cluster),
  }),
  clusterRow('meet', {
    arity: -4, flags: admin,
    since: '3.0.0', summary: 'Has the node at an address join the cluster.', syntax: 'CLUSTER MEET ip port [cluster-bus-port]',
    execute: meet,
  }),
  clusterRow('myid', {
    arity: 2, flags: view,
    since: '3.0.0', summary: 'Tells the id of this node.', syntax: 'CLUSTER MYID',
    execute: (call, cluster) => call.reply.bulkString(cluster.myself.id),
  }),
  clusterRow('myshardid', {
    arity: 2, flags: view,
    since: '7.2.0', summary: 'Tells the id of this node\'s shard.', syntax: 'CLUSTER MYSHARDID',
    tips: ['nondeterministic_output'],
    execute: (call, cluster) => call.reply.bulkString(cluster.myself.shardId),
  }),
  clusterRow('nodes', {
    arity: 2, flags: view,
    since: '3.0.0', summary: 'Lists the nodes of the cluster as this one sees them.', syntax: 'CLUSTER NODES',
    complexity: 'O(N) with N nodes',
    tips: ['nondeterministic_output'],
    execute: nodes,
  }),
  clusterRow('replicas', {
    arity: 3, flags: adminView,
    since: '5.0.0', summary: 'Lists the replicas of a primary.', syntax: 'CLUSTER REPLICAS node-id', complexity: 'O(N) with N replicas',
    tips: ['nondeterministic_output'],
    execute: replicas,
  }),
  clusterRow('replicate', {
    arity: 3, flags: admin,
    since: '3.0.0', summary: 'Makes this node a replica of a primary.', syntax: 'CLUSTER REPLICATE node-id',
    execute: (call, cluster) => settled(call, allSlots(), () => cluster.replicate(call.latin1(FIRST))),
  }),
  clusterRow('reset', {
    arity: -2, flags: ['admin', 'noscript', 'stale'],
    since: '3.0.0', summary: 'Makes this node a member of nothing again.', syntax: 'CLUSTER RESET [HARD | SOFT]',
    complexity: 'O(N) with N nodes',
    execute: reset,
  }),
  clusterRow('saveconfig', {
    arity: 2, flags: admin,
    since: '3.0.0', summary: 'Writes nodes.conf now.', syntax: 'CLUSTER SAVECONFIG',
    execute: async (call, cluster) => await answer(call, await cluster.saveConfig()),
  }),
  clusterRow('set-config-epoch', {
    arity: 3, flags: admin,
    since: '3.0.0', summary: 'Sets the config epoch of a new node.', syntax: 'CLUSTER SET-CONFIG-EPOCH config-epoch',
    execute: setConfigEpoch,
  }),
  clusterRow('setslot', {
    arity: -4, flags: admin,
    since: '3.0.0', summary: 'Marks a hash slot as moving, or gives it to a node.',
    syntax: 'CLUSTER SETSLOT slot <IMPORTING node-id | MIGRATING node-id | NODE node-id | STABLE>',
    execute: setSlot,
  }),
  clusterRow('shards', {
    arity: 2, flags: view,
    since: '7.0.0', summary: 'Lists the shards with their slots and nodes.', syntax: 'CLUSTER SHARDS', complexity: 'O(N) with N nodes',
    tips: ['nondeterministic_output'],
    execute: (call, cluster) => replyShards(call.reply, cluster, call.session.connection.isIpv6),
  }),
  clusterRow('slaves', {
    arity: 3, flags: adminView,
    since: '3.0.0', summary: 'Lists the replicas of a primary.', syntax: 'CLUSTER SLAVES node-id', complexity: 'O(N) with N replicas',
    tips: ['nondeterministic_output'],
    execute: replicas,
  }),
  ...migrationCommands,
  clusterRow('slot-stats', {
    arity: -4, flags: view,
    since: '8.2.0', summary: 'Tells what slots hold and use.',
    syntax: 'CLUSTER SLOT-STATS <SLOTSRANGE start-slot end-slot | ORDERBY metric [LIMIT limit] [ASC | DESC]>',
    complexity: 'O(N) where N is the number of slots asked for, and of their keys with memory-bytes. O(N*log(N)) with ORDERBY.',
    tips: ['nondeterministic_output', 'request_policy:all_shards'], isNotForScripts: true,
    execute: slotStats,
  }),
  clusterRow('slots', {
    arity: 2, flags: view,
    since: '3.0.0', summary: 'Lists the ranges of slots with their nodes.', syntax: 'CLUSTER SLOTS', complexity: 'O(N) with N nodes',
    tips: ['nondeterministic_output'],
    execute: (call, cluster) => replySlots(call.reply, cluster, isOverTls(call), call.session.connection.isIpv6),
  }),
];

export const asking = anyDoorRow('asking', {
  arity: 1, flags: ['fast'], acl: ['connection'],
  since: '3.0.0', summary: 'Lets the next command use a slot that is being imported.', syntax: 'ASKING',
  execute(call) {
    if (!call.server.config.values['cluster-enabled']) return call.fail(clusterErrors.clusterDisabled);
    call.session.modes.asking = true;
    return call.reply.ok();
  },
  executeInScript: agree,
});

export const container = containerRow('cluster', {
  since: '3.0.0', summary: 'Holds the commands about the cluster.', syntax: 'CLUSTER', complexity: 'As of the subcommand',
  subcommands,
});

export const readonly = anyDoorRow('readonly', {
  arity: 1, flags: session, acl: ['connection'],
  since: '3.0.0', summary: 'Allows reads of a replica\'s slots.', syntax: 'READONLY',
  execute: readonlyMode(true),
  executeInScript: agree,
});

export const readwrite = anyDoorRow('readwrite', {
  arity: 1, flags: session, acl: ['connection'],
  since: '3.0.0', summary: 'Ends READONLY.', syntax: 'READWRITE',
  execute: readonlyMode(false),
  executeInScript: agree,
});

/**
 * Makes the row of a command that only a node of a cluster executes. Those of an administrator change the cluster's state, and are not for
 * scripts.
 */
function clusterRow(name: string, { execute, ...facts }: Omit<DoorFacts, 'execute'> & { readonly execute: Handler }): DoorCommand {
  return doorRow(name, {
    ...facts, ...(facts.flags === admin ? { isNotForScripts: true } : {}),
    execute(call) {
      const { cluster } = call.server;
      // A server outside the cluster may replay a primary's stream, as in a restore from its archive.
      if (cluster === undefined && (namesSuccessor(call) || isPrimarysSetSlot(call))) return call.reply.ok();
      if (cluster === undefined) return call.fail(clusterErrors.clusterDisabled);
      return cluster.isSaving && call.mayTakeTime ? executeWhenSaved(call, cluster, execute) : execute(call, cluster);
    },
  });
}

async function executeWhenSaved(call: DoorCall, cluster: ClusterNode, execute: Handler): Promise<void> {
  while (cluster.isSaving) await cluster.saved();
  await execute(call, cluster);
}

/** Answers with `status` once a change of the cluster is saved, or with the error whose text it has returned. */
async function answer(call: DoorCall, refusal: string | undefined, status = 'OK'): Promise<void> {
  const failure = refusal ?? await call.server.cluster!.saved();
  if (failure === undefined) call.reply.simple(status);
  else call.fail(failure);
}

function argumentsOf(call: DoorCall): string[] {
  return Array.from({ length: call.argc - FIRST }, (_, i) => call.latin1(FIRST + i));
}

function isOverTls(call: DoorCall): boolean {
  return call.session.connection.kind === 'tls';
}

function changeSlots(change: 'add' | 'delete'): Handler {
  return (call, cluster) => answer(call, cluster.changeSlots(change, argumentsOf(call)));
}

function changeSlotRanges(change: 'add' | 'delete'): Handler {
  return (call, cluster) => {
    const bounds = argumentsOf(call);
    if (bounds.length % 2 === 0) return answer(call, cluster.changeSlotRanges(change, bounds));
    return call.fail(errors.wrongArity(`cluster|${change === 'add' ? 'addslotsrange' : 'delslotsrange'}`));
  };
}

/** Changes a slot by hand. MIGRATING and IMPORTING are refused while slots move atomically. */
function setSlot(call: DoorCall, cluster: ClusterNode): void | Promise<void> {
  if (isPrimarysSetSlot(call)) {
    cluster.primaryMarks.hearSetSlot(argumentsOf(call));
    return call.reply.ok();
  }
  const slot = call.int(FIRST);
  const activity = ['migrating', 'importing'].includes(call.latin1(FIRST + 1).toLowerCase()) ? call.server.migrations?.activityAt(slot) : undefined;
  if (activity !== undefined) return call.fail(activity === 'export' ? clusterErrors.slotExportInProgress : clusterErrors.slotImportInProgress);
  const args = argumentsOf(call);
  const change = (): string | undefined => {
    call.server.keyMigrations.beforeSetSlot();
    return cluster.setSlot(args);
  };
  const isGivenAway = call.latin1(FIRST + 1).toLowerCase() === 'node' && cluster.state.owners.at(slot) === cluster.myself.id;
  if (cluster.term !== undefined) return committed(call, cluster.term, isGivenAway ? [slot] : [], change);
  return isGivenAway ? settled(call, [slot], change) : replicated(call, cluster, change);
}

function isPrimarysSetSlot(call: DoorCall): boolean {
  return call.session.who.isReplaying && call.latin1(1).toLowerCase() === 'setslot';
}

/** Makes the change of a SETSLOT, and answers when the replicas know of it. */
async function replicated(call: DoorCall, cluster: ClusterNode, change: () => string | undefined): Promise<void> {
  const { slotMarks } = call.server.replication;
  const [slot, { myId, importingFrom }] = [call.int(FIRST), cluster.state];
  const isTaken = call.argc === FIRST + 3 && call.latin1(FIRST + 1).toLowerCase() === 'node' &&
    call.latin1(FIRST + 2) === myId;
  if (isTaken && importingFrom.has(slot)) await slotMarks.announceTaking(slot);
  const failure = change() ?? await cluster.saved();
  if (failure === undefined) await slotMarks.replicated();
  // A manual failover may have been under way, during which the stream takes nothing.
  const isLost = failure === undefined && call.server.replication.isReplica && !isTaken;
  await answer(call, isLost ? clusterErrors.setSlotOnReplica : failure);
}

/** Makes a change as `settled` does, and answers when a replica that is elected would know of it. */
async function committed(call: DoorCall, term: NonNullable<ClusterNode['term']>, slots: readonly number[], change: () => string | undefined): Promise<void> {
  const release = await call.server.settleWrites(slots);
  let failure: string | undefined;
  try {
    failure = change();
  } finally {
    release();
  }
  failure ??= await call.server.cluster!.saved();
  await answer(call, failure ?? (await term.commit() ? undefined : clusterErrors.notCommitted));
}

/**
 * Makes a change that is allowed only where there are no keys. It sees the keys that clients have written so far, and none come
 * meanwhile.
 */
async function settled(call: DoorCall, slots: readonly number[], change: () => string | undefined | Promise<string | undefined>): Promise<void> {
  const release = await call.server.settleWrites(slots);
  try {
    await answer(call, await change());
  } finally {
    release();
  }
}

function allSlots(): number[] {
  return Array.from({ length: SLOT_COUNT }, (_, slot) => slot);
}

function bumpEpoch(call: DoorCall, cluster: ClusterNode): Promise<void> {
  const before = cluster.state;
  const failure = cluster.bumpEpoch();
  return answer(call, failure, `${cluster.state === before ? 'STILL' : 'BUMPED'} ${cluster.myself.configEpoch}`);
}

async function setConfigEpoch(call: DoorCall, cluster: ClusterNode): Promise<void> {
  const epoch = call.int64(FIRST);
  if (epoch === undefined) call.fail(errors.notInteger);
  else await answer(call, cluster.setConfigEpoch(epoch));
}

async function reset(call: DoorCall, cluster: ClusterNode): Promise<void> {
  if (call.argc > 3) return call.fail(errors.subcommandSyntax(call.latin1(1), 'cluster'));
  const mode = call.argc === 3 ? call.latin1(FIRST).toLowerCase() : 'soft';
  if (mode !== 'hard' && mode !== 'soft') return call.fail(errors.syntax);
  return await settled(call, allSlots(), () => cluster.reset(mode === 'hard'));
}

/** Only a primary that stops may name the replica that is to lead, which it does in its stream. All its replicas get that. */
function namesSuccessor(call: DoorCall): boolean {
  return call.session.who.isReplaying && call.argc === FIRST + 3 && call.latin1(FIRST + 1).toLowerCase() === 'replicaid';
}

async function failOver(call: DoorCall, cluster: ClusterNode): Promise<void> {
  if (namesSuccessor(call)) {
    // An error reply in the stream would count as a sign that the data differs.
    const refusal = call.latin1(FIRST + 2) === cluster.state.myId ? cluster.failOver('force') : undefined;
    if (refusal !== undefined) call.server.logger.warning('This replica cannot take over the slots, as its primary asks', { error: refusal });
    call.reply.ok();
    return;
  }
  const kind = call.argc === FIRST ? 'agreed' : call.latin1(FIRST).toLowerCase();
  const isKnown = kind === 'agreed' ? call.argc === FIRST : call.argc === FIRST + 1 && (kind === 'force' || kind === 'takeover');
  if (isKnown) await answer(call, cluster.failOver(kind as FailoverKind));
  else call.fail(errors.syntax);
}

function countFailureReports(call: DoorCall, cluster: ClusterNode): void {
  const node = namedNode(call, cluster);
  if (node !== undefined) call.reply.integer(cluster.failureReports(node.id));
}

function meet(call: DoorCall, cluster: ClusterNode): void {
  if (call.argc > FIRST + 3) return call.fail(errors.subcommandSyntax(call.text(1), 'cluster'));
  const [host, port, busPort] = argumentsOf(call) as [string, string, string?];
  const portNumber = call.int(FIRST + 1);
  const busPortNumber = busPort === undefined ? portNumber + busPortDistance : call.int(FIRST + 2);
  if (Number.isNaN(portNumber)) return call.fail(clusterErrors.clusterInvalidPort(port));
  if (Number.isNaN(busPortNumber)) return call.fail(clusterErrors.clusterInvalidBusPort(busPort ?? ''));
  if (isIP(host) === 0 || !isPort(portNumber) || !isPort(busPortNumber)) return call.fail(clusterErrors.clusterInvalidAddress(host, port));
  const refusal = cluster.meet(host, portNumber, busPortNumber);
  if (refusal !== undefined) return call.fail(`ERR ${refusal}`);
  call.reply.ok();
}

function isPort(port: number): boolean {
  return port > 0 && port <= 0xffff;
}

function countKeysInSlot(call: DoorCall, cluster: ClusterNode): void {
  const slot = call.int(FIRST);
  if (Number.isNaN(slot)) call.fail(errors.notInteger);
  else if (slot < 0 || slot >= SLOT_COUNT) call.fail(clusterErrors.invalidSlot);
  else call.reply.integer(call.server.migrations?.hides(slot) === true ? 0 : cluster.keysInSlot(slot));
}

function slotOfKey(call: DoorCall): void {
  const key = call.bytes(FIRST);
  call.reply.integer(keySlot(key, 0, key.length));
}

function nodes(call: DoorCall, cluster: ClusterNode): void {
  const lines = cluster.nodeLines(isOverTls(call), call.session.connection.isIpv6);
  call.reply.verbatim('txt', lines.map((line) => `${line}\n`).join(''));
}

function replicas(call: DoorCall, cluster: ClusterNode): void {
  const primary = namedNode(call, cluster);
  if (primary === undefined) return;
  const lines = cluster.replicaLines(primary, isOverTls(call), call.session.connection.isIpv6);
  if (typeof lines === 'string') return call.fail(lines);
  call.reply.array(lines.length);
  for (const line of lines) call.reply.bulkString(line);
}

/** The node whose id is the first argument; answers with an error if there is none. */
function namedNode(call: DoorCall, cluster: ClusterNode): NodeInfo | undefined {
  const id = call.latin1(FIRST);
  const node = cluster.state.nodes.get(id);
  if (node === undefined) call.fail(clusterErrors.clusterUnknownNode(id));
  return node;
}

function help(call: DoorCall): void {
  call.reply.array(clusterHelp.length);
  for (const line of clusterHelp) call.reply.simple(line);
}

/** The members of a group have replicas' reads too. */
function readonlyMode(wanted: boolean): (call: AnyDoorCall) => void {
  return (call) => {
    const { values } = call.server.config;
    if (!values['cluster-enabled'] && values.group.length === 0) return call.fail(clusterErrors.clusterDisabled);
    call.session.modes.readonlyMode = wanted;
    return call.reply.ok();
  };
}

/** Answers a script, which has no connection to change: its commands go by what its client has said. */
function agree(call: Call): void {
  if (call.control.settings[Setting.clusterEnabled] === 1) call.reply.ok();
  else call.fail(clusterErrors.clusterDisabled);
}
