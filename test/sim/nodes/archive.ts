/**
 * Has the nodes of a seed upload to a bucket, which is a volume that all machines share. After each episode a moment and the digest of its data are
 * noted, in a cluster for each shard. In the end a server of its own restores each of them, as `tessera restore` has it do.
 */
import { mainLine, nextTerm, parseTerm } from '../../../src/archive/objects.ts';
import { seal } from '../../../src/archive/seal.ts';
import { Directory, File } from '../platform/disk.ts';
import { environment } from '../platform/platform.ts';
import { fail } from '../violation.ts';
import type { Node } from './node.ts';
import type { Task, World } from './world.ts';

export const outageName = 'outage of the bucket';

const volumeName = 'bucket';
/** More than a clock jumps. */
const marginMs = 1000;

/** A bucket loses nothing when a machine loses power. */
class Volume extends Directory {
  override losePower(): void {}
}

export class Archive {
  readonly #world: World;
  readonly #volume = new Volume();
  readonly #moments: { readonly line: string; readonly atMs: number; readonly digest: unknown }[] = [];
  #outageCount = 0;

  constructor(world: World) {
    const { scheduler, plan } = world;
    this.#world = world;
    const directives = {
      'archive-url': `file:///${volumeName}/archive`, 'archive-interval': 1, 'archive-snapshot-interval': scheduler.pick(['2s', '1d']),
      'archive-buffer-size': scheduler.pick(['1mb', '256mb']),
    };
    for (const each of [plan, ...world.nodes]) Object.assign(each.directives, directives);
    this.mount();
  }

  /** Gives the volume to all machines, or takes it from them during an outage. */
  mount(): void {
    for (const { machine: { disk: { root } } } of this.#world.nodes) {
      if (this.#outageCount === 0) root.entries.set(volumeName, this.#volume);
      else root.entries.delete(volumeName);
    }
  }

  *outage(forMs: number): Task {
    this.#outageCount++;
    this.mount();
    yield* this.#world.sleep(forMs);
    this.#outageCount--;
    this.mount();
  }

  /** Notes the present moment, unless the data changes meanwhile. Clients are halted. */
  *noteMoment(primary: Node): Task {
    const world = this.#world;
    const line = world.plan.isCluster ? String(yield* primary.insist(['CLUSTER', 'MYSHARDID'])) : mainLine;
    yield* this.#uploaded(primary, line);
    // The moment has to lie behind all that earlier primaries have uploaded, whose clocks may be ahead.
    yield* world.sleep(marginMs + 2.2 * world.plan.drift * world.nowMs);
    const [digest, before] = [yield* primary.insist(['DEBUG', 'DIGEST']), yield* historyOf(primary)];
    yield* world.sleep(150);
    const atMs = yield* timeOf(primary);
    yield* world.sleep(150);
    if (digest !== (yield* primary.insist(['DEBUG', 'DIGEST']))) return;
    // Without a later write in the archive, a crash would put the moment into a gap. A shard takes only the keys of its slots.
    const replies = [];
    for (const group of world.plan.groups) replies.push(yield* primary.ask(['SET', `${group}moment`, atMs]));
    yield* this.#uploaded(primary, line);
    if (replies.includes('OK') && before === (yield* historyOf(primary))) this.#moments.push({ line, atMs, digest });
  }

  *checkMoments(): Task {
    const world = this.#world;
    for (const { line, atMs, digest } of this.#moments) {
      const reader = world.addNode(false);
      Object.assign(reader.directives, { 'archive-standby': 'yes', appendonly: 'no', save: '' });
      for (const name of ['group', 'replicaof', 'cluster-enabled', 'cluster-forward', 'sync-replication']) delete reader.directives[name];
      environment['TESSERA_ARCHIVE_MOMENT'] = `${line} ${atMs}`;
      reader.start();
      yield* world.until('convergence', function* () {
        const info = yield* reader.info('archive');
        return Number(info['archive_standby_time']) > 0 ? undefined : `the moment ${atMs} is not restored: ${info['archive_error']}`;
      });
      delete environment['TESSERA_ARCHIVE_MOMENT'];
      if (digest !== (yield* reader.insist(['DEBUG', 'DIGEST']))) fail('equal copies', `the archive has other data for the moment ${atMs} of ${line}`);
      if ((yield* reader.info('archive'))['archive_standby_errors'] !== '0') fail('equal copies', `commands fail on the way to the moment ${atMs} of ${line}`);
      world.scheduler.count('moment that was restored');
      reader.isRemoved = true;
      world.endRepair();
    }
  }

  /** Waits until the archive has all writes. If the primary is refused, the operator releases it. */
  *#uploaded(primary: Node, line: string): Task {
    const [world, release] = [this.#world, (reason: string): void => this.#release(line, reason)];
    yield* world.until('convergence', function* () {
      // A write that still waits after this time shows in the lag.
      yield* world.sleep(1200);
      const { archive_state: state, archive_lag_seconds: lag, archive_error: error = '' } = yield* primary.info('archive');
      if (state === 'refused') release(error);
      return state === 'uploading' && lag === '0' ? undefined : `the archive of ${primary.name} is ${state}, and lags by ${lag} s: ${error}`;
    });
  }

  #release(line: string, reason: string): void {
    const terms = (this.#volume.entries.get('archive') as Directory).entries.get('terms') as Directory;
    const last = [...terms.entries.keys()].flatMap((name) => parseTerm(`terms/${name}`) ?? []).filter((id) => id.startsWith(line)).toSorted().at(-1)!;
    if (last.endsWith('00000000')) return;
    const [name, file] = [nextTerm(line, last, '00000000'), new File()];
    file.write(seal(`terms/${name}`, { header: { isRelease: true, historyIds: [] }, body: Buffer.alloc(0) }, undefined), 0);
    terms.entries.set(name, file);
    this.#world.record(`archive released since ${reason.replace(/[,(].*/, '')}`);
  }
}

function* timeOf(node: Node): Task<number> {
  const [seconds, micros] = (yield* node.insist(['TIME'])) as string[];
  return Number(seconds) * 1000 + Math.floor(Number(micros) / 1000);
}

function* historyOf(node: Node): Task<string | undefined> {
  return (yield* node.info('replication'))['master_replid'];
}
