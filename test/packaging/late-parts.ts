/**
 * Makes an installed program load each of its parts that nothing imports at once. The build says which there are, so a new one fails the
 * tests of the packages until it is used here.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { RespClient } from '../support/resp-client.ts';
import type { Reply } from '../support/resp-reply.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';

/** What a server has to be started with for `useServerParts`, beside an `http-port`. */
export const directives = { 'shards': '1', 'io-threads': '2', 'save': '', 'rehearsal': 'yes', 'archive-url': 'file:///no/such/archive' } as const;

/** The variables with which a program finds no packages of this machine. */
export const withoutPackages = { NODE_PATH: '' };

type Exchange = readonly [line: string, reply: Reply];

/** The commands that load a part, with their replies. Any command needs the parts that have none. */
const commandsByPart: Readonly<Record<string, readonly Exchange[]>> = {
  'src/shared/main.js': [],
  'src/shared/serve.js': [],
  'src/shared/run-node.js': [],
  'src/shared/worker.js': [],
  'src/shared/rehearse.js': [],
  'workers/door.js': [],
  'workers/shard.js': [],
  'src/scripting/scripts.js': [['EVAL return(7) 0', 7]],
  'src/families/array/code.js': [['ARSET array 0 x', 1]],
  'src/families/json/code.js': [['JSON.SET names $ ["Ada","Bob"]', 'OK']],
  'libraries/re2js.cjs': [['JSON.GET names $[?(@=~"^A")]', '["Ada"]']],
  'src/families/path-hash/code.js': [['PHSET paths a/b FIELDS 1 f v', 'OK']],
  'src/families/sketches/code.js': [['BF.ADD seen x', 1]],
  'src/families/time-series/code.js': [['TS.ADD series 5 1', 5]],
  'src/families/vector-set/code.js': [['VADD points VALUES 2 1 0 east', 1]],
  'src/families/search/code.js': [['FT.CREATE words PREFIX 1 w: SCHEMA text TEXT PHONETIC dm:en', 'OK'], ['HSET w:1 text running', 1], ['HSET w:2 text smith', 1]],
  'workers/search.js': [['FT.SEARCH words * LIMIT 0 0', [2]]],
  'libraries/snowball-stemmers.cjs': [['FT.SEARCH words run NOCONTENT', [1, 'w:1']]],
  'libraries/double-metaphone.cjs': [['FT.SEARCH words smyth NOCONTENT', [1, 'w:2']]],
  'libraries/@orama/stemmers/greek.cjs': [['FT.SEARCH words absent LANGUAGE greek', [0]]],
  'libraries/@orama/stemmers/indonesian.cjs': [['FT.SEARCH words absent LANGUAGE indonesian', [0]]],
  'libraries/jsts/dist/jsts.min.js.cjs': [
    ['FT.CREATE places PREFIX 1 p: SCHEMA at GEOSHAPE FLAT', 'OK'], ['FT.SEARCH places @at:[WITHIN$area] PARAMS 2 area POINT(1\t1) DIALECT 2', [0]],
  ],
  'workers/snapshot.js': [['SAVE', 'OK']],
  'src/shared/archiver.js': [],
  'workers/archive.js': [],
  'workers/log.js': [['CONFIG SET appendonly yes', 'OK'], ['SET logged 1', 'OK'], ['WAITAOF 1 0 0', [1, 0]]],
};

const httpPart = 'src/shared/http-door.js';
const terminalPart = 'libraries/pino-pretty.cjs';
const nodeCheckPart = 'src/node-check.js';
const compressedDumpPart = 'src/shared/compressed-dump2.js';

const noServer = /^tessera [a-z ]+: .*No such file or directory/;

/** The command line of `tessera` that loads a part, and its answer. */
const wordsByPart: Readonly<Record<string, readonly [line: string, answer: RegExp]>> = {
  'src/shared/run-command.js': ['--help', /^Usage: tessera /],
  'src/shared/setting-keeper.js': ['--keep-settings', /^\[\]\n$/],
  'src/shared/completion.js': ['completion bash -- doc', /^doctor\n$/],
  'src/shared/backup-command.js': ['backup -s /no/socket -', noServer],
  'src/shared/archive-command.js': ['archive list file:///no/archive', /^tessera archive: .*there is no /],
  'src/shared/rewind-command.js': ['rewind /no/dir --at 1700000000', /^tessera rewind: there is no tessera.layout/],
  'src/shared/benchmark-command.js': ['benchmark --loads none', /^tessera benchmark: there is no load/],
  'workers/load.js': [
    'benchmark --loads limiter --cores 1 --seconds 1 --chart /dev/null',
    process.platform === 'linux' ? /Tessera, 1 core +\d/ : /needs Linux/,
  ],
  'src/shared/doctor-command.js': ['doctor -s /no/socket', noServer],
  'src/shared/status-command.js': ['status -s /no/socket', noServer],
  'src/shared/move-command.js': ['check -s /no/socket', noServer],
  'src/shared/data-command.js': ['memory -s /no/socket', noServer],
  'src/shared/group-command.js': ['group status -s /no/socket', noServer],
  'src/shared/operate-group.js': ['group restart --socket /dev/null --json', /^\{"command":"restart"/],
  'src/shared/cluster-command.js': ['cluster status -s /no/socket', noServer],
  'src/shared/fleet-command.js': ['cluster rebalance -s /no/socket', noServer],
};

const otherParts = [httpPart, terminalPart, nodeCheckPart, compressedDumpPart];
export const usedParts = [...Object.keys(commandsByPart), ...Object.keys(wordsByPart), ...otherParts].toSorted();

export function builtParts(): string[] {
  return JSON.parse(readFileSync(new URL('../../dist/late-parts.json', import.meta.url), 'utf8')) as string[];
}

/** Uses all that a running server may load. Returns the wrong answers, each with its part. */
export async function useServerParts(port: number, httpPort: number): Promise<string[]> {
  const wrong: string[] = [];
  const client = await RespClient.connect({ host: '127.0.0.1', port });
  for (const [part, exchanges] of Object.entries(commandsByPart)) {
    for (const [line, expected] of exchanges) {
      const reply = await client.call(...line.split(' '));
      if (!isDeepStrictEqual(reply, expected)) wrong.push(`${part}: ${JSON.stringify(reply)}`);
    }
  }
  // Only the archive's thread can find that out.
  await until('workers/archive.js has answered', async () => String(await client.call('INFO', 'archive')).includes('there is no directory /no/such'));
  client.close();
  for (const [path, name] of [['', 'page.html'], ['page/page.js', 'page.js']]) {
    const text = await (await fetch(`http://127.0.0.1:${httpPort}/${path}`)).text();
    if (text !== readFileSync(new URL(`../../src/http/page/${name}`, import.meta.url), 'utf8')) wrong.push(`${httpPart}: ${text}`);
  }
  return wrong;
}

/** Does the same for all else that `command` may load, whose package is in `root`. A server of the test has to listen on `takenPort`. */
export function useCommandParts(command: string, root: string, takenPort: number): string[] {
  const wrong: string[] = [];
  const use = (part: string, [program, ...words]: readonly string[], expected: RegExp): void => {
    const { stdout, stderr } = spawnSync(program!, words, { encoding: 'utf8', env: { ...process.env, ...withoutPackages } });
    if (!expected.test(stdout || stderr)) wrong.push(`${part}: ${stdout}${stderr}`);
  };
  for (const [part, [line, answer]] of Object.entries(wordsByPart)) use(part, [command, ...line.split(' ')], answer);
  use(nodeCheckPart, [process.execPath, `${root}/dist/${nodeCheckPart}`], /^(all|some)\n$/);
  const dir = makeTempDir('compressed-dump');
  writeFileSync(`${dir}/dump.rdb`, Buffer.from('VCS\x01\x7f\x00\x01', 'latin1'));
  const options = optionsOf({ port: 0, unixsocket: `${dir}/socket`, shards: 1, 'io-threads': 1, dir });
  use(compressedDumpPart, [command, ...options], /Valkey has compressed it in a way that is not known/);
  // `script` gives the server a terminal. The server logs that its port is taken, and ends.
  const start = `${command} --bind 127.0.0.1 --port ${takenPort} --shards 1 --io-threads 1 --save '' --dir ${makeTempDir('terminal')}`;
  if (process.platform === 'linux') use(terminalPart, ['script', '--quiet', '--command', start, '/dev/null'], /\d\d:\d\d:\d\d\.\d{3}\].*main: /);
  return wrong;
}

export function optionsOf(settings: Readonly<Record<string, string | number>>): string[] {
  return Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)]);
}
