import { expect, test } from 'vitest';
import { SyncReplica } from '../../../../src/server/replication/sync-replica.ts';

test("a member follows no primary of another group, whoever has its own primary's address", () => {
  const replica = new SyncReplica(...(Array.from({ length: 4 }) as ConstructorParameters<typeof SyncReplica>));
  expect(() => replica.takeLineage('+f0e1/1/1/0 - -', 'abcd')).toThrow('it is the primary of the group f0e1');
  replica.takeLineage('+abcd/1/1/0 - -', 'abcd');
  expect(replica.lineage?.start.origin).toBe('abcd');
  // Redis tells no lineage.
  replica.takeLineage('-ERR Unrecognized REPLCONF option: sync-lineage', 'abcd');
  expect(replica.lineage).toBeUndefined();
});
