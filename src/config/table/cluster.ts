/** The options for cluster and replication. */
import { isIP } from 'node:net';
import { int32Max, int64Max, integer, memory, memoryOrNone, oneOf, text, uint64Max, yesNo, yesNoOr } from '../kinds.ts';
import { primaryAddress, slotMetrics } from '../list-kinds.ts';
import { seeds } from '../seeds.ts';
import { atStart, awaits, foreign } from './traits.ts';

const migration = foreign('slots move without a child process, a replication buffer or an archive of their own');
const besides = foreign('a new data set is loaded while the old one is kept, which takes no time of clients');
const oneLink = foreign('data set and stream share a link');
const uncompressed = foreign('the replication stream is not compressed');
/** Valkey names an algorithm, and Redis a level of Zstandard. */
const compressions = ['no', 'yes', 'lz4', 'zstd', ...Array.from({ length: 23 }, (_, level) => String(level))];
const hostNameLengthMax = 256;
const nodeNameLengthMax = 255;
const backlogBytesMin = 16 * 1024;

export const clusterOptions = {
  'cluster-enabled': yesNo(false, atStart),
  'cluster-config-file': text('nodes.conf', atStart),
  'cluster-config-save-behavior': oneOf('sync', ['sync', 'best-effort']),
  'cluster-port': integer(0, 0, 65535, atStart),
  'cluster-bus-port-protected-mode': oneOf('auto', ['auto', 'yes', 'no']),
  'cluster-announce-ip': text(''),
  'cluster-announce-port': integer(0, 0, 65535),
  'cluster-announce-tls-port': integer(0, 0, 65535),
  'cluster-announce-bus-port': integer(0, 0, 65535),
  'cluster-announce-hostname': text('', { check: hostNameReason }),
  'cluster-announce-human-nodename': text('', { check: nodeNameReason }),
  'cluster-announce-client-ipv4': text('', { check: ipReason(4) }),
  'cluster-announce-client-ipv6': text('', { check: ipReason(6) }),
  'cluster-announce-client-port': integer(0, 0, 65535),
  'cluster-announce-client-tls-port': integer(0, 0, 65535),
  'cluster-preferred-endpoint-type': oneOf('ip', ['ip', 'hostname', 'unknown-endpoint']),
  'cluster-seeds': seeds(atStart),
  'cluster-primaries': integer(3, 1, 1000, atStart),
  'cluster-replicas': integer(0, 0, 100, atStart),
  'cluster-forward': yesNo(false, atStart),
  'cluster-require-full-coverage': yesNo(true),
  'cluster-allow-reads-when-down': yesNo(false),
  'cluster-allow-pubsubshard-when-down': yesNo(true),
  'cluster-node-timeout': integer(15000, 0, int64Max),
  'cluster-ping-interval': integer(1000, 0, int64Max, { hidden: true }),
  'cluster-blacklist-ttl': integer(60, 0, int64Max, { hidden: true }),
  'cluster-message-gossip-perc': integer(10, 0, 100, { hidden: true }),
  'cluster-link-sendbuf-limit': memory(0, 0, uint64Max),
  'cluster-manual-failover-timeout': integer(5000, 1, int32Max),
  'cluster-migration-barrier': integer(1, 0, int32Max),
  'cluster-allow-replica-migration': yesNo(true),
  'cluster-replica-validity-factor': integer(10, 0, int32Max, { aliases: ['cluster-slave-validity-factor'] }),
  'cluster-replica-no-failover': yesNoOr(false, ['if-empty'], { aliases: ['cluster-slave-no-failover'] }),
  'cluster-replica-priority': integer(0, 0, int32Max, foreign('replicas are ranked by how much of the data they have')),
  'cluster-databases': integer(1, 1, int32Max, { ...atStart, ...foreign('a cluster has database 0 only') }),
  'cluster-slot-stats-enabled': slotMetrics(),
  'cluster-compatibility-sample-ratio': integer(0, 0, 100, awaits('cluster compatibility statistics')),
  'cluster-slot-migration-handoff-max-lag-bytes': memory(2 ** 20, 0, int64Max),
  'cluster-slot-migration-write-pause-timeout': integer(10_000, 0, int64Max),
  'cluster-slot-migration-sync-buffer-drain-timeout': integer(60_000, 0, int64Max, { hidden: true, ...migration }),
  'cluster-slot-migration-max-archived-tasks': integer(32, 1, int32Max, { hidden: true, ...migration }),
  'cluster-slot-migration-log-max-len': integer(1000, 0, int64Max),
  'slot-migration-max-failover-repl-bytes': memoryOrNone(0, migration),
  'availability-zone': text(''),
  'hash-seed': text('', { ...atStart, ...foreign('the hash seed is random at each start, and cursors identify it') }),

  replicaof: primaryAddress({ ...atStart, aliases: ['slaveof'] }),
  masterauth: text('', { sensitive: true, takesBytes: true, aliases: ['primaryauth'] }),
  masteruser: text('', { sensitive: true, takesBytes: true, aliases: ['primaryuser'] }),
  'replica-announce-ip': text('', { aliases: ['slave-announce-ip'] }),
  'replica-announce-port': integer(0, 0, 65535, { aliases: ['slave-announce-port'] }),
  'replica-announced': yesNo(true),
  'replica-priority': integer(100, 0, int32Max, { aliases: ['slave-priority'] }),
  'replica-read-only': yesNo(true, { aliases: ['slave-read-only'] }),
  'replica-serve-stale-data': yesNo(true, { aliases: ['slave-serve-stale-data'] }),
  'replica-ignore-maxmemory': yesNo(true, { aliases: ['slave-ignore-maxmemory'] }),
  'replica-ignore-disk-write-errors': yesNo(false, foreign('a replica that cannot write its files waits until it can')),
  'replica-lazy-flush': yesNo(false, { aliases: ['slave-lazy-flush'], ...besides, idle: true }),
  'replica-full-sync-buffer-limit': memory(0, 0, int64Max, foreign('what follows a data set waits at the primary')),
  'min-replicas-to-write': integer(0, 0, int32Max, { aliases: ['min-slaves-to-write'] }),
  'min-replicas-max-lag': integer(10, 0, int32Max, { aliases: ['min-slaves-max-lag'] }),
  'repl-backlog-size': memory(2 ** 20, 1, int64Max, {
    adjust: (bytes) => Math.max(backlogBytesMin, bytes),
    isDerived: true,
  }),
  'repl-backlog-ttl': integer(3600, 0, int64Max),
  'repl-timeout': integer(60, 1, int32Max),
  'repl-ping-replica-period': integer(10, 1, int32Max, { aliases: ['repl-ping-slave-period'] }),
  'repl-disable-tcp-nodelay': yesNo(false, foreign('replicas are sent what there is at once')),
  'repl-mptcp': yesNo(false, foreign('links use plain TCP')),
  'repl-diskless-sync': yesNo(true),
  'repl-diskless-sync-delay': integer(5, 0, int32Max),
  'repl-diskless-sync-max-replicas': integer(0, 0, int32Max),
  'repl-diskless-load': oneOf('auto', ['auto', 'disabled', 'on-empty-db', 'swapdb', 'flushdb', 'flush-before-load'], {
    denyLoading: true,
  }),
  'repl-compression': oneOf('0', compressions, { ...uncompressed, idle: 'no' }),
  'repl-compression-max-latency': integer(100, 0, int32Max, uncompressed),
  'repl-throttling-enabled': yesNo(false, foreign('writes are slowed down only for synchronous replicas')),
  'repl-rdb-channel': yesNo(false, oneLink),
  'dual-channel-replication-enabled': yesNo(false, oneLink),
  'propagation-error-behavior': oneOf(
    'ignore', ['ignore', 'panic', 'panic-on-replicas'],
    foreign('a command that fails on a replica ends its link, and a full sync follows'),
  ),
};

function ipReason(family: 4 | 6): (ip: string) => string | undefined {
  return (ip) => (ip === '' || isIP(ip) === family ? undefined : `Invalid IPv${family} address`);
}

function hostNameReason(name: string): string | undefined {
  if (name.length >= hostNameLengthMax) return `Hostnames must be less than ${hostNameLengthMax} characters`;
  return /^[A-Za-z0-9.-]*$/.test(name) ? undefined : 'Hostnames may only contain alphanumeric characters, hyphens or dots';
}

/** Returns why a node name is refused. Names are limited to what the bus and nodes.conf can carry, here and at other nodes. */
function nodeNameReason(name: string): string | undefined {
  if (name.length > nodeNameLengthMax) return `Node names must be at most ${nodeNameLengthMax} characters`;
  return /^[A-Za-z0-9._/-]*$/.test(name) ? undefined : 'Announced human node name contained invalid character';
}
