/** `tessera import`, `compare` and `check` between a Tessera and another, or whichever redis-server is installed. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { Random } from '../../src/base/random.ts';
import { runProgram } from '../support/cluster-command.ts';
import { commandsOf, samples } from '../families/samples.ts';
import { isLong, longOnly } from '../support/long-run.ts';
import { hasRedis } from '../support/redis-binary.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { borrowTessera } from '../support/server-pool.ts';
import { connect, startRedis, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { coreKeys, expectEqual, farMs, Following, hostedUrlOf, hostedUser, run, times, urlOf } from './support.ts';

const config = { 'repl-diskless-sync-delay': '0' };
const library = '#!lua name=moved\nredis.register_function("one", function() return 1 end)';

let target: Server;
let to: RespClient;

beforeAll(async () => {
  target = await borrowTessera({ shards: 3 });
  to = await connect(target);
});

afterAll(() => target.stop());

/** Commands that depend on what came before, so that one which is lost or repeated shows. */
function changes(random: Random, count: number): string[] {
  return times(count, (i) => {
    const [a, b] = [random.below(8), random.below(8)];
    const all = [
      `INCR count:${a}`, `APPEND text:${a} ${i}`, `RPUSH queue:${a} ${i}`, `RPOPLPUSH queue:${a} queue:${b}`, `HINCRBY table:${a} f${b} 1`, `SADD bag:${a} ${i}`, `SPOP bag:${a}`,
      `ZINCRBY rank:${a} 0.1 m${b}`, `ZUNIONSTORE rank:${a} 2 zset rank:${b}`, `EXPIRE table:${a} 5000`, `PERSIST table:${b}`, `DEL text:${a} count:${b}`, `MSET a:${a} ${i} b:${b} ${i}`,
      `SETEX session:${a} 5000 ${i}`, `XADD stream * n ${i}`, 'XREADGROUP GROUP workers w COUNT 1 STREAMS stream >', `COPY queue:${a} copy:${b} REPLACE`, `MOVE a:${a} 5`,
    ];
    return all[random.below(all.length)]!;
  });
}

describe.each(hasRedis() ? ['redis', ...longOnly('tessera')] : ['tessera'])('from %s', (kind) => {
  let source: Server;
  let from: RespClient;

  beforeAll(async () => {
    source = await (kind === 'redis' ? startRedis({ config }) : startTessera({ shards: 2, config }));
    from = await connect(source);
    await run(from, [hostedUser]);
  });

  afterAll(() => source.stop());

  beforeEach(async () => {
    await run(to, ['SELECT 1', 'FLUSHALL', 'FUNCTION FLUSH']);
    await run(from, ['FLUSHALL', ['FUNCTION', 'LOAD', 'REPLACE', library], ...coreKeys()]);
  });

  test.each(['PSYNC', 'SCAN and CLIENT TRACKING', ...longOnly('SCAN and keyspace events')])('an import by %s follows changes over broken links', async (way) => {
    const classes = way.endsWith('events') ? 'AE' : '';
    const words = way === 'PSYNC' ? [urlOf(source)] : classes ? [urlOf(source), '--scan'] : [hostedUrlOf(source)];
    await from.call('CONFIG', 'SET', 'notify-keyspace-events', classes);
    const following = new Following([...words, urlOf(target), '--db', '0:1']);
    const random = new Random(5);
    await until('the import has caught up', async () => {
      await run(from, changes(random, 20));
      return following.output.includes('Caught up');
    });
    expect(following.output).toContain(`by ${way}.`);
    for (const [client, type] of [[to, 'normal'], [from, 'replica'], [from, 'normal'], [to, 'normal'], [from, 'pubsub']] as const) {
      await run(from, changes(random, 500));
      await run(client, [`CLIENT KILL TYPE ${type}`]);
    }
    if (way !== 'PSYNC') await following.says(/Copying everything again[^]*Copied/);
    await run(from, [...changes(random, 100), 'XACK read-stream workers 1-0', ['FUNCTION', 'LOAD', 'REPLACE', library.replace('return 1', 'return 2')]]);
    await following.end();
    expect(following.output.includes('everything again')).toBe(way !== 'PSYNC');
    await expectEqual(hostedUrlOf(source, '/0'), urlOf(target, '/1'));
    expect(await to.call('FCALL', 'one', 0)).toBe(2);
    expect(await from.call('CONFIG', 'GET', 'notify-keyspace-events')).toEqual(['notify-keyspace-events', classes]);
    await from.call('CONFIG', 'SET', 'notify-keyspace-events', '');
  });

  test.runIf(isLong && kind === 'tessera')('reading keys for a move does not count as using them', async () => {
    await run(from, ['FLUSHALL', ['RESTORE', 'idle', 0, (await from.callRaw('DUMP', 'empty')).subarray('$12\r\n'.length, -2), 'IDLETIME', 5000]]);
    expect(await runProgram(['import', urlOf(source), urlOf(target), '--scan'])).toMatchObject({ code: 0 });
    await expectEqual(urlOf(source), urlOf(target));
    expect(await from.call('OBJECT', 'IDLETIME', 'idle')).toBeGreaterThan(4000);
  });

  test('compare names each difference that is planted in a copy', async () => {
    expect(await runProgram(['import', urlOf(source, '/0'), urlOf(target, '/1')])).toMatchObject({ code: 0 });
    const planted = {
      missing: ['DEL plain:1', 'DEL counted'],
      extra: ['SET extra:1 v', 'SADD extra:2 v'],
      type: ['SUNIONSTORE plain:2 set'],
      expiry: ['EXPIRE plain:3 5000', 'PERSIST timed:1', 'EXPIRE timed:2 5000'],
      value: [
        'APPEND plain:4 0', 'APPEND empty x', 'LSET list 1 x', 'LSET long-list 1100 x', 'SADD set 4', 'SMOVE long-set extra:2 member7', 'HSET hash a 2',
        `HPEXPIREAT long-hash ${farMs} FIELDS 1 member1000`, 'ZADD zset 0.10000001 a', 'ZINCRBY long-zset 0.001 member900', 'XDEL stream 3-0', 'XACK read-stream workers 1-0',
      ],
    };
    await run(to, [...Object.values(planted).flat(), 'SADD long-set other', ['SET', '\u001B[2J', 'v'], 'SADD extra:2 w']);
    const { code, output } = await runProgram(['compare', urlOf(source, '/0'), urlOf(target, '/1'), '--json']);
    const found = (JSON.parse(output) as { differences: { kind: string; key: string }[] }).differences.map((difference) => `${difference.kind} ${difference.key}`);
    const expected = Object.entries(planted).flatMap(([name, lines]) => lines.map((line) => `${name} "${line.split(' ')[1]}"`));
    expect([code, found.toSorted()]).toEqual([1, [...expected, 'extra "\\x1b[2J"'].toSorted()]);
  });

  test.runIf(isLong)('a target with keys is refused, unless they are to be kept or removed', async () => {
    await run(to, ['SET other v']);
    const words = ['import', urlOf(source), urlOf(target), '--db', '0:1'];
    expect(await runProgram(words)).toMatchObject({ code: 1, errors: expect.stringContaining('has 1 key: choose another') });
    for (const [option, kept] of [['--merge', 1], ['--flush', 0]] as const) {
      expect(await runProgram([...words, option])).toMatchObject({ code: 0 });
      expect([await to.call('EXISTS', 'other'), await to.call('DBSIZE')]).toEqual([kept, Number(await from.call('DBSIZE')) + kept]);
    }
  });

  test.each([
    ['-psync -dump', '', [], "'dump'"],
    ...longOnly<[string, string, string[], string]>(
      ['-psync -scan', '', [], "'scan'"], ['-dump', '', ['--follow'], "'dump'"], ['-psync -@pubsub', '', ['--follow'], 'allows neither'], ['', '-restore', [], "'restore'"],
    ),
  ])('a start that fails removes nothing: %j in the source, %j in the target, with %j', async (inSource, inTarget, options, reason) => {
    await run(from, [`ACL SETUSER barred reset on >word ~* &* +@all ${inSource}`.trim()]);
    await run(to, [`ACL SETUSER barred reset on >word ~* &* +@all ${inTarget}`.trim(), 'SET other v', ['FUNCTION', 'LOAD', library.replace('return 1', 'return 7')]]);
    const outcome = await runProgram(['import', urlOf(source, '/0', 'barred:word@'), urlOf(target, '/1', 'barred:word@'), '--flush', ...options]);
    expect([outcome, await to.call('KEYS', '*'), await to.call('FCALL', 'one', 0)]).toMatchObject([{ code: 1, errors: expect.stringContaining(reason) }, ['other'], 7]);
  });

  test('check does without CONFIG, changes nothing, and expects about the memory that the keys take', async () => {
    const digest = await from.call('DEBUG', 'DIGEST');
    const { code, output } = await runProgram(['check', hostedUrlOf(source), '--db', '0:1']);
    expect([code, output, await from.call('DEBUG', 'DIGEST')]).toEqual([0, expect.stringMatching(/CONFIG is barred[^]*database-maxmemory 1 0 noeviction/), digest]);
    await to.call('CONFIG', 'SET', 'value-compression', 'no');
    await run(to, coreKeys());
    const usedKib = async (): Promise<number> =>
      Number(/database_1:used_bytes=(\d+)/.exec(String(await to.call('INFO', 'databases')))![1]) / 1024;
    expect(Number(/Without compression about ([\d.]+)K/.exec(output)![1]) / (await usedKib())).toBeCloseTo(1, 1);
    await to.call('CONFIG', 'SET', 'value-compression', 'yes', 'value-compression-idle', 0);
    const expectedKib = Number(/About ([\d.]+)K/.exec(output)![1]);
    await until('the keys are as small as expected', async () => (await usedKib()) < 1.15 * expectedKib);
    await to.call('CONFIG', 'SET', 'value-compression-idle', 300);
  });

  test.runIf(isLong).each([[[]], [['--scan']]])('long values pass in pieces, with %j', async (options) => {
    await run(from, [['SET', 'long', randomBytes(9e6), 'PX', 1e7], ['RPUSH', 'long-element', randomBytes(5e6)]]);
    const following = new Following([urlOf(source), urlOf(target), ...options]);
    await following.says(/clients can switch/);
    await run(from, [['SET', 'later', randomBytes(5e6)]]);
    await following.end();
    await expectEqual(urlOf(source), urlOf(target));
    await run(to, ['SELECT 0', 'SETRANGE long 8000000 other']);
    expect(await runProgram(['compare', urlOf(source), urlOf(target)])).toMatchObject({ code: 1, output: expect.stringContaining('"long"') });
  });

  test.runIf(isLong)('a key whose life is extended outlives a slow import', async () => {
    await run(from, ['HSET sliding a 1', 'PEXPIRE sliding 2500']);
    const following = new Following([urlOf(source), urlOf(target), '--rate', '100']);
    await until('the snapshot has been taken', async () => {
      await run(from, ['PEXPIRE sliding 2500']);
      return String(await to.call('INFO', 'keyspace')).includes('db0:');
    });
    await run(from, ['HSET sliding b 2', 'PEXPIRE sliding 1000000']);
    await following.says(/keys, .* left[^]*clients can switch/);
    await expectEqual(urlOf(source), urlOf(target));
    expect(await to.pipeline([['SELECT', 0], ['HLEN', 'sliding']])).toEqual(['OK', 2]);
    await following.end();
  });

  test.each([[[]], [['--merge']]])('a flush of the source spares writes after the switch, with %j', async (options) => {
    const following = new Following([urlOf(source), urlOf(target), '--db', '0:1', ...options]);
    await following.says(/clients can switch/);
    await run(to, ['SET order new']);
    const count = await to.call('DBSIZE');
    await run(from, ['FLUSHDB', 'SET order old']);
    await following.says(
      options.length === 0 ? /a client has written/ : /FLUSHDB. Clients may have switched, so the target is left/,
    );
    expect((await following.interrupt()).code).toBe(1);
    expect([await to.call('GET', 'order'), await to.call('DBSIZE')]).toEqual(['new', count]);
  });

  test.runIf(isLong && kind === 'tessera').each([[[]], [['--scan']]])('values of all families and indexes arrive, with %j', async (options) => {
    const types = Object.keys(samples);
    await run(from, [...commandsOf(types, 'make'), 'FT.CREATE words PREFIX 1 hash SCHEMA a AS first TEXT NOSTEM SORTABLE b NUMERIC SORTABLE v VECTOR HNSW 6 TYPE FLOAT32 DIM 4 DISTANCE_METRIC L2']);
    const following = new Following([urlOf(source), urlOf(target), ...options]);
    await following.says(/clients can switch/);
    await run(from, [...commandsOf(types, 'make', 'later-'), 'FT.CREATE later SCHEMA a TAG']);
    await following.end();
    await expectEqual(urlOf(source), urlOf(target));
    await run(to, ['SELECT 0', ...commandsOf(types, 'change')]);
    expect([await to.call('FT._LIST'), await to.call('FT.SEARCH', 'words', '@b:[2 2]', 'NOCONTENT')]).toEqual([expect.arrayContaining(['words', 'later']), [1, 'hash']]);
    expect((await runProgram(['check', urlOf(source)])).output).not.toContain('Missing');
    expect(JSON.parse((await runProgram(['compare', urlOf(source), urlOf(target), '--json'])).output)).toMatchObject({ counts: { value: types.length } });
  });
});

test("an import by SCAN brings BLESS's marks", async () => {
  const source = await borrowTessera();
  await run(await connect(source), ['MSET marked 1 plain 2', 'BLESS SET marked NO-EVICT']);
  await run(to, ['SELECT 0', 'FLUSHALL']);
  expect(await runProgram(['import', urlOf(source), urlOf(target), '--scan'])).toMatchObject({ code: 0 });
  expect(await to.call('BLESS', 'SCAN', 0, 'NO-EVICT', 'COUNT', 100_000)).toEqual(['0', ['marked']]);
  await source.stop();
});

describe.runIf(isLong)('what must not pass as a success', () => {
  let source: Server;

  beforeEach(async () => {
    source = await startTessera({ shards: 1, config: { ...config, save: '' } });
    await run(await connect(source), times(300, (i) => ['SET', `key:${i}`, 'x'.repeat(1000)]));
    await to.call('CONFIG', 'SET', 'value-compression', 'no');
    await run(to, ['SELECT 0', 'FLUSHALL', ['CONFIG', 'SET', 'database-maxmemory', '2 100kb allkeys-lru']]);
    return () => source.stop();
  });

  test('a source that restarts empty and is written to does not empty the copy', async () => {
    const following = new Following([urlOf(source), urlOf(target)]);
    await following.says(/clients can switch/);
    await source.kill();
    source = await startTessera({ shards: 1, port: source.address.port, config });
    await run(await connect(source), ['SET one v']);
    expect([await following.outcome, await to.call('DBSIZE')]).toMatchObject([{ code: 1, errors: expect.stringContaining('left as it is') }, 300]);
  });

  test('keys that the target has evicted or lost are told of', async () => {
    const { output } = await runProgram(['import', urlOf(source, '/0'), urlOf(target, '/2'), '--follow', '--until-quiet', '2', '--allow-eviction']);
    expect(output).toMatch(/evicts keys[^]*clients can switch[^]*All changes so far were copied\. The target has evicted \d+ keys/);
    const following = new Following([urlOf(source), urlOf(target), '--until-quiet', '4']);
    await following.says(/Copied/);
    await run(to, ['CLIENT IMPORT-GUARD ON', 'DEL key:1', 'RESET']);
    expect(await following.outcome).toMatchObject({ code: 1, errors: expect.stringContaining('lacks 1 key') });
  });

  test('a snapshot that cannot be stored removes nothing', async () => {
    await run(to, ['SET other v']);
    vi.stubEnv('TMPDIR', join(source.dir, 'missing'));
    const outcome = await runProgram(['import', urlOf(source), urlOf(target), '--flush']).finally(() => vi.unstubAllEnvs());
    expect([outcome, await to.call('KEYS', '*')]).toMatchObject([{ code: 1, errors: expect.stringContaining('cannot write a file') }, ['other']]);
  });

  test('typing errors are noticed', async () => {
    expect(await runProgram(['import', urlOf(source, '/99'), urlOf(target, '/9')])).toMatchObject({ code: 1, errors: expect.stringContaining('has no database 99') });
    expect(await runProgram(['compare', urlOf(source), urlOf(source)])).toMatchObject({ code: 3, errors: expect.stringContaining('are the same') });
    expect((await runProgram(['check', urlOf(source), '--db', '0:99'])).output).toContain('databases 100');
  });
});
