/** The files of a group's member open whole, and say how far they reach. */
import { cpSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ask, claimPorts, never, settled, startMember } from '../group/members.ts';
import { longOnly } from '../support/long-run.ts';
import { makeTempDir } from '../support/temp-dir.ts';

const id = '68cd4715bc110eae';

it.each<[title: string, config: Record<string, string>, logBytes: number, keyCount: number, offset: number]>([
  ['append-only files', { appendonly: 'yes' }, 202, 9, 373],
  ['a snapshot', {}, 202, 8, 320],
  ...longOnly<[string, Record<string, string>, number, number, number]>(['append-only files that are cut', { appendonly: 'yes' }, 172, 8, 320]),
])('a member opens %s', async (_, config, logBytes, keyCount, offset) => {
  const [port] = await claimPorts(1) as [number];
  const dir = makeTempDir();
  cpSync(new URL('group-reach', import.meta.url), dir, { recursive: true });
  writeFileSync(join(dir, `group-${port}.json`), readFileSync(join(dir, 'group-21001.json'), 'utf8').replaceAll('21001', String(port)));
  truncateSync(join(dir, 'appendonlydir/gen-1/shard-0/appendonly.aof.2.incr.aof'), logBytes);
  if (config['appendonly'] === undefined) rmSync(join(dir, 'appendonlydir'), { recursive: true });
  const server = await startMember(port, [port], { ...never, ...config }, { dir });
  await settled([server]);
  expect(await ask(server, 'DBSIZE')).toBe(keyCount);
  // The lineage has where the new term begins, and how far the files reached.
  expect(await ask(server, 'REPLCONF', 'SYNC-LINEAGE', '?')).toMatch(new RegExp(`^${id}/2/2/\\d+ ${id}/1/1/${offset} `));
  expect(server.log.includes('shorter than they once were')).toBe(logBytes < 202);
});
