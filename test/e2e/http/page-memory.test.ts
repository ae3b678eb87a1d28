/** Memory by prefix on the live page, and deleting or expiring all keys of a search. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { TestServer } from '../../../src/testing/test-server.ts';
import { chromium, Page } from '../../support/browser.ts';
import { pageCommands } from '../../support/live-frames.ts';
import { until } from '../../support/until.ts';

const markup = '<img src=x>';
let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start({ shards: 2, 'value-compression': true, 'value-compression-idle': 1 });
  const script = "for i = 1, 600 do for _, format in ipairs(ARGV) do redis.call('SET', string.format(format, i), 'v') end end";
  await server.command('EVAL', script, '0', 'user:%d:cart', 'user:%d:name', 'session:%d', `${markup}:%d`);
});
afterAll(() => server.stop());

test('the key browser is sent only the names that the user\'s rules allow', async () => {
  await server.command('ACL', 'SETUSER', 'ann', 'on', '>pw', '~session:7', '+scan');
  const { body } = await pageCommands(server.httpPort, [['SCAN', '0', 'COUNT', '9999']], { login: 'ann:pw' });
  expect(body).toBe('*2\r\n$1\r\n0\r\n*1\r\n$9\r\nsession:7\r\n');
});

const find = (selector: string, text: string): string =>
  `[...document.querySelectorAll('${selector}')].find((each) => each.textContent.includes(${JSON.stringify(text)}))`;

describe.runIf(chromium !== undefined)('in a browser', () => {
  let page: Page;
  beforeAll(async () => { page = await Page.open(`${server.httpUrl}/#prefixes`, 360, 740); });
  afterAll(() => page.close());

  const shows = (selector: string, text: string): Promise<unknown> => until(`${selector} shows ${text}`, () => page.evaluate(`!!${find(selector, text)}`));
  const click = (selector: string, text: string): Promise<unknown> => shows(selector, text).then(() => page.evaluate(`${find(selector, text)}.click()`));

  test('the picture opens level by level, down to keys that can be deleted', async () => {
    await shows('.level a', markup);
    expect(await page.evaluate('[document.images.length, document.documentElement.scrollWidth]')).toEqual([1, 360]);
    await click('.level a', 'user:*');
    await shows('#prefixes h2', 'All keys › user:*');
    expect(await page.evaluate(`${find('.level a', 'cart')}.offsetWidth / document.querySelector('.level').offsetWidth`)).toBeCloseTo(0.5, 1);
    await click('.level a', 'user:*:cart');
    await click('#sweep button', 'delete or expire');
    await shows('#sweep', '600 keys like user:*:cart');
    expect(await server.command('DBSIZE')).toBe(2400);
    await click('#sweep button', 'Delete 600');
    await shows('#sweep', '600 keys deleted.');
    expect(await server.command('DBSIZE')).toBe(1800);
  });

  test('expiring keeps to its rate, and can be stopped', async () => {
    await page.evaluate("location.hash = 'keys?match=session:*'");
    await shows('#found', 'session:');
    await click('#sweep button', 'delete or expire');
    await shows('#sweep', '600 keys like');
    await page.evaluate("document.querySelector('[name=rate]').value = 5");
    await click('#sweep button', 'Expire 600');
    await until('a key expires', async () => !String(await server.command('INFO', 'keyspace')).includes('expires=0'));
    await click('#sweep button', 'Stop');
    await shows('#sweep', 'Stopped');
    const count = Number(/expires=(\d+)/.exec(String(await server.command('INFO', 'keyspace')))![1]);
    expect(count).toBeLessThan(600);
    await shows('#sweep', `${count} ${count === 1 ? 'key' : 'keys'} set to expire.`);
    expect(page.complaints).toEqual([]);
  });

  const go = (hash: string): Promise<unknown> => page.evaluate(`location.hash = ${JSON.stringify(hash)}`);

  test('a compressed value has both of its sizes', async () => {
    await server.command('SET', 'long', 'word '.repeat(150));
    const usage = (...options: string[]) => server.command('MEMORY', 'USAGE', 'long', ...options);
    const plainBytes = await usage('UNCOMPRESSED');
    await until('the value is compressed', async () => Number(await usage()) < 200);
    const bytes = await usage();
    expect(plainBytes).toBeGreaterThan(750);
    await go('#keys?key=long');
    await shows('#value', `${bytes}\u00a0B in memory, compressed from ${plainBytes}\u00a0B`);
  });

  test('a hash shows the TTLs of its fields', async () => {
    await server.command('HSET', 'cart', 'brief', 'a', 'lasting', 'b');
    await server.command('HEXPIRE', 'cart', '7300', 'FIELDS', '1', 'brief');
    await go('#keys?key=cart');
    await shows('#value td', 'brief expires in 2 hours');
    expect(await page.evaluate(`${find('#value td', 'lasting')}.textContent`)).toBe('lasting');
  });

  test('the total of the keys leads to that of the overview', async () => {
    await go('#prefixes');
    await shows('#prefixes', 'Hash tables and other overhead add');
    const text: string = await page.evaluate(`${find('#prefixes', 'overhead')}.textContent`);
    const [keys, overhead, data] = [/([\d.]+)\s(\w+) in [\d,]+ keys/, /add ([\d.]+)\s(\w+)/, /takes ([\d.]+)\s(\w+)/]
      .map((pattern) => pattern.exec(text)!)
      .map(([, amount, unit]) => Number(amount) * 1024 ** 'BKM'.indexOf(unit![0]!.toUpperCase()));
    expect((keys! + overhead!) / data!).toBeCloseTo(1, 1);
    await go('#overview');
    await shows('#memory', 'The data takes');
  });

  test('the labels of a time axis stand apart on a telephone', async () => {
    await page.openTab(server.httpUrl, 375, 740);
    await shows('.time-axis', ':');
    const gaps: number[] = await page.evaluate(`[...document.querySelectorAll('.tile .time-axis')].map(({ children }) =>
      children[1].getBoundingClientRect().left - children[0].getBoundingClientRect().right)`);
    expect(gaps.filter((gap) => gap >= 8)).toHaveLength(8);
  });

  test('a witness says that it has no data', async () => {
    const witness = await TestServer.start({ 'cluster-enabled': 'yes', witness: 'yes' });
    await page.openTab(`${witness.httpUrl}/#prefixes`, 375, 740);
    await shows('#prefixes', 'This node is a witness');
    expect(await page.evaluate("document.querySelectorAll('#prefixes .failed').length")).toBe(0);
    await witness.stop();
  });
});
