/** Who leads a group after members have died, and with which data. */
import { cpSync } from 'node:fs';
import { afterEach, expect, it } from 'vitest';
import type { Status } from '../../src/group/status.ts';
import { isLong, sized } from '../support/long-run.ts';
import { ReplyError } from '../support/resp-reply.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import {
  ask, claimPorts, detectsFailures, killMembers, nameOf, never, restart, settled, startMember, startMembers, viewOf,
} from './members.ts';

afterEach(killMembers);

const evidenceOf = async (member: Server) => (JSON.parse(await ask(member, 'GROUP', 'TELL') as string) as Status).evidence!;

/** Asks until the reply is no error, since a slow machine may cause an election at any time. */
async function served(servers: readonly Server[], ...words: string[]) {
  return (await until(`${words[0]} is served`, async () => {
    const reply = await ask((await settled(servers))[0]!, ...words).catch(() => new ReplyError('closed'));
    return !(reply instanceof ReplyError) && { reply };
  })).reply;
}

it('elects the replica with the help of a witness, and a paused primary answers nothing from its old data', async () => {
  const config = { ...detectsFailures, requirepass: 'secret', shards: sized('1', '2') };
  const [primary, replica, witness] = await startMembers(config, { witness: 'yes', shards: '1' });
  await served([primary, replica, witness], 'SET', 'a', 'old');
  const [first, second] = await settled([primary, replica, witness]) as [Server, Server];
  const stale = await connect(first);
  await stale.call('AUTH', 'secret');
  process.kill(first.pid, 'SIGSTOP');
  await served([second, witness], 'SET', 'a', 'new');
  const read = stale.call('GET', 'a').catch(() => 'closed');
  process.kill(first.pid, 'SIGCONT');
  expect(await read).not.toBe('old');
  expect(await served([first, second, witness], 'GET', 'a')).toBe('new');
  await Promise.all([first.kill(), witness.kill()]);
  const { trouble } = await until('the majority is gone', async () => viewOf(second).then((view) => view.state === 'no-majority' && view));
  expect(trouble).toMatch(/^MASTERDOWN The group has no majority: 1 of 3 members can vote/);
  expect((await ask(second, 'SENTINEL', 'CKQUORUM', 'mymaster') as ReplyError).text).toMatch(/^NOQUORUM 1 usable/);
  expect((await ask(second, 'GET', 'a') as ReplyError).text).toMatch(/^MASTERDOWN The group has no majority/);
});

it.runIf(isLong)('does not elect a primary again that has come back empty', async () => {
  const [primary, replica, third] = await startMembers(never);
  await ask(primary, 'SET', 'a', '1');
  await primary.kill();
  const again = await restart(primary, { dir: makeTempDir() });
  const [next] = await settled([again, replica, third]);
  expect(next).not.toBe(again);
  expect(await ask(next!, 'GET', 'a')).toBe('1');
});

it.runIf(isLong)('keeps all writes when all members die together under appendfsync always, and does not wait for all of them', async () => {
  const members = await startMembers({ appendonly: 'yes', appendfsync: 'always', ...detectsFailures });
  await served(members, 'SET', 'a', '1');
  const [, ...replicas] = await settled(members);
  await Promise.all(members.map((member) => member.kill()));
  const back = await Promise.all(replicas.map((member) => restart(member)));
  expect(await served(back, 'GET', 'a')).toBe('1');
});

it('does not elect the only member that was in sync on an older volume, if the witness knows that it had more', async () => {
  const members = await startMembers({ appendonly: 'yes', ...detectsFailures }, { witness: 'yes', shards: '1' });
  const [primary] = members;
  const { name } = (await viewOf(primary)).members.find(({ role }) => role === 'witness')!;
  const witness = members.find((member) => nameOf(member) === name)!;
  await members.find((member) => member !== primary && member !== witness)!.kill();
  await served([primary], 'SET', 'a', 'older');
  const volume = makeTempDir();
  cpSync(primary.dir, volume, { recursive: true });
  await served([primary], 'SET', 'a', 'newer');
  const { reach } = await evidenceOf(primary);
  await until('the witness knows what is synced', async () => ((await evidenceOf(witness)).floor?.offset ?? 0) >= reach!.offset);
  await primary.kill();
  const back = await restart(primary, { dir: volume });
  await until('it says that writes are gone', async () => (await viewOf(back)).trouble.includes(`Only ${nameOf(primary)} had all acknowledged writes`));
  expect((await viewOf(back)).state).toBe('electing');
});

it.runIf(isLong)('waits for the only member that was in sync, until an operator gives its writes up', async () => {
  const config = { ...detectsFailures, appendonly: 'yes' };
  const [primary, replica, witness] = await startMembers(config, { witness: 'yes', shards: '1' });
  await served([primary, replica, witness], 'SET', 'a', 'both');
  const [first, second] = await settled([primary, replica, witness]) as [Server, Server];
  await second.kill();
  await served([first, witness], 'SET', 'a', 'one');
  await first.kill();
  const back = await restart(second);
  await until('it says whom it waits for', async () => (await viewOf(back)).trouble.includes(`waits for ${nameOf(first)}, since no other member`));
  // Its files are gone, and the new ones must not count at its next start either.
  let empty = await restart(first, { dir: makeTempDir() });
  for (const isAgain of [true, false]) {
    await until('it says that the writes are gone', async () => (await viewOf(empty)).trouble.includes(`Only ${nameOf(first)} had all acknowledged writes`));
    if (isAgain) await empty.kill();
    if (isAgain) empty = await restart(empty);
  }
  await until('it is elected', async () => await ask(back, 'GROUP', 'FAILOVER', 'FORCE') === 'OK' || (await viewOf(back)).state === 'leading');
  expect(await served([back, empty, witness], 'GET', 'a')).toBe('both');
});

it.runIf(isLong)('keeps a key on all members if the primary changes while MIGRATE waits for its target', async () => {
  const ports = await claimPorts(2);
  const [target, ...members] = await Promise.all([startTessera({ shards: 1 }), ...ports.map((port) => startMember(port, ports, { 'group-timeout': '2000' }, { shards: 1 }))]);
  await served(members, 'SET', 'a', '1');
  const [primary, replica] = await settled(members) as [Server, Server];
  await ask(target, 'CLIENT', 'PAUSE', '600000', 'WRITE');
  const moved = ask(primary, 'MIGRATE', '127.0.0.1', String(target.address.port), 'a', '0', '600000').catch(() => 'closed');
  await until('the target has the command', async () => (await ask(target, 'CLIENT', 'LIST') as string).includes('cmd=restore'));
  await until('the replica leads', async () => await ask(primary, 'GROUP', 'FAILOVER') === 'OK' || (await viewOf(replica)).state === 'leading');
  await ask(target, 'CLIENT', 'UNPAUSE');
  expect(await moved).toBe('closed');
  for (const member of members) expect(await ask(member, 'INFO', 'keyspace')).toContain('db0:keys=1');
});

it.runIf(isLong)('waits at SIGTERM for a replica that is catching up, and hands over to it', async () => {
  const [primary, replica, witness] = await startMembers({ ...never, 'shutdown-timeout': '600' }, { witness: 'yes', shards: '1' });
  await replica.kill();
  // The replica is kept from its data until the primary has begun to stop.
  await ask(primary, 'SET', 'a', '1');
  await ask(primary, 'DEBUG', 'HOLD-SHARD', 0, 1);
  const back = await restart(replica);
  await until('the replica waits for its data', async () => String(await ask(primary, 'INFO', 'replication')).includes('slave0:'));
  process.kill(primary.pid, 'SIGTERM');
  await until('the primary waits', () => primary.log.includes('Waiting for a replica to be in sync'));
  await ask(primary, 'DEBUG', 'HOLD-SHARD', 0, 0);
  await primary.exited;
  expect(await served([back, witness], 'GET', 'a')).toBe('1');
});
