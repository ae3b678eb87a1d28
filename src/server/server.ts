/** Makes the parts of a node. Nothing is opened yet, and no client is served (open-server.ts). */
import type { Clock } from '../base/clock.ts';
import { OneAtATime } from '../base/one-at-a-time.ts';
import { randomHexId } from '../base/random-hex.ts';
import type { ServerLogger } from '../base/server-logger.ts';
import { Setting } from '../channel/control.ts';
import { ShardStats } from '../channel/shard-stats.ts';
import type { Client } from '../commands/call/client.ts';
import { CommandIndex } from '../commands/server/command-index.ts';
import { fullNames, rows } from '../commands/table/table.ts';
import type { Config } from '../config/config.ts';
import { redisVersion } from '../config/version.ts';
import type { Session } from '../door/clients/session.ts';
import { Door } from '../door/door.ts';
import { Monitors } from '../door/monitors.ts';
import { ColdReads } from '../door/shards/cold-reads.ts';
import { ShardLinks } from '../door/shards/shard-links.ts';
import type { ShardPool } from '../door/shards/shard-pool.ts';
import type { RemoteConnection } from '../door/threads/remote-connection.ts';
import type { LogControl } from '../effects/log-control.ts';
import { findSupervisor } from '../lifecycle/supervisor.ts';
import { Broker } from '../messages/broker.ts';
import { NewsDesk } from '../messages/news-desk.ts';
import { makeCommandLogs } from '../observe/command-log.ts';
import { type ObservedNode, Observer } from '../observe/observer.ts';
import type { RequestLimits } from '../protocol/request-limits.ts';
import { Listeners } from '../socket/listeners.ts';
import { cutOff } from '../socket/partition.ts';
import type { Wire } from '../socket/wire/wire.ts';
import { ClientLimits } from './client-limits.ts';
import { CommandRecords } from './command-records.ts';
import { DoorThreads } from './doors/door-threads.ts';
import { GroupMembership } from './group/group-membership.ts';
import { Guard } from './guard.ts';
import type { Host } from './host.ts';
import { HotKeySession } from './hot-keys.ts';
import { KeyMigrations } from './key-migration/key-migrations.ts';
import { KeyWindows } from './key-windows.ts';
import { LostSlots } from './lost-slots.ts';
import { Membership } from './membership.ts';
import { NodeIndexes } from './node-indexes.ts';
import { Persistence } from './persistence/persistence.ts';
import { rejectionsOf } from './rejections.ts';
import { Replication } from './replication/replication.ts';
import { ScriptQuestions } from './script-questions.ts';
import { Services } from './services.ts';
import { settleWrites } from './settle-writes.ts';
import { ShardPorts } from './shard-ports.ts';
import { SlotStatistics } from './slot-statistics.ts';

export interface ServerParts {
  readonly config: Config;
  readonly logger: ServerLogger;
  readonly clock: Clock;
  readonly pool: ShardPool;
  readonly logControl: LogControl;
  readonly readBuffer: Buffer;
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

/** The parts by which the process opens, tends and stops the node. */
export interface Server {
  /** The node as its parts and its commands know it. */
  readonly node: Host;
  readonly guard: Guard;
  readonly clientLimits: ClientLimits;
  readonly newsDesk: NewsDesk<Client>;
  readonly requestLimits: RequestLimits;
  readonly membership: Membership;
  readonly groupMembership: GroupMembership;
  readonly persistence: Persistence;
  readonly replication: Replication;
  readonly keyMigrations: KeyMigrations;
  readonly slotStatistics: SlotStatistics;
  readonly keyWindows: KeyWindows;
  readonly listeners: Listeners<RemoteConnection>;
  /** The front doors that have threads of their own; undefined where the main thread is the only door. */
  readonly doorThreads: DoorThreads | undefined;
}

type KnownNode = Host & ObservedNode;
type LateParts = Pick<KnownNode,
  'door' | 'monitors' | 'listeners' | 'observer' | 'access' | 'cluster' | 'migrations' | 'persistence' | 'replication' | 'keyMigrations' | 'slotStatistics' | 'indexes' | 'hotKeys' |
  'keyWindows' | 'lostSlots' | 'doorThreads' | 'group'
>;

export function makeServer({ config, logger, clock, pool, logControl, readBuffer, wire, onFault, requestStop }: ServerParts): Server {
  const { values } = config;
  const { control } = pool;
  const startedMs = clock.now();
  const stats = ShardStats.create(rows.length);
  const requestLimits: RequestLimits = { maxBulkBytes: values['proto-max-bulk-len'], maxArguments: 2 ** 31 - 1, maxInlineBytes: 64 * 1024 };
  const push = (client: Client, bytes: Uint8Array, length?: number): void => door.push(client as Session, bytes, length);
  const messages = new Broker<Client>(push, () => control.audience);
  const newsDesk = new NewsDesk<Client>({
    broker: messages,
    push,
    clientAt: (connection) => door.sessions.at(connection),
    onWanted: (classes) => wantEvents(classes),
    onScriptCall: (db, command) => monitors.noteScriptCall(db, command),
    onDefect: (error) => records.noteDefect('push messages of the shards', error),
  });

  // The parts below know each other, so none can be the first. They find each other here, and not before they are made.
  const late: LateParts = {
    get door() { return door; },
    get monitors() { return monitors; },
    get listeners() { return listeners; },
    get observer() { return observer; },
    get access() { return guard.access; },
    get cluster() { return membership.node; },
    get group() { return groupMembership.node; },
    get migrations() { return membership.migrations; },
    get persistence() { return persistence; },
    get replication() { return replication; },
    get keyMigrations() { return keyMigrations; },
    get slotStatistics() { return slotStatistics; },
    get indexes() { return indexes; },
    get hotKeys() { return hotKeys; },
    get keyWindows() { return keyWindows; },
    get doorThreads() { return doorThreads; },
    get lostSlots() { return lostSlots; },
  };
  const ready: Omit<KnownNode, keyof LateParts> = {
    version: redisVersion,
    runId: randomHexId(),
    startedMs,
    supervisedBy: findSupervisor(values.supervised, process.env),
    config, logger, clock, pool, logControl, stats, messages, wire, cutOff, onFault, requestStop,
    tracking: newsDesk.tracking,
    commandIndex: new CommandIndex(config.commandNames),
    commandLogs: makeCommandLogs(values),
    due: { atMs: Infinity, act: () => undefined },
    hiddenDatabases: new OneAtATime(),
    connectionsReceived: 0,
    receivedBytesGone: 0,
    writtenBytesGone: 0,
    setting: (setting, value) => { control.settings[setting] = value; },
    tell: (news) => newsDesk.take(news),
    order: (make) => ports.order(make),
    takeReports: () => {
      ports.takeReports();
      doorThreads?.takeReports();
    },
    stopWaits: (error) => {
      door.keyWaits.stopAll(error);
      doorThreads?.stopWaits(error);
    },
    noteDefect: (command, error, details) => records.noteDefect(command, error, details),
    rejections: () => rejectionsOf(door, pool, clock),
    settleWrites: (slots) => settleWrites(door, slots),
  };
  // V8 looks everything up by name in an object that has getters of its own, and each request asks for the clock.
  const node = Object.setPrototypeOf(ready, late) as KnownNode;
  const guard = new Guard(node);
  const membership = new Membership(node);
  const persistence = new Persistence(node, logger);
  const replication = new Replication(node);
  const groupMembership = new GroupMembership(node, replication);
  const keyMigrations = new KeyMigrations(node);
  const slotStatistics = new SlotStatistics(node);
  const hotKeys = new HotKeySession(node);
  const keyWindows = new KeyWindows(node);
  const lostSlots = new LostSlots(node);
  const clientLimits = new ClientLimits(node);
  const records = new CommandRecords(node);
  const questions = new ScriptQuestions(node, records);

  const { make: makeShard } = pool.forDoor(clock, (report) => {
    // What shards have reported before comes first, so that logs keep the order.
    node.takeReports();
    records.note(report);
  });
  const links = new ShardLinks({ links: pool.links, control, clock, logControl, makeShard });
  const ports = new ShardPorts({
    pool, links, onReport: (report) => { if (report.kind === 'question') questions.answer(report); else records.note(report); },
  });
  const indexes = new NodeIndexes(node, ports);
  const services = new Services({ node, guard, clientLimits, records, membership, replication });
  const door = new Door({ links, control, stats, clock, limits: requestLimits, readBuffer, services, soon: wire?.soon ?? setImmediate });
  if (values['cold-directory'] !== '') door.readFor(new ColdReads({ shards: pool.links, control, clock, kernel: wire }));
  const monitors = new Monitors(door.sessions, clock, push);
  const doorThreads = control.doorCount === 1 ? undefined : new DoorThreads({ host: node, access: () => guard.access, logger, wire, onReport: (report) => records.note(report) });
  const observer = new Observer(node, fullNames, startedMs);
  const listeners = new Listeners<RemoteConnection>({
    readBuffer,
    logger,
    threads: doorThreads,
    onWireConnection: wire === undefined ? undefined : (socket, kind) => {
      const connection = wire.adopt(socket, kind, values.unixsocket);
      connection?.start(door.welcome(connection));
    },
    onThreadedConnection: (connection) => connection.start(door.welcome(connection)),
    onSocket: (socket, kind, names) => door.accept(socket, kind, values.unixsocket, names),
    admit: (handshakingCount) => door.sessions.count + handshakingCount < values.maxclients,
    throttle: door.throttle,
    isProtected: () => values['protected-mode'] && guard.access.defaultUser.needsNoPassword,
  });

  /** Tells the shards which classes of events are wanted. They look at that when an order comes, before the next command. */
  function wantEvents(classes: number): void {
    const before = control.settings[Setting.eventClasses];
    control.settings[Setting.eventClasses] = classes;
    if (before !== classes) void ports.order(() => ({ order: 'hello' }));
  }

  return {
    node, guard, clientLimits, newsDesk, requestLimits, membership, groupMembership, persistence, replication, keyMigrations, slotStatistics, keyWindows, listeners, doorThreads,
  };
}
