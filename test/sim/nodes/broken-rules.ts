/** The safety rules of synchronous replication, each as a patch that takes it out. The simulator has to fail without any one of them. */
import type { PastBug } from './past-bugs.ts';

const killAhead = 'primary killed while a replica is cut off';
const inSync = 'src/replication/in-sync.ts';
const primary = 'src/server/replication/sync-primary.ts';

export const brokenRules: Record<string, PastBug> = {
  'reply-before-replicas-have-the-write': {
    topology: 'group', faults: ['partition', 'power loss'],
    patches: [[inSync, 'offset = Math.min(offset, acknowledged);', ';']],
  },
  'read-without-a-lease': {
    topology: 'group', faults: ['stalled and cut off'],
    patches: [[inSync, 'untilMs = Math.min(untilMs, leaseUntilMs);', ';']],
  },
  'read-shows-what-is-not-committed': {
    topology: 'group', faults: ['partition', 'power loss'],
    patches: [['src/channel/rounds.ts', 'if (this.isOn) Atomics.add(this.#i32, changesWord(shard), 1);', '']],
  },
  'deposed-primary-answers': {
    topology: 'group', faults: ['partition'],
    patches: [['src/server/replication/round-keeper.ts', 'this.#rounds.voidBefore(Infinity);', 'if (this.#closed.length > 0) return this.release(Number.MAX_VALUE);']],
  },
  'replica-shows-what-is-not-committed': {
    topology: 'group', faults: ['primary and one replica cut off'], needs: (plan) => plan.nodeCount === 5,
    patches: [['src/server/replication/sync-replica.ts', 'this.commitOffset = Number(commit);', 'this.commitOffset = Number.MAX_VALUE;']],
  },
  'replica-is-given-up-without-a-majority': {
    topology: 'group', faults: ['partition', 'one-way partition'],
    patches: [[primary, 'this.#isStoring = true;', 'this.#isStoring = true; this.#inSync.forget(leaving); this.#hooks.onProgress();']],
  },
  'member-out-of-sync-is-elected': {
    topology: 'group', faults: [killAhead], needs: (plan) => plan.witnessCount > 0,
    patches: [['src/group/candidates.ts', 'roster.inSync.includes(copyId)', "roster.epoch > 0 && copyId !== ''"]],
  },
  'restarted-member-counts-as-in-sync': {
    topology: 'group', faults: [killAhead], needs: (plan) => plan.witnessCount > 0 && plan.directives['appendonly'] === 'no',
    patches: [['src/server/replication/copy.ts', 'randomHexId().slice(0, randomDigits)', "'0'"]],
  },
  'new-primary-waits-for-nobody': {
    topology: 'group', faults: ['successor cut off once it is elected'], needs: (plan) => plan.nodeCount - plan.witnessCount > 2,
    patches: [[primary, 'new InSync(term.inSync)', 'new InSync([])']],
  },
  'former-primary-keeps-what-was-not-committed': {
    topology: 'group', faults: ['partition'],
    patches: [['src/replication/history.ts', ' && next <= this.formerEnd', '']],
  },
  'commit-before-the-sync-of-the-aof': {
    topology: 'group', faults: ['power loss of all'], needs: ({ directives }) => directives['appendonly'] === 'yes' && directives['appendfsync'] === 'always',
    patches: [['src/persistence/log-file.ts', 'this.#disk.syncInBackground(file,', '((_, done) => done(0))(file,']],
  },
  'former-primary-wins-with-less': {
    topology: 'group', faults: ['older files', 'cut files'], needs: ({ directives }) => directives['appendonly'] === 'yes',
    patches: [['src/replication/survivors.ts', 'return [term, offset,', 'return [']],
  },
  'cut-log-claims-all-it-had': {
    topology: 'sync-cluster', faults: ['cut files'], needs: ({ directives }) => directives['appendonly'] === 'yes',
    patches: [['src/server/replication/reach-file.ts', 'length <= found.lengths[shard]!', 'true'], ['src/server/replication/reach-file.ts', 'offset + sum(found.lengths) - sum(last.lengths)', 'offset + 1000']],
  },
  'checksums-are-not-compared': {
    topology: 'group', faults: ['flipped bits'], needs: ({ directives }) => directives['appendonly'] === 'yes',
    patches: [['src/persistence/increment-check.ts', '(crc | 0) === line.crc', 'true']],
  },
  'sync-after-a-failed-one-is-believed': {
    topology: 'single', faults: ['failed syncs'],
    needs: ({ directives }) => directives['appendonly'] === 'yes' && directives['appendfsync'] === 'everysec',
    patches: [['src/persistence/log-file.ts', 'if (this.isUnsynced || errnoOf(', 'if (!this.isUnsynced && errnoOf(']],
  },
  'blocks-of-a-failed-sync-are-overwritten': {
    topology: 'single', faults: ['failed syncs'],
    needs: ({ directives }) => directives['appendonly'] === 'yes' && directives['appendfsync'] === 'always',
    patches: [['src/persistence/log-file.ts', 'this.#files.truncate(this.#file, this.#fileEnd)', 'undefined']],
  },
  'group-is-known-by-its-list': {
    topology: 'group', faults: ['files of another group'],
    patches: [['src/group/status.ts', 'one.id !== other.id &&', 'false &&']],
  },
  'cluster-replies-before-replicas-have-the-write': {
    topology: 'sync-cluster', faults: ['partition', 'power loss'],
    patches: [[inSync, 'offset = Math.min(offset, acknowledged);', ';']],
  },
};
