/** Bugs that Tessera has had, as patches that put them back in. They show that the simulator finds what it is for. */
import type { Patch } from '../platform/program.ts';
import type { Mode, Plan } from './plan.ts';

export interface PastBug {
  /** The commit that has fixed it, where that is older than this file. */
  readonly fix?: string;
  readonly topology: Mode;
  /** The faults that it is searched with. */
  readonly faults: readonly string[];
  /** Whether it can happen at all in a seed. The search passes over the others. */
  readonly needs?: (plan: Plan) => boolean;
  readonly patches: readonly Patch[];
}

export const pastBugs: Record<string, PastBug> = {
  'half-a-batch-after-a-crash': {
    fix: '1e62e72b', topology: 'single', faults: ['kill -9'],
    patches: [['src/door/shards/batches.ts', 'const isMarked = batch.writesAcross &&', 'const isMarked = false &&']],
  },
  'idle-door-refuses-writes': {
    fix: '860b80e5', topology: 'single', faults: ['start on a full disk'],
    patches: [['src/server/persistence/persistence.ts', 'setStale(errno);\n    this.#server.door.planTurn();', 'setStale(errno);']],
  },
  'copy-to-other-database-behind-a-snapshot': {
    fix: 'b258f963', topology: 'single', faults: ['BGSAVE', 'kill -9'],
    needs: (plan) => plan.directives['appendonly'] === 'no' && plan.hasLastingNoise && plan.sizes.walkStepBytes! < 1000 && plan.ballastCount >= 200,
    patches: [['src/shard/thread-taps.ts', '.changesOtherDatabases === true', ' === undefined']],
  },
  'orders-at-different-places': {
    fix: '71265607', topology: 'single', faults: ['BGREWRITEAOF'],
    needs: (plan) => plan.doorChance > 0 && plan.preemptEvery < 1000 && plan.directives['appendonly'] === 'yes' && plan.clientCount > 3,
    patches: [['src/channel/sequence.ts', 'if (this.#isKept || this.#doorCount === 1) return;', 'return;']],
  },
  'door-waits-for-itself': {
    fix: '3c847ba2', topology: 'pair', faults: ['BGSAVE'], needs: ({ sizes, valueBytesMax }) => valueBytesMax > sizes.streamLogBytes!,
    patches: [['src/shard/stream-output.ts', '.onFull = makeRoom;', ';']],
  },
  'writes-behind-the-end-of-the-stream': {
    fix: '19a641fa', topology: 'pair', faults: ['SIGTERM'],
    patches: [
      ['src/door/closing.ts', "door.pause.begin('stop', Infinity, false);\n  door.sessions.close();", "door.pause.end('stop');"],
      ['src/server/replication/stream-end.ts', ' && this.#positions === this.#written()', ''],
    ],
  },
  'place-kept-on-a-full-disk': {
    fix: '21f19186', topology: 'pair', faults: ['SHUTDOWN FORCE on a full disk'],
    patches: [['src/server/replication/stream-end.ts', 'if (isSaved && ', 'if (']],
  },
  'replica-keeps-half-a-piece': {
    fix: '601a3a4f', topology: 'pair', faults: ['full disk', 'failing disk'],
    patches: [['src/server/replication/follower.ts', '(error) { history.isExact = false; this.#parts.feed.end();', '(error) {']],
  },
  'unpause-ends-the-pause-of-a-failover': {
    fix: 'b492147e', topology: 'cluster', faults: ['CLUSTER FAILOVER', 'CLIENT PAUSE'],
    patches: [['src/door/pauses.ts', 'this.#pauses.delete(reason);\n    this.update(nowMs);', 'this.#pauses.clear();\n    this.update(nowMs);']],
  },
  'pings-during-a-manual-failover': {
    topology: 'cluster', faults: ['CLUSTER FAILOVER'],
    patches: [['src/server/replication/feed.ts', " && !this.#host.door.pause.has('clusterFailover')", '']],
  },
  'answer-before-the-write-to-the-file': {
    fix: 'cc33bb5f', topology: 'single', faults: ['kill -9', 'stalled thread', 'full disk'],
    patches: [['src/door/shards/reply-gate.ts', 'log.durable : log.consumed)', 'log.durable : position)']],
  },
  'replica-comes-back-as-a-primary': {
    fix: 'e8dc363b', topology: 'cluster', faults: ['power loss'],
    patches: [['src/cluster/state-keeper.ts', 'myself(synced).primaryId !== myself(state).primaryId || ', '']],
  },
  'replica-diverges-on-a-failing-disk': {
    fix: 'dd88b70f', topology: 'group', faults: ['failing disk'], needs: (plan) => plan.directives['appendfsync'] === 'always' && plan.directives['appendonly'] === 'yes',
    patches: [['src/server/replication/follower.ts', '(error) { history.isExact = false;', '(error) { sync?.copy.renew(); history.isExact = false;']],
  },
  'stop-hangs-after-a-handover': {
    fix: 'dd88b70f', topology: 'group', faults: ['SIGTERM', 'stalled thread'], needs: (plan) => plan.directives['appendonly'] === 'no',
    patches: [['src/server/replication/role.ts', "return state.kind === 'closing' ?", 'return false ?']],
  },
  'import-never-answers-its-source': {
    fix: 'f9155bb7', topology: 'cluster', faults: ['slot moved whole', 'CLUSTER FAILOVER'],
    patches: [['src/cluster/migration/import-task.ts', "if (this.state === 'syncing') this.#answer('take', this.#aborted());", '']],
  },
  'trimmed-keys-come-back': {
    topology: 'sync-cluster', faults: ['slot moved whole', 'power loss of all'], needs: (plan) => plan.nodeCount > 3 && plan.directives['appendfsync'] === 'no',
    patches: [['src/server/cluster/slot-migration/slot-migrations.ts', '!await this.sync().then(() => true, () => false)', 'false']],
  },
  'empty-shard-stays-down': {
    topology: 'sync-cluster', faults: ['slot moved whole', 'primary killed while a replica is cut off'],
    needs: (plan) => plan.nodeCount > 3 && plan.directives['appendfsync'] !== 'always' && plan.episodeCount > 2,
    patches: [['src/cluster/sync/restart.ts', 'heard.isEmpty !== true', 'true']],
  },
  'rewrite-undoes-config-set-appendfsync': {
    fix: '5a29d2df', topology: 'single', faults: ['power loss after appendfsync always is set'], needs: (plan) => plan.directives['appendonly'] === 'yes',
    patches: [
      ['src/server/persistence/persistence.ts', 'let failure: string | undefined;', 'let failure: string | undefined; const { policy } = logControl;'],
      ['src/server/persistence/persistence.ts', 'if (!isDurable()) throw', 'logControl.setPolicy(policy); if (!isDurable()) throw'],
    ],
  },
  'two-reloads-lose-a-write': {
    topology: 'single', faults: ['DEBUG RELOAD'],
    patches: [['src/commands/server/debug/debug.ts', 'if (door.loading) return call.fail(errors.loading); const isSaved', 'const isSaved']],
  },
  'replica-gets-a-write-before-what-it-has-read': {
    fix: '607539ed', topology: 'single', faults: ['stalled thread'], needs: (plan) => plan.isWatched && plan.isChained,
    patches: [['src/door/shards/batches.ts', '(batch.isCrossed ? Trait.crossed : 0)', '(isMarked ? Trait.crossed : 0)']],
  },
};
