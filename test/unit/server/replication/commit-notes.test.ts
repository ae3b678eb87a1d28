/** A replica whose client waits for a commit is told of it at once, also if no answer of a replica brings it about. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { Replica } from '../../../../src/server/replication/replica.ts';
import { SyncReplication } from '../../../../src/server/replication/sync-replication.ts';
import { DoorRig } from '../../door/door-rig.ts';

const endOffset = 100;

function replicaNamed(name: string): Replica {
  const replica = new Replica({ connection: { peerAddress: '127.0.0.1:1' } } as never, 0);
  return Object.assign(replica, { state: 'online', syncName: name, copyId: `1@${name}` });
}

/** Returns a primary whose replica `reader` has all of the stream, and waits until that is committed. */
async function open(appendfsync: string) {
  const [reader, other] = [replicaNamed('reader'), replicaNamed('other')];
  const progress = { durableLength: 0, lengthAt: (position: number) => position };
  const values = {
    dir: '',
    appenddirname: '',
    appendonly: true,
    appendfsync,
    'client-output-buffer-limit': { replica: {} },
  };
  const host = {
    clock: { uptimeMs: () => 1 },
    config: { values, onChange() {} },
    logControl: { refusal: 1 },
    logger: { warning() {} },
    persistence: {},
    pool: {
      control: new DoorRig(1).control,
      effectLogs: [{ written: endOffset, progress, control: { staleError: 0 } }],
    },
  };
  const feed = { replicas: [reader, other], history: { offset: endOffset }, pump() {}, owedBytes: () => 0 };
  const sync = new SyncReplication(host as never, { feed, findEnd() {}, tellDoor() {} } as never);
  sync.isOn = true;
  await sync.beginTerm({
    election: { origin: 'group', term: 1, mayLackWrites: false },
    inSync: [reader.copyId, other.copyId],
    timeoutMs: 3_600_000,
    store: async () => true,
  });
  const primary = sync.primary!;
  onTestFinished(() => primary.end());
  const acknowledge = (replica: Replica) => primary.acknowledge(Object.assign(replica, { acknowledged: endOffset }));
  reader.awaitedCommit = endOffset;
  acknowledge(reader);
  const told = () => /COMMIT\r\n\$\d+\r\n(\d+)/.exec(String(reader.note?.bytes))?.[1];
  return { sync, primary, other, progress, acknowledge, told };
}

it("under `appendfsync always`, when the primary's own sync ends last", async () => {
  const { sync, other, progress, acknowledge, told } = await open('always');
  acknowledge(other);
  expect(told()).toBeUndefined();
  progress.durableLength = endOffset;
  sync.pump();
  expect(told()).toBe(String(endOffset));
});

it('when the replica that lacks the write is given up', async () => {
  const { primary, other, told } = await open('everysec');
  expect(told()).toBeUndefined();
  primary.giveUp(other);
  await vi.waitFor(() => expect(told()).toBe(String(endOffset)));
});
