/** The built program at its limit of open files: at the start, and when it loads a part on first use. */
import { execFileSync, spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { canLimitFiles } from '../support/file-limit.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';

const launcher = new URL('../../src/launch.sh', import.meta.url).pathname;

function launchUnder(limit: string, ...words: string[]): { status: number | null; stderr: string } {
  return spawnSync('sh', ['-c', `ulimit ${limit} && exec sh "$@"`, 'sh', launcher, ...words], { encoding: 'utf8' });
}

// Below 12, the shell cannot open a script.
test.each(Array.from({ length: 22 }, (_, i) => 12 + i))('a start under ulimit -n %d says what it needs', (limit) => {
  const words = ['--bind', '127.0.0.1', '--port', '0', '--dir', makeTempDir('files')];
  const { status, stderr } = launchUnder(`-n ${limit}`, ...words);
  expect(stderr).toMatch(
    new RegExp(`^Your current 'ulimit -n' of ${limit} is not enough .* at least \\d+\\. Exiting\\.\n$`),
  );
  expect(status).toBe(1);
});

test('a low soft limit is raised', () => {
  expect(launchUnder('-S -n 12', '--version')).toMatchObject({ status: 0, stderr: '' });
});

test.runIf(canLimitFiles)('scripts, data types and their libraries load without a free descriptor', async () => {
  const server = await startTessera({ asOperatorsDo: true, shards: 1, config: { rehearsal: 'no' } });
  const client = await connect(server);
  await client.call('PING');
  execFileSync('prlimit', ['--pid', String(server.pid), '--nofile=3:']);
  const exchanges = [
    ['EVAL return(7) 0', 7],
    ['JSON.SET names $ ["Ada","Bob"]', 'OK'],
    ['JSON.GET names $[?(@=~"^A")]', '["Ada"]'],
    ['BF.ADD seen x', 1],
    ['TS.ADD series 5 1', 5],
    ['VADD points VALUES 2 1 0 east', 1],
    ['FT.CREATE words PREFIX 1 w: SCHEMA text TEXT PHONETIC dm:en', 'OK'],
    ['HSET w:1 text running', 1],
  ] as const;
  const replies = await client.pipeline(exchanges.map(([line]) => line.split(' ')));
  expect(replies).toEqual(exchanges.map(([, reply]) => reply));
  await server.kill();
});
