/**
 * Programs that write through a client library with its default options, and the list of those that this host can run.
 * Each takes `address` or `sentinel`, ports of 127.0.0.1 with commas between, and a key. It pushes a number onto that
 * list every 25 ms, and prints `ok NUMBER` or `error TEXT`.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { delimiter, join } from 'node:path';
import { makeTempDir } from '../../support/temp-dir.ts';

export type Mode = 'address' | 'sentinel';

export interface Library {
  readonly name: string;
  readonly modes: readonly Mode[];
  /** How long it waits for a reply although the connection has ended. No server can shorten that. */
  readonly lostReplyMs?: number;
  /** Returns the program with its first arguments; undefined if the library is not installed. */
  readonly find: () => readonly string[] | undefined;
}

const both = ['address', 'sentinel'] as const;
const here = (file: string) => join(import.meta.dirname, file);
const inNode = (name: string) => () => [process.execPath, here('node.ts'), name];
const replayed = (name: string) => () => [process.execPath, here('replays.ts'), name];

export const libraries: readonly Library[] = [
  { name: 'ioredis', modes: both, find: inNode('ioredis') },
  { name: 'node-redis', modes: both, find: inNode('node-redis') },
  { name: 'valkey-glide', modes: ['address'], find: findGlide },
  {
    name: 'go-redis',
    modes: both,
    find: () => (hasGoRedis() ? [buildGo(readFileSync(here('go-redis.go'), 'utf8'))] : undefined),
  },
  { name: 'redis-py', modes: both, find: script('redis-py.py', ['python3', '/usr/bin/python3'], '-c', 'import redis') },
  { name: 'redis-rb', modes: both, find: script('redis-rb.rb', ['ruby'], '-e', 'require "redis"') },
  { name: 'phpredis', modes: ['address'], find: script('phpredis.php', ['php'], '--ri', 'redis') },
  { name: 'Lettuce', modes: both, find: replayed('lettuce') },
  { name: 'Jedis', modes: both, find: replayed('jedis') },
  { name: 'Redisson', modes: ['sentinel'], lostReplyMs: 3000, find: replayed('redisson') },
  { name: 'StackExchange.Redis', modes: ['address'], find: replayed('stack-exchange') },
  { name: 'rueidis', modes: ['sentinel'], find: replayed('rueidis') },
];

function script(file: string, interpreters: readonly string[], ...probe: string[]): Library['find'] {
  return () => {
    const found = interpreters.find((interpreter) => spawnSync(interpreter, probe).status === 0);
    return found === undefined ? undefined : [found, here(file)];
  };
}

/** `.ci/install` puts the package beside a directory of the PATH. */
function findGlide() {
  try {
    const paths = process.env['PATH']!.split(delimiter);
    return inNode(createRequire(import.meta.url).resolve('@valkey/valkey-glide', { paths }))();
  } catch {
    return undefined;
  }
}

/** Debian's packages of Go libraries are in a GOPATH. There only code with a go.mod can import a major version. */
const libraryPath = process.env['GOPATH'] ?? '/usr/share/gocode';

export function hasGoRedis(): boolean {
  return existsSync(join(libraryPath, 'src/github.com/redis/go-redis')) && spawnSync('go', ['version']).status === 0;
}

/** Returns the path of the program. */
export function buildGo(source: string): string {
  const root = makeTempDir('go');
  const cwd = join(root, 'src/writer');
  mkdirSync(cwd, { recursive: true });
  writeFileSync(join(cwd, 'go.mod'), 'module writer\n');
  writeFileSync(join(cwd, 'main.go'), source);
  const env = { ...process.env, GOPATH: root + delimiter + libraryPath, GO111MODULE: 'off' };
  execFileSync('go', ['build', '-o', 'writer'], { cwd, env });
  return join(cwd, 'writer');
}
