/** What the commands that operate a cluster refuse, what they keep, and how they go on after an interruption. The tests share two nodes. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { slotOfKey } from '../../src/base/slot-of-key.ts';
import { parseAddress } from '../../src/cli/arguments.ts';
import { Restorer } from '../../src/cli/move/restorer.ts';
import { countSlots } from '../../src/cli/slot-ranges.ts';
import { runProgram, tessera } from '../support/cluster-command.ts';
import { commandsOf, samples } from '../families/samples.ts';
import { library } from '../formats/dataset.ts';
import { claimPort } from '../support/free-port.ts';
import { isLong } from '../support/long-run.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { clientOf, fill, form, missing, Node, operate, refusal, succeeds } from './support.ts';

const launcher = new URL('../../src/launch.sh', import.meta.url).pathname;
let a: Node, b: Node, spare: Node;

beforeAll(async () => {
  [a, b, spare] = await Promise.all([Node.start(), Node.start(), Node.start()]);
  await form([a, b]);
});
beforeEach(async () => await flush());

async function flush(): Promise<void> {
  for (const node of [a, b]) await Promise.all([node.call('FLUSHALL'), node.call('FUNCTION', 'FLUSH')]);
}

async function ownerOf(key: string): Promise<Node> {
  const slot = slotOfKey(key);
  return (await a.line()).slots.some(({ start, end }) => start <= slot && slot <= end) ? a : b;
}

async function isIdle(node: Node): Promise<boolean> {
  return /active_tasks:0\s+\w+trim_running:0/.test(String(await node.call('CLUSTER', 'INFO')));
}

/** Returns hash tags of slots that the node has. */
async function tagsOn(node: Node, count: number): Promise<string[]> {
  const tags: string[] = [];
  for (let at = 0; tags.length < count; at++) if (await ownerOf(`{${at}}`) === node) tags.push(`{${at}}`);
  return tags;
}

describe('tessera backup', () => {
  test.runIf(isLong)('warns of a node that has a part of the keys, also a user who may only fetch snapshots', async () => {
    const path = join(makeTempDir('backup'), 'dump.rdb');
    await a.call('ACL', 'SETUSER', 'saver', 'on', '>secret', '+sync', '+replconf');
    const asSaver = ['--user', 'saver', '--pass', 'secret'];
    expect(await runProgram(['backup', a.name, path])).toMatchObject({ code: 0, errors: expect.stringContaining('has 8192 of the 16384 slots') });
    expect(await runProgram(['backup', a.name, path, ...asSaver])).toMatchObject({ code: 0, errors: expect.stringContaining('"tessera cluster backup') });
    expect(existsSync(path)).toBe(true);
    expect(await runProgram(['backup', a.name, path, '--node-only', ...asSaver]))
      .toMatchObject({ code: 0, errors: 'WARNING: the backup has no users and settings, since the user saver lacks +acl|list.\n' });
  });

  test('writes the snapshot to standard output for -, and fails if that takes none', async () => {
    const [node, dir] = [await ownerOf('order'), makeTempDir('backup')];
    await node.call('SET', 'order', 'paid');
    const backUp = (output: string) => spawnSync('sh', ['-c', `sh "$0" backup ${node.name} - ${output}`, launcher], { cwd: dir, encoding: 'utf8' });
    expect(backUp('| cat > piped.rdb')).toMatchObject({ status: 0, stderr: expect.stringContaining('WARNING') });
    expect(readdirSync(dir)).toEqual(['piped.rdb']);
    await flush();
    expect(await succeeds('restore', [a.name, join(dir, 'piped.rdb')])).toContain('Restored 1 key.');
    // This output is open for reading only.
    expect(backUp('1< piped.rdb')).toMatchObject({ status: 1, stderr: expect.stringContaining('cannot write the output') });
  });

  test('is restored from standard input and gzipped, unless it is cut off', async () => {
    const [node, dir] = [await ownerOf('order'), makeTempDir('backup')];
    await node.call('SET', 'order', 'paid');
    await succeeds('backup', [a.name, dir]);
    const input = gzipSync(readdirSync(dir).map((name) => readFileSync(join(dir, name))).find((bytes) => bytes.includes('paid'))!);
    execFileSync('gzip', ['-r', dir]);
    await flush();
    expect(await succeeds('restore', [a.name, dir])).toContain('Restored 1 key.');
    await flush();
    writeFileSync(join(dir, 'cut'), input.subarray(0, -4));
    expect(await refusal('restore', [a.name, join(dir, 'cut')])).toContain('gzip data is damaged');
    expect(execFileSync('sh', [launcher, 'cluster', 'restore', a.name, '-'], { input, encoding: 'utf8' })).toContain('Restored 1 key.');
    expect(await node.call('GET', 'order')).toBe('paid');
  });

  test('a restore follows redirects', async () => {
    const owner = await ownerOf('order');
    const route = { address: parseAddress((owner === a ? b : a).name), access: {}, slots: [] };
    const payload = await clientOf(a).set('order', 'paid').then(() => clientOf(a).dumpBuffer('order'));
    const key = { db: 0, key: Buffer.from('order'), payload, expiresAt: 0n, isBlessed: false, idleSeconds: undefined, frequency: undefined };
    const target = { ...route, name: 'the cluster', routes: [route], replaces: false, signal: new AbortController().signal, note: () => undefined };
    expect(await Restorer.run(target, async (restorer) => await restorer.add(key))).toMatchObject({ restored: 0, kept: 1 });
    await flush();
    await Restorer.run(target, async (restorer) => await restorer.add(key));
    expect(await owner.call('GET', 'order')).toBe('paid');
    expect(await (owner === a ? b : a).call('INFO', 'errorstats')).toContain('MOVED');
  });

  test('does not replace a named pipe with a file', async () => {
    const path = join(makeTempDir('backup'), 'pipe');
    execFileSync('mkfifo', [path]);
    expect(await runProgram(['backup', a.name, path])).toMatchObject({ code: 1, errors: expect.stringContaining('it is no regular file') });
    expect(statSync(path).isFIFO()).toBe(true);
  });

  test('says that nobody listens', async () => {
    const words = ['backup', `127.0.0.1:${await claimPort()}`, join(makeTempDir('backup'), 'dump.rdb'), '--node-only'];
    expect(await runProgram(words)).toEqual({ code: 1, output: '', errors: 'tessera backup: Connection refused\n' });
  });
});

describe('backup and restore', () => {
  test('keep binary keys, expiry, marks and functions', async () => {
    const [client, path] = [clientOf(a), makeTempDir('backup')];
    const binary = Buffer.of(0xff, 0xfe, 0, 13, 10);
    await Promise.all([client.set(binary, binary), client.set('later', '1', 'PXAT', 4_000_000_000_000), client.rpush('list', 1, 2), client.xadd('stream', '1-1', 'a', 'b')]);
    // Clients disagree about the slot of this key.
    await (await ownerOf('{}a}')).call('SET', '{}a}', 'odd');
    await (await ownerOf('list')).call('BLESS', 'SET', 'list', 'NO-EVICT');
    await a.call('FUNCTION', 'LOAD', library);
    const digests = async (): Promise<unknown> => await Promise.all([a, b].map((node) => node.call('DEBUG', 'DIGEST')));
    const [before, mark] = [await digests(), await (await ownerOf('list')).call('BLESS', 'GET', 'list')];
    expect(await succeeds('backup', [a.name, path])).toContain('Saved 5 keys');
    await flush();
    expect(await succeeds('restore', [b.name, path])).toContain('Restored 5 keys.');
    expect(await digests()).toEqual(before);
    expect(await client.pexpiretime('later')).toBe(4_000_000_000_000);
    expect(await (await ownerOf('list')).call('BLESS', 'GET', 'list')).toEqual(mark);
    expect(await b.call('FCALL', 'answer', '0')).toBe(42);
  });

  test('keep a value of every type of the families, and the rules between time series', async () => {
    const [path, node, types] = [makeTempDir('backup'), await ownerOf('{t}'), Object.keys(samples)];
    const rule = [['TS.CREATE', '{t}raw'], ['TS.CREATE', '{t}sums'], ['TS.CREATERULE', '{t}raw', '{t}sums', 'AGGREGATION', 'sum', '10'], ['TS.ADD', '{t}raw', '1', '5']];
    for (const words of [...commandsOf(types, 'make', '{t}'), ...rule]) await node.call(...words);
    const answers = async (): Promise<unknown> => await Promise.all(commandsOf(types, 'ask', '{t}').map((words) => node.call(...words)));
    const before = await answers();
    await succeeds('backup', [a.name, path]);
    await flush();
    await succeeds('restore', [a.name, path]);
    expect(await answers()).toEqual(before);
    await node.call('TS.ADD', '{t}raw', '11', '1');
    expect(await node.call('TS.GET', '{t}sums')).toEqual([0, '5']);
  });

  test.runIf(isLong)('keep search indexes with their aliases, and those of the cluster unless told to replace them', async () => {
    const [client, path] = [clientOf(a), makeTempDir('backup')];
    await a.call('FT.CREATE', 'blå', 'PREFIX', '1', 'p:', 'SCHEMA', 'colour', 'TAG');
    await a.call('FT.ALIASADD', 'goods', 'blå');
    for (let at = 0; at < 6; at++) await client.hset(`p:${at}`, 'colour', 'red');
    const countsOf = async (index: string, query: string): Promise<unknown> => await Promise.all([a, b].map((node) => node.call('FT.SEARCH', index, query, 'LIMIT', '0', '0')));
    await succeeds('backup', [a.name, path]);
    await a.call('FT.DROPINDEX', 'blå', 'DD');
    expect(await succeeds('restore', [b.name, path])).toContain('Restored 6 keys. Search indexes: 1 of 1 created.');
    expect(await countsOf('goods', '@colour:{red}')).toEqual([[6], [6]]);

    await a.call('FT.DROPINDEX', 'blå');
    await a.call('FT.CREATE', 'blå', 'PREFIX', '1', 'own:', 'TEMPORARY', '3600', 'SCHEMA', 'size', 'NUMERIC');
    await client.hset('own:1', 'size', 1);
    expect(await succeeds('restore', [a.name, path, '--keep'])).toContain('the cluster has an index blå already');
    expect(await countsOf('blå', '*')).toEqual([[1], [1]]);
    await succeeds('restore', [a.name, path, '--replace']);
    expect([await countsOf('goods', '@colour:{red}'), await client.exists('own:1')]).toEqual([[[6], [6]], 1]);
    await a.call('FT.DROPINDEX', 'blå');
  });

  test.runIf(isLong)('restore goes on after an interruption, and touches other keys only when told how', async () => {
    const [client, path] = [clientOf(a), makeTempDir('backup')];
    const keys = await fill(a, 'key', 200);
    await succeeds('backup', [a.name, path]);
    await flush();
    expect(await refusal('restore', [a.name, path], 'Loaded')).toContain('interrupted');
    expect((await missing(a, keys)).length).toBeGreaterThan(0);
    expect(await tessera(['status', a.name])).toMatchObject({ code: 1, output: expect.stringContaining('a restore has not finished') });
    await succeeds('restore', [a.name, path]);
    expect((await tessera(['status', a.name])).output).not.toContain('a restore has not finished');
    expect(await missing(a, keys)).toEqual([]);
    await client.set('key:1', 'newer');
    expect(await refusal('restore', [a.name, path])).toContain('the cluster has 200 keys');
    await succeeds('restore', [a.name, path, '--keep']);
    expect(await missing(a, keys)).toEqual(['key:1']);
    await succeeds('restore', [a.name, path, '--replace']);
    expect(await missing(a, keys)).toEqual([]);
  });

  test.runIf(isLong)('a backup is replaced only when told, and only by a complete one', async () => {
    const path = makeTempDir('backup');
    writeFileSync(join(path, 'mine.rdb'), '');
    await succeeds('backup', [a.name, path]);
    const files = readdirSync(path);
    expect(await refusal('backup', [a.name, path])).toContain('holds a backup already');
    await refusal('backup', [a.name, path, '--replace'], 'Received');
    expect(readdirSync(path)).toEqual(files);
    await succeeds('backup', [a.name, path, '--replace']);
    expect(readdirSync(path).filter((name) => files.includes(name))).toEqual(['manifest.json', 'mine.rdb']);
    expect(readdirSync(path)).toHaveLength(4);
  });

  test.runIf(isLong)('a backup during which a slot changes its owner does not count', async () => {
    const path = makeTempDir('backup');
    const slot = String((await a.line()).slots[0]!.start);
    await b.call('CONFIG', 'SET', 'repl-diskless-sync-delay', '1000');
    const run = operate('backup', [a.name, path]);
    await expect.poll(() => b.call('CLIENT', 'LIST', 'TYPE', 'replica')).toContain('flags=S');
    await a.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', (await b.line()).id);
    await expect.poll(async () => countSlots((await b.line()).slots), { timeout: 30_000 }).toBe(8193);
    await b.call('CONFIG', 'SET', 'repl-diskless-sync-delay', '0');
    expect((await run).errors).toContain('have changed during the backup');
    expect(readdirSync(path)).toEqual([]);
  });

  const kept = new URL('../formats/cluster-backup-1', import.meta.url).pathname;

  test('a backup of format 1 loads', async () => {
    await succeeds('restore', [a.name, kept]);
    expect(await missing(a, Array.from({ length: 20 }, (_, at) => `key:${at}`))).toEqual([]);
    expect(await b.call('FCALL', 'answer', '0')).toBe(42);
  });

  test.each([
    ['a changed byte', /\.rdb$/, (text: string) => text.replace('key:', 'kex:'), 'its checksum is not the one in the manifest'],
    ['a cut manifest', /json/, (text: string) => text.slice(0, 100), 'cannot read'],
    ['a newer format', /json/, (text: string) => text.replace('"format": 1', '"format": 2'), 'needs a newer release'],
    ['missing slots', /json/, (text: string) => text.replace('"start": 0', '"start": 1'), 'do not have each slot once'],
    ['a file elsewhere', /json/, (text: string) => text.replace('"file": "', '"file": "../'), 'is damaged'],
  ])('restore sends nothing of a backup with %s', async (_, pattern, spoil, message) => {
    const path = makeTempDir('backup');
    cpSync(kept, path, { recursive: true });
    const file = join(path, readdirSync(path).findLast((name) => pattern.test(name))!);
    writeFileSync(file, spoil(readFileSync(file, 'latin1')), 'latin1');
    expect(await refusal('restore', [a.name, path])).toContain(message);
    expect([await a.call('DBSIZE'), await b.call('DBSIZE')]).toEqual([0, 0]);
  });
});

describe('rebalance', () => {
  test('evens out memory, shows the plan first, and leaves the settings as they were', async () => {
    for (const node of [a, b]) await node.call('CONFIG', 'SET', 'value-compression', 'no');
    for (const tag of await tagsOn(a, 4)) await a.call('SET', tag, 'x'.repeat(1_000_000));
    const { plan, isOk } = JSON.parse(await succeeds('rebalance', [a.name, '--dry-run', '--json']));
    expect([isOk, plan[0]]).toMatchObject([true, { step: 'move', from: a.name, to: b.name, keys: 2, isAtomic: true }]);
    expect(await b.call('DBSIZE')).toBe(0);
    await b.call('CONFIG', 'SET', 'maxmemory', '600000');
    expect(await refusal('rebalance', [a.name])).toContain('its maxmemory is');
    await b.call('CONFIG', 'SET', 'maxmemory', '0');
    await succeeds('rebalance', [a.name]);
    expect([await a.call('DBSIZE'), await b.call('DBSIZE')]).toEqual([2, 2]);
    expect(await succeeds('rebalance', [a.name])).toContain('Nothing to do.');
    expect(await a.call('CONFIG', 'GET', 'cluster-slot-stats-enabled')).toEqual(['cluster-slot-stats-enabled', 'no']);
  });

  test('puts the statistics of slots back when it is killed while it measures', async () => {
    const setting = async () => ((await a.call('CONFIG', 'GET', 'cluster-slot-stats-enabled')) as string[])[1];
    const words = [launcher, 'cluster', 'rebalance', a.name, '--by', 'load', '--seconds', '60'];
    const child = spawn('sh', words, { stdio: 'ignore' });
    await until('it measures', async () => (await setting()) === 'cpu').finally(() => child.kill('SIGKILL'));
    await until('the setting changes', async () => (await setting()) !== 'cpu');
    expect(await setting()).toBe('no');
  });

  test.runIf(isLong)('evens out load', async () => {
    const [client, tags] = [clientOf(a), await tagsOn(a, 6)];
    const state = { isOver: false };
    const load = (async () => {
      while (!state.isOver) await Promise.all(tags.map((tag) => client.incr(tag)));
    })();
    await succeeds('rebalance', [a.name, '--by', 'load', '--seconds', '1']).finally(() => (state.isOver = true));
    await load;
    for (const node of [a, b]) expect(await node.call('DBSIZE')).toBeGreaterThan(0);
  });

  test.each([['marked at the target', 1], ['marked at both', 2], ['half moved', 3], ['moved', 4], ['given to the target', 5]])('finishes a slot that is %s', async (_, stepCount) => {
    const [tag] = await tagsOn(a, 1) as [string];
    const [keys, slot] = [await fill(a, tag, 2), String(slotOfKey(tag))];
    const [from, to] = [(await a.line()).id, (await b.line()).id];
    await until('earlier migrations are over', async () => await isIdle(a) && await isIdle(b));
    const steps = [
      () => b.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', from), () => a.call('CLUSTER', 'SETSLOT', slot, 'MIGRATING', to),
      ...keys.map((key) => () => a.call('MIGRATE', b.host, String(b.port), key, '0', '30000')), () => b.call('CLUSTER', 'SETSLOT', slot, 'NODE', to),
    ];
    for (const step of steps.slice(0, stepCount)) await step();
    // The source may close the slot by itself once it hears of the new owner.
    if (stepCount < 5) await refusal('backup', [a.name, makeTempDir('backup')]);
    await succeeds('rebalance', [a.name, '--by', 'slots']);
    expect([(await a.line()).open, (await b.line()).open, await missing(a, keys)]).toEqual([[], [], []]);
  });
});

describe('add, remove and restart', () => {
  test('add refuses a node of another cluster, and one that does not answer', async () => {
    await spare.call('CLUSTER', 'ADDSLOTS', '1');
    expect(await refusal('add', [a.name, spare.name])).toContain('belongs to another cluster');
    await spare.call('CLUSTER', 'RESET');
    const { isOk, error } = JSON.parse((await operate('add', [a.name, `127.0.0.1:${await claimPort()}`, '--json'])).output);
    expect([isOk, error]).toEqual([false, expect.stringContaining('Connection refused')]);
    expect(await a.lines()).toHaveLength(2);
  });

  test('add refuses a replica that could not log in at its primary', async () => {
    for (const node of [a, b, spare]) await node.call('CONFIG', 'SET', 'requirepass', 'secret');
    const errors = await refusal('add', [a.name, '--replica', spare.name, '--pass', 'secret']);
    for (const node of [a, b, spare]) await node.call('CONFIG', 'SET', 'requirepass', '');
    expect(errors).toContain('has requirepass but no masterauth');
  });

  test('--json tells of wrong arguments too', async () => {
    const { code, output } = await runProgram(['cluster', 'rebalance', a.name, '--by', 'size', '--json']);
    expect([code, JSON.parse(output)]).toEqual([2, { isOk: false, error: expect.stringContaining('--by is memory,') }]);
  });

  test('remove refuses strangers and the last primary', async () => {
    expect(await refusal('remove', [a.name, 'f00df00d'])).toContain('is none of the members');
    expect(await refusal('remove', [a.name, a.name, b.name])).toContain('no primary would be left');
  });

  test('a new primary gets the functions, and is reset by a remove that was interrupted', async () => {
    await a.call('FUNCTION', 'LOAD', library);
    await b.call('FUNCTION', 'LOAD', library);
    await succeeds('add', [a.name, spare.name]);
    expect(await spare.call('FCALL', 'answer', '0')).toBe(42);
    expect(await succeeds('add', [a.name, spare.name])).toContain('Nothing to do.');
    await refusal('remove', [a.name, spare.name], 'has forgotten');
    await succeeds('remove', [a.name, spare.name]);
    expect([(await a.lines()).length, (await spare.lines()).length]).toEqual([2, 1]);
    expect(await succeeds('remove', [a.name, spare.name])).toContain('is in no cluster');
  });

  test('rebalance moves nothing if a node would refuse the functions', async () => {
    await a.call('FUNCTION', 'LOAD', library);
    await b.call('FUNCTION', 'LOAD', library);
    await spare.call('FUNCTION', 'FLUSH');
    await spare.call('CONFIG', 'SET', 'min-replicas-to-write', '1');
    await succeeds('add', [a.name, spare.name]);
    expect(await refusal('rebalance', [a.name, '--by', 'slots'])).toContain('refuses writes, and so the functions of');
    expect((await spare.line()).slots).toEqual([]);
    await spare.call('CONFIG', 'SET', 'min-replicas-to-write', '0');
    await succeeds('remove', [a.name, spare.name]);
  });

  test.runIf(isLong)('a replica that is down keeps a restart from beginning, and can be removed', async () => {
    await succeeds('add', [a.name, '--replica', spare.name, '--of', b.name]);
    const { id, primaryId } = await spare.line();
    expect(primaryId).toBe((await b.line()).id);
    await spare.end();
    expect(await refusal('restart', [a.name])).toContain('All nodes have to answer');
    await succeeds('remove', [a.name, id.slice(0, 8)]);
    expect(await b.lines()).toHaveLength(2);
  });

  test.runIf(isLong)('primaries without replicas are restarted only when told, and keep their keys without append-only files', async () => {
    const keys = await fill(a, 'key', 100);
    const environment = { XDG_STATE_HOME: makeTempDir('state') };
    expect(await refusal('restart', [a.name], undefined, environment)).toContain('has no replica');
    await refusal('restart', [a.name, '--allow-downtime'], 'Stopped', environment);
    await succeeds('restart', [a.name, '--allow-downtime'], undefined, environment);
    expect([a.startCount, b.startCount, await missing(a, keys)]).toEqual([2, 2, []]);
    expect(readdirSync(join(environment.XDG_STATE_HOME, 'tessera'))).toEqual([]);
  });
});
