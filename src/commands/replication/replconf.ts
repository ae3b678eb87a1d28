/**
 * REPLCONF, by which replicas and primaries talk about their link. Replicas say what they are before PSYNC, and then how far they
 * are, which is not answered.
 */
import { clusterDisabled, clusterUnknownNode } from '../../protocol/cluster-errors.ts';
import * as errors from '../../protocol/errors.ts';
import { notInTerm, unknownReplconfOption, unsupportedFilter } from '../../protocol/replication-errors.ts';
import type { DoorCall } from '../call/door-call.ts';
import { CommandOptions } from '../call/options.ts';
import { doorRow } from './family.ts';

const portMax = 65_535;
/** The first version of Valkey whose data sets have types that Redis does not know. */
const ownTypesVersion = 9;

/** Whether a call is answered. */
interface Answering {
  isSilent: boolean;
}

const options = new CommandOptions<Answering, DoorCall>({ unknown: (call, i) => unknownReplconfOption(call.latin1(i)) })
  .on('listening-port', 1, (_, call, i) => {
    const port = call.int(i);
    if (!(port >= 0 && port <= portMax)) return call.fail(errors.notInteger);
    introduce(call, { port, hasToldPort: true });
  })
  .on('ip-address', 1, (_, call, i) => introduce(call, { ip: call.text(i) }))
  .on('capa', 1, (_, call, i) => {
    const capability = call.latin1(i).toLowerCase();
    if (capability === 'eof') introduce(call, { knowsEndMark: true });
    if (capability === 'psync2') introduce(call, { knowsNewIds: true });
    if (capability === 'uncompressed') introduce(call, { takesUncompressed: true });
    if (capability === 'value-compression') introduce(call, { compressesValues: true });
    if (capability === 'checks-commands') introduce(call, { checksCommands: true });
    if (capability === 'rdb-channel-repl') introduce(call, { isRedis8: true });
    if (capability === 'sync-replica') introduce(call, { isSyncEligible: true });
  })
  .on('ack', 1, (answering, call, i) => {
    const [offset, next] = [call.int(i), i + 2 < call.argc ? call.latin1(i + 1).toLowerCase() : ''];
    const synced = next === 'fack' ? call.int(i + 2) : undefined;
    if (!Number.isNaN(offset)) call.server.replication.acknowledge(call.session, offset, synced, next === 'busy');
    return endSilently(answering, call);
  })
  .on('getack', 1, endSilently)
  .on('sync-name', 1, (_, call, i) => {
    if (call.server.replication.sync.primary === undefined) return call.fail(notInTerm);
    introduce(call, { syncName: call.latin1(i) });
  })
  .on('sync-lineage', 1, (answering, call) => {
    const { primary } = call.server.replication.sync;
    if (primary === undefined) return call.fail(notInTerm);
    introduce(call, { knowsLineage: true });
    call.reply.simple(primary.lineage);
    return endSilently(answering, call);
  })
  .on('lease', 1, (answering, call, i) => {
    introduce(call, { hasSlowDisk: i + 4 < call.argc && call.latin1(i + 4) === 'slow' });
    if (i + 2 < call.argc) call.server.replication.takeLease(call.session, call.int(i), call.latin1(i + 2));
    return endSilently(answering, call);
  })
  .on('await-commit', 1, (answering, call, i) => {
    call.server.replication.awaitCommit(call.session, call.int(i));
    return endSilently(answering, call);
  })
  .on('rdb-only', 1, (_, call, i) => {
    const value = call.int(i);
    if (value !== 0 && value !== 1) return call.fail(errors.notInteger);
    introduce(call, { wantsDataOnly: value === 1 });
  })
  .on('rdb-filter-only', 1, (_, call, i) => {
    const wanted = call.latin1(i).split(' ').filter((word) => word !== '');
    const unknown = wanted.find((word) => word.toLowerCase() !== 'functions');
    if (unknown !== undefined) return call.fail(unsupportedFilter(unknown));
    introduce(call, { wantsNoData: true, wantsFunctions: wanted.length > 0 });
  })
  // Only Valkey's replicas tell their version.
  .on('version', 1, (_, call, i) => {
    const valkeyVersion = call.latin1(i);
    introduce(call, { valkeyVersion, isValkey: Number.parseInt(valkeyVersion) >= ownTypesVersion });
  })
  .on('set-cluster-node-id', 1, (_, call, i) => {
    const { cluster } = call.server;
    const nodeId = call.latin1(i);
    if (cluster === undefined) return call.fail(clusterDisabled);
    // A new replica may be ahead of its handshake on the cluster bus, and Valkey's does not tell its id again.
    introduce(call, { nodeId });
    if (!cluster.state.nodes.has(nodeId)) call.fail(clusterUnknownNode(nodeId));
  });

export const replconf = doorRow('replconf', {
  arity: -1, flags: ['admin', 'noscript', 'loading', 'stale', 'allow_busy'],
  since: '3.0.0', summary: 'Tells the other side of a link between primary and replica about this one.', syntax: 'REPLCONF',
  execute(call) {
    if (call.argc % 2 === 0) return call.fail(errors.syntax);
    const answering = { isSilent: false };
    if (options.read(call, 1, answering) && !answering.isSilent) call.reply.ok();
  },
});

function introduce({ server, session }: DoorCall, about: Parameters<typeof server.replication.introduce>[1]): void {
  server.replication.introduce(session, about);
}

/** Leaves the call without an answer, and passes over all that is left of it. */
function endSilently(answering: Answering, call: DoorCall): number {
  answering.isSilent = true;
  return call.argc - 1;
}
