/**
 * Error replies about slots, nodes and migrations. The rules are those of protocol/errors.ts, which has all others.
 */
import { cString } from './errors.ts';

export const clusterDisabled = 'ERR This instance has cluster support disabled';
export const shutdownFailoverWithoutCluster = 'ERR SHUTDOWN FAILOVER is only supported in cluster mode.';
export const crossSlot = "CROSSSLOT Keys in request don't hash to the same slot";

// Atomic slot migration, in the words of Redis 8.4 and Valkey 9.

export const migrationOnReplica = 'ERR slot migration not allowed on replica.';
export const migrationNotStable = 'ERR all slot states must be STABLE to start a slot migration task.';
export const severalSources = 'ERR slots belong to different source nodes';
export const slotsOwnedAlready = 'ERR this node is already the owner of the slot range';

export function importOverlaps(start: number, end: number): string {
  return `ERR overlapping import exists for slot range: ${start}-${end}`;
}

export function slotWithoutOwner(slot: number): string {
  return `ERR slot has no owner: ${slot}`;
}

export const slotMigrationOnReplica = 'ERR Slot migration can only be used on primary nodes.';
export const manuallyMigrating = 'ERR Slots are being manually migrated';
export const manuallyImporting = 'ERR Slots are being manually imported';
export const migrationsOverlap = 'ERR Slot ranges in migrations overlap';
export const slotsSpanShards = 'ERR Requested slots span multiple shards';
export const slotsNotServedHere = 'ERR Slots are not served by this node.';
export const migrationToItself = 'ERR Target node can not be this node';
export const migrationTargetReplica = 'ERR Target node must be a primary';
export const noSlotRanges = 'ERR No slot ranges specified';
export const noEndSlot = 'ERR No end slot for final slot range';
/** Redis has a way of its own, for which its nodes prove to each other who they are. */
export const migrationWithRedis = 'ERR Slots move whole between Tessera and Valkey only; use redis-cli --cluster reshard with Redis';
export const noMigrations = 'ERR No migrations ongoing';
export const slotExportInProgress = 'ERR Slot export in progress.';
export const slotImportInProgress = 'ERR Slot import in progress.';
export const unknownMigrationArgument = 'ERR unknown argument';

export function startSlotGreater(start: number, end: number): string {
  return `ERR Start slot number ${start} is greater than end slot number ${end}`;
}

export function slotNotServed(slot: number): string {
  return `ERR Slot ${slot} has no node served`;
}

export function migrationInvalidNode(id: string): string {
  return `ERR Invalid node name: ${id}`;
}

export function migrationUnknownNode(id: string): string {
  return `ERR Unknown node name: ${id}`;
}

export function slotMigratingAlready(slot: number): string {
  return `ERR I am already migrating slot ${slot}.`;
}

export function slotRangeOverlaps(start: number, end: number, otherStart: number, otherEnd: number): string {
  return `ERR Slot range ${start}-${end} overlaps with previous range ${otherStart}-${otherEnd}`;
}

// MIGRATE

export const migrateKeyBesideKeys = 'ERR When using MIGRATE KEYS option, the key argument must be set to the empty string';
export const migrateConnecting = 'IOERR error or timeout connecting to the client';
export const migrateWriting = 'IOERR error or timeout writing to target instance';
export const migrateReading = 'IOERR error or timeout reading to target instance';

/** `text` is the error of the other server, without '-'. */
export function targetError(text: string): string {
  return `ERR Target instance replied with error: ${text}`;
}

// Slots and nodes

export const rangesMissing = 'ERR missing ranges argument';
export const badRangeCount = 'ERR invalid number of ranges';

export function slotImportedHere(slot: number): string {
  return `ERR the slot ${slot} is being imported by this node`;
}

export function slotServedHere(slot: number): string {
  return `ERR the slot ${slot} is served by this node`;
}

/** Used while it is not known whether the other node already owns the slot. */
export const handingOver = 'TRYAGAIN The slot is being handed over to another node';
export const tryAgain = 'TRYAGAIN Multiple keys request during rehashing of slot';
export const clusterDown = 'CLUSTERDOWN The cluster is down';
export const clusterDownReadOnly = 'CLUSTERDOWN The cluster is down and only accepts read commands';
export const clusterSlotUnserved = 'CLUSTERDOWN Hash slot not served';
export const selectInCluster = 'ERR SELECT is not allowed in cluster mode';
export const moveInCluster = 'ERR MOVE is not allowed in cluster mode';
export const swapDbInCluster = 'ERR SWAPDB is not allowed in cluster mode';
export const invalidSlot = 'ERR Invalid slot';
export const invalidSlotArgument = 'ERR Invalid or out of range slot';
export const unknownSlotMetric = 'ERR Unrecognized sort metric for ORDERBY.';
export const slotLimitOutOfRange = 'ERR Limit has to lie in between 1 and 16384 (maximum number of slots).';
export const filterGivenTwice = 'ERR Multiple filters of the same type are disallowed.';
export const invalidClusterCursor = 'ERR Invalid cursor';
export const cursorOfOtherSlot = 'ERR Cursor slot mismatch with SLOT argument';
export const invalidSlotOrCount = 'ERR Invalid slot or number of keys';
export const clusterSetSlotAction = 'ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP';
export const clusterFlushNotEmpty = 'ERR DB must be empty to perform CLUSTER FLUSHSLOTS.';
export const clusterResetNotEmpty = "ERR CLUSTER RESET can't be called with master nodes containing keys";
export const clusterForgetSelf = "ERR I tried hard but I can't forget myself...";
export const clusterForgetMaster = "ERR Can't forget my master!";
export const clusterEpochKnownNodes =
  'ERR The user can assign a config epoch only when the node does not know any other node.';
export const clusterEpochSet = 'ERR Node config epoch is already non-zero';

/** If `host` is empty, the client stays with the host that it has asked. */
export function moved(slot: number, host: string, port: number): string {
  return `MOVED ${slot} ${host}:${port}`;
}

export function ask(slot: number, host: string, port: number): string {
  return `ASK ${slot} ${host}:${port}`;
}

export function clusterUnknownNode(id: string): string {
  return `ERR Unknown node ${cString(id, Infinity)}`;
}

export function clusterStrangeNode(id: string): string {
  return `ERR I don't know about node ${cString(id, Infinity)}`;
}

export function slotBusy(slot: number): string {
  return `ERR Slot ${slot} is already busy`;
}

export function slotUnassigned(slot: number): string {
  return `ERR Slot ${slot} is already unassigned`;
}

export function slotRepeated(slot: number): string {
  return `ERR Slot ${slot} specified multiple times`;
}

export function slotRangeReversed(first: number, last: number): string {
  return `ERR start slot number ${first} is greater than end slot number ${last}`;
}

export function slotNotOwned(slot: number): string {
  return `ERR I'm not the owner of hash slot ${slot}`;
}

export function slotAlreadyOwned(slot: number): string {
  return `ERR I'm already the owner of hash slot ${slot}`;
}

export function slotStillHasKeys(slot: number): string {
  return `ERR Can't assign hashslot ${slot} to a different node while I still hold keys for this hash slot.`;
}

export function clusterInvalidEpoch(epoch: bigint): string {
  return `ERR Invalid config epoch specified: ${epoch}`;
}

export function clusterInvalidAddress(host: string, port: string): string {
  return `ERR Invalid node address specified: ${cString(host, Infinity)}:${cString(port, Infinity)}`;
}

export function clusterInvalidPort(port: string): string {
  return `ERR Invalid base port specified: ${cString(port, Infinity)}`;
}

export function clusterInvalidBusPort(port: string): string {
  return `ERR Invalid bus port specified: ${cString(port, Infinity)}`;
}

export const failoverOnPrimary = 'ERR You should send CLUSTER FAILOVER to a replica';
export const failoverWithoutPrimary = "ERR I'm a replica but my master is unknown to me";
export const failoverPrimaryDown = 'ERR Master is down or failed, please use CLUSTER FAILOVER FORCE';
export const failoverOutOfSync = 'ERR This replica is not in sync, so it may lack acknowledged writes. CLUSTER FAILOVER TAKEOVER gives them up';
export const notCommitted = 'CLUSTERDOWN No majority has confirmed this node as the primary';
export const replicateSelf = "ERR Can't replicate myself";
export const replicateReplica = 'ERR I can only replicate a master, not a replica.';
export const replicateNotEmpty = 'ERR To set a master the node must be empty and without assigned slots.';
export const replicateWithoutLink = 'ERR This node cannot follow another one yet, so it stays a primary';
export const setSlotOnReplica = 'ERR Please use SETSLOT only with masters.';
export const targetNotPrimary = 'ERR Target node is not a master';
export const onWitness = 'ERR This node is a witness, which has no slots and no data';
export const targetIsWitness = 'ERR Target node is a witness, which has no slots and no data';
export const notPrimary = 'ERR The specified node is not a master';

/** `reason` has the system's words, such as 'No space left on device'. */
export function saveFailed(reason: string): string {
  return `ERR error saving the cluster node config: ${reason}`;
}
