/**
 * Plays commands, scripts and leases on seeded schedules of the door and the shards' threads. Whoever executes them, each is answered as if all
 * had come one after the other, and no thread sleeps on with work that the door has given up.
 */
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { assert } from '../../../../src/base/assert.ts';
import { keySlot } from '../../../../src/base/crc16.ts';
import { Random } from '../../../../src/base/random.ts';
import { Control, Setting } from '../../../../src/channel/control.ts';
import { packContext } from '../../../../src/channel/records.ts';
import { Ring } from '../../../../src/channel/ring.ts';
import { ScriptTrait } from '../../../../src/channel/script-store.ts';
import { ShardStats } from '../../../../src/channel/shard-stats.ts';
import { lookup, rows } from '../../../../src/commands/table/table.ts';
import type { ShardLink } from '../../../../src/door/shards/shard-link.ts';
import { ShardLinks } from '../../../../src/door/shards/shard-links.ts';
import { EffectLog } from '../../../../src/effects/effect-log.ts';
import { EffectWriter } from '../../../../src/effects/effect-writer.ts';
import { LogControl } from '../../../../src/effects/log-control.ts';
import { Keyspace } from '../../../../src/keyspace/keyspace.ts';
import { Arena } from '../../../../src/memory/arena.ts';
import { Request } from '../../../../src/protocol/request.ts';
import type { BegunRun } from '../../../../src/shard/begun-run.ts';
import { leavesToDoor } from '../../../../src/shard/next-record.ts';
import { RunsAside } from '../../../../src/shard/runs-aside.ts';
import { Shard } from '../../../../src/shard/shard.ts';
import type { ShardParts } from '../../../../src/shard/shard-parts.ts';
import { KeyHash } from '../../../../src/structures/key-hash.ts';
import { StillClock } from '../../shard/begun-play.ts';
import { takeReplies } from '../../shard/shard-rig.ts';

const leavesScriptsAfter = 12;
/** Counts all its keys up so many times, and one more that is no key to the door. Returns their sum. */
const script = `local sum, keys = 0, {unpack(KEYS)}
keys[#keys + 1] = ARGV[2]
for _, key in pairs(keys) do
  for _ = 2, tonumber(ARGV[1]) do redis.call('INCR', key) end
  sum = sum + redis.call('INCR', key)
end
return sum`;
const digest = createHash('sha1').update(script).digest('hex');
const [awake, asleep, borrowed] = [0, 1, 2];
const unexpected = (): never => expect.unreachable();

/** A clock by which each command takes a fifth of a millisecond or more. */
class TickingClock extends StillClock {
  override now(): number {
    return (this.at += 0.2);
  }
}

/** Stands for a shard's thread, which works when the schedule says so. All share one stack, so only the first coordinates leases of some shards. */
class Thread {
  readonly #words: Int32Array;
  readonly #shard: Shard;
  readonly #parts: ShardParts;
  #seen = 0;
  #isIdle = false;
  #isWorking = false;
  drains = 0;

  constructor(parts: ShardParts) {
    this.#words = parts.control.i32.subarray((2 + parts.index) * 16);
    this.#parts = parts;
    this.#shard = new Shard(parts);
    this.#words[1] = asleep;
  }

  get isWoken(): boolean {
    return !this.#isWorking && this.#words[1] !== borrowed && (this.#words[0] !== this.#seen || this.#words[1] === awake);
  }

  /** Wakes as after a timeout, if nobody has its shard. */
  wake(): void {
    if (this.#words[1] !== asleep) return;
    this.#words[1] = awake;
    this.#isIdle = this.#words[0] === this.#seen;
  }

  work(): void {
    this.wake();
    this.#isWorking = true;
    this.#shard.takeOver();
    const { index, control } = this.#parts;
    if (!leavesToDoor(index, this.#parts, control, this.#isIdle)) while (this.#shard.drain()) this.drains++;
    this.#isIdle = false;
    this.#isWorking = false;
    this.#seen = this.#words[0]!;
    this.#words.set([asleep, 0], 1);
  }
}

class Node {
  readonly links: ShardLinks;
  readonly threads: readonly Thread[];
  readonly #rings;
  readonly #replies: readonly Ring[];
  /** A key of each shard, and what it holds once all that was sent is executed. */
  readonly #keys: readonly string[];
  readonly #counts: number[];
  readonly wanted: string[] = [];
  readonly answered: string[] = [];

  constructor(shardCount: number, clock: StillClock = new TickingClock()) {
    const control = Control.create(shardCount);
    control.settings[Setting.slowerThanUs] = -1;
    control.scripts.add(digest, { text: script, traits: ScriptTrait.isOftenCalled });
    // A coordinator that waits for a shard lets the other threads work.
    control.awaitLoan = (shard) => assert(this.letThreadsWork(shard), 'a thread that is waited for has been woken');
    const shards = Array.from({ length: shardCount }, (_, shard) => shard);
    const names = Array.from({ length: 50 }, (_, i) => `key${i}`);
    this.#keys = shards.map((shard) => names.find((name) => slotOf(name) % shardCount === shard)!);
    this.#counts = shards.map(() => 0);
    this.#rings = shards.map(() => ({ requests: Ring.create(1 << 20), replies: Ring.create(1 << 20), aside: RunsAside.memory() }));
    this.#replies = this.#rings.map(({ replies }) => new Ring(replies.buffer, 'consumer'));
    const keyspaces = shards.map((shard) =>
      new Keyspace(Arena.create({ initialBytes: 1 << 20, maxBytes: 1 << 26 }), new KeyHash(1, 2), { shard, shardCount, databaseCount: 1 }));
    for (const keyspace of keyspaces) keyspace.format();
    const logs = shards.map(() => EffectLog.create(1 << 16, LogControl.create('no')));
    const begun = shards.map((): BegunRun[] => []);
    const partsOf = (index: number): ShardParts => {
      const rings = this.#rings.map(({ requests, replies, aside }) => ({
        requests: new Ring(requests.buffer, 'consumer'), replies: new Ring(replies.buffer, 'producer'), aside: new RunsAside(aside, control),
      }));
      return {
        index, control, ...rings[index]!, rings, keyspaces, effectWriters: logs.map((log) => new EffectWriter(log)), clock, random: new Random(1),
        stats: ShardStats.create(rows.length, 1), takeBig: unexpected, onOrder: unexpected, onSlow: unexpected,
      };
    };
    this.threads = shards.map((shard) => new Thread({ ...partsOf(shard), takeBegun: () => begun[shard]!.shift()! }));
    const links = this.#rings.map(({ requests, replies, aside }) => ({ requests, replies, aside: new RunsAside(aside, control) }) as unknown as ShardLink);
    this.links = new ShardLinks(links, control, undefined, shards.map((shard) => new Shard({ ...partsOf(shard), leavesScriptsAfter, onBegun: (run) => begun[shard]!.push(run) })));
  }

  /** Sends a quick command. */
  increment(shard: number): void {
    this.#send([shard], ['INCR', this.#keys[shard]!], `:${++this.#counts[shard]!}\r\n`);
  }

  /** Sends a command that is left to a thread. */
  readMany(shards: readonly number[]): void {
    const keys = shards.map((shard) => this.#keys[shard]!);
    const reply = shards.map((shard) => String(this.#counts[shard])).map((text) => (text === '0' ? '$-1\r\n' : `$${text.length}\r\n${text}\r\n`)).join('');
    this.#send(shards, ['MGET', ...keys, ...Array.from({ length: 40 }, () => `{${keys[0]}}none`)], `*${keys.length + 40}\r\n${reply}${'$-1\r\n'.repeat(40)}`);
  }

  /** Sends a script, which the door leaves in the middle if there are many turns. */
  evaluate(shards: readonly number[], turns: number): void {
    const sum = shards.reduce((before, shard) => before + (this.#counts[shard]! += turns), 0);
    this.#send(shards, ['EVALSHA', digest, String(shards.length), ...shards.map((shard) => this.#keys[shard]!), String(turns)], `:${sum}\r\n`);
  }

  /** Sends a script under a narrow lease, which is widened if there are many turns, or it also counts the key of an `other` shard. */
  evaluateNarrow(home: number, turns: number, other?: number): void {
    const used = other === undefined ? [home] : [home, other];
    const sum = used.reduce((before, shard) => before + (this.#counts[shard]! += turns), 0);
    const [key, ...hidden] = used.map((shard) => this.#keys[shard]!);
    const shards = [home, ...[...this.#keys.keys()].filter((shard) => shard !== home)];
    this.#send(shards, ['EVALSHA', digest, '1', key!, String(turns), ...hidden], `:${sum}\r\n`, true);
  }

  #send(shards: readonly number[], words: readonly string[], reply: string, isNarrow = false): void {
    const bytes = words.map((word) => Buffer.from(word));
    const request = Request.of(lookup(bytes[0]!, 0, bytes[0]!.length), bytes);
    request.slot = slotOf(this.#keys[shards[0]!]!);
    const sender = { connection: 0, run: this.wanted.push(reply) - 1, context: packContext(0, 2, 0) };
    if (shards.length === 1) this.links.writeOne(shards[0]!, sender, request, false);
    else this.links.writeLeased(shards, sender, request, undefined, isNarrow);
    this.links.complete(shards);
  }

  /** Lets a thread work that was woken, that of the shard `first` if it was. Returns whether there is any. */
  letThreadsWork(first = 0): boolean {
    const thread = [this.threads[first]!, ...this.threads].find(({ isWoken }) => isWoken);
    thread?.work();
    return thread !== undefined;
  }

  /** Lets everybody work who has been told to. Returns the number of turns that the door has taken for it. */
  comeToRest(): number {
    let turns = 0;
    do {
      this.links.publish();
      turns++;
      while (this.letThreadsWork());
    } while (this.links.borrowing.hasMore);
    this.takeAnswers();
    assert(this.#rings.every(({ requests }) => requests.isDrained), 'nothing is left that nobody has been told of');
    return turns;
  }

  takeAnswers(): void {
    for (const ring of this.#replies) for (const { run, text } of takeReplies(ring)) this.answered[run] = text;
  }
}

function slotOf(key: string): number {
  return keySlot(Buffer.from(key), 0, key.length);
}

test.each([1, 3])('the door executes scripts that hold all of %i shards, and the commands between them, in several turns and without a thread', (shardCount) => {
  const node = new Node(shardCount);
  const all = node.threads.map((_, shard) => shard);
  for (let round = 0; round < 20; round++) {
    for (let i = 0; i < 30; i++) {
      node.evaluate(all, 1);
      if (round % 2 === 1) node.increment(i % shardCount);
    }
    expect(node.comeToRest()).toBeGreaterThan(1);
  }
  expect(node.answered).toEqual(node.wanted);
  expect(node.threads.map(({ drains }) => drains)).toEqual(all.map(() => 0));
});

test.each([1, 3])('threads of %i shards that wake by themselves leave scripts to the door, which waits for them without turns', (shardCount) => {
  const node = new Node(shardCount, new StillClock());
  const all = node.threads.map((_, shard) => shard);
  for (let round = 0; round < 20; round++) {
    if (round > 0) node.threads[round % shardCount]!.wake();
    node.evaluate(all, 1);
    node.links.publish();
    expect(node.links.borrowing.hasMore).toBe(false);
    node.letThreadsWork();
    expect(node.links.borrowing.hasMore).toBe(round > 0);
    node.comeToRest();
  }
  expect(node.answered).toEqual(node.wanted);
  expect(node.threads.map(({ drains }) => drains)).toEqual(all.map(() => 0));
});

test('the door follows leases from one coordinator to the next', () => {
  const node = new Node(3, new StillClock());
  const random = new Random(1);
  for (let round = 0; round < 20; round++) {
    for (let i = 0; i < 20; i++) {
      const first = random.below(3);
      node.evaluate([first, (first + 1 + random.below(2)) % 3], 1);
    }
    node.comeToRest();
  }
  expect(node.answered).toEqual(node.wanted);
  expect(node.threads.map(({ drains }) => drains)).toEqual([0, 0, 0]);
});

test('the door follows narrow leases from one shard to the next, with the commands between them', () => {
  const node = new Node(3);
  const random = new Random(1);
  for (let round = 0; round < 20; round++) {
    for (let i = 0; i < 30; i++) {
      node.evaluateNarrow(random.below(3), 1);
      if (round % 2 === 1) node.increment(random.below(3));
    }
    node.comeToRest();
  }
  expect(node.answered).toEqual(node.wanted);
  expect(node.threads.map(({ drains }) => drains)).toEqual([0, 0, 0]);
});

test('a narrow lease does not wait for what another shard has to do before it, until it is widened', () => {
  const node = new Node(2, new StillClock());
  node.readMany([0]);
  node.evaluateNarrow(1, 1);
  node.evaluateNarrow(1, 1, 0);
  node.links.publish();
  node.takeAnswers();
  expect(Object.entries(node.answered)).toEqual([['1', ':1\r\n']]);
  node.comeToRest();
  expect(node.answered).toEqual(node.wanted);
});

test.each([1, 2, 3, 4, 5, 6, 7, 8])('narrow leases keep their places among all else, whether they are widened or not, seed %i', (seed) => {
  const random = new Random(seed);
  for (let life = 0; life < 6; life++) {
    const node = new Node(2 + random.below(2));
    const all = node.threads.map((_, shard) => shard);
    const any = (): number => random.below(all.length);
    node.links.borrowing.leavesQuickCommands = life === 0;
    for (let turn = 0; turn < 150; turn++) {
      for (let left = random.below(12); left > 0; left--) {
        const kind = random.below(300);
        if (kind < 4) node.readMany(kind < 2 ? all : [any()]);
        else if (kind < 90) node.increment(any());
        else if (kind < 110) node.evaluate(all, 1);
        else if (kind < 116) node.evaluateNarrow(any(), 1, any());
        else node.evaluateNarrow(any(), kind < 120 ? 1 + random.below(300) : 1);
      }
      if (random.below(20) === 0) node.threads[any()]!.wake();
      node.links.publish();
      if (random.below(2) === 0) node.letThreadsWork(any());
      if (random.below(4) === 0) node.comeToRest();
    }
    node.comeToRest();
    expect(node.answered).toEqual(node.wanted);
  }
});

test.each([1, 2, 3, 4, 5, 6, 7, 8])('all is answered in the order in which it was sent, seed %i', (seed) => {
  const random = new Random(seed);
  for (let life = 0; life < 6; life++) {
    const node = new Node(1 + random.below(3));
    const all = node.threads.map((_, shard) => shard);
    const some = (): number[] => (random.below(3) > 0 ? all : all.filter((shard) => shard === 0 || random.below(2) === 0));
    for (let turn = 0; turn < 150; turn++) {
      for (let left = random.below(12); left > 0; left--) {
        const kind = random.below(300);
        if (kind < 4) node.readMany(kind < 2 ? some() : [random.below(all.length)]);
        else if (kind < 100) node.increment(random.below(all.length));
        else node.evaluate(some(), kind < 110 ? 1 + random.below(2 * leavesScriptsAfter) : 1);
      }
      if (random.below(20) === 0) node.threads[random.below(all.length)]!.wake();
      node.links.publish();
      if (random.below(2) === 0) node.letThreadsWork();
      if (random.below(4) === 0) node.comeToRest();
    }
    node.comeToRest();
    expect(node.answered).toEqual(node.wanted);
  }
});
