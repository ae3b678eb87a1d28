/** The live page of a single node: over plain HTTP, and in Chromium where that is installed. */
import { readdirSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { TestServer } from '../../../src/testing/test-server.ts';
import { chromium, Page } from '../../support/browser.ts';
import { ask } from '../../support/http-request.ts';
import { firstFrame, pageCommands } from '../../support/live-frames.ts';
import { until } from '../../support/until.ts';

const folder = new URL('../../../src/http/page/', import.meta.url);
const markup = '<img src=x onerror="document.title = 1">';
const order = '{"id":1234567890123456789,"2":1.50}';
let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start({ shards: 2, 'busy-reply-threshold': 10, 'latency-target': 0 });
  await server.command('HSET', markup, markup, markup);
  await server.command('SET', 'text', order);
});
afterAll(() => server.stop());

const codesOf = ({ problems }: any): string[] => problems.map(({ code }: any) => code);

test('the page and its files come from the node alone, and may run no other script', async () => {
  const { body, headers } = await ask(server.httpPort, '/');
  expect(headers['content-security-policy']).toMatch(/default-src 'none'; script-src 'self';.*frame-ancestors 'none'/);
  for (const [, path] of body.matchAll(/(?:src|href)="(\/[^"]+)"/g)) expect(await ask(server.httpPort, path!)).toMatchObject({ status: 200 });
  for (const name of readdirSync(folder).filter((file) => /\.(js|css|svg)$/.test(file))) {
    const text = readFileSync(new URL(name, folder), 'utf8');
    expect(text.replaceAll('http://www.w3.org/2000/svg', '')).not.toMatch(/https?:\/\/|innerHTML|outerHTML|insertAdjacentHTML|document\.write/);
    expect((await ask(server.httpPort, `/page/${name}`)).body).toBe(text);
  }
  expect((await ask(server.httpPort, '/page/../page.js')).status).not.toBe(200);
});

test('links from other sites lead to the page, the metrics and the health checks, and to no command', async () => {
  const headers = { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate', 'sec-fetch-dest': 'document' };
  const paths = ['/', '/?from=alarm', '/metrics', '/health/ready?primary', '/dbsize', '/page/live'];
  expect(await Promise.all(paths.map(async (path) => (await ask(server.httpPort, path, { headers })).status))).toEqual([200, 200, 200, 200, 403, 403]);
});

// This is the first viewer: a later one is shown the result of the last scan.
test('one large key among many is found, in any database, and the scan is no access to keys', async () => {
  await pageCommands(server.httpPort, [
    ['EVAL', "for i = 1, 30000 do redis.call('SET', 'key:' .. i, 'v') end", '0'],
  ], { db: 3 });
  await pageCommands(server.httpPort, [['RPUSH', 'back\xfflog', 'x'.repeat(500_000)], ['CONFIG', 'RESETSTAT']], { db: 3 });
  const { keys } = await firstFrame(server.httpPort, (frame) => frame.keys.isDone);
  expect(await server.command('INFO', 'stats')).toContain('keyspace_hits:0\r\n');
  const bytes = Number((await pageCommands(server.httpPort, [['MEMORY', 'USAGE', 'back\xfflog']], { db: 3 })).body.slice(1));
  expect(keys.largest[0]).toEqual({ db: 3, name: 'back\xfflog', isCut: false, type: 'list', bytes });
  expect(Object.fromEntries(keys.types.map(({ type, keyCount }: any) => [type, keyCount]))).toEqual({ list: 1, hash: 1, string: 30_001 });
  await pageCommands(server.httpPort, ['FLUSHDB'], { db: 3 });
});

test('watching the page causes no errors outside a cluster', async () => {
  const before = await server.command('INFO', 'errorstats');
  await firstFrame(server.httpPort);
  expect(await server.command('INFO', 'errorstats')).toBe(before);
});

test('viewers are sent what their users may see', async () => {
  const all = await firstFrame(server.httpPort);
  expect(all).toMatchObject({
    figures: { point: { keys: 2 }, node: { role: 'master' } }, history: expect.any(Array), slow: expect.any(Array),
  });
  await server.command('ACL', 'SETUSER', 'viewer', 'on', '>pass', '+slowlog|get');
  expect(await firstFrame(server.httpPort, undefined, 'viewer:pass')).toEqual({
    slow: expect.any(Array), isMember: false, isWitness: false, databaseCount: 16, process: all.process,
    isServing: true, user: 'viewer', isRestricted: true,
  });
  await until('no viewer is left', async () => !/cmd=NULL/.test(String(await server.command('CLIENT', 'LIST'))));
});

test('a snapshot is told of only where there is one', async () => {
  expect((await firstFrame(server.httpPort)).figures).toMatchObject({ savedSecondsAgo: null, files: { changesSince: null } });
  await server.command('SAVE');
  const { figures } = await firstFrame(server.httpPort, (frame) => frame.figures.savedSecondsAgo !== null);
  expect(figures.savedSecondsAgo).toBeLessThan(60);
  expect(figures.files.changesSince).toBe(0);
});

test('the page is on time while a script hangs, and says why commands are rejected', async () => {
  const script = pageCommands(server.httpPort, ['EVAL "while true do end" 0']);
  await firstFrame(server.httpPort, (frame) => codesOf(frame).includes('busy-script'));
  await server.command('SCRIPT', 'KILL');
  await script;
  await server.command('CONFIG', 'SET', 'maxmemory', '1', 'maxmemory-policy', 'volatile-lru', 'min-replicas-to-write', '1');
  expect(codesOf(await firstFrame(server.httpPort))).toEqual(expect.arrayContaining(['too-few-replicas', 'out-of-memory']));
  expect(await ask(server.httpPort, '/health/ready')).toMatchObject({ status: 200 });
  await server.command('CONFIG', 'SET', 'maxmemory', '0', 'min-replicas-to-write', '0');
});

test('the page\'s commands keep bytes and digits, and have the rights of their user', async () => {
  const { httpPort } = server;
  expect((await pageCommands(httpPort, ['SET "a\\xff b" é', ['STRLEN', 'a\xff b'], 'INCRBY n 9007199254740993', 'FLUSHDB'], { db: 1 })).body)
    .toBe('+OK\r\n:2\r\n:9007199254740993\r\n+OK\r\n');
  expect((await pageCommands(httpPort, ['GET text'], { login: 'viewer:pass' })).body).toMatch(/^-NOPERM/);
  for (const [commands, target] of [[['GET "a'], {}], [[[1]], {}], [[], {}], [['MONITOR'], {}], [['PING'], { db: 99 }], [['PING'], { node: '127.0.0.1:1' }]] as const) {
    expect(await pageCommands(httpPort, commands, target)).toMatchObject({ status: 400, body: expect.stringContaining('"ERR ') });
  }
  // A form of another site can send this type.
  const body = JSON.stringify({ db: 0, node: '', commands: ['PING'] });
  expect(await ask(httpPort, '/page/commands', { method: 'POST', headers: { 'content-type': 'text/plain' }, body })).toMatchObject({ status: 401 });
});

test('hot keys are shown while somebody looks, and a session of HOTKEYS goes on beside that', async () => {
  await server.command('HOTKEYS', 'START', 'METRICS', '1', 'NET');
  const seen = firstFrame(server.httpPort, ({ hot }) => hot.some(({ db, name }: any) => db === 0 && name === 'text'));
  let calls = 0;
  while (await Promise.race([seen.then(() => false), server.command('GET', 'text').then(() => true)])) calls++;
  const [told] = (await server.command('HOTKEYS', 'GET')) as unknown[][];
  const [key, bytes] = told!.at(-1) as [string, number];
  expect(key).toBe('text');
  // Each call is counted, though the page looks at some of them only.
  expect(bytes).toBeGreaterThanOrEqual(calls * `*2\r\n$3\r\nGET\r\n$4\r\ntext\r\n$35\r\n${order}\r\n`.length);
  await server.command('HOTKEYS', 'STOP');
});

test('where there is a password, it is asked for', async () => {
  await using guarded = await TestServer.start({ requirepass: 'secret' });
  expect(await ask(guarded.httpPort, '/')).toMatchObject({ status: 401, headers: { 'www-authenticate': expect.stringContaining('Basic') } });
  expect(await ask(guarded.httpPort, '/page/live')).toMatchObject({ status: 401 });
  expect(await pageCommands(guarded.httpPort, ['PING'])).toMatchObject({ status: 401 });
  expect(await ask(guarded.httpPort, '/', { headers: { authorization: `Basic ${btoa('default:secret')}` } })).toMatchObject({ status: 200 });
});

describe.runIf(chromium !== undefined)('in a browser of the size of a phone', () => {
  let page: Page;
  beforeAll(async () => { page = await Page.open(`${server.httpUrl}/`, 360, 740); });
  afterAll(() => page.close());

  const textOf = async (selector: string): Promise<string> => String(await page.evaluate(`document.querySelector('${selector}')?.innerText`)).replaceAll(/\s+/g, ' ');
  const shows = (selector: string, text: string): Promise<unknown> => until(`${selector} shows ${text}`, async () => (await textOf(selector)).includes(text));
  const go = (hash: string): Promise<unknown> => page.evaluate(`location.hash = ${JSON.stringify(hash)}`);

  test('figures come by themselves, and what is stored is never markup', async () => {
    await shows('#state', 'All is well.');
    await shows('#large', markup);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(360);
    await page.evaluate("[...document.querySelectorAll('#large a')].find((link) => link.textContent.startsWith('<img')).click()");
    await shows('#value', `${markup} ${markup}`);
    expect(await page.evaluate("document.querySelectorAll('img').length")).toBe(1);
    expect(await page.evaluate('document.title')).toMatch(/Tessera$/);
  });

  test.each([
    ['SET k "\\x00\\xff"', '00 ff'],
    [`SET k '${order}'`, '{ "id": 1234567890123456789, "2": 1.50 }'],
    ['RPUSH k "é\\xff\\\\xff " ""', '0 é\\xff\\xff\\x20 1 (empty)'],
    ['SADD k 9007199254740993', '9007199254740993'],
    ['ZADD k 0.1 m', 'm 0.1'],
    ['XADD k 7-1 f v', '7-1 f v'],
    ['ARSET k 9007199254740993 far', '9007199254740993 far'],
    ['PHSET k /a FIELDS 1 f v', '/a f v'],
    ['VADD k VALUES 2 1 0 e NOQUANT SETATTR {}', 'e {} 1, 0'],
    [`JSON.SET k $ '${order}'`, '{ "id": 1234567890123456789, "2": 1.5 }'],
    ['TS.ADD k 1000 21.5 LABELS room hall', '1970-01-01T00:00:01.000Z 1000 21.5'],
    ['BF.ADD k x', 'Number of items inserted 1'],
    ['CF.ADD k x', 'Number of items inserted 1'],
    ['CMS.INITBYDIM k 20 3', 'width 20 depth 3'],
    ['TOPK.RESERVE k 3;TOPK.INCRBY k often 4', 'often 4'],
    ['TDIGEST.CREATE k;TDIGEST.ADD k 2.5', '0.99 2.5'],
  ])('a link shows the value of %s', async (lines, expected) => {
    await go('#keys?db=2');
    await shows('#value', 'Choose a key');
    expect((await pageCommands(server.httpPort, ['DEL k', ...lines.split(';')], { db: 2 })).body).not.toMatch(/^-/m);
    await go('#keys?db=2&key=k');
    await shows('#value', expected);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(360);
  });

  test('an expiry that would delete the key asks as Delete does', async () => {
    await pageCommands(server.httpPort, ['SET doomed v'], { db: 2 });
    await go('#keys?db=2&key=doomed');
    await shows('#value', '1 byte.');
    const asked = await page.evaluate(`(() => {
      const asked = [];
      Object.assign(window, { prompt: () => '-5', confirm: (text) => asked.push(text) < 0 });
      [...document.querySelectorAll('#value button')].find((button) => button.textContent.startsWith('Expire')).click();
      return asked.join();
    })()`);
    expect(asked).toContain('Delete doomed?');
    expect((await pageCommands(server.httpPort, ['DEL doomed'], { db: 2 })).body).toContain(':1');
  });

  test('a long value is read page by page', async () => {
    const ids = Array.from({ length: 101 }, (_, i) => i + 1);
    await pageCommands(server.httpPort, ids.flatMap((id) => [`XADD stream ${id}-0 f v`, `TS.ADD series ${id} 0`, `ARSET array ${id} v`, `RPUSH list ${id}`]), { db: 2 });
    for (const key of ['stream', 'series', 'array', 'list']) {
      await go(`#keys?db=2&key=${key}`);
      await shows('#value', '100 of 101.');
      await page.evaluate("document.querySelector('#value .note button').click()");
      await shows('#value', '101 in all.');
    }
    expect(page.complaints).toEqual([]);
  });

  test('a time series has a chart, and the buttons of a key that a link opens are one Tab away', async () => {
    await pageCommands(server.httpPort, Array.from({ length: 500 }, (_, i) => `TS.ADD heat ${1000 * i} ${i - 100}`), { db: 2 });
    await page.evaluate('document.activeElement.blur()');
    await go('#keys?db=2&key=heat');
    // The line goes through the means of two samples.
    await shows('#value .series', '399 -99.5');
    await page.press('Tab');
    expect(await page.evaluate('document.activeElement.textContent')).toBe('Reload');
  });

  test('search indexes and events are shown', async () => {
    await pageCommands(server.httpPort, ['FT.CREATE goods PREFIX 1 good: SCHEMA title TEXT price AS cost NUMERIC SORTABLE']);
    await go('#indexes');
    await shows('#indexes', 'HASH good: 0');
    await shows('#indexes', 'cost price NUMERIC SORTABLE');
    await pageCommands(server.httpPort, ['FT.DROPINDEX goods', 'SAVE']);
    await go('#overview');
    await shows('#events', 'A snapshot was saved.');
    expect(await page.evaluate('document.querySelector("#events time").textContent')).toMatch(/\d:\d\d/);
  });

  test('the keyboard is enough for the tree of keys', async () => {
    await server.command('MSET', 'user:1', 'a', 'user:2', 'b', 'used', 'c');
    await server.command('EXPIRE', 'user:2', '7200');
    await go('#overview');
    await page.press('/');
    await shows('#found', '5 keys.');
    await page.evaluate('document.activeElement.select()');
    await page.type('use*');
    await page.press('Enter');
    await shows('#found', '3 keys.');
    await page.press('Tab', 'Tab', 'Tab', 'Tab', 'ArrowRight', 'ArrowDown', 'ArrowDown', 'Enter');
    await shows('#value', 'user:2 string');
    await shows('#found', 'user:2 string 2 hours');
    expect(await page.evaluate('location.hash')).toBe('#keys?match=use*&key=user:2');
  });

  test('the console keeps the database and a transaction', async () => {
    await page.press('4');
    for (const [line, reply] of [['select 5', 'OK'], ['multi', 'OK'], ['incr n', 'QUEUED'], ['lpop n', 'QUEUED'], ['exec', '1) (integer) 1 2) (error) WRONGTYPE']]) {
      await page.type(line!);
      await page.press('Enter');
      await shows('#log', `${line} ${reply}`);
    }
    expect((await pageCommands(server.httpPort, ['GET n'], { db: 5 })).body).toBe('$1\r\n1\r\n');
    await go('#clients');
    await shows('#clients', 'in all');
    expect(page.complaints).toEqual([]);
  });

  test('the page says that the node is gone, and goes on when it is back', async () => {
    await server.kill();
    await shows('#state', 'The node does not answer');
    expect(await page.evaluate('document.title')).toMatch(/^! /);
    await server.restart();
    await shows('#state', 'All is well');
  });
});
