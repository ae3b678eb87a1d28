/** The live page in Chromium while its node, its keys and its login change: it shows nothing old as present. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { TestServer } from '../../../src/testing/test-server.ts';
import { chromium, Page } from '../../support/browser.ts';
import { ask } from '../../support/http-request.ts';
import { pageCommands } from '../../support/live-frames.ts';
import { RespClient } from '../../support/resp-client.ts';
import { until } from '../../support/until.ts';

const size = [1300, 900] as const;
let server: TestServer;
let page: Page;

const all = (selector: string): string => `[...document.querySelectorAll('${selector}')]`;
const textsOf = (selector: string): Promise<string[]> => page.evaluate(`${all(selector)}.map((one) => one.innerText)`);
const textOf = async (selector: string): Promise<string> => String(await textsOf(selector)).replaceAll(/\s+/g, ' ');
const shows = (selector: string, text: string): Promise<unknown> =>
  until(`${selector} shows ${text}`, async () => (await textOf(selector)).includes(text)).catch(async () =>
    expect(await textOf(selector)).toContain(text),
  );
const go = (hash: string): Promise<unknown> => page.evaluate(`location.hash = ${JSON.stringify(hash)}`);
const run = (db: number, ...commands: unknown[]): Promise<unknown> =>
  pageCommands(server.httpPort, commands, { db, login: 'default:secret' });
const urlOf = (login: string): string => `${server.httpUrl.replace('//', `//${login}@`)}/`;
const isGrey = (id: string): Promise<boolean> => page.evaluate(`getComputedStyle(${all(id)}[0]).opacity < 1`);

async function click(selector: string, text: string): Promise<void> {
  await shows(selector, text);
  await page.evaluate(`${all(selector)}.find((one) => one.innerText.includes(${JSON.stringify(text)})).click()`);
}

async function bodyFor(accept: string): Promise<string> {
  const headers = { accept, authorization: `Basic ${btoa('default:wrong')}` };
  return (await ask(server.httpPort, '/', { headers })).body;
}

describe.runIf(chromium !== undefined)('the live page', () => {
  beforeAll(async () => {
    server = await TestServer.start({ shards: 1, requirepass: 'secret', 'latency-target': 0, appendonly: 'yes' });
    page = await Page.open(urlOf('default:secret'), ...size);
  });
  afterAll(async () => {
    await page.close();
    await server.stop();
  });

  test('works with the login in its address', async () => {
    await run(0, 'SET a first', 'SET b other');
    await go('#keys');
    await shows('#found', '2 keys.');
    await shows('#state', 'All is well.');
    expect(await server.command('ACL', 'LOG')).toEqual([]);
  });

  test('is refused in a sentence for a wrong password, while programs get JSON', async () => {
    expect(await bodyFor('text/html,*/*')).toMatch(/^You are not logged in: /);
    expect(JSON.parse(await bodyFor('*/*'))).toEqual({ error: expect.stringContaining('WRONGPASS') });
  });

  test('reads a key again each time that it is opened', async () => {
    await click('#found button', 'a');
    await shows('#value', 'first');
    await run(0, 'SET a second EX 7200');
    await click('#found button', 'a');
    await shows('#value', 'second');
    await shows('#found', 'a string 2 hours');
    await go('#clients');
    await shows('#clients', 'in all');
    await run(0, 'DEL a');
    await go('#keys?key=a');
    await shows('#value', 'There is no such key.');
    expect(await textOf('#value')).not.toContain('second');
    await shows('#found', '1 key.');
  });

  test('marks all as old while the node is down, counts no keys, and reads again when it is back', async () => {
    await server.kill();
    await shows('#state', 'The node does not answer.');
    expect(await isGrey('#keys')).toBe(true);
    await go('#prefixes');
    await shows('#prefixes', 'The node does not answer.');
    await go('#keys?key=b');
    await shows('#found', 'The node does not answer.');
    expect(await textOf('#found')).toBe('The node does not answer.');
    await server.restart();
    await shows('#found', '1 key.');
    await shows('#value', 'other');
    expect(await isGrey('#keys')).toBe(false);
    await go('#prefixes');
    await shows('#prefixes', 'in 1 key');
  });

  test('tells a node that has no room from a dead one', async () => {
    const client = await RespClient.connect(server);
    await client.call('AUTH', 'secret');
    await client.call('CONFIG', 'SET', 'maxclients', '1');
    await client.call('CLIENT', 'KILL', 'TYPE', 'normal');
    await shows('#state', 'max number of clients reached');
    expect(await textOf('#state')).toMatch(/^The node refuses the page\./);
    await client.call('CONFIG', 'SET', 'maxclients', '100');
    client.close();
    await shows('#state', 'All is well.');
  });

  test('leads from a prefix to its keys in each database, also if it is not UTF-8', async () => {
    await run(2, 'MSET jobs:1 v jobs:2 v jobs:3 v', ['MSET', '\xff\n\\xff:1', 'v', '\xff\n\\xff:2', 'v']);
    await run(5, 'SET jobs:4 v');
    await click('#prefixes button', 'Measure again');
    await shows('#prefixes', 'list in 2, 5');
    await click('#prefixes tr:nth-child(1) a', 'list in 2');
    await shows('#found', '3 keys.');
    await go('#prefixes');
    await shows('#prefixes tr:nth-child(2)', String.raw`\xff`);
    await click('#prefixes tr:nth-child(2) a', 'list in 2');
    await shows('#found', '2 keys.');
    await run(2, ['SET', '\xff\n\\xff:3', 'v']);
    expect(await page.evaluate(`${all('#search input')}[0].value`)).toBe(String.raw`\xff\x0a\\xff:*`);
    await click('#search button', 'Find');
    await shows('#found', '3 keys.');
  });

  test('has room for the client of a slow command', async () => {
    await run(0, 'CONFIG SET slowlog-log-slower-than 0', ['SET', 'b', 'x'.repeat(300)]);
    await server.command('CONFIG', 'SET', 'slowlog-log-slower-than', '10000');
    await go('#overview');
    await shows('#slow', '127.0.0.1:');
    expect(await page.evaluate(`${all('#slow td')}.at(-1).offsetWidth`)).toBeGreaterThan(150);
  });

  test('works in more tabs than the browser has connections, and when the newest is closed', async () => {
    for (let count = 1; count < 7; count++) {
      await page.openTab(`${server.httpUrl}/#keys`, ...size);
      await shows('#found', '1 key.');
    }
    expect(await textOf('#state')).toBe('All is well.');
    await page.closeTab();
    await server.command('CONFIG', 'SET', 'min-replicas-to-write', '1');
    await shows('#state', 'min-replicas-to-write');
    await server.command('CONFIG', 'SET', 'min-replicas-to-write', '0');
    for (let count = 1; count < 6; count++) await page.closeTab();
  });

  test('deletes only the keys that it has counted', async () => {
    await run(0, 'MSET old:1 v old:2 v');
    await go('#keys?match=old:*');
    await click('#sweep button', 'delete or expire');
    await shows('#sweep', '2 keys like old:*');
    await run(0, 'SET old:late v');
    await click('#sweep button', 'Delete 2 keys');
    await shows('#sweep', '2 keys deleted.');
    expect(await server.command('KEYS', 'old:*')).toEqual(['old:late']);
  });

  test('withdraws the offer to delete at a restart, also behind another view', async () => {
    await click('#sweep button', 'delete or expire');
    await shows('#sweep', 'Delete 1 key');
    await page.evaluate(`void (window.stale = ${all('#sweep .danger')}[0])`);
    await go('#overview');
    await server.kill();
    // This click comes before the page has noticed anything, or just after.
    await page.evaluate('stale.click()');
    await server.restart();
    await shows('#sweep', 'restarted or was out of reach');
    await shows('#state', 'All is well.');
    await go('#keys?match=old:*');
    await click('#sweep button', 'delete or expire');
    await shows('#sweep', 'Delete 1 key');
    await server.kill();
    await server.restart();
    await shows('#sweep', 'Count the keys again.');
    expect(await textsOf('#sweep .danger')).toEqual([]);
    expect(await server.command('DEL', 'old:late')).toBe(1);
    await shows('#state', 'All is well.');
  });

  test.each([
    ['is switched off', 'off'],
    ['gets another password', 'resetpass >other'],
  ])('names its user, and gets no more figures when that %s', async (_, rules) => {
    await run(0, 'ACL SETUSER bob reset on >pw ~* +@all');
    await page.openTab(urlOf('bob:pw'), ...size);
    await shows('#user', 'user bob');
    await run(0, 'ACL SETUSER bob >second -debug');
    await shows('#events', 'ACL SETUSER');
    expect(await isGrey('#overview')).toBe(false);
    await run(0, `ACL SETUSER bob ${rules}`);
    await shows('#state', 'You are not logged in.');
    expect([await textOf('#user'), await isGrey('#overview')]).toEqual(['', true]);
    expect(await server.command('CLIENT', 'LIST')).not.toContain('user=bob');
    await page.closeTab();
    await page.openTab(urlOf('default:secret'), ...size);
    await shows('#user', 'user default');
    await page.closeTab();
  });

  test('offers a user only what that user may do, and is denied nothing', async () => {
    await run(0, 'ACL SETUSER ann on >pw %R~* ~own:* +@read +unlink', 'SET own:1 v');
    await page.openTab(`${urlOf('ann:pw')}#keys?match=b&key=b`, ...size);
    await shows('#value', '300 bytes');
    await server.command('ACL', 'LOG', 'RESET');
    expect(await textsOf('#value > div > .actions button')).toEqual(['Reload']);
    await click('#sweep button', 'Count all');
    await shows('#sweep', '1 key like b');
    expect(await textsOf('#sweep button')).toEqual(['Count all …']);
    await go('#keys?match=own:*&key=own:1');
    await shows('#value', 'Delete');
    expect(await textsOf('#value > div > .actions button')).toEqual(['Reload', 'Delete …']);
    await click('#sweep button', 'delete or expire');
    await shows('#sweep', '1 key like own:*');
    expect(await textsOf('#sweep button')).toEqual(['Cancel', 'Delete 1 key']);
    for (const [view, command] of [
      ['#clients', 'CLIENT LIST'],
      ['#indexes', 'FT._LIST'],
      ['#prefixes', 'MEMORY PREFIXES'],
    ]) {
      await go(view!);
      await shows(view!, `Your user may not run ${command}.`);
    }
    expect(await server.command('ACL', 'LOG')).toEqual([]);
  });

  test('asks for a login when its user is deleted, and stops trying', async () => {
    await server.command('ACL', 'DELUSER', 'ann');
    await shows('#state', 'You are not logged in.');
    await server.command('ACL', 'LOG', 'RESET');
    await go('#keys');
    await shows('#found', 'You are not logged in.');
    await page.closeTab();
    await shows('#state', 'Reload the page to log in.');
    expect(await server.command('ACL', 'LOG')).toEqual([]);
    await page.openTab(urlOf('default:secret'), ...size);
    await shows('#state', 'All is well.');
    await page.closeTab();
    await shows('#state', 'All is well.');
  });
});
