/** Without --merge, an import never replaces or deletes what a client has written to its target. */
import { afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { MixedCluster } from '../cluster/mixed-cluster.ts';
import { join, openSlot, plainClient, say, startMember } from '../forward/support.ts';
import { ask, detectsFailures, killMembers, nameOf, settled, startMembers } from '../group/members.ts';
import { runProgram } from '../support/cluster-command.ts';
import { isLong } from '../support/long-run.ts';
import type { RespClient } from '../support/resp-client.ts';
import { ReplyError } from '../support/resp-reply.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { Following, run, times, urlOf } from './support.ts';

let source: Server, target: Server, from: RespClient, to: RespClient;

beforeAll(async () => {
  const config = { 'repl-diskless-sync-delay': '0', save: '' };
  source = await startTessera({ shards: 1, config });
  target = await startTessera({ shards: 2, config: { ...config, 'io-threads': '2' } });
  [from, to] = [await connect(source), await connect(target)];
});
beforeEach(async () => {
  await run(from, ['FLUSHALL']);
  await run(to, ['SELECT 0', 'FLUSHALL']);
});

const stopped = { code: 1, errors: expect.stringContaining('a client has written to database 0') };

async function inSync(server: Server, ...options: string[]): Promise<Following> {
  const following = new Following([urlOf(source), urlOf(server), ...options]);
  onTestFinished(async () => void (await following.interrupt()));
  await following.says(/clients can switch/);
  return following;
}

test.each([
  ['SET', 'SET key old', []],
  ['DEL', 'DEL key', []],
  ['RESTORE', 'SET key old', ['--scan']],
])("an import's %s that is on its way spares a client's write", async (_, line, options) => {
  await run(from, ['SET key first']);
  const following = await inSync(target, ...options);
  await run(to, ['CLIENT PAUSE 60000 WRITE']);
  await run(from, [line]);
  await until('the import waits', async () => String(await to.call('INFO', 'clients')).includes('blocked_clients:1'));
  // The paused client goes on after this one's pipeline.
  await run(to, ['CLIENT UNPAUSE', 'SET key mine']);
  expect(await following.outcome).toMatchObject(stopped);
  expect(await to.call('GET', 'key')).toBe('mine');
});

describe('the guard of a database', () => {
  const refused = ['IMPORTGUARD a client has written to database 1', false];
  let importer: RespClient;

  beforeAll(async () => {
    importer = await connect(target);
    await run(importer, ['CLIENT IMPORT-GUARD ON', 'SELECT 1']);
  });
  beforeEach(async () => {
    await run(to, ['SET elsewhere 1']);
    await run(importer, ['CLIENT IMPORT-GUARD ARM 1', 'MSET a 1 b 1 c 1']);
  });

  /** Resolves with the different replies to some writes of the import, and with whether they have changed data. */
  async function tryWrites(): Promise<unknown[]> {
    const lines = [
      'SET a 2',
      'SET b 2',
      'MSET a 2 b 2 c 2',
      'DEL a b c',
      'FLUSHDB ASYNC',
      'CLIENT IMPORT-GUARD CHECK 1',
    ];
    const digest = await to.call('DEBUG', 'DIGEST');
    const replies = await importer.pipeline(lines.map((line) => line.split(' ')));
    const texts = new Set(replies.map((reply) => (reply instanceof ReplyError ? reply.text : reply)));
    return [...texts, digest !== (await to.call('DEBUG', 'DIGEST'))];
  }

  test.each([
    'SELECT 1; MSET a 3 b 3',
    'SELECT 1; CLIENT NO-TOUCH ON; DEL a; CLIENT NO-TOUCH OFF',
    'SELECT 1; FLUSHDB',
    'MULTI; SELECT 1; INCR b; EXEC',
    "EVAL redis.call('select',1)redis.call('incr','c') 0",
    'MOVE elsewhere 1',
    'COPY elsewhere a DB 1 REPLACE',
    'SWAPDB 2 1',
    'FLUSHALL',
  ])('refuses all writes of the import after %s', async (lines) => {
    await run(to, lines.split('; '));
    expect(await tryWrites()).toEqual(refused);
  });

  test("takes a flush for the import's own, also where its door hands that to the main thread", async () => {
    for (let i = 0; i < 4; i++) {
      const link = await connect(target);
      await run(link, ['CLIENT IMPORT-GUARD ON', 'SELECT 1', 'FLUSHDB ASYNC', 'CLIENT IMPORT-GUARD CHECK 1']);
    }
    expect(await importer.call('SET', 'a', 2)).toBe('OK');
  });

  test('notices a waiting client that takes what the import pushes', async () => {
    await run(to, ['SELECT 1']);
    const popped = to.call('BLPOP', 'jobs', 0);
    await until('it waits', async () => String(await importer.call('INFO', 'clients')).includes('blocked_clients:1'));
    await run(importer, ['RPUSH jobs 1']);
    expect(await popped).toEqual(['jobs', '1']);
    expect(await tryWrites()).toEqual(refused);
  });

  test('lets the import go on after reads, and after writes that change none of its keys', async () => {
    const library = '#!lua name=one\nredis.register_function("one", function() return 1 end)';
    await run(to, ['COPY elsewhere 1', 'SELECT 1', 'GET a', 'DEL absent', 'SET a 3 NX', 'CONFIG RESETSTAT']);
    await run(to, [['FUNCTION', 'LOAD', 'REPLACE', library]]);
    expect(await tryWrites()).toEqual(['OK', 3, true]);
  });
});

test('an import that may not use the guard writes nothing', async () => {
  await run(from, ['SET key old']);
  await run(to, ['ACL SETUSER narrow on >word ~* +@all -client']);
  const words = ['import', urlOf(source), urlOf(target, '', 'narrow:word@')];
  expect(await runProgram(words)).toMatchObject({ code: 1, errors: expect.stringContaining('client|import-guard') });
  expect(await to.call('DBSIZE')).toBe(0);
  await run(to, ['ACL SETUSER narrow +client|import-guard']);
  expect(await runProgram(words)).toMatchObject({ code: 0 });
});

/** Runs `work` while the import stands still, so that it cannot notice anything meanwhile. */
async function unnoticed(following: Following, work: () => Promise<unknown>): Promise<void> {
  following.signal('SIGSTOP');
  try {
    await work();
    await run(from, ['SET key old']);
  } finally {
    following.signal('SIGCONT');
  }
}

async function handTo(members: readonly Server[], next: number): Promise<void> {
  const [primary] = await settled(members);
  expect(await ask(primary!, 'GROUP', 'FAILOVER', nameOf(members[next]!))).toBe('OK');
  await settled(members);
}

describe.runIf(isLong)('over several servers', () => {
  afterEach(killMembers);

  test('a write before a planned failover of a group stays', async () => {
    const members = await startMembers({});
    const following = await inSync(members[1]);
    await unnoticed(following, async () => {
      await ask(members[2], 'SET', 'key', 'mine');
      await ask(members[0], 'GROUP', 'FAILOVER');
    });
    expect(await following.outcome).toMatchObject(stopped);
    expect(await ask(members[1], 'GET', 'key')).toBe('mine');
  });

  test('so does one to a member that has led in between', async () => {
    const members = await startMembers({});
    const following = await inSync(members[0], '--scan');
    await unnoticed(following, async () => {
      await handTo(members, 1);
      await ask(members[1], 'SET', 'key', 'mine');
      await handTo(members, 0);
    });
    expect(await following.outcome).toMatchObject({ code: 1, errors: expect.stringContaining('nobody knows') });
    expect(await ask(members[0], 'GET', 'key')).toBe('mine');
  });

  test('an import follows one planned failover after the other', async () => {
    const members = await startMembers({});
    const following = await inSync(members[0], '--scan');
    for (const [round, next] of [1, 0].entries()) {
      await handTo(members, next);
      await run(from, [`SET key ${round}`]);
      await until('the write is copied', async () => (await ask(members[next]!, 'GET', 'key')) === String(round));
    }
    await following.end();
    expect(following.output).not.toContain('everything again');
  });

  test('a write before the loss of the primary stays', async () => {
    const [primary, ...others] = await startMembers(detectsFailures);
    const following = await inSync(others[0]);
    await unnoticed(following, async () => {
      await ask(primary, 'SET', 'key', 'mine');
      await primary.kill();
      await settled(others);
    });
    expect(await following.outcome).toMatchObject({ code: 1, errors: expect.stringContaining('lost its primary') });
    expect(await ask(others[0], 'GET', 'key')).toBe('mine');
  });

  test('a write to one node of a cluster stays', async () => {
    const cluster = await MixedCluster.start(['tessera', 'tessera', 'tessera']);
    onTestFinished(() => cluster.stop());
    await cluster.create();
    await run(
      from,
      times(20, (i) => `SET other:${i} 1`),
    );
    const following = await inSync(cluster.members[0]!.server);
    const onAll = (...words: string[]) => Promise.all(cluster.members.map(({ client }) => client.pipeline([words])));
    await unnoticed(following, () => onAll('SET', 'key', 'mine'));
    expect(await following.outcome).toMatchObject(stopped);
    expect(await onAll('GET', 'key')).toContainEqual(['mine']);
  });

  test("a node that gets a slot refuses the import's writes", async () => {
    const [former, next] = [await startMember(), await startMember()];
    onTestFinished(async () => void (await Promise.all([former.server.kill(), next.server.kill()])));
    await join([former, next]);
    const importer = await plainClient(next);
    await run(importer, ['CLIENT IMPORT-GUARD ON', 'CLIENT IMPORT-GUARD ARM 0', 'SET a old']);
    await openSlot('b', former, next);
    const [, reply] = await say(importer, 'ASKING', 'SET b old');
    expect(reply).toMatch(/^-IMPORTGUARD this server has not seen all writes/);
  });
});
