/** Takes a data set along every path that carries values, and checks after each that it is whole. */
import { deepStrictEqual, strictEqual } from 'node:assert/strict';
import { linkSync } from 'node:fs';
import { join } from 'node:path';
import { keySlot } from '../../src/base/crc16.ts';
import { neverSuspects } from '../cluster/mixed-cluster.ts';
import { claimPort } from '../support/free-port.ts';
import type { RespClient, Word } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir, removeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { ask, type DataSet, fill, fingerprint, tag } from './data-sets.ts';

export const patienceMs = 600_000;
export const slot = keySlot(Buffer.from(tag), 0, tag.length);
const withLogs = { appendonly: 'yes', 'auto-aof-rewrite-percentage': '0' };
/** The payload of a value is longer than the value. */
const withPayloads = { 'proto-max-bulk-len': '2000mb', 'client-query-buffer-limit': '2000mb' };

type Config = Readonly<Record<string, string>>;

export interface Node {
  readonly server: Server;
  readonly client: RespClient;
}

/** Who looks at the steps while they are taken. */
export interface Observer {
  /** `nodes` are the one that has the data, and the one that gets it. */
  during(step: string, nodes: readonly Node[], action: () => Promise<unknown>): Promise<void>;
  started(step: string, node: Node, tookMs: number): void;
}

const nobody: Observer = { during: async (_step, _nodes, action) => void (await action()), started: () => undefined };

export const pathNames = ['stream', 'snapshot', 'rewrite', 'first-log', 'sync', 'payloads', 'slots', 'cold'] as const;
export type PathName = (typeof pathNames)[number];

export class Paths {
  readonly #set: DataSet;
  readonly #observer: Observer;
  readonly #shards: number;
  readonly #running = new Set<Node>();
  readonly #dirs: string[] = [];
  /** The directory with the snapshot from which each path begins. */
  #origin = '';
  #expected = '';

  constructor(set: DataSet, observer = nobody, shards = 2) {
    this.#shards = shards;
    this.#set = set;
    this.#observer = observer;
  }

  async prepare(): Promise<void> {
    const node = await this.#start();
    await fill(node.client, this.#set);
    this.#expected = await fingerprint(node.client, this.#set);
    await this.#observer.during('SAVE', [node], () => ask(node.client, 'SAVE'));
    await this.#kill(node);
    this.#origin = this.#dirs.pop()!;
  }

  async take(name: PathName): Promise<void> {
    const paths: Record<PathName, () => Promise<void>> = {
      stream: () => this.#stream(), snapshot: () => this.#snapshot(), rewrite: () => this.#rewrite(), 'first-log': () => this.#firstLog(),
      sync: () => this.#sync(), payloads: () => this.#payloads(), slots: () => this.#slots(), cold: () => this.#cold(),
    };
    try {
      await paths[name]();
    } finally {
      for (const node of this.#running) await this.#kill(node);
      this.#dirs.splice(0).forEach(removeTempDir);
    }
  }

  close(): void {
    removeTempDir(this.#origin);
  }

  /** The commands that make the data go to a replica, into the append-only files, and into a backup. */
  async #stream(): Promise<void> {
    const primary = await this.#start(withLogs);
    await ask(primary.client, 'CONFIG', 'SET', 'client-output-buffer-limit', 'replica 0 0 0');
    const replica = await this.#start();
    await follow(replica, primary);
    await ask(primary.client, 'BACKUP', 'START');
    await this.#observer.during('written, with AOF and replica', [primary, replica], async () => {
      await fill(primary.client, this.#set);
      strictEqual(await primary.client.call('WAIT', 1, 0), 1);
    });
    strictEqual(await info(primary, 'sync_full'), '1');
    await this.#expectWhole(replica);
    await this.#kill(replica);
    await ask(primary.client, 'BACKUP', 'SEAL');
    await this.#restart('start from commands in the AOF', primary, withLogs);
  }

  async #snapshot(): Promise<void> {
    const node = await this.#load();
    await this.#observer.during('BGSAVE, keys written meanwhile', [node], async () => {
      await ask(node.client, 'BGSAVE');
      await this.#touch(node);
      await until('the snapshot has ended', async () => (await info(node, 'rdb_bgsave_in_progress')) === '0', patienceMs);
    });
    strictEqual(await info(node, 'rdb_last_bgsave_status'), 'ok');
    await this.#restart('start from the snapshot', node, {});
  }

  async #rewrite(): Promise<void> {
    let node = await this.#load(withLogs);
    for (const [preamble, form] of [['yes', 'RDB'], ['no', 'commands']] as const) {
      const rewriting = node;
      await ask(node.client, 'CONFIG', 'SET', 'aof-use-rdb-preamble', preamble);
      await this.#observer.during(`BGREWRITEAOF as ${form}`, [node], async () => {
        await ask(rewriting.client, 'BGREWRITEAOF');
        await until('the rewrite has ended', async () => (await info(rewriting, 'aof_rewrite_in_progress')) === '0', patienceMs);
      });
      strictEqual(await info(node, 'aof_last_bgrewrite_status'), 'ok');
      node = await this.#restart(`start from the rewrite as ${form}`, node, withLogs);
    }
  }

  async #firstLog(): Promise<void> {
    const node = await this.#load();
    await this.#observer.during('CONFIG SET appendonly yes', [node], async () => {
      await ask(node.client, 'CONFIG', 'SET', 'appendonly', 'yes');
      await until('the files are written', async () => (await info(node, 'aof_rewrite_in_progress')) === '0', patienceMs);
    });
    await this.#restart('start from these files', node, withLogs);
  }

  async #sync(): Promise<void> {
    const [primary, replica] = [await this.#load(), await this.#start()];
    await this.#observer.during('full sync', [primary, replica], () => follow(replica, primary));
    strictEqual(await info(primary, 'sync_full'), '1');
    await this.#expectWhole(replica);
  }

  async #payloads(): Promise<void> {
    const { keys } = this.#set;
    if (keys.length === 0) return;
    const [source, target] = [await this.#load(withPayloads), await this.#start(withPayloads)];
    await this.#observer.during('DUMP and RESTORE', [source], async () => {
      for (const key of keys) {
        const reply = await ask(source.client, 'DUMP', key);
        const expiry = Math.max(0, Number(await source.client.call('PEXPIRETIME', key)));
        await ask(source.client, 'RESTORE', key, expiry, reply.subarray(reply.indexOf('\n') + 1, -2), 'REPLACE', 'ABSTTL');
      }
    });
    await this.#expectWhole(source);
    const expiries = await source.client.pipeline(keys.map((key) => ['PEXPIRETIME', key])) as number[];
    await this.#observer.during('MIGRATE', [source, target], () =>
      ask(source.client, 'MIGRATE', '127.0.0.1', target.server.address.port, '', 0, patienceMs, 'KEYS', ...keys));
    // MIGRATE tells how long a key has left, so its time has moved a little.
    for (const [i, key] of keys.entries()) if (expiries[i]! > 0) strictEqual(await target.client.call('PEXPIREAT', key, expiries[i]!, 'XX'), 1);
    await this.#expectWhole(target);
  }

  async #slots(): Promise<void> {
    if (this.#set.keys.length === 0) return;
    const busPort = await claimPort();
    const first = await this.#load({ ...neverSuspects, 'cluster-enabled': 'yes' });
    const second = await this.#start({ ...neverSuspects, 'cluster-enabled': 'yes', 'cluster-port': String(busPort) });
    // A node has the slots of the keys that it has loaded.
    for (const range of [[0, slot - 1], [slot + 1, 16_383]]) await ask(first.client, 'CLUSTER', 'ADDSLOTSRANGE', ...range);
    await ask(first.client, 'CLUSTER', 'MEET', '127.0.0.1', second.server.address.port, busPort);
    for (const { client } of [first, second]) {
      await until('the cluster is up', async () => /cluster_state:ok[^]*cluster_known_nodes:2/.test(String(await client.call('CLUSTER', 'INFO'))));
    }
    await this.#observer.during('slot migration', [first, second], () => moveSlot(first, second, async () => undefined));
    await this.#expectWhole(second);
    await this.#observer.during('slot migration, keys written meanwhile', [second, first], () => moveSlot(second, first, () => this.#touch(second)));
    await this.#expectWhole(first);
  }

  /** Whatever may go to disk does, and is saved from there. */
  async #cold(): Promise<void> {
    const limits = { maxmemory: '8mb', 'maxmemory-cold': '64gb' };
    // The data sets shrink to almost nothing, which would leave no large value for the disk.
    const config = { 'cold-directory': this.#newDir(), ...limits, 'value-compression': 'no' };
    const node = await this.#load(config);
    await this.#observer.during('SAVE with cold values', [node], () => ask(node.client, 'SAVE'));
    await this.#restart('start with cold values', node, config);
  }

  /** Sends a write for each key that leaves it as it is. Keys that have moved on meanwhile are redirected. */
  async #touch({ client }: Node): Promise<void> {
    await client.pipeline(this.#set.keys.map((key): Word[] => ['PEXPIREAT', key, 2 ** 45, 'XX', 'LT']));
  }

  async #expectWhole({ client }: Node): Promise<void> {
    deepStrictEqual((await fingerprint(client, this.#set)).split('\n'), this.#expected.split('\n'));
  }

  /** Starts a node with the data set. */
  async #load(config: Config = {}): Promise<Node> {
    const dir = this.#newDir();
    linkSync(join(this.#origin, 'dump.rdb'), join(dir, 'dump.rdb'));
    return await this.#start(config, dir);
  }

  async #restart(step: string, node: Node, config: Config): Promise<Node> {
    await this.#kill(node);
    const startMs = performance.now();
    const again = await this.#start(config, node.server.dir);
    this.#observer.started(step, again, performance.now() - startMs);
    await this.#expectWhole(again);
    return again;
  }

  async #start(config: Config = {}, dir = this.#newDir()): Promise<Node> {
    const server = await startTessera({ shards: this.#shards, dir, config, readyTimeoutMs: patienceMs });
    const node = { server, client: await connect(server, 'tcp', patienceMs) };
    this.#running.add(node);
    return node;
  }

  async #kill(node: Node): Promise<void> {
    this.#running.delete(node);
    node.client.close();
    await node.server.kill();
  }

  #newDir(): string {
    this.#dirs.push(makeTempDir('large'));
    return this.#dirs.at(-1)!;
  }
}

export async function info({ client }: Node, field: string): Promise<string | undefined> {
  return new RegExp(`^${field}:(.*)\r$`, 'm').exec(String(await client.call('INFO')))?.[1];
}

export async function follow(replica: Node, primary: Node): Promise<void> {
  await ask(replica.client, 'REPLICAOF', '127.0.0.1', primary.server.address.port);
  await until('the replica has the data', async () => (await info(replica, 'master_link_status')) === 'up', patienceMs);
}

/** `meanwhile` is called once keys are being sent. */
export async function moveSlot(from: Node, to: Node, meanwhile: () => Promise<void>): Promise<void> {
  const newestJob = async (): Promise<string> => String((await from.client.call('CLUSTER', 'GETSLOTMIGRATIONS') as unknown[])[0]);
  const id = String(await to.client.call('CLUSTER', 'MYID'));
  await until('the nodes know each other', async () => String(await from.client.call('CLUSTER', 'NODES')).includes(id));
  await ask(from.client, 'CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', id);
  await until('keys are being sent', async () => !/connecting|establish/.test(await newestJob()));
  await meanwhile();
  const job = await until('the slot has moved', async () => /.*,state,(success|failed).*/.exec(await newestJob()), patienceMs);
  strictEqual(job[1], 'success', job[0]);
  await until('its keys are deleted', async () => String(await from.client.call('CLUSTER', 'INFO')).includes('active_tasks:0\r\n'));
}
