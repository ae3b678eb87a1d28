/**
 * Random scripts over the keys of two shards, which the front door begins and leaves to the first shard's thread, come to the same as on one
 * thread. So do those under narrow leases.
 */
import { expect, test } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { Random } from '../../../src/base/random.ts';
import { Control, Setting } from '../../../src/channel/control.ts';
import { packContext } from '../../../src/channel/records.ts';
import { Ring } from '../../../src/channel/ring.ts';
import { Counter, ShardStats } from '../../../src/channel/shard-stats.ts';
import { lookup, rows } from '../../../src/commands/table/table.ts';
import { RunBuilder, writePark } from '../../../src/door/shards/run-builder.ts';
import { EffectLog } from '../../../src/effects/effect-log.ts';
import { EffectWriter } from '../../../src/effects/effect-writer.ts';
import { LogControl } from '../../../src/effects/log-control.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { Arena } from '../../../src/memory/arena.ts';
import { Request } from '../../../src/protocol/request.ts';
import type { BegunRun } from '../../../src/shard/begun-run.ts';
import { letPass } from '../../../src/shard/next-record.ts';
import { RunsAside } from '../../../src/shard/runs-aside.ts';
import { Shard } from '../../../src/shard/shard.ts';
import type { ShardParts } from '../../../src/shard/shard-parts.ts';
import { KeyHash } from '../../../src/structures/key-hash.ts';
import { takePublished } from '../effects/effect-bytes.ts';
import { StillClock, type Words } from './begun-play.ts';
import { RandomRuns } from './random-runs.ts';
import { takeReplies } from './shard-rig.ts';

const shards = [0, 1];
const unexpected = (): never => expect.unreachable();

/** Two shards, the first of which executes scripts over both; a borrower may begin them and leave them after so many commands. */
class LeasePlay {
  readonly #clock = new StillClock();
  readonly #control = Control.create(shards.length);
  readonly #stats = ShardStats.create(rows.length, 16);
  readonly #rings = shards.map(() => ({ requests: Ring.create(1 << 18), replies: Ring.create(1 << 18), aside: RunsAside.memory() }));
  readonly #replies = new Ring(this.#rings[0]!.replies.buffer, 'consumer');
  readonly #logs = shards.map(() => EffectLog.create(1 << 18, LogControl.create('no')));
  readonly #keyspaces = shards.map((shard) =>
    new Keyspace(Arena.create({ initialBytes: 1 << 20, maxBytes: 2 ** 30 }), new KeyHash(1, 2), { shard, shardCount: shards.length, databaseCount: 16 }));
  readonly #other = { requests: new Ring(this.#rings[1]!.requests.buffer, 'consumer'), aside: new RunsAside(this.#rings[1]!.aside, this.#control) };
  readonly #builder = new RunBuilder();
  readonly #begun: BegunRun[] = [];
  readonly #shard: Shard;
  readonly #borrower: Shard | undefined;
  #leases = 0;
  leftCount = 0;

  constructor(leavesScriptsAfter?: number) {
    this.#control.settings[Setting.slowerThanUs] = -1;
    this.#control.settings[Setting.maxBulkBytes] = 2 ** 29;
    for (const keyspace of this.#keyspaces) keyspace.format();
    for (const log of this.#logs) log.switchFile(1, 1);
    this.#shard = new Shard({ ...this.#parts(), takeBegun: () => structuredClone(this.#begun.shift()!) });
    if (leavesScriptsAfter !== undefined) this.#borrower = new Shard({ ...this.#parts(), leavesScriptsAfter, onBegun: (run) => this.#begun.push(run) });
  }

  count(counter: number): number {
    return this.#stats.get(counter);
  }

  #parts(): ShardParts {
    const rings = this.#rings.map(({ requests, replies, aside }) => ({
      requests: new Ring(requests.buffer, 'consumer'), replies: new Ring(replies.buffer, 'producer'), aside: new RunsAside(aside, this.#control),
    }));
    return {
      index: 0, control: this.#control, ...rings[0]!, rings, keyspaces: this.#keyspaces, effectWriters: this.#logs.map((log) => new EffectWriter(log)),
      stats: this.#stats, clock: this.#clock, random: new Random(1), takeBig: unexpected, onOrder: unexpected, onSlow: unexpected,
    };
  }

  /** Executes a script, and returns its reply, the effects in both logs, and what there is then. */
  run(script: Words, isNarrow = false): { readonly effects: readonly string[] } & Record<string, unknown> {
    this.#clock.at += 10;
    // A shard without a thread is as good as one that sleeps.
    void this.#control.untilThreadNeeded(1);
    const words = script.map((word) => Buffer.from(word as string));
    const request = Request.of(lookup(words[0]!, 0, words[0]!.length), words);
    request.slot = keySlot(words[3]!, 0, words[3]!.length);
    const sender = { connection: 0, run: 0, context: packContext(0, 2, 0) };
    const numbers = { lease: ++this.#leases, narrow: isNarrow ? this.#leases : 0 };
    writePark(this.#rings[1]!.requests, numbers, sender);
    this.#builder.open(0, request);
    this.#builder.add(request);
    this.#builder.closeLeased(this.#rings[0]!.requests, sender, numbers, shards);
    for (const { requests } of this.#rings) {
      requests.complete();
      requests.publish();
    }
    this.#borrower?.takeOver();
    // Not a number is no limit either, but only who borrows a shard has one.
    this.#borrower?.drain(Number.NaN);
    this.leftCount += this.#begun.length;
    this.#shard.takeOver();
    this.#shard.drain();
    letPass(1, this.#other, this.#control);
    return {
      replies: takeReplies(this.#replies), effects: this.#logs.map((log) => takePublished(log).toString('latin1')),
      changes: this.#stats.get(Counter.changes), bytes: this.#keyspaces.map(({ arena }) => arena.usedBytes), areDone: this.#rings.map(({ requests }) => requests.isDrained),
    };
  }
}

test.each([1, 2, 3, 4])('seed %i', (seed) => {
  const runs = new RandomRuns(seed);
  const [whole, parted] = [new LeasePlay(), new LeasePlay(runs.below(12))];
  const scripts = Array.from({ length: 3 }, () => runs.next()).flat().filter(([name]) => name === 'EVAL');
  for (const script of scripts) expect(parted.run(script)).toEqual(whole.run(script));
  expect(parted.leftCount).toBeGreaterThan(0);
});

/** Returns the effects in a log, each with its database. `db` holds the one that the log has selected. */
function effectsIn(log: string, db: { selected: string }): string[] {
  return log.replace(/^#TX.*\r\n/, '').split(/(?=\*\d+\r\n\$\d+\r\n[A-Z]+\r\n)/).flatMap((effect) => {
    if (!effect.startsWith('*2\r\n$6\r\nSELECT')) return effect.startsWith('*1\r') || effect === '' ? [effect] : [db.selected + effect];
    db.selected = effect;
    return [];
  });
}

test.each([[1, 'a thread'], [2, 'a thread'], [3, 'the door'], [4, 'the door']])('narrow leases, seed %i, begun by %s', (seed, who) => {
  const runs = new RandomRuns(seed);
  const [wide, narrow] = [new LeasePlay(), new LeasePlay(who === 'the door' ? 100 : undefined)];
  const dbs = Array.from({ length: 3 }, () => ({ selected: '' }));
  const scripts = Array.from({ length: 40 }, () => runs.next()).flat().filter(([name]) => name === 'EVAL');
  for (const [name, text, count, , , ...args] of scripts) {
    const script = [name!, text!, count!, 'b', 'b', ...args];
    const widenedBefore = narrow.count(Counter.widenedScripts);
    const [{ effects: wanted, ...whole }, { effects, ...given }] = [wide.run(script), narrow.run(script, true)];
    expect(given).toEqual(whole);
    const all = effectsIn(wanted[0]!, dbs[2]!);
    const isWidened = narrow.count(Counter.widenedScripts) > widenedBefore;
    expect(effects.map((log, shard) => effectsIn(log, dbs[shard]!))).toEqual([all, isWidened ? all : ['']]);
    expect(effects.map((log) => log.startsWith('#TX'))).toEqual(shards.map(() => isWidened && wanted[0] !== ''));
  }
  expect(Math.min(narrow.count(Counter.narrowScripts), narrow.count(Counter.widenedScripts))).toBeGreaterThan(5);
});
