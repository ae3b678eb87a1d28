/** Searches through vector sets that take long, while other clients use the shard and change the sets. Time passes when the clock is read. */
import { describe, expect, test } from 'vitest';
import { vectorSetsOf } from '../../../src/families/vector-set/type.ts';
import { assert } from '../../../src/base/assert.ts';
import { Clock } from '../../../src/base/clock.ts';
import { Random } from '../../../src/base/random.ts';
import { Setting } from '../../../src/channel/control.ts';
import { RequestFlag } from '../../../src/channel/records.ts';
import { lookup } from '../../../src/commands/table/table.ts';
import { sized } from '../../support/long-run.ts';
import { ShardRig } from './shard-rig.ts';

const clientCount = 5;
const elementCount = 400;
const dimension = 6;
const wanted = 4;
const tickMs = 0.6;

class TickingClock extends Clock {
  #ms = 1_700_000_000_000;

  override now(): number {
    this.#ms += tickMs;
    return this.#ms;
  }
}

/** The number of turns that ended with searches under way. */
let turnsBetween = 0;

type Vector = readonly number[];

/** Returns the replies of the names of the elements nearest to a vector. */
function nearestOf(elements: ReadonlyMap<string, Vector>, query: Vector): string {
  const product = (a: Vector, b: Vector): number => a.reduce((sum, component, i) => sum + component * b[i]!, 0);
  const similarity = (vector: Vector): number => product(vector, query) / Math.sqrt(product(vector, vector));
  const names = [...elements].map(([name, vector]) => [name, similarity(vector)] as const).toSorted((a, b) => b[1] - a[1]).slice(0, wanted);
  return `*${names.length}\r\n${names.map(([name]) => `$${name.length}\r\n${name}\r\n`).join('')}`;
}

interface Sent {
  readonly connection: number;
  readonly run: number;
  readonly command: string;
  readonly flags: number;
  /** What the run does to the elements, or is to answer with them. */
  readonly change?: (elements: Map<string, Vector>) => void;
  readonly answer?: (elements: ReadonlyMap<string, Vector>) => string;
  /** The number of changes before the run was sent. */
  readonly since: number;
  isRequested?: boolean;
  reply?: string;
}

class Conversation {
  readonly clock = new TickingClock();
  readonly rig = new ShardRig(true, undefined, this.clock);
  readonly sent: Sent[] = [];
  /** The elements after each change. */
  readonly states: ReadonlyMap<string, Vector>[] = [new Map()];
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = new Random(seed);
    for (let i = 0; i < elementCount; i++) this.add(0, `e${i}`);
    this.finish();
  }

  get isAnswered(): boolean {
    return this.sent.every(({ reply }) => reply !== undefined);
  }

  vector(): Vector {
    return Array.from({ length: dimension }, () => this.#random.below(2000) - 1000);
  }

  send(connection: number, command: string, rest: Pick<Sent, 'change' | 'answer'> = {}, flags = 0): Sent {
    const run = this.sent.filter((sent) => sent.connection === connection).length;
    const sent: Sent = { connection, run, command, flags, since: this.states.length - 1, ...rest };
    this.sent.push(sent);
    return sent;
  }

  add(connection: number, name: string, vector = this.vector()): void {
    this.send(connection, `VADD v VALUES ${dimension} ${vector.join(' ')} ${name} NOQUANT EF 20`, { change: (elements) => { elements.set(name, vector); } });
  }

  remove(connection: number, name: string): void {
    this.send(connection, `VREM v ${name}`, { change: (elements) => { elements.delete(name); } });
  }

  clear(connection: number): void {
    this.send(connection, 'DEL v', { change: (elements) => { elements.clear(); } });
  }

  search(connection: number): Sent {
    const vector = this.vector();
    const command = `VSIM v VALUES ${dimension} ${vector.join(' ')} COUNT ${wanted} TRUTH`;
    return this.send(connection, command, { answer: (elements) => nearestOf(elements, vector) }, RequestFlag.long);
  }

  /** The number of long commands that the worker has taken out of the queue and not answered. */
  get longCount(): number {
    return this.rig.control.locks.longCount(0, false);
  }

  /** Lets the shard execute what has come, and takes its answers. As in a door, a search shares its batch with nothing of its client. */
  drain(): void {
    for (let connection = 0; connection < clientCount; connection++) {
      const open = this.sent.filter((sent) => sent.connection === connection && sent.reply === undefined);
      if (open[0]?.isRequested === true) continue;
      for (const sent of open) {
        if (sent.flags !== 0 && sent !== open[0]) break;
        sent.isRequested = true;
        this.rig.request([sent.command], sent);
        if (sent.flags !== 0) break;
      }
    }
    this.rig.drain();
    for (const { connection, run, text } of this.rig.take()) {
      const sent = this.sent.find((each) => each.connection === connection && each.run === run)!;
      assert(sent.reply === undefined, 'a run is answered once');
      assert(!this.sent.some((each) => each.connection === connection && each.run < run && each.reply === undefined), 'a client is answered in order');
      sent.reply = text;
      if (sent.change !== undefined) {
        const elements = new Map(this.states.at(-1));
        sent.change(elements);
        this.states.push(elements);
      }
      const { answer } = sent;
      assert(answer === undefined || this.states.slice(sent.since).some((elements) => answer(elements) === text), 'a search answers what was there at one moment');
    }
  }

  turn(): void {
    this.drain();
    if (this.longCount > 0) turnsBetween++;
    this.rig.workers[0]!.step(() => this.rig.shard.long.goOn());
  }

  finish(): void {
    for (let left = 100_000; left > 0 && !this.isAnswered; left--) this.turn();
    assert(this.isAnswered && this.longCount === 0, 'all are answered in the end');
  }
}

describe.each(Array.from({ length: sized(1, 15) }, (_, i) => i + 1))('with seed %d', (seed) => {
  test('all are answered in their order, and searches with what was there at one moment', () => {
    const random = new Random(seed);
    const conversation = new Conversation(seed);
    const client = (): number => random.below(clientCount);
    const name = (): string => `e${random.below(elementCount * 1.2)}`;
    const act = [
      () => conversation.search(client()), () => conversation.search(client()),
      () => conversation.add(client(), name()), () => conversation.add(client(), name()), () => conversation.remove(client(), name()),
      () => { if (random.below(12) === 0) conversation.clear(client()); },
      () => conversation.send(client(), 'SET k 1'), () => conversation.turn(), () => conversation.turn(), () => conversation.turn(),
    ];
    for (let step = 0; step < 250; step++) act[random.below(act.length)]!();
    conversation.finish();
    conversation.clear(0);
    conversation.finish();
    const { keyspace } = conversation.rig;
    keyspace.unlinked.freeAll();
    keyspace.arena.check();
    expect(vectorSetsOf(keyspace).removed.first).toBe(0);
  });
});

test('searches were under way in many turns', () => {
  expect(turnsBetween).toBeGreaterThan(sized(33, 500));
});

test('others are answered while a client searches, and its own commands wait for that', () => {
  const conversation = new Conversation(1);
  const search = conversation.search(0);
  const behind = conversation.send(0, 'SET k 1');
  const other = conversation.send(1, 'GET k');
  conversation.turn();
  expect([search, behind, other].map(({ reply }) => reply)).toEqual([undefined, undefined, '$-1\r\n']);
  conversation.finish();
  expect(behind.reply).toBe('+OK\r\n');
});

test('many searches that come at once do not keep others waiting', () => {
  const conversation = new Conversation(2);
  for (let i = 0; i < 50; i++) conversation.search(i % 4);
  const other = conversation.send(4, 'GET none');
  const fromMs = conversation.clock.now();
  conversation.drain();
  expect(other.reply).toBe('$-1\r\n');
  expect(conversation.clock.now() - fromMs).toBeLessThan(12);
  conversation.finish();
});

test('a search counts as one command, with the time that all its parts have taken', () => {
  const conversation = new Conversation(3);
  const { rig } = conversation;
  rig.control.settings[Setting.slowerThanUs] = 1000;
  rig.slow.length = 0;
  conversation.search(0);
  for (let i = 0; i < 3; i++) conversation.turn();
  conversation.finish();
  expect(rig.slow.map(({ id }) => id)).toEqual([lookup(Buffer.from('vsim'), 0, 4)]);
  expect(rig.slow[0]!.us).toBeGreaterThan(2500);
});

/** Returns how many turns a search takes whose client has gone, or not. */
function turnsOfSearch(isClientGone: boolean): number {
  const conversation = new Conversation(4);
  const { rig } = conversation;
  conversation.search(0);
  conversation.turn();
  if (isClientGone) rig.control.goneClients[0] = 1;
  let turns = 0;
  for (; conversation.longCount > 0; turns++) rig.workers[0]!.step(() => rig.shard.long.goOn());
  return turns;
}

test('a search ends early when its client has gone', () => {
  expect(turnsOfSearch(true)).toBe(1);
  expect(turnsOfSearch(false)).toBeGreaterThan(1);
});
