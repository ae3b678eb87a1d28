/** What is asked of the nodes once faults and clients are over. To add a check, add a task here and call it in play.ts. */
import { fail } from '../violation.ts';
import { Client } from './client.ts';
import { clientIp } from './connection.ts';
import { checkEvictions } from './eviction.ts';
import { checkHistory, type Views } from './history.ts';
import type { Node } from './node.ts';
import type { Observations } from './observations.ts';
import { ownerOf, type Pair, settle, slotOf } from './operator.ts';
import { drawThreads } from './plan.ts';
import type { Requests } from './requests.ts';
import type { Task, World } from './world.ts';

/** The time after which all keys and fields have expired that ever will. */
const expiryMs = 1500;

/** Reads all keys of the history. Returns the tokens of those that only grow. */
export function* readEnds(world: World, requests: Requests): Task<Map<string, readonly string[]>> {
  const client = new Client(world, requests, 'last');
  const ends = new Map<string, readonly string[]>();
  for (const group of world.plan.groups) {
    yield* world.until('answered', function* () {
      // The history knows queues by their pushes and pops alone.
      const reads = requests.readAll(group);
      const isDone = yield* client.send(group, reads.map((read) => (read.steps[0]!.key.includes('queue') ? { ...read, steps: [] } : read)));
      for (const { key, seen } of reads.flatMap(({ steps }) => steps)) if (Array.isArray(seen)) ends.set(key, seen);
      return isDone ? undefined : 'the keys cannot be read';
    });
  }
  client.close();
  return ends;
}

/** Checks the history and what listeners were sent, and forgets the operations. */
export function checkOperations(world: World, ends: ReadonlyMap<string, readonly string[]>, observations: Observations, views: Views): void {
  const operations = world.operations.splice(0);
  world.counts.operations += operations.length;
  checkEvictions(world, operations);
  world.counts.checked += checkHistory(operations, world.losses, ends, { ...views, observe: (order) => observations.check(operations, ends, order) });
  for (const [kind, count] of Object.entries(observations.counts)) world.scheduler.count(`${kind} that were checked`, count);
}

/** Replicas have what their primaries have, and in a cluster only the owner of a slot serves it. */
export function* checkCopies(world: World, pairs: readonly Pair[]): Task {
  for (const { primary, replica } of pairs) {
    if (replica === undefined) continue;
    yield* world.until('equal copies', function* () {
      const digests = [yield* primary.insist(['DEBUG', 'DIGEST']), yield* replica.insist(['DEBUG', 'DIGEST'])];
      return digests[0] === digests[1] ? undefined : `${primary.name} and its replica ${replica.name} differ in ${yield* differences(primary, replica)}`;
    });
  }
  for (const group of world.plan.isCluster ? world.plan.groups : []) {
    for (const node of world.nodes) {
      const serves = typeof (yield* node.ask(['EXISTS', group])) === 'number';
      // The scheduler may have killed a node since the roles were found.
      if (world.endCount !== world.settledEndCount) return;
      if (serves !== (node === ownerOf(pairs, group).primary)) fail('one owner', `${node.name} ${serves ? 'serves' : 'does not serve'} slot ${slotOf(group)}`);
    }
  }
}

/** No snapshot, and no crash, has left a key in both the databases between which it was moved. */
export function* checkMoves(node: Node): Task {
  const moved = new Set((yield* node.insist(['SELECT', 1], ['KEYS', '*once-*'])) as string[]);
  const twice = ((yield* node.insist(['KEYS', '*once-*'])) as string[]).find((key) => moved.has(key));
  if (twice !== undefined) fail('atomic', `${twice} is in both databases`);
}

/** A node has all its data again after a restart, also with another number of shards. */
export function* checkRestart(world: World, node: Node): Task {
  yield* world.sleep(expiryMs);
  const before = yield* digestsOf(node);
  const { process } = node;
  Object.assign(node.directives, drawThreads(world));
  if (node.directives['appendonly'] === 'yes' && world.scheduler.chance(0.5)) process!.end('kill -9');
  else process!.signal('SIGTERM');
  yield* world.until('answered', () => (process!.ending === undefined ? `${node.name} does not stop` : undefined));
  yield* settle(world);
  const changed = differing(before, yield* digestsOf(node));
  if (changed !== '') fail('equal copies', `a restart has changed ${changed}`);
}

export function* usedBytesOf(node: Node): Task<number> {
  return Number((yield* node.info('memory'))['used_memory_dataset']);
}

/** Without clients and keys, no connection, file or byte of an arena is left. */
export function* checkLeftovers(world: World, pairs: readonly Pair[], emptyBytes: number): Task {
  const flush = (): Task => world.all(pairs.map(({ primary }) => primary.insist(['FLUSHALL', 'SYNC'])));
  yield* flush();
  for (const node of world.nodes) {
    yield* world.until('left over', function* () {
      const info = yield* node.info('clients', 'persistence');
      const clients = String(yield* node.ask(['CLIENT', 'LIST', 'TYPE', 'normal'])).trim().split('\n').filter((line) => line.includes(`addr=${clientIp}`));
      if (clients.length !== 1 || info['blocked_clients'] !== '0') return `${node.name} has these clients:\n${clients.join('\n')}`;
      if (info['aof_rewrite_in_progress'] !== '0' || info['rdb_bgsave_in_progress'] !== '0') return `${node.name} is still saving`;
      const usedBytes = yield* usedBytesOf(node);
      if (usedBytes > emptyBytes) {
        // TCP may still deliver a write whose client has gone long ago.
        yield* flush();
        return `${node.name} has ${usedBytes - emptyBytes} bytes in use without any key`;
      }
      yield* world.sleep(5);
      const sockets = [...world.network.endpoints].filter(({ local, remote, peer }) => local.ip === node.machine.ip && (remote.ip === clientIp || peer?.isClosed === true));
      const peers = sockets.map(({ remote }) => `${remote.ip}:${remote.port}`);
      if (peers.length > 0) return `${node.name} keeps sockets to ${peers.join(', ')}, and has these clients:\n${String(yield* node.ask(['CLIENT', 'LIST']))}`;
      const files = [...node.process?.files.values() ?? []].map(({ path }) => path)
        .filter((path) => !/\.(tessera-cold|reach|spare\d)$|^\/data$/.test(path));
      return files.length <= (info['aof_enabled'] === '1' ? node.shardCount : 0) ? undefined : `${node.name} has these files open: ${files.join(', ')}`;
    });
  }
}

function* digestsOf(node: Node): Task<Map<string, unknown>> {
  const keys = (yield* node.insist(['KEYS', '*'])) as string[];
  const digests = (yield* node.insist(['DEBUG', 'DIGEST-VALUE', ...keys])) as string[];
  return new Map<string, unknown>(keys.map((key, i) => [key, digests[i]])).set('the digest of all databases', yield* node.insist(['DEBUG', 'DIGEST']));
}

function* differences(one: Node, other: Node): Task<string> {
  return differing(yield* digestsOf(one), yield* digestsOf(other));
}

function differing(one: ReadonlyMap<string, unknown>, other: ReadonlyMap<string, unknown>): string {
  return [...new Set([...one.keys(), ...other.keys()])].filter((key) => one.get(key) !== other.get(key)).slice(0, 10).join(', ');
}
