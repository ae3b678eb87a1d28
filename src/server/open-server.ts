/**
 * Puts a node together in this order: shared memory, shards, data, cluster, door, listeners. If something cannot be opened, the
 * start ends with the lines to log, and whatever was opened before is closed again.
 */
import { join, resolve } from 'node:path';
import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises';
import type { Piscina } from 'piscina';
import { Clock } from '../base/clock.ts';
import { processLimitBytes } from '../base/host-limits.ts';
import { fileChangesEnded } from '../base/durable-file.ts';
import type { ServerLogger } from '../base/server-logger.ts';
import { freeStartGarbage } from '../base/thread-start.ts';
import { collectYoungGarbage } from '../base/young-garbage.ts';
import { EffectLog } from '../effects/effect-log.ts';
import { LogControl } from '../effects/log-control.ts';
import { prepareColdDirectory } from '../cold/cold-disk.ts';
import type { Config } from '../config/config.ts';
import type { OptionName } from '../config/options.ts';
import { abandonedScriptLine } from '../lifecycle/log-lines.ts';
import type { ShutdownStep } from '../lifecycle/shutdown.ts';
import { attempt } from '../lifecycle/start-error.ts';
import { answerAll, endCommands } from '../door/closing.ts';
import { ShardPool } from '../door/shards/shard-pool.ts';
import { ListenError } from '../socket/listen-error.ts';
import { arenaBytes } from './address-space.ts';
import { checkArchiveDirectives } from './archive/archive-directives.ts';
import { doorThreadCount } from './doors/door-count.ts';
import { BackgroundShare } from './threads/background-share.ts';
import { NodeNews } from './node-news.ts';
import { Pulse } from './pulse.ts';
import { samplePeriodMs } from './threads/thread-rule.ts';
import { followView } from './doors/forwarding.ts';
import { GroupClients } from './group/group-clients.ts';
import { HttpPort } from './http-port.ts';
import { mayStopUnsaved } from './may-stop-unsaved.ts';
import { ColdFailures } from './cold-failures.ts';
import { limitClients, openFilesMax } from './descriptor-limit.ts';
import { ClientEviction } from './doors/client-eviction.ts';
import { checkClusterDirectives } from './cluster/cluster-directives.ts';
import { listenToBell, openWire } from './open-wire.ts';
import { filesOf, moveOutdatedLogs } from './persistence/unloaded-files.ts';
import { effectLogBytesWithin, ProcessLimit } from './process-limit.ts';
import { SecretWatch } from './secret-watch.ts';
import { makeServer, type Server } from './server.ts';
import { followSettings } from './settings.ts';
import { listeningLine, pageLine } from './start-lines.ts';
import { behindLongCommands, whileRunning, whileSaving, whileShardsWork, whileSyncing } from './stop-progress.ts';
import { TlsConfiguration } from './tls-configuration.ts';

/** The time beyond shutdown-timeout that a busy machine may need to notice that it is over. */
const spareMs = 10_000;
/** How long an election may take when a replica is to have the slots, with some time to spare. */
const handOverMsMax = 10_000;
const withdrawMsMax = 5000;

export interface OpenedServer {
  readonly server: Server;
  /**
   * Returns the steps that stop the server, in order. If the stop is not forced, the server goes on serving when what was written
   * cannot be saved.
   */
  readonly stopSteps: (isForced: boolean) => readonly ShutdownStep[];
}

export interface OpeningHooks {
  /** Called when a defect of ours means that the process cannot go on. */
  readonly onFault: (error: unknown) => void;
  /** Called once the server has its ports and files, while its data is still being loaded. */
  readonly onLoading: () => void;
  /** Stops the node, as SHUTDOWN asks for (described in ServerParts). */
  readonly requestStop: (isForced: boolean) => Promise<boolean>;
}

/** Opens the server. `workerThreads` are those of the first workers; a single shard may do without at first. */
export async function openServer(
  config: Config, workerThreads: readonly Promise<Piscina>[], logger: ServerLogger,
  { onFault, onLoading, requestStop }: OpeningHooks,
): Promise<OpenedServer> {
  const { values } = config;
  checkClusterDirectives(values);
  checkArchiveDirectives(values);
  const clock = new Clock();
  const logControl = LogControl.create(values.appendfsync);
  const logBytes = effectLogBytesWithin(processLimitBytes(values['maxmemory-process']), values.shards);
  const logs = Array.from({ length: values.shards }, () => EffectLog.create(logBytes, logControl).withChecksums());
  const coldDirectory = values['cold-directory'] === '' ? undefined : resolve(values.dir, values['cold-directory']);
  if (coldDirectory !== undefined) await attempt(`write to cold-directory ${coldDirectory}`, () => prepareColdDirectory(coldDirectory));
  const doorCount = doorThreadCount(values) + 1;
  const pool: ShardPool = new ShardPool(logs, (...letter) => node.workers.post(...letter), {
    databaseCount: values.databases, maxArenaBytes: arenaBytes(values), doorCount, commandNames: config.commandNames, coldDirectory,
  });
  const wire = openWire(values, logger);
  freeStartGarbage();
  const server = makeServer({ config, logger, clock, pool, workerThreads, logControl, wire, onFault, requestStop });
  const { node, services, doors, threads, listeners, membership, groupMembership, persistence, replication } = server;
  const { door } = node;
  listenToBell(wire, node);
  followSettings(server, logger);
  services.guard.open(config);
  await node.auditLog.open();
  const secrets = new SecretWatch({ config, logger, access: services.guard.access }, groupMembership);
  await groupMembership.recall();
  persistence.snapshots.savedSettings = () => groupMembership.node?.founding.text ?? groupMembership.backup.text();
  limitClients(config, openFilesMax(), logger);
  door.loading = true;
  doors.open();
  await threads.open(wire);
  const eviction = new ClientEviction(node);
  const processLimit = new ProcessLimit({ host: node, clients: eviction });
  config.onChange(['maxmemory-process'], () => processLimit.look());
  processLimit.look();
  processLimit.setResting(false);
  const tls = new TlsConfiguration(node, (settings) => {
    listeners.useTls(settings);
    doors.each('confirm');
  });
  await tls.open();
  groupMembership.files.checkTls = (read) => tls.check(read);
  groupMembership.files.tlsRefusal = () => tls.refusal;
  await listeners.open({ ...values });
  const http = new HttpPort(node, services.guard.access, server.activity);
  await http.open();
  const relisten = (changed: Config['values'], summary?: string): Promise<void> =>
    logged(listeners.reconfigure({ ...changed }), logger, summary);
  config.onChange(['bind'], (changed) => relisten(changed, 'Failed to bind to specified addresses.'));
  config.onChange(['port', 'tls-port', 'tcp-keepalive', 'max-new-connections-per-cycle'], (now) => relisten(now));
  config.onChange(['http-port', 'tls-http', 'bind', 'maxclients'], () => logged(http.open(), logger));
  logger.notice(listeningLine(listeners.sockets));
  logger.notice(pageLine(http.sockets, values['tls-http']));
  if (values['cluster-enabled']) {
    await attempt(`open the cluster config file ${resolve(values.dir, values['cluster-config-file'])}`, () => membership.open(replication));
  }
  await groupMembership.open();
  const opening = `open the append only files in ${join(values.dir, values.appenddirname)}`;
  if (values.appendonly) await attempt(opening, () => persistence.lock());
  if (values.appendonly && !config.isGiven('appendonly')) {
    // The lock is a file in the directory that is moved.
    await attempt(opening, async () => (await moveOutdatedLogs(logger, filesOf(values))) && persistence.lock());
  }
  const loading = attempt(opening, () => {
    replication.recall();
    return persistence.open(groupMembership.hasOtherCopies || membership.hasOtherCopies);
  });
  // A load that fails at once is not announced.
  await Promise.race([loading, nextTurn()]);
  onLoading();
  await loading;
  await replication.begin(groupMembership.name || membership.syncName);
  const archiver = values['archive-url'] === '' || values.witness ? undefined
    : await (await import('./archive/archiver.ts')).openArchiver(node, replication, groupMembership.backup);
  await fileChangesEnded();
  let groupClients: GroupClients | undefined;
  await groupMembership.start((group, scouted) => { groupClients = group.handover = new GroupClients(node, group, scouted); });
  if (values['cluster-enabled']) await membership.join();
  if (values['cluster-forward']) followView(membership.node!, config, (view) => doors.each('followCluster', view));
  door.loading = false;
  logger.writeInBackground();
  if (!values.witness) node.workers.endThreadlessTime();
  const coldFailures = new ColdFailures(pool.keyspaces, logger);
  const news = new NodeNews(node, threads);
  const everySecond = (): void => {
    const nowMs = clock.now();
    server.keyMigrations.everySecond(nowMs);
    replication.everySecond(nowMs);
    services.everySecond(nowMs);
    coldFailures.everySecond();
    void tls.everySecond();
    secrets.everySecond().catch(onFault);
    persistence.everySecond();
    void server.indexes.everySecond();
    news.everySecond();
    processLimit.look();
  };
  const backgroundShare = new BackgroundShare(node);
  const sample = (periodCount: number): void => {
    node.disk.sample();
    services.tick();
    node.observer.sample(clock.now(), periodCount);
    eviction.check();
    threads.tick(periodCount);
    if (periodCount === 1) backgroundShare.tick();
    doors.delegation?.tick();
    collectYoungGarbage();
  };
  const setRestMs = (restMs: number): void => {
    pool.control.locks.owners.setRestMs(restMs);
    processLimit.setResting(restMs > 0);
    if (wire !== undefined) wire.yieldsEachTurn = restMs > 0;
  };
  const pulse = new Pulse({ clock, sample, everySecond, hasNews: () => news.take(), setRestMs });
  config.onChange(Object.keys(values) as OptionName[], () => pulse.wake());
  const stopTimers = (): void => {
    pulse.stop();
    processLimit.stop();
    server.keyWindows.end();
    // The later steps still ask whether the node is stuck, and whether its disk hangs.
    setInterval(() => [node.disk, node.stuckShards].forEach((monitor) => monitor.sample()), samplePeriodMs);
  };
  const syncStep = (name: string, run: () => Promise<void>): ShutdownStep =>
    ({ name, ...whileSyncing(node), saves: true, run });
  const sync = (): ShutdownStep => syncStep('sync the append only files', () => persistence.sync());
  const closeListeners = {
    name: 'close the listeners',
    timeoutMs: 5000,
    run: async () => void (await Promise.all([http.close(), listeners.close()])),
  };
  const refuseCommands = { name: 'take up no more commands', timeoutMs: 100, run: () => endCommands(door) };
  const flushLogs = [
    { name: 'log the last changes', timeoutMs: 100, run: () => node.changes.flush() },
    { name: 'write the audit log', timeoutMs: 5000, run: () => node.auditLog.flush() },
  ];
  return {
    server,
    stopSteps: (isForced) => abandonsScript(server) ? [
      { ...sync(), mustSucceed: !isForced },
      { name: 'log the busy script', timeoutMs: 100, run: () => logger.warning(abandonedScriptLine) },
      closeListeners,
      refuseCommands,
      // Other shards have taken writes meanwhile.
      sync(),
      ...flushLogs,
    ] : [
      ...[...archiver?.stopSteps.first ?? [], ...leavingSteps(server, isForced)]
        .map((step) => behindLongCommands(node, step)),
      { name: 'pass the last commands on to the primary', timeoutMs: 5000, run: () => groupClients?.drain() },
      { ...sync(), get mustSucceed() { return !isForced && !mayStopUnsaved(server); } },
      saveStep(server, isForced),
      closeListeners,
      { name: 'keep the threads as they are', timeoutMs: 10_000, run: () => threads.stop() },
      refuseCommands,
      { name: 'end what other servers are waited for', timeoutMs: 100, run: () => server.keyMigrations.stop() },
      {
        name: 'answer what was asked', ...whileShardsWork(node, 10_000),
        run: () => answerAll(() => doors.each('isAnswering').includes(true)),
      },
      { name: 'end the commands that block on other nodes', timeoutMs: withdrawMsMax + spareMs, run: () => withdrawBlocked(server) },
      { name: 'close the links to the primary', timeoutMs: 100, run: () => groupClients?.stop() },
      { name: 'stop the timers', timeoutMs: 100, run: stopTimers },
      { name: 'close the links for forwarded commands', timeoutMs: 1000, run: () => void doors.each('stopForwarding') },
      ...(values['cluster-enabled'] ? [{ name: 'leave the cluster', timeoutMs: 5000, run: () => membership.leave() }] : []),
      { name: 'have a transient member removed', timeoutMs: 10_000, run: () => groupMembership.node?.transient.leave() },
      { name: 'leave the group', timeoutMs: 100, run: () => groupMembership.node?.stop() },
      {
        name: 'leave the primary', run: () => replication.stop(),
        ...whileRunning(node, () => replication.isSyncing && !isForced, 5000),
      },
      { name: 'bring the replicas up to date', timeoutMs: values['shutdown-timeout'] * 1000 + 1000, run: () => replication.finish() },
      ...archiver?.stopSteps.last ?? [],
      {
        name: 'end what is written in the background', run: () => persistence.endBackgroundWork(),
        ...whileRunning(node, () => persistence.compaction.isRunning && !isForced, 10_000),
      },
      { name: 'stop the shards', ...whileShardsWork(node, 10_000), run: () => node.workers.stop() },
      syncStep('close the append only files', () => persistence.stop()),
      { name: 'keep the place in replication', timeoutMs: 5000, run: () => replication.end.keep() },
      { name: 'close the connections', timeoutMs: 5000, run: async () => { await doors.ask('closeAll'); } },
      { name: 'end the I/O threads', timeoutMs: 5000, run: () => doors.stop() },
      ...flushLogs,
    ],
  };
}

function saveStep(server: Server, isForced: boolean): ShutdownStep {
  const { node, persistence: { saves } } = server;
  return {
    name: 'save the DB on disk', ...whileSaving(node, () => saves.atEnd !== false), saves: true,
    get mustSucceed() { return !isForced && !mayStopUnsaved(server); },
    run: () => saves.saveBeforeEnd(),
  };
}

/**
 * Whether NOSAVE ends the process in the middle of a busy script, without the steps that would wait for its shards.
 * The script's transaction never ends, so neither recovery nor a replica applies any of it.
 */
function abandonsScript({ node: { pool, cluster }, persistence }: Server): boolean {
  if (cluster?.atEnd.isSafe === true || cluster?.atEnd.handsOver === true) return false;
  return persistence.saves.atEnd === false && pool.control.scripts.hasHeldUp;
}

/** The steps before anything is closed. A member of a cluster sees to its slots, as `safe` and `failover` want it. */
function leavingSteps({ node: { cluster, config: { values } }, replication, groupMembership }: Server, isForced: boolean): ShutdownStep[] {
  const { isSafe, handsOver } = cluster?.atEnd ?? { isSafe: false, handsOver: false };
  const group = groupMembership.node;
  const refuse = (): void => {
    if (cluster?.isVoter === true) throw new Error('this is a voting primary, and the cluster may go down without it');
  };
  return [
    ...(isSafe && !isForced ? [{ name: 'find the cluster well without this node', timeoutMs: 100, mustSucceed: true, run: refuse }] : []),
    ...(replication.end.isWanted && group !== undefined ? [{ name: 'hand the group to a replica', timeoutMs: values['shutdown-timeout'] * 1000 + values['group-timeout'] * 10, run: () => group.changes.leave() }] : []),
    // Everybody is answered until the replicas have all that clients have written, so that the stop can still be called off.
    { name: 'wait for replicas', timeoutMs: values['shutdown-timeout'] * 1000 + spareMs, run: () => replication.end.prepare() },
    ...(handsOver ? [{ name: 'hand the slots to a replica', timeoutMs: values['shutdown-timeout'] * 1000 + handOverMsMax, run: () => replication.handSlotsOver() }] : []),
  ];
}

/** Another node's silence is no failure of this one, so it does not change the exit code. */
async function withdrawBlocked({ node: { doors, logger } }: Server): Promise<void> {
  const outcome = await Promise.race([doors.ask('withdrawBlocked'), delay(withdrawMsMax)]);
  if (outcome === undefined) logger.warning('Another node has not confirmed the end of blocked commands. What they still pop there is lost');
}

/** Logs why the listeners refuse a change. The client that asked for it gets a short reason, or `summary`. */
async function logged(change: Promise<void>, logger: ServerLogger, summary?: string): Promise<void> {
  try {
    await change;
  } catch (error) {
    if (!(error instanceof ListenError)) throw error;
    for (const line of error.lines) logger.warning(line);
    throw summary === undefined ? error : new Error(summary, { cause: error });
  }
}
