/** Error replies about replication, in Redis's words. */
export const replicaofInCluster = 'ERR REPLICAOF not allowed in cluster mode.';
export const invalidPrimaryPort = 'ERR Invalid master port';
export const readOnlyReplica = "READONLY You can't write against a read only replica.";
export const writerOnReplica = 'READONLY Can not run script with write flag on readonly replica';
export const tooFewReplicas = 'NOREPLICAS Not enough good replicas to write.';
export const tooFewSyncReplicas = 'NOSYNCREPLICAS Not enough in-sync replicas to write.';
/** The reasons why clients may not write. The first one means that they may. */
export const writeRefusals: readonly string[] = ['', readOnlyReplica, tooFewReplicas, tooFewSyncReplicas];
export const primaryDown = "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.";
export const noPrimary = 'MASTERDOWN This node is not the primary, and has no link to one.';
export const notInTerm = 'NOMASTERLINK This node is not an elected primary';
export const notThatPrimary = 'NOMASTERLINK This node has no slots, and is not known as the primary of that replica';
export const failingOver = "NOMASTERLINK Can't SYNC while failing over";
export const notInSync = "NOMASTERLINK Can't SYNC while not connected with my master";

/** With this prefix a Redis tries again later, and does not fall back on SYNC. */
export function replicaLacks(command: string): string {
  return `NOMASTERLINK This replica cannot apply the next write, which needs a server that has ${command}`;
}

/** A Redis logs only the first 255 bytes of this. */
export function replicaNotAsked(command: string): string {
  return (
    `NOMASTERLINK The next write needs ${command}, and the primary cannot ask this replica whether it has that. ` +
    'Check replica-announce-ip, replica-announce-port, protected-mode and the login'
  );
}

export function unsupportedFilter(option: string): string {
  return `ERR Unsupported rdb-filter-only option: ${option}`;
}

export function unknownReplconfOption(option: string): string {
  return `ERR Unrecognized REPLCONF option: ${option}`;
}

export const failoverInCluster = 'ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead.';
export const noFailover = 'ERR No failover in progress.';
export const failoverInProgress = 'ERR FAILOVER already in progress.';
export const failoverOfReplica = 'ERR FAILOVER is not valid when server is a replica.';
export const failoverWithoutReplicas = 'ERR FAILOVER requires connected replicas.';
export const failoverForcedWithoutTarget = 'ERR FAILOVER with force option requires both a timeout and target HOST and IP.';
export const failoverTargetUnknown = 'ERR FAILOVER target HOST and PORT is not a replica.';
export const failoverTargetOffline = 'ERR FAILOVER target replica is not online.';
export const failoverTimeout = 'ERR FAILOVER timeout must be greater than 0';
export const replicaofByReplica = 'ERR Command is not valid when client is a replica.';
export const replicaofWhileFailingOver = 'ERR REPLICAOF not allowed while failing over.';
export const failoverToPrimary = "ERR PSYNC FAILOVER can't be sent to a master.";
export const failoverOfOtherData = 'ERR PSYNC FAILOVER replid must match my replid.';

export const waitOnReplica =
  'ERR WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if a replica is configured to be writable (which is not the default) writes to replicas are just local and are not propagated.';
export const waitAofOnReplica =
  'ERR WAITAOF cannot be used with replica instances. Please also note that writes to replicas are just local and are not propagated.';
export const waitAofWithoutAof = 'ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.';
export const becomesReplica = 'UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)';
