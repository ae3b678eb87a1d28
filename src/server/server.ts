/** Makes the parts of a node. Nothing is opened yet, and no client is served (open-server.ts). */
import { shareUserLines } from '../acl/shard-users.ts';
import type { Piscina } from 'piscina';
import type { AccessControl } from '../acl/access-control.ts';
import type { Clock } from '../base/clock.ts';
import { OneAtATime } from '../base/one-at-a-time.ts';
import { randomHexId } from '../base/random-hex.ts';
import type { ServerLogger } from '../base/server-logger.ts';
import { ShardStats } from '../channel/shard-stats.ts';
import { CommandIndex } from '../commands/server/command-index.ts';
import { fullNames, rows } from '../commands/table/table.ts';
import type { Config } from '../config/config.ts';
import { findOption } from '../config/options.ts';
import { redisVersion } from '../config/version.ts';
import { Door } from '../door/door.ts';
import { ColdReads } from '../door/shards/cold-reads.ts';
import { ShardLinks } from '../door/shards/shard-links.ts';
import type { ShardPool } from '../door/shards/shard-pool.ts';
import type { LogControl } from '../effects/log-control.ts';
import { findSupervisor } from '../lifecycle/supervisor.ts';
import { makeCommandLogs } from '../observe/command-log.ts';
import { type ObservedNode, Observer } from '../observe/observer.ts';
import { Listeners } from '../socket/listeners.ts';
import { cutOff } from '../socket/partition.ts';
import type { Wire } from '../socket/wire/wire.ts';
import { Activity } from './observe/activity.ts';
import { AuditLog } from './audit/audit-log.ts';
import { ChangeLog } from './audit/change-log.ts';
import { CommandRecords } from './observe/command-records.ts';
import { DoorThreads } from './doors/door-threads.ts';
import { GroupMembership } from './group/group-membership.ts';
import type { Host } from './host.ts';
import { HotKeySession } from './observe/hot-keys.ts';
import { KeyMigrations } from './cluster/key-migration/key-migrations.ts';
import { NodeKeySurveys } from './observe/key-surveys.ts';
import { KeyWindows } from './observe/key-windows.ts';
import { LostSlots } from './cluster/lost-slots.ts';
import { Membership } from './cluster/membership.ts';
import { NodeIndexes } from './node-indexes.ts';
import { DiskMonitor } from './persistence/disk-monitor.ts';
import { Persistence } from './persistence/persistence.ts';
import { rejectionsOf } from './observe/rejections.ts';
import { rehearses } from './rehearsal/rehearsal-length.ts';
import { Replication } from './replication/replication.ts';
import { ScriptQuestions } from './script-questions.ts';
import { Services } from './doors/services.ts';
import { settleWrites } from './settle-writes.ts';
import { StartFailures } from './threads/start-failures.ts';
import { StuckShards } from './threads/stuck-shards.ts';
import { ThreadKeeper } from './threads/thread-keeper.ts';
import { Workers } from './threads/workers.ts';
import { SlotStatistics } from './cluster/slot-statistics.ts';

export interface ServerParts {
  readonly config: Config;
  readonly logger: ServerLogger;
  readonly clock: Clock;
  readonly pool: ShardPool;
  /** The threads of the first workers. */
  readonly workerThreads: readonly Promise<Piscina>[];
  readonly logControl: LogControl;
  /** Serves plain connections; undefined where Node's sockets do. */
  readonly wire: Wire | undefined;
  /** Ends the process after a defect of ours. */
  readonly onFault: (error: unknown) => void;
  /**
   * Stops the node in order and ends the process; resolves with false if it goes on, because what was
   * written cannot be saved and the stop was not forced.
   */
  readonly requestStop: (isForced: boolean) => Promise<boolean>;
}

interface AuditParts {
  readonly auditLog: AuditLog;
  readonly changes: ChangeLog;
}

/** The parts by which the process opens, tends and stops the node. */
export interface Server {
  /** The node as its parts and its commands know it. */
  readonly node: Host & AuditParts;
  readonly services: Services;
  readonly activity: Activity;
  readonly membership: Membership;
  readonly groupMembership: GroupMembership;
  readonly persistence: Persistence;
  readonly replication: Replication;
  readonly keyMigrations: KeyMigrations;
  readonly slotStatistics: SlotStatistics;
  readonly keyWindows: KeyWindows;
  readonly indexes: NodeIndexes;
  readonly listeners: Listeners;
  readonly doors: DoorThreads;
  readonly threads: ThreadKeeper;
}

type KnownNode = Host & AuditParts & ObservedNode &
  { readonly access: AccessControl; readonly membership: Membership; readonly replication: Replication };
type LateParts = Pick<KnownNode,
  'door' | 'doors' | 'workers' | 'threads' | 'listeners' | 'observer' | 'access' | 'cluster' | 'migrations' | 'persistence' | 'replication' | 'keyMigrations' | 'slotStatistics' | 'indexes' | 'hotKeys' |
  'keyWindows' | 'keySurveys' | 'lostSlots' | 'group' | 'groupObserver' | 'membership' | 'messages' | 'tracking' | 'activity'
>;

export function makeServer({ config, logger, clock, pool, workerThreads, logControl, wire, onFault, requestStop }: ServerParts): Server {
  const { values } = config;
  const { control } = pool;
  const startedMs = clock.now();
  const stats = ShardStats.create(rows.length, values.databases);
  const soon = wire?.soon ?? setImmediate;
  // The parts below know each other, so none can be the first. They find each other here, and not before they are made.
  const late: LateParts = {
    get door() { return door; },
    get doors() { return doors; },
    get workers() { return workers; },
    get threads() { return threads; },
    get messages() { return services.news.broker; },
    get tracking() { return services.news.tracking; },
    get membership() { return membership; },
    get listeners() { return listeners; },
    get activity() { return activity; },
    get observer() { return observer; },
    get access() { return services.guard.access; },
    get cluster() { return membership.node; },
    get group() { return groupMembership.node; },
    get groupObserver() { return groupMembership.observer; },
    get migrations() { return membership.migrations; },
    get persistence() { return persistence; },
    get replication() { return replication; },
    get keyMigrations() { return keyMigrations; },
    get slotStatistics() { return slotStatistics; },
    get indexes() { return indexes; },
    get hotKeys() { return hotKeys; },
    get keyWindows() { return keyWindows; },
    get keySurveys() { return keySurveys; },
    get lostSlots() { return lostSlots; },
  };
  const ready: Omit<KnownNode, keyof LateParts> = {
    version: redisVersion,
    runId: randomHexId(),
    startedMs,
    supervisedBy: findSupervisor(values.supervised, process.env),
    config, logger, clock, pool, logControl, stats, wire, cutOff, onFault, requestStop,
    commandIndex: new CommandIndex(config.commandNames),
    commandLogs: makeCommandLogs(values),
    due: { atMs: Infinity, act: () => undefined },
    disk: new DiskMonitor({ values, logs: pool.effectLogs, logControl, logger }),
    stuckShards: new StuckShards(control, logger),
    auditLog: new AuditLog({ clock, config, logger, control }),
    changes: new ChangeLog({ clock, logger }),
    hiddenDatabases: new OneAtATime(),
    connectionsReceived: 0,
    certificateEnds: new Map(),
    isGroupWide: (name) => findOption(name)?.option.groupWide === true,
    setting: (setting, value) => { control.settings[setting] = value; },
    tell: (news) => services.news.take(news),
    order: (make) => workers.order(make),
    takeReports: () => {
      // What has come through ports before these reports is there by now.
      const queuedCount = control.reports.addedCount;
      workers.takeReports();
      doors.takeReports();
      records.takeQueued(queuedCount);
    },
    stopWaits: (error) => void doors.each('stopWaits', error),
    noteDefect: (command, error, details) => records.noteDefect(command, error, details),
    rejections: () => rejectionsOf(door, pool),
    settleWrites: (slots) => settleWrites(door, slots),
  };
  // V8 looks everything up by name in an object that has getters of its own, and each request asks for the clock.
  const node = Object.setPrototypeOf(ready, late) as KnownNode;
  // What shards have reported before comes first, so that logs keep the order.
  const report = (next: Parameters<CommandRecords['note']>[0]): void => {
    workers.takeReports();
    records.note(next);
  };
  const services = new Services(node, {
    door: 0, soon, report,
    passOn: (message, others) => doors.passOn(message, others),
    guard: { shared: { write: (lines) => shareUserLines(control, lines) }, onChange: (changed, gone) => doors.tellUsers(changed, gone), isCalling: (session) => groupMembership.settings.callers.has(session) },
    disconnectPrimary: () => replication.disconnectPrimary(),
  });
  const membership = new Membership(node);
  const persistence = new Persistence(node, logger);
  const replication = new Replication(node);
  const groupMembership = new GroupMembership(node, replication);
  const keyMigrations = new KeyMigrations(node);
  const slotStatistics = new SlotStatistics(node);
  const hotKeys = new HotKeySession(node);
  const keyWindows = new KeyWindows(node);
  const keySurveys = new NodeKeySurveys(node);
  const activity = new Activity(node);
  const lostSlots = new LostSlots(node);
  const records = new CommandRecords(node);
  const questions = new ScriptQuestions(node, (call, us) => services.countCall(call, us));
  const shards = pool.forDoor(clock, report);
  const links = new ShardLinks({ links: pool.links, control, clock, logControl, partsOf: (index) => shards.partsOf(index, stats) });
  const workers = new Workers(workerThreads, {
    pool, links, startFailures: new StartFailures(clock, logger), rehearses: rehearses(values),
    onReport: (next) => { if (next.kind === 'question') questions.answer(next); else records.note(next); },
    confirm: () => void doors.each('confirm'),
    onFailure: (worker, error) => {
      logger.warning(`Worker ${worker} has failed`, { error });
      onFault(error);
    },
  });
  const indexes = new NodeIndexes(node);
  const door = new Door({ links, control, stats, clock, limits: services.requestLimits, services, soon, wire });
  door.sessions.beforeForgetting = () => { if (control.audit.hasUnreadChanges) node.takeReports(); };
  door.sessions.defaultUser = node.access.defaultUser;
  if (values['cold-directory'] !== '') door.readFor(new ColdReads({ shards: pool.links, control, clock, kernel: wire }), (position) => doors.resume(position));
  const doors = new DoorThreads({ host: node, own: services, logger, wire, onReport: report, memberHosts: groupMembership.hosts });
  const threads = new ThreadKeeper(node, doors, workers);
  const observer = new Observer(node, fullNames, startedMs);
  const listeners = new Listeners({
    logger,
    wire,
    threads: doors.count === 1 ? undefined : doors,
    unixPath: () => values.unixsocket,
    welcome: (connection) => door.welcome(connection),
    admit: (handshakingCount) => door.sessions.count + handshakingCount < values.maxclients,
    throttle: door.throttle,
    memberHosts: groupMembership.hosts,
    isProtected: () => services.guard.isProtected,
  });

  return {
    node, services, activity, membership, groupMembership, persistence, replication, keyMigrations, slotStatistics,
    keyWindows, indexes, listeners, doors, threads,
  };
}
