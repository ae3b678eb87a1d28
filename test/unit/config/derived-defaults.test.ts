/** CONFIG REWRITE writes what somebody has chosen, and nothing that the server has worked out. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Logger } from '../../../src/base/logger.ts';
import type { Option } from '../../../src/config/option.ts';
import { type OptionName, options } from '../../../src/config/options.ts';
import { limitClients } from '../../../src/server/descriptor-limit.ts';
import { fitToWitness } from '../../../src/server/node-limits.ts';
import { load, loadText, local } from './support.ts';

const derivedNames = (Object.keys(options) as OptionName[]).filter((name) => options[name].isDerived);
const quiet = { warning: () => undefined } as unknown as Logger;

async function rewrittenLines({ config, path }: ReturnType<typeof loadText>): Promise<string[]> {
  await config.rewrite();
  return readFileSync(path, 'utf8')
    .split('\n')
    .filter((line) => !/^(#|dir |$)/.test(line));
}

test.each(['cores 1', 'cores 5', 'cores 77', 'maxmemory 1000gb'])('nothing is added to %s', async (line) => {
  expect(await rewrittenLines(loadText(`${line}\n`))).toEqual([line]);
});

test('threads that were chosen are kept, also if they are as many as cores gives', async () => {
  expect(await rewrittenLines(loadText('cores 5\nshards 5\n', '--io-threads', '5'))).toEqual([
    'cores 5',
    'shards 5',
    'io-threads 5',
  ]);
});

test.each(derivedNames)('%s is kept if it was set to the default of this host', async (name) => {
  const option = options[name] as Option<unknown>;
  const loaded = loadText('', `--${name}`, option.format(option.fallback));
  // Save points add up, so a line before them removes those of other lines.
  expect(await rewrittenLines(loaded)).toHaveLength(name === 'save' ? 2 : 1);
  expect(load([loaded.path]).config.isGiven(name)).toBe(true);
});

test('a backlog that CONFIG SET has given its default size stays at that', async () => {
  const loaded = loadText('');
  await loaded.config.configSet([['repl-backlog-size', '1mb']], local);
  expect(await rewrittenLines(loaded)).toEqual(['repl-backlog-size 1mb']);
});

test.each([
  ['', false],
  ['group "127.0.0.1:1 127.0.0.1:2 127.0.0.1:3"', true],
  ['group "127.0.0.1:1 127.0.0.1:2 127.0.0.1:3"\nappendonly no', false],
  ['cluster-enabled yes', false],
  ['cluster-enabled yes\nsync-replication yes', true],
])('with %j appendonly is %s, also after a rewrite', async (text, isOn) => {
  const loaded = loadText(`${text}\n`);
  expect(await rewrittenLines(loaded)).toEqual(text.match(/.+/g) ?? []);
  expect([loaded.config.values.appendonly, load([loaded.path]).config.values.appendonly]).toEqual([isOn, isOn]);
});

test('a line that was added for the next start stays', async () => {
  const loaded = loadText('cores 5\n');
  writeFileSync(loaded.path, 'cores 5\nshards 7\n');
  expect(await rewrittenLines(loaded)).toEqual(['cores 5', 'shards 7']);
});

test('what a witness does without stays in its file', async () => {
  const lines = ['witness yes', 'shards 4', 'appendonly yes', 'save 60 1'];
  const loaded = loadText(`${lines.join('\n')}\n`);
  fitToWitness(loaded.config);
  expect([loaded.config.values.shards, await rewrittenLines(loaded)]).toEqual([1, lines]);
});

test('maxclients is not written as the limit of files has lowered it, but as CONFIG SET has', async () => {
  const loaded = loadText('cores 1\n');
  limitClients(loaded.config, 156, quiet);
  expect([loaded.config.values.maxclients, await rewrittenLines(loaded)]).toEqual([100, ['cores 1']]);
  await loaded.config.configSet([['maxclients', '100']], local);
  expect(await rewrittenLines(loaded)).toEqual(['cores 1', 'maxclients 100']);
});

test("a group's settings and their backups, which hold values and not choices, have no derived default", () => {
  expect(derivedNames.filter((name) => options[name].groupWide)).toEqual([]);
});
