/**
 * The node's membership of a cluster, tied to the keyspace, the door, the configuration and the bus. It begins in two
 * steps: what nodes.conf says can be asked while data is still loaded; the bus and migrations need the data.
 */
import { resolve } from 'node:path';
import { heldMs } from '../../base/clock.ts';
import { Random } from '../../base/random.ts';
import { systemRandom } from '../../base/system-random.ts';
import type { FileLock } from '../../base/file-lock.ts';
import type { ClusterNode } from '../../cluster/cluster-node.ts';
import { isReplica } from '../../cluster/node-info.ts';
import { lockNodesFile } from '../../cluster/nodes-file-lock.ts';
import { openClusterNode } from '../../cluster/open-cluster-node.ts';
import type { ReplicationPort } from '../../cluster/replication-port.ts';
import type { ClusterSettings } from '../../cluster/settings.ts';
import { isElsewhere, isServed, type SlotTable } from '../../cluster/slot-table.ts';
import { rosterOf } from '../../cluster/sync/register.ts';
import { myself, replicasOf } from '../../cluster/state.ts';
import { registerOf } from '../../cluster/sync/register.ts';
import type { ConfigValues, OptionName } from '../../config/options.ts';
import { Wait } from '../../door/clients/wait.ts';
import { StartError } from '../../lifecycle/start-error.ts';
import { nameInCopyId } from '../../replication/in-sync.ts';
import { type BusHost, ClusterBus, busPort } from './cluster-bus.ts';
import { ClusterSync } from './cluster-sync.ts';
import { keepOwnSlots } from './drop-slots.ts';
import { Forming } from './forming.ts';
import { dropLeftovers } from './leftovers.ts';
import { runInternally } from '../doors/internal-client.ts';
import type { Replication } from '../replication/replication.ts';
import { slotAccess, slotClaims } from './script-slots.ts';
import { SlotMigrations } from './slot-migration/slot-migrations.ts';
import type { Host } from '../host.ts';

/** What is needed of the node: for the bus, for moving slots, and for the membership itself. */
type Surroundings = BusHost & SlotMigrations['server'] & Pick<Host, 'lostSlots' | 'pool' | 'slotStatistics'>;

export class Membership {
  /** Undefined without cluster mode, and before it is opened. */
  node: ClusterNode | undefined;
  /** Undefined until the data is loaded. */
  migrations: SlotMigrations | undefined;
  readonly #host: Surroundings;
  /** The lock that keeps other processes off nodes.conf. */
  #lock: FileLock | undefined;
  #bus: ClusterBus | undefined;
  #forming: Forming | undefined;

  constructor(host: Surroundings) {
    this.#host = host;
  }

  /** The node's name under synchronous replication; '' without it. */
  get syncName(): string {
    return this.node?.term === undefined ? '' : this.node.state.myId;
  }

  /** Whether other nodes hold this node's data under synchronous replication. */
  get hasOtherCopies(): boolean {
    if (this.syncName === '') return false;
    const { state } = this.node!;
    const { id, primaryId, shardId } = myself(state);
    return registerOf(state, shardId).roster !== undefined && (primaryId !== '' || replicasOf(state, id).length > 0);
  }

  /**
   * Reads nodes.conf, or creates it. Called before the data is loaded: the node then serves no keys yet, and its bus is closed.
   * Throws NodesFileInUseError, and errors that keep nodes.conf from being read or written.
   */
  async open(replication: Replication): Promise<void> {
    const { config, clock, disk, logger } = this.#host;
    // The port is checked first, so that an impossible one is neither told to other nodes nor written to nodes.conf.
    const bus = busPort(config.values);
    if (bus > portMax) throw new StartError(`the port of the cluster bus would be ${bus}, and there are none above ${portMax}: choose it with cluster-port`);
    const configured = config.values['cluster-config-file'];
    const path = resolve(config.values.dir, configured);
    this.#lock = lockNodesFile(path, configured);
    const sync = config.values['sync-replication'] === 'yes' && !config.values.witness ? new ClusterSync({ clock, config, replication }) : undefined;
    const { node, wasKnown, wasCut, written } = openClusterNode(path, settings(config.values), {
      keyCount: () => this.#host.pool.keyCount(0),
      slotKeyCount: (slot) => this.#host.pool.slotKeyCount(slot),
      dropKeys: async () => {
        await replication.replacement.ended;
        await runInternally(this.#host.door, 'FLUSHALL');
      },
      // The bus goes on while a test has frozen the clock, or the nodes would stop pinging and never notice a failure.
      now: () => Math.floor(clock.now() + heldMs()),
      uptimeMs: () => clock.uptimeMs(),
      random: new Random(systemRandom(4).readUInt32LE()),
      replication: inBusTime(sync?.port ?? replication.port),
      syncPort: sync,
    }, { track: (work) => disk.track(work), isStalled: () => sync !== undefined && disk.isStalled });
    const wasInSync = rosterOf(node.state, node.state.myId)?.copies.map(nameInCopyId).includes(node.state.myId) === true;
    if (wasInSync && config.values['sync-replication'] === 'auto') {
      throw new StartError(`${configured} says that this node has run with sync-replication yes: set that again, or turn it off with sync-replication no`);
    }
    if (wasKnown) sync?.assumePromise();
    if (sync !== undefined) node.onChange(({ state }) => sync.followName(state.myId));
    if (wasCut) logger.warning(`${configured} was cut by a power failure: its last synced version is used, so changes of the last second before that may be missing`);
    logger.notice(wasKnown ? `Node configuration loaded, I'm ${node.myself.id}` : `No cluster configuration found, I'm ${node.myself.id}`);
    node.setLoading(true);
    this.node = node;
    this.#followTable(node);
    config.onChange(followed, async (values) => {
      const reason = node.configure(settings(values)) ?? await node.saved();
      if (reason !== undefined) throw new Error(reason);
    });
    await written;
  }

  /**
   * Opens the bus and begins to serve slots. Called once the data is loaded. Throws ListenError, and errors that keep nodes.conf
   * from being written.
   */
  async join(): Promise<void> {
    const node = this.node!;
    if (node.settings.isWitness && (node.isVoter || isReplica(node.myself) || this.#host.pool.keyCount(0) > 0)) {
      throw new StartError('a witness has no slots, no primary and no keys, and this node has: remove it from its cluster, or start the witness in an empty directory');
    }
    const failure = node.claimSlotsWithKeys() ?? await node.saved();
    if (failure !== undefined) throw new Error(failure);
    node.setLoading(false);
    if (this.#host.config.values['cluster-seeds'].length > 0) this.#forming = new Forming(this.#host, node);
    this.#bus = new ClusterBus(this.#host, node, (slots) => void this.#host.lostSlots.remove(slots));
    await this.#bus.open();
    this.migrations = new SlotMigrations(this.#host, node);
    this.migrations.open();
    this.#forming?.start();
  }

  async leave(): Promise<void> {
    this.#forming?.stop();
    this.migrations?.stop();
    await this.#bus?.stop();
    this.#lock?.release();
  }

  #take(table: SlotTable): void {
    const { situations, state } = table;
    const { door, config, pool: { control } } = this.#host;
    keepOwnSlots(control, state);
    control.slotClaims.set(slotClaims(table));
    const former = door.situations;
    const isGained = (situation: number, slot: number): boolean => isServed(situation) && !isServed(former![slot]!);
    if (control.importGuards.areUsed && former !== undefined && situations.some(isGained)) {
      control.importGuards.disarmAll();
    }
    door.situations = situations;
    const allowsReadsWhenDown = config.values['cluster-allow-reads-when-down'];
    for (let slot = 0; slot < situations.length; slot++) control.slotAccess[slot] = slotAccess(situations[slot]!, allowsReadsWhenDown);
    // A promoted replica deletes such keys once their owner has confirmed that it serves them (leftovers.ts).
    const follows = isReplica(myself(state));
    for (let slot = 0; slot < situations.length; slot++) {
      if (!isElsewhere(situations[slot]!)) control.leftoverSlots[slot] = 0;
      else if (follows) control.leftoverSlots[slot] = 1;
    }
  }

  #followTable(node: ClusterNode): void {
    const { door, logger, slotStatistics } = this.#host;
    this.#take(node.table);
    slotStatistics.follow(node.table);
    let wasUp = node.table.health.up;
    let wasReplica = isReplica(node.myself);
    node.onChange((table) => {
      this.#take(table);
      slotStatistics.follow(table);
      door.waiting.over(Wait.slot);
      door.keyWaits.redirect();
      if (table.health.up !== wasUp) logger.notice(`Cluster state changed: ${table.health.up ? 'ok' : 'fail'}`);
      wasUp = table.health.up;
      const isPromoted = wasReplica && !isReplica(node.myself);
      wasReplica = isReplica(node.myself);
      // Under synchronous replication a successor inherits the migrations, and ends them.
      if (!isPromoted || node.term !== undefined) return;
      dropLeftovers(this.#host, node).catch((error) => this.#host.noteDefect('the deletion of leftover keys', error));
    });
  }
}

const portMax = 0xffff;

/** The options that other nodes, or their clients, are told about. */
const followed: readonly OptionName[] = [
  'port', 'tls-port', 'cluster-announce-ip', 'cluster-announce-port', 'cluster-announce-tls-port', 'cluster-announce-bus-port',
  'cluster-announce-hostname', 'cluster-announce-human-nodename', 'cluster-announce-client-ipv4', 'cluster-announce-client-ipv6',
  'cluster-announce-client-port', 'cluster-announce-client-tls-port', 'cluster-require-full-coverage', 'cluster-allow-reads-when-down',
  'cluster-preferred-endpoint-type', 'cluster-node-timeout', 'cluster-ping-interval', 'cluster-blacklist-ttl',
  'cluster-message-gossip-perc', 'cluster-allow-replica-migration', 'cluster-migration-barrier', 'cluster-replica-no-failover',
  'cluster-replica-validity-factor', 'cluster-manual-failover-timeout', 'repl-ping-replica-period', 'tls-cluster', 'cluster-config-save-behavior',
];

function settings(values: ConfigValues): ClusterSettings {
  const { port } = values;
  const tlsPort = values['tls-port'];
  return {
    requireFullCoverage: values['cluster-require-full-coverage'],
    allowReadsWhenDown: values['cluster-allow-reads-when-down'],
    preferredEndpoint: values['cluster-preferred-endpoint-type'],
    address: {
      ip: values['cluster-announce-ip'],
      port: values['cluster-announce-port'] || port,
      tlsPort: values['cluster-announce-tls-port'] || tlsPort,
      busPort: values['cluster-announce-bus-port'] || busPort(values),
      hostname: values['cluster-announce-hostname'],
    },
    humanName: values['cluster-announce-human-nodename'],
    clientIpv4: values['cluster-announce-client-ipv4'],
    clientIpv6: values['cluster-announce-client-ipv6'],
    clientTcpPort: values['cluster-announce-client-port'],
    clientTlsPort: values['cluster-announce-client-tls-port'],
    nodeTimeoutMs: values['cluster-node-timeout'],
    pingIntervalMs: values['cluster-ping-interval'],
    blacklistTtlMs: values['cluster-blacklist-ttl'] * 1000,
    gossipPercent: values['cluster-message-gossip-perc'],
    allowReplicaMigration: values['cluster-allow-replica-migration'],
    migrationBarrier: values['cluster-migration-barrier'],
    replicaNoFailover: values['cluster-replica-no-failover'] === true,
    replicaValidityFactor: values['cluster-replica-validity-factor'],
    replicaPingMs: values['repl-ping-replica-period'] * 1000,
    manualFailoverMs: values['cluster-manual-failover-timeout'],
    isWitness: values.witness,
    overTls: values['tls-cluster'],
    savesBestEffort: values['cluster-config-save-behavior'] === 'best-effort',
  };
}

/** Has the port tell times as the bus counts them. */
function inBusTime(port: ReplicationPort): ReplicationPort {
  return {
    ...port,
    progress: () => {
      const progress = port.progress();
      return progress.heardMs === 0 ? progress : { ...progress, heardMs: progress.heardMs + heldMs() };
    },
  };
}
