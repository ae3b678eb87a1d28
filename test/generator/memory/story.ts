/**
 * One seed. Clients write several times the limit in values that shrink, use them, and fill the rest with noise.
 * The full server gets a replica, which is promoted, and is restarted. Then the noise is deleted, and the data
 * migrates. In the end one transaction or script takes more than the limit. referee.ts checks each step.
 */
import { Random } from '../../../src/base/random.ts';
import type { StartOptions } from '../../support/start-server.ts';
import { removeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { Pick } from '../pick.ts';
import { clientNames, Load, noisePattern } from './load.ts';
import type { Model } from './model.ts';
import { bytesOf, Node } from './node.ts';
import { drawPlan, mib, type Plan } from './plan.ts';
import { Divergence, Referee } from './referee.ts';
import type { Request } from './request.ts';

export interface StoryOptions {
  readonly seed: number;
  /** Replaces what the seed draws. */
  readonly plan?: Partial<Plan>;
  /** The source tree of the servers that have a limit. */
  readonly checkout?: string | undefined;
}

export interface Outcome {
  /** One line for each rule that was broken. */
  readonly findings: readonly string[];
  readonly counts: Referee['counts'];
  /** The size of the plain data before the overfill, as a multiple of the room for data. */
  readonly overcommit: number;
}

/** The share of the room that the data needs before the overfill, by the model's estimate. */
const compressedShare = 0.8;
/** The most room that is left to values that shrink. */
const textRoomBytes = 40 * mib;
/** Matches warnings, errors and what Node prints when it ends. */
const isTrouble = /^(?!\{"level":[123]0,)./;
const trafficLength = 30;
/** A phase that does not reach its goal ends after so many batches. */
const batchCountMax = 100;

export class Story {
  readonly plan: Plan;
  readonly #pick: Pick;
  readonly #model: Model;
  readonly #referee: Referee;
  readonly #loads: readonly Load[];
  readonly #checkout: string | undefined;
  readonly #nodes: Node[] = [];
  #node!: Node;
  #overcommit = 0;

  constructor(model: Model, { seed, plan, checkout }: StoryOptions) {
    this.#pick = new Pick(new Random(seed));
    this.plan = { ...drawPlan(this.#pick, plan?.limit), ...plan };
    this.#model = model;
    this.#referee = new Referee(this.plan, model);
    this.#loads = clientNames.slice(0, this.plan.clientCount).map((name) => new Load(this.#pick, this.plan, name));
    this.#checkout = checkout;
  }

  async play(): Promise<Outcome> {
    const referee = this.#referee;
    const phases = {
      start: () => this.#begin(),
      growth: () => this.#grow(),
      use: () => this.#use(4),
      overfill: () => this.#overfill(),
      replica: () => this.#replicate(),
      restart: () => this.#restart(),
      room: () => this.#makeRoom(),
      migration: () => this.#migrate(),
      excess: () => this.#exceed(),
    };
    try {
      for (const [name, phase] of Object.entries(phases)) {
        referee.phase = name;
        await phase();
        await referee.checkFullness();
        if (name !== 'excess') referee.checkResidentPeak(this.#node, 'peak');
      }
    } catch (error) {
      if (!(error instanceof Divergence)) {
        const logs = this.#nodes.flatMap(({ server }) => server.log.split('\n').filter((line) => isTrouble.test(line)));
        referee.report('service', [(error as Error).message.slice(0, 300), ...logs.slice(-10)].join('\n'));
      }
    }
    for (const node of this.#nodes) {
      if (node.server.log.includes('internal error')) referee.report('service', await node.server.lastWords());
      await node.kill();
    }
    for (const { server } of this.#nodes) removeTempDir(server.dir);
    const findings = Array.from(referee.findings, ([rule, text]) => `${rule}: ${text}`);
    return { findings, counts: referee.counts, overcommit: this.#overcommit };
  }

  async #begin(): Promise<void> {
    await this.#model.node.insist('FLUSHALL', 'SYNC');
    this.#node = await this.#start({ config: this.#fileConfig() });
    await until('the server knows its room', async () => (await this.#node.usage()).roomBytes <= this.plan.limitBytes);
    await this.#referee.watch(this.#node);
    // Noise is cheap to write and to check, so it takes most of a large room.
    for (let left = this.#referee.roomBytes - textRoomBytes; left > 0; left -= 4e6) {
      await this.#referee.play([this.#loads[0]!.noise(1e6)]);
    }
  }

  async #grow(): Promise<void> {
    const referee = this.#referee;
    for (let left = batchCountMax; left > 0; left--) {
      const { plainBytes, compressedBytes } = await this.#model.sizes();
      this.#overcommit = plainBytes / referee.roomBytes;
      if (compressedBytes > compressedShare * referee.roomBytes) break;
      const bytes = Math.min(referee.roomBytes, textRoomBytes) / 5 / this.plan.clientCount;
      await this.#play((load) => [...load.additions(bytes), ...load.traffic(10, true)]);
      if (referee.findings.size > 0) break;
    }
  }

  async #use(batchCount: number, hasGeneral = true): Promise<void> {
    for (let left = batchCount; left > 0; left--) await this.#play((load) => load.traffic(trafficLength, hasGeneral));
    await this.#referee.checkData();
  }

  /** Goes on for some batches after the first refusal or eviction, now and then during a snapshot or a rewrite. */
  async #overfill(): Promise<void> {
    const { files, clientCount } = this.plan;
    const bytes = Math.min(1e6, Math.ceil(this.#referee.roomBytes / 50 / clientCount));
    const savedAt = files === 'aof' ? -1 : this.#pick.below(8);
    let fullCount = 0;
    for (let batch = 0; fullCount < 4; batch++) {
      if (batch === batchCountMax) throw new Error('the limit has no effect');
      if (batch === savedAt) await this.#node.insist(files === 'snapshot' ? 'BGSAVE' : 'BGREWRITEAOF');
      const draw = (load: Load): Request[] => [
        ...load.noise(bytes),
        ...load.additions(bytes),
        ...load.traffic(10, true),
      ];
      if (await this.#play(draw)) fullCount++;
    }
    await this.#referee.checkData();
  }

  async #replicate(): Promise<void> {
    const primary = this.#node;
    const replica = await this.#start({ config: { replicaof: ['127.0.0.1', String(primary.server.address.port)] } });
    await until('the replica is attached', async () => (await primary.info('replication'))['connected_slaves'] === '1');
    await this.#use(2);
    await this.#leaveSlack();
    await until('the replica has caught up', async () => {
      const [own, copied] = [await primary.info('replication'), await replica.info('replication')];
      return copied['master_link_status'] === 'up' && copied['master_repl_offset'] === own['master_repl_offset'];
    });
    const syncCount = (await primary.info('stats'))['sync_full'];
    if (syncCount !== '1') this.#referee.report('fit', `the replica has needed ${syncCount} full syncs`);
    await replica.insist('REPLICAOF', 'NO', 'ONE');
    await this.#referee.checkCopy(replica, await primary.digests());
    await replica.kill();
  }

  async #restart(): Promise<void> {
    const former = this.#node;
    const digests = await former.digests();
    await until('no file is being written', async () => {
      const info = await former.info('persistence');
      return info['rdb_bgsave_in_progress'] === '0' && info['aof_rewrite_in_progress'] === '0';
    });
    if (this.plan.files === 'snapshot') await former.insist('SAVE');
    this.#referee.checkResidentPeak(former, 'peak');
    await former.server.stop();
    this.#node = await this.#start({ dir: former.server.dir, config: this.#fileConfig() });
    await until('the data is loaded', async () => (await this.#node.info('persistence'))['loading'] === '0');
    await this.#referee.checkCopy(this.#node, digests);
    await this.#referee.watch(this.#node);
  }

  /** The general grammar ends here, since the restart has changed encodings on which some of its replies depend. */
  async #makeRoom(): Promise<void> {
    await this.#deleteNoise();
    const names = await this.#model.node.keys(noisePattern);
    const commands = [['DEL', '', ...names]];
    await this.#referee.play([[{ form: 'command', commands, growthBytes: 0 }]]);
    await this.#use(2, false);
  }

  /** Moves copies of all keys to an empty server, many at a time. */
  async #migrate(): Promise<void> {
    const [source, target] = [this.#node, await this.#start({})];
    const keys = (await source.keys()).map(bytesOf);
    const words = ['MIGRATE', '127.0.0.1', target.server.address.port, '', 0, 600_000, 'COPY', 'KEYS'];
    const step = Math.ceil(keys.length / 20);
    for (let at = 0; at < keys.length; at += step) await source.insist(...words, ...keys.slice(at, at + step));
    await this.#referee.checkCopy(target, await source.digests());
    await target.kill();
    const { plainBytes } = await this.#model.sizes();
    await this.#referee.play([this.#loads[0]!.copyLongValue(plainBytes)]);
  }

  /** Atomicity wins over the limit, so the peak does not count here. */
  async #exceed(): Promise<void> {
    await this.#referee.play([this.#loads[0]!.excess(1.5 * this.#referee.roomBytes)]);
    await this.#use(1, false);
    await this.#deleteNoise();
    await this.#use(1, false);
  }

  /** A cache that is full to the byte may evict a few keys after a load, whose tables and dictionaries differ. */
  async #leaveSlack(): Promise<void> {
    if (this.plan.policy === 'noeviction' && this.#pick.chance(0.5)) return;
    const hasSlack = async (): Promise<boolean> => {
      await this.#play((load) => load.deleteNoise(0.05));
      const { usedBytes, roomBytes } = await this.#node.usage();
      return usedBytes < 0.95 * roomBytes || (await this.#node.keys('noise:*')).length === 0;
    };
    await until('a twentieth of the room is free', hasSlack);
  }

  async #deleteNoise(): Promise<void> {
    await this.#play((load) => load.deleteNoise(1));
    await until('writes resume', () => this.#node.takesWrites());
  }

  #play(draw: (load: Load) => Request[]): Promise<boolean> {
    return this.#referee.play(this.#loads.map(draw));
  }

  #fileConfig(): Record<string, string> {
    return this.plan.files === 'snapshot' ? {} : { appendonly: 'yes', 'auto-aof-rewrite-percentage': '0' };
  }

  async #start(options: StartOptions): Promise<Node> {
    const { limit, limitBytes, policy, shards } = this.plan;
    const config = { [limit]: String(limitBytes), 'maxmemory-policy': policy, ...options.config };
    // The limit of the process counts on the options that the launcher gives to V8.
    const launch = { checkout: this.#checkout, asOperatorsDo: limit === 'maxmemory-process' };
    const node = await Node.start({ ...options, ...launch, shards, config });
    this.#nodes.push(node);
    return node;
  }
}
