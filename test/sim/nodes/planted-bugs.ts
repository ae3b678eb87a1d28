/**
 * The bugs that switches in the sources plant (platform/bug-switches.ts), one of each kind, and where each is searched.
 * `git grep 'Bug switch'` shows their places.
 */
import { features, type Mode, type Plan } from './plan.ts';
import { movesMuch } from './slowness.ts';

export interface PlantedBug {
  readonly topology: Mode;
  /** The faults that it is searched with. */
  readonly faults: readonly string[];
  /** Whether it can happen at all in a seed. The search passes over the others. */
  readonly needs?: (plan: Plan) => boolean;
}

const hasAof = (plan: Plan): boolean => plan.directives['appendonly'] === 'yes';
const withSubscribers: PlantedBug = { topology: 'steady', faults: [], needs: features.subscribers };

export const plantedBugs: Record<string, PlantedBug> = {
  // Durability.
  'half-a-batch-after-a-crash': { topology: 'single', faults: ['kill -9'], needs: hasAof },
  'reply-before-the-aof-has-the-write': {
    topology: 'single',
    faults: ['kill -9', 'stalled thread', 'full disk'],
    needs: hasAof,
  },
  'read-shows-what-the-aof-lacks': {
    topology: 'single',
    faults: ['kill -9', 'stalled thread', 'hung disk'],
    needs: (plan) => hasAof(plan) && plan.directives['appendfsync'] !== 'always',
  },
  'snapshot-has-a-later-write': {
    topology: 'single',
    faults: ['BGSAVE', 'kill -9'],
    needs: (plan) =>
      !hasAof(plan) && plan.hasLastingNoise && plan.capacities.walkStepBytes < 1000 && plan.ballastCount >= 200,
  },
  'sync-after-a-failed-one-is-believed': { topology: 'single', faults: ['failed syncs'], needs: hasAof },
  'checksums-are-not-compared': { topology: 'group', faults: ['flipped bits'], needs: hasAof },
  'offset-kept-on-a-full-disk': { topology: 'pair', faults: ['SHUTDOWN FORCE on a full disk'], needs: hasAof },
  'cluster-state-is-not-synced': { topology: 'cluster', faults: ['power loss'] },
  'eviction-is-not-logged': {
    topology: 'single',
    faults: ['kill -9'],
    needs: (plan) => hasAof(plan) && features.eviction(plan) && !plan.isCold,
  },
  'resumed-script-writes-twice': { topology: 'steady', faults: [] },

  // Replicas.
  'replica-read-deletes-field': { topology: 'pair', faults: ['expiry extended late'] },

  // Identity.
  'replica-copies-a-stranger': { topology: 'cluster', faults: ['empty restart'] },
  'replaced-node-never-fails': { topology: 'cluster', faults: ['empty restart'] },
  'replica-saves-nothing-aside': { topology: 'pair', faults: ['empty restart'] },

  // Progress.
  'idle-door-refuses-writes': { topology: 'single', faults: ['start on a full disk'] },
  'door-waits-for-itself': {
    topology: 'pair',
    faults: ['BGSAVE'],
    needs: ({ capacities, valueBytesMax }) => valueBytesMax > capacities.streamLogBytes,
  },
  'suspended-script-hides-its-place': { topology: 'single', faults: ['BGSAVE'], needs: features.queues },
  'full-stream-log-waits-for-the-horizon': {
    topology: 'single',
    faults: ['BGSAVE'],
    needs: (plan) => plan.hasQueue && plan.isWatched && plan.capacities.streamMarksMax <= 16,
  },
  'import-never-answers-its-source': { topology: 'cluster', faults: ['slot moved whole', 'CLUSTER FAILOVER'] },

  // Slow links and disks.
  'candidate-outruns-slow-disks': { topology: 'group', faults: ['election on slow disks'] },
  'only-leases-count-as-life': { topology: 'group', faults: ['burst over slow links'] },
  'slow-replica-sets-the-pace': {
    topology: 'group',
    faults: ['one distant replica'],
    needs: (plan) => plan.nodeCount - plan.witnessCount > 2,
  },
  'migration-window-suits-no-distance': {
    topology: 'cluster',
    faults: ['distant migration'],
    needs: movesMuch,
  },

  // Order.
  'orders-at-different-places': {
    topology: 'single',
    faults: ['BGREWRITEAOF'],
    needs: (plan) => plan.doorChance > 0 && plan.preemptEvery < 1000 && hasAof(plan) && plan.clientCount > 3,
  },
  'doors-differ-in-the-order-of-messages': withSubscribers,
  'reply-of-the-door-overtakes-messages': withSubscribers,
  'served-client-overtakes-messages': withSubscribers,
  'later-push-serves-a-waiting-client': { topology: 'steady', faults: [] },

  // Synchronous replication.
  'reply-before-replicas-have-the-write': { topology: 'group', faults: ['partition', 'power loss'] },
  'read-without-a-lease': { topology: 'group', faults: ['stalled and cut off'] },
  'read-shows-what-is-not-committed': { topology: 'group', faults: ['partition', 'power loss'] },
};
