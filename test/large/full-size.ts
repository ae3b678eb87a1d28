/**
 * Takes gigabytes along the paths of a whole data set, and checks every byte after each. One slot has 45% of the
 * data, so with 10 GB its shard and that shard's files exceed 4 GiB. A step goes on with the node that the last one has
 * left, or fills its own.
 */
import { strictEqual } from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { runLine } from '../support/command-line.ts';
import { claimPort } from '../support/free-port.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir, removeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { BulkData } from './bulk-data.ts';
import { ask, tag } from './data-sets.ts';
import { info, moveSlot, type Node, patienceMs } from './paths.ts';
import { rollGroup } from './rolling-restart.ts';
import { timed } from './timed.ts';

export const stepNames = ['aof', 'rewrite', 'shards', 'snapshot', 'sync', 'backup', 'migration', 'group'] as const;
export type StepName = (typeof stepNames)[number];

type Config = Readonly<Record<string, string>>;

const slotShare = 0.45;
const groupShare = 0.4;
const withLogs = { appendonly: 'yes', 'auto-aof-rewrite-percentage': '0' };
const inCluster = { 'cluster-enabled': 'yes' };

export class FullSize {
  readonly #bytes: number;
  readonly #inSlot: BulkData;
  readonly #spread: BulkData;
  readonly #running = new Map<Node, Config>();
  #shards: number;

  constructor(bytes: number, shards: number) {
    this.#bytes = bytes;
    this.#shards = shards;
    this.#inSlot = new BulkData(tag, bytes * slotShare);
    this.#spread = new BulkData('key:', bytes * (1 - slotShare));
  }

  async take(name: StepName): Promise<void> {
    const steps: Record<StepName, () => Promise<void>> = {
      aof: async () => await this.#restart('start from commands in the AOF', await this.#filled(withLogs), withLogs),
      rewrite: () => this.#rewrite(),
      shards: () => this.#changeShards(),
      snapshot: () => this.#snapshot(),
      sync: () => this.#sync(),
      backup: () => this.#backUp(),
      migration: () => this.#migrate(),
      group: () => this.close().then(() => rollGroup(this.#bytes * groupShare, this.#shards)),
    };
    try {
      await steps[name]();
    } catch (error) {
      for (const { server } of this.#running.keys()) console.log(await server.lastWords());
      await this.close();
      throw error;
    }
  }

  async close(): Promise<void> {
    for (const node of this.#running.keys()) await this.#discard(node);
  }

  async #rewrite(): Promise<void> {
    const node = await this.#filled(withLogs);
    await timed('BGREWRITEAOF', this.#bytes, async () => {
      await ask(node.client, 'BGREWRITEAOF');
      await until(
        'the rewrite has ended',
        async () => (await info(node, 'aof_rewrite_in_progress')) === '0',
        patienceMs,
      );
    });
    strictEqual(await info(node, 'aof_last_bgrewrite_status'), 'ok');
    await this.#restart('start from the rewritten AOF', node, withLogs);
  }

  async #changeShards(): Promise<void> {
    const node = await this.#filled(withLogs);
    this.#shards++;
    await this.#restart('start with one more shard', node, withLogs);
  }

  async #snapshot(): Promise<void> {
    const node = await this.#filled({});
    await timed('SAVE', this.#bytes, () => ask(node.client, 'SAVE'));
    rmSync(`${node.server.dir}/appendonlydir`, { recursive: true, force: true });
    await this.#restart('start from the snapshot', node, {});
  }

  /** The primary is killed while the replica loads, which also keeps two copies out of the host's memory. */
  async #sync(): Promise<void> {
    const primary = await this.#filled({});
    const replica = await this.#start({ 'repl-diskless-load': 'disabled' });
    await timed('full sync, primary killed meanwhile', this.#bytes, async () => {
      await ask(replica.client, 'REPLICAOF', '127.0.0.1', primary.server.address.port);
      await until('the replica loads', () => replica.server.log.includes('Loading DB in memory'), patienceMs);
      strictEqual(await info(primary, 'sync_full'), '1');
      await this.#discard(primary);
      await until('the replica has loaded', () => replica.server.log.includes('Finished with success'), patienceMs);
    });
    await ask(replica.client, 'REPLICAOF', 'NO', 'ONE');
    await this.#check(replica);
  }

  async #backUp(): Promise<void> {
    const source = await this.#filled({});
    const dir = makeTempDir('backup');
    const run = async (command: string, { server }: Node): Promise<void> => {
      const line = `${command} 127.0.0.1:${server.address.port} ${join(dir, 'backup.rdb')}`;
      const { code, errors } = await timed(`tessera ${command}`, this.#bytes, () => runLine(line));
      strictEqual(code, 0, errors);
    };
    await run('backup', source);
    await this.#discard(source);
    const target = await this.#startAlone(inCluster);
    await run('cluster restore', target);
    removeTempDir(dir);
    await this.#check(target);
  }

  async #migrate(): Promise<void> {
    const source = await this.#filled(inCluster);
    const busPort = await claimPort();
    const target = await this.#start({ ...inCluster, 'cluster-port': String(busPort) });
    await ask(source.client, 'CLUSTER', 'MEET', '127.0.0.1', target.server.address.port, busPort);
    await untilClusterIsUp(target);
    await timed('slot migration', this.#bytes * slotShare, () => moveSlot(source, target, () => Promise.resolve()));
    await timed('  digest', this.#bytes * slotShare, () => this.#inSlot.check(target.server));
    const countKeys = async (): Promise<number> =>
      Number(await source.client.call('DBSIZE')) + Number(await target.client.call('DBSIZE'));
    await until('each key is on one node', async () => (await countKeys()) === this.#keyCount);
    await this.close();
  }

  get #keyCount(): number {
    return this.#inSlot.keyCount + this.#spread.keyCount;
  }

  /** Returns a node with the data and at least these directives. */
  async #filled(config: Config): Promise<Node> {
    for (const [node, own] of this.#running) if (Object.keys(config).every((name) => name in own)) return node;
    await this.close();
    const node = await this.#startAlone(config);
    await timed('fill', this.#bytes, () =>
      Promise.all([this.#inSlot.fill(node.server), this.#spread.fill(node.server)]),
    );
    return node;
  }

  async #check({ server, client }: Node): Promise<void> {
    strictEqual(await client.call('DBSIZE'), this.#keyCount);
    await timed('  digest', this.#bytes, () => Promise.all([this.#inSlot.check(server), this.#spread.check(server)]));
  }

  async #restart(step: string, node: Node, config: Config): Promise<void> {
    await this.#kill(node);
    await this.#check(await timed(step, this.#bytes, () => this.#start(config, node.server.dir)));
  }

  /** Starts a node that serves all keys. */
  async #startAlone(config: Config): Promise<Node> {
    const node = await this.#start(config);
    if (config !== inCluster) return node;
    await ask(node.client, 'CLUSTER', 'ADDSLOTSRANGE', 0, 16_383);
    await untilClusterIsUp(node);
    return node;
  }

  async #start(own: Config, dir = makeTempDir('large')): Promise<Node> {
    const config = { rdbcompression: 'no', ...own };
    const server = await startTessera({ shards: this.#shards, dir, config, readyTimeoutMs: patienceMs });
    const node = { server, client: await connect(server, 'tcp', patienceMs) };
    this.#running.set(node, config);
    return node;
  }

  async #kill(node: Node): Promise<void> {
    this.#running.delete(node);
    node.client.close();
    await node.server.kill();
  }

  async #discard(node: Node): Promise<void> {
    await this.#kill(node);
    removeTempDir(node.server.dir);
  }
}

async function untilClusterIsUp({ client }: Node): Promise<void> {
  await until('the cluster is up', async () =>
    String(await client.call('CLUSTER', 'INFO')).includes('cluster_state:ok'),
  );
}
