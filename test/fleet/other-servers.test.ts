/** The commands with Redis and Valkey among the nodes, all with a password. */
import { expect, test } from 'vitest';
import { commandOf, newestOf } from '../support/redis-binary.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { clientOf, fill, form, missing, Node, succeeds, Writer } from './support.ts';

const [redis, valkey] = [newestOf('redis'), newestOf('valkey')];
const redisWithMigration = commandOf('8.8.0') ?? commandOf('8.6.3');
const pairs = [
  ...(redis === undefined ? [] : [['Redis', 'Tessera', 'key by key', redis.command, undefined] as const]),
  ...(redisWithMigration === undefined ? [] : [['Redis', 'Redis', 'atomically', redisWithMigration, redisWithMigration] as const]),
  ...(valkey?.name.includes(' 9.') === true
    ? [['Valkey', 'Tessera', 'key by key', valkey.command, undefined] as const]
    : []),
];

test.runIf(pairs.length > 0).each(pairs)('slots move from %s to %s %s, and a backup has both', async (_from, _to, how, ...programs) => {
  const options = { config: { requirepass: 'secret', masterauth: 'secret' }, access: { login: { user: undefined, password: 'secret' } } };
  const [old, added] = await Promise.all(programs.map((program) => Node.start({ ...options, ...(program && { program }) }))) as [Node, Node];
  const run = (action: Parameters<typeof succeeds>[0], ...words: string[]): Promise<string> => succeeds(action, [old.name, ...words, '--pass', 'secret']);
  await form([old, added]);
  // Nearly all keys are in a few slots of the first node, so that few slots have to move.
  const keys = (await Promise.all(['b', 'c', 'f', 'g'].map((tag) => fill(old, `{${tag}}`, 250)))).flat();
  const [client, binary] = [clientOf(old), Buffer.from('{b}\u00FF', 'latin1')];
  await client.set(binary, 'binary');
  const writer = new Writer(old, '{g}written');
  expect(await run('rebalance', '--by', 'keys', '--threshold', '5')).toContain(how);
  expect(await added.call('DBSIZE')).toBeGreaterThanOrEqual(250);
  keys.push(...await writer.stop());
  expect(await missing(old, keys)).toEqual([]);

  const path = makeTempDir('backup');
  await run('backup', path);
  for (const node of [old, added]) await node.call('FLUSHALL');
  await run('restore', path);
  expect([await missing(old, keys), await client.get(binary)]).toEqual([[], 'binary']);
  client.disconnect();
  await Promise.all([old.end(), added.end()]);
});
