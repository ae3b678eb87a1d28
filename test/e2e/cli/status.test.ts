/** `tessera status` outside groups and clusters, whose tests use it too. */
import { expect, test } from 'vitest';
import { examine } from '../../../src/cli/doctor/examine.ts';
import { ask, nameOf } from '../../group/members.ts';
import { runProgram } from '../../support/cluster-command.ts';
import { redisVersion } from '../../support/redis-binary.ts';
import { startRedis, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

test('status tells a server from its replica, and doctor mentions their failover', async () => {
  const primary = await (redisVersion() === undefined ? startTessera : startRedis)({ config: { 'repl-diskless-sync-delay': '0' } });
  const replica = await startTessera({ shards: 1 });
  const name = nameOf(replica);
  const isLinked = async () => String(await ask(replica, 'INFO')).includes('master_link_status:up');
  await ask(replica, 'REPLICAOF', '127.0.0.1', primary.address.port);
  await until('the replica follows', isLinked);
  expect(await runProgram(['status', `redis://${nameOf(primary)}/2`]))
    .toMatchObject({ code: 0, output: expect.stringMatching(`^● Server ok · 1 replica\n[^]*${name} +replica`) });

  await primary.kill();
  await until('the link is down', async () => !await isLinked());
  const { code, output } = await runProgram(['status', name, '--json']);
  expect([code, JSON.parse(output)]).toMatchObject([1, { kind: 'replica', primary: nameOf(primary), problems: { length: 1 } }]);

  // Other tests may well starve the server.
  const notes = async () => (await examine({ name, address: replica.address, access: {} }, 0)).notes
    .filter((note) => !note.includes('too little CPU time'));
  expect(await notes()).toEqual([]);
  await ask(replica, 'REPLICAOF', 'NO', 'ONE');
  expect(await notes()).toEqual([expect.stringMatching(`failover \\d+ seconds? ago, in which ${name} became`)]);
});

test.each([[[]], [['--tls']]])('a URL behind %j is refused without its password', async (words) => {
  expect(await runProgram([...words, 'redis://:secret@127.0.0.1:1'])).toEqual({ code: 2, output: '', errors: expect.not.stringContaining('secret') });
});
