/**
 * The server that the files of a test run share. A test runner deals the files out to a few workers, and each worker has a server of
 * its own: the first file that needs it starts it, and each later one gets it clean. So files that run at the same time cannot
 * see each other, whatever they do to their server and its clock. It ends with the test runner.
 */
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isMainThread } from 'node:worker_threads';
import { withClient } from '../cli/connect.ts';
import type { Client } from '../cli/connect.ts';
import { inMilliseconds } from './duration.ts';
import type { Duration } from './duration.ts';
import { launchCommand } from './launch-command.ts';
import { endEarlierFiles, perFile } from './test-file.ts';
import { TestServer } from './test-server.ts';

const host = '127.0.0.1';
/** Commands whose effects outlive cleaning. Where a file has used one, the next gets a new server. */
const lastingCommands = /^cmdstat_(config\|(set|rewrite)|debug|debug\|.*|acl\|(setuser|deluser|load)|replicaof|slaveof|client\|pause|cluster\|(?!slots|shards|nodes|info|myid|keyslot).*):/m;

type Kind = 'single' | 'cluster';

interface Ports {
  readonly port: number;
  readonly httpPort: number;
}

export class SharedServer {
  readonly host = host;
  readonly port: number;
  readonly url: string;
  /** The URL for clients that speak Redis over HTTP, and the token that they want to have. */
  readonly httpUrl: string;
  readonly httpToken = 'none';

  constructor({ port, httpPort }: Ports) {
    this.port = port;
    this.url = `redis://${host}:${port}`;
    this.httpUrl = `http://${host}:${httpPort}`;
  }

  /** Executes one command and returns its reply. */
  async command(...words: readonly string[]): Promise<unknown> {
    return await withClient(this, { silenceMsMax: 0 }, (client) => client.call(...words));
  }

  /** Removes all keys. */
  async flush(): Promise<void> {
    await this.command('FLUSHALL');
  }

  /** Moves the server's clock forward. The next file has the system's time again. */
  async advanceTime(by: Duration): Promise<void> {
    await this.command('DEBUG', 'ADVANCE-TIME', String(inMilliseconds(by)));
  }

  /** Makes the server's clock stand still. It still moves with `advanceTime`. */
  async freezeTime(): Promise<void> {
    await this.command('DEBUG', 'FREEZE-TIME', '1');
  }

  /** Lets the server's clock go on from where it stands. */
  async unfreezeTime(): Promise<void> {
    await this.command('DEBUG', 'FREEZE-TIME', '0');
  }
}

/**
 * Returns the server of this test file, and sets the variables by which clients find it: REDIS_URL, and those of `@upstash/redis` and
 * `@vercel/kv`. A cluster is one node that serves all slots.
 */
export async function sharedServer(kind: Kind = 'single'): Promise<SharedServer> {
  const server = claimedServer(kind) ?? claim(kind);
  claimedServers().set(kind, server);
  if (kind === 'single') {
    const { url, httpUrl, httpToken } = await server;
    Object.assign(process.env, {
      REDIS_URL: url, UPSTASH_REDIS_REST_URL: httpUrl, UPSTASH_REDIS_REST_TOKEN: httpToken, KV_REST_API_URL: httpUrl, KV_REST_API_TOKEN: httpToken,
    });
  }
  return await server;
}

/** Returns the server of this test file if the file has asked for one. */
export function claimedServer(kind: Kind): Promise<SharedServer> | undefined {
  return claimedServers().get(kind);
}

function claimedServers(): Map<Kind, Promise<SharedServer>> {
  return perFile('shared-servers', () => new Map());
}

async function claim(kind: Kind): Promise<SharedServer> {
  endEarlierFiles();
  // Where no server can be started, nothing is left behind.
  launchCommand();
  const runner = runnerPid();
  const worker = workerName(process.env);
  const folder = ownFolder(`tessera-${process.getuid!()}-${runner}`);
  const portFile = join(folder, `${worker}-${kind}.port`);
  const left = readPorts(portFile);
  if (left !== undefined && await isCleaned(left.port)) return new SharedServer(left);
  const { port, httpPort } = await TestServer.start(
    kind === 'cluster' ? { 'cluster-enabled': true } : {}, undefined, { directory: mkdtempSync(join(folder, `${worker}-`)), owner: runner },
  );
  const server = new SharedServer({ port, httpPort });
  if (kind === 'cluster') {
    await server.command('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
    // The next file looks there for what this one has done.
    await server.command('CONFIG', 'RESETSTAT');
  }
  writeFileSync(`${portFile}.new`, `${port} ${httpPort}`);
  renameSync(`${portFile}.new`, portFile);
  return server;
}

/** Names the worker that runs this file. A runner that another one has started finds the variables of both. */
function workerName({ JEST_WORKER_ID: jest, VITEST_POOL_ID: vitest }: NodeJS.ProcessEnv): string {
  return jest === undefined && vitest === undefined ? `process-${process.pid}` : `${jest ?? ''}-${vitest ?? ''}`;
}

/** Returns the process that lives as long as the run: the parent of a worker process, else this one. */
function runnerPid(): number {
  return isMainThread && process.send !== undefined ? process.ppid : process.pid;
}

/** Returns a folder that nobody else can write to. */
function ownFolder(name: string): string {
  const folder = join(tmpdir(), name);
  mkdirSync(folder, { recursive: true });
  if (statSync(folder).uid !== process.getuid!()) throw new Error(`${folder} belongs to somebody else`);
  chmodSync(folder, 0o700);
  return folder;
}

function readPorts(path: string): Ports | undefined {
  try {
    const [port, httpPort] = readFileSync(path, 'utf8').split(' ').map(Number) as [number, number];
    return { port, httpPort };
  } catch {
    return undefined;
  }
}

/** Removes what an earlier file has left in its server. Returns false if there is none, or it cannot be as it was: it then ends. */
async function isCleaned(port: number): Promise<boolean> {
  try {
    return await withClient({ host, port }, {}, async (client) => {
      if (lastingCommands.test(await client.text('INFO', 'commandstats'))) {
        await client.call('SHUTDOWN', 'NOSAVE');
        return false;
      }
      await clean(client);
      return true;
    });
  } catch {
    return false;
  }
}

async function clean(client: Client): Promise<void> {
  await Promise.all([
    client.call('CLIENT', 'KILL', 'TYPE', 'normal', 'SKIPME', 'yes'), client.call('CLIENT', 'KILL', 'TYPE', 'pubsub'),
    client.call('FLUSHALL'), client.call('SCRIPT', 'FLUSH'), client.call('FUNCTION', 'FLUSH'), client.call('CONFIG', 'RESETSTAT'),
  ]);
}
