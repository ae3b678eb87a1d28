/** The bundle loads no code of a family until it is used. For the sources, test/unit/layering.test.ts shows that nothing imports that code. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { RespClient } from '../support/resp-client.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';

const root = new URL('../..', import.meta.url).pathname;

/** Appends the address of every module that a thread loads to a file. */
const recorder = (file: string): string => `
  import { appendFileSync } from 'node:fs';
  import { registerHooks } from 'node:module';
  registerHooks({ load(url, context, next) { appendFileSync(${JSON.stringify(file)}, url + '\\n'); return next(url, context); } });`;

function sourcesOf(map: URL): string[] {
  return existsSync(map) ? (JSON.parse(readFileSync(map, 'utf8')) as { sources: string[] }).sources : [];
}

test('a server loads the code of a family with its first command', async () => {
  const dir = makeTempDir();
  writeFileSync(`${dir}/recorder.mjs`, recorder(`${dir}/loaded`));
  // This start passes over the archive, whose loads no other hook would see.
  const words = ['--import', `${dir}/recorder.mjs`, `${root}dist/src/shared/main.js`, '--port', '0', '--unixsocket', `${dir}/socket`, '--dir', dir, '--shards', '2', '--save', ''];
  const child = spawn(process.execPath, words, { stdio: 'ignore' });
  onTestFinished(async () => { if (child.kill('SIGKILL')) await once(child, 'exit'); });
  let client: RespClient | undefined;
  await until('the server answers', async () => {
    client ??= await RespClient.connect({ path: `${dir}/socket` }).catch(() => undefined);
    return await client?.call('SET', 'k', 'v') === 'OK';
  }, 60_000);
  /** The families of which a loaded file holds more than the facts. A file of the bundle names its sources in its map. */
  const loadedFamilies = (): string[] => {
    const urls = new Set(readFileSync(`${dir}/loaded`, 'utf8').split('\n').filter((url) => url.startsWith('file:')));
    const sources = [...urls].flatMap((url) => sourcesOf(new URL(`${url}.map`)));
    return [...new Set(sources.flatMap((source) => /src\/families\/([\w-]+)\/(?!family\.ts|[\w-]*rows\.ts)/.exec(source)?.[1] ?? []))];
  };
  await client!.pipeline([['COMMAND', 'DOCS'], ['ACL', 'CAT'], ['MODULE', 'LIST'], ['KEYS', '*'], ['INFO', 'everything'], ['FLUSHALL']]);
  expect(loadedFamilies()).toEqual([]);
  expect(await client!.call('ARSET', 'a', 0, 'x')).toBe(1);
  expect(loadedFamilies()).toEqual(['array']);
  client!.close();
});
