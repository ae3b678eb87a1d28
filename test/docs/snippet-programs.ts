/**
 * Programs around the clients' snippets. Each increments the keys in its input, and prints `ok` or `error` for each.
 * A command that ioredis has lost track of, and that only its `commandTimeout` ends, is `forgotten`.
 */
import { spawnSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { delimiter, join } from 'node:path';
import { buildGo, hasGoRedis } from '../group-clients/writers/writers.ts';

export interface Library {
  /** That of its section in the manual. */
  readonly name: string;
  readonly isInstalled: () => boolean;
  readonly command: (snippet: string) => string[];
}

/** `.ci/install` puts valkey-glide next to a directory of the PATH. */
const paths = [join(import.meta.dirname, '../..'), ...process.env['PATH']!.split(delimiter)];

/** `run` is an interpreter with the option that takes a program's text, and `probe` fails without the library. */
function scripted(name: string, run: [string, string], probe: string, program: (snippet: string) => string): Library {
  return {
    name,
    isInstalled: () => spawnSync(run[0], [run[1], probe]).status === 0,
    command: (snippet) => [...run, program(snippet)],
  };
}

function inNode(name: string, module: string, imported: string): Library {
  let path = module;
  try {
    path = createRequire(import.meta.url).resolve(module, { paths });
  } catch {
    // The probe will fail.
  }
  const probe = `const { ${imported} } = require('${path}');`;
  const program = (snippet: string): string => `${probe} const password = 'PASSWORD';
    (async () => {
      ${snippet}
      for await (const key of require('readline').createInterface(process.stdin)) {
        const failure = (error) => (error.message === 'Command timed out' ? 'forgotten' : 'error');
        console.log(key, await redis.incr(key).then(() => 'ok', failure));
      }
    })();`;
  return scripted(name, [process.execPath, '-e'], probe, program);
}

const python = (snippet: string): string => `import sys
from redis import ConnectionError, TimeoutError
password = 'PASSWORD'
${snippet}
for line in sys.stdin:
    try:
        redis.incr(line.strip())
        print(line.strip(), 'ok', flush=True)
    except (ConnectionError, TimeoutError):
        print(line.strip(), 'error', flush=True)`;

const ruby = (snippet: string): string => `require 'redis'; password = 'PASSWORD'; $stdout.sync = true
  ${snippet}
  $stdin.each_line(chomp: true) do |key|
    redis.incr(key)
    puts "#{key} ok"
  rescue Redis::BaseConnectionError
    puts "#{key} error"
  end`;

const php = (snippet: string): string => `$password = 'PASSWORD';
  while ($key = trim(fgets(STDIN))) {
    try {
      ${snippet}
      echo $redis->incr($key) ? "$key ok\\n" : "$key error\\n";
    } catch (RedisException $error) {
      echo "$key error\\n";
    }
  }`;

const go = (snippet: string): string => `package main
import ("bufio"; "context"; "fmt"; "os"; "time"; "github.com/redis/go-redis/v9")
const password, _ = "PASSWORD", time.Second
func main() {
  ${snippet}
  for keys := bufio.NewScanner(os.Stdin); keys.Scan(); {
    outcome := "ok"
    if client.Incr(context.Background(), keys.Text()).Err() != nil { outcome = "error" }
    fmt.Println(keys.Text(), outcome)
  }
}`;

/** It needs `group-present-as-primary yes`. */
export const glide = inNode('valkey-glide', '@valkey/valkey-glide', 'GlideClient');

export const libraries = [
  inNode('ioredis', 'ioredis', 'Redis'),
  inNode('node-redis', '@redis/client', 'createSentinel'),
  scripted('redis-py', [process.env['TEST_PYTHON'] ?? '/usr/bin/python3', '-c'], 'import redis', python),
  scripted('redis-rb', ['ruby', '-e'], 'require "redis"', ruby),
  scripted('phpredis', ['php', '-r'], 'new Redis();', php),
  { name: 'go-redis', isInstalled: hasGoRedis, command: (snippet: string) => [buildGo(go(snippet))] },
];
