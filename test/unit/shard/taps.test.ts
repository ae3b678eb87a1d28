/** Taps of a shard: keys and changes of slots, complete and in order, whenever a key is changed and however many readers there are. */
import { describe, expect, it } from 'vitest';
import { assert } from '../../../src/base/assert.ts';
import { keySlot } from '../../../src/base/crc16.ts';
import { Random } from '../../../src/base/random.ts';
import type { EffectLog } from '../../../src/effects/effect-log.ts';
import { LogControl } from '../../../src/effects/log-control.ts';
import { createTapLogs, doorAsReader, isWalkOver, takeFromTap, unreadBytesOf } from '../../../src/effects/tap.ts';
import { roundsOf, sized } from '../../support/long-run.ts';
import { ShardRig } from './shard-rig.ts';
import { piecesOf } from './steps.ts';

const tags = ['{06S}', '{Qi}', '{5L5}'];
/** The indices of all tags. */
const all = [0, 1, 2];
const usualBytes = 1 << 16;
const runLength = 80;

function slotOf(key: string): number {
  return keySlot(Buffer.from(key), 0, key.length);
}

function execute(rig: ShardRig, commands: readonly string[], db = 0): string {
  rig.request(commands, { db });
  rig.drain();
  return rig.take().map(({ text }) => text).join('');
}

/** Returns a byte for each of `count` numbers: 1 if it is chosen. */
function marked(count: number, chosen: readonly number[]): Uint8Array {
  return Uint8Array.from({ length: count }, (_, i) => Number(chosen.includes(i)));
}

interface Wanted {
  readonly slots: readonly number[];
  readonly databases?: readonly number[];
  readonly capacityBytes?: number;
  readonly mayFallBehind?: boolean;
}

/** A tap on a rig, and the shard that its reader makes of it. */
class Reader {
  readonly id: string;
  readonly log: EffectLog;
  readonly copy = new ShardRig();
  readonly #rig: ShardRig;
  #db = 0;
  #rest = '';

  constructor(rig: ShardRig, id: string, { slots, databases = [0], capacityBytes = usualBytes, mayFallBehind = false }: Wanted) {
    this.id = id;
    this.#rig = rig;
    [this.log] = createTapLogs(1, capacityBytes, LogControl.create('no'), doorAsReader(rig.control, mayFallBehind)) as [EffectLog];
    rig.taps.open({ id, slots: marked(16384, slots), databases: marked(16, databases), mayFallBehind, logs: [this.log.handle] });
    rig.shard.takeOver();
  }

  /** Reads and applies at most so many bytes. Returns false once the tap is lost. */
  read(bytesMax = usualBytes): boolean {
    const taken = takeFromTap(this.log, new Uint8Array(Math.min(bytesMax, unreadBytesOf(this.log))));
    if (taken === undefined) return false;
    const commands = this.#split(Buffer.from(taken).toString('latin1'));
    for (const command of commands) {
      if (command.startsWith('SELECT ')) this.#db = Number(command.slice(7));
      else assert(!execute(this.copy, [command], this.#db).startsWith('-'), `an effect is executed without an error: ${command}`);
    }
    return true;
  }

  finish(): void {
    this.#rig.shard.publishEffects();
    while (!isWalkOver(this.log) || unreadBytesOf(this.log) > 0) {
      this.#rig.taps.step(piecesOf(20));
      assert(this.read(), 'a tap that is awaited is whole');
    }
    this.#rig.taps.close(this.id);
    this.#rig.shard.takeOver();
  }

  /** Returns the whole commands, whose arguments have no spaces. What is left waits for the next piece. */
  #split(piece: string): string[] {
    const stream = this.#rest + piece;
    const commands: string[] = [];
    let end = 0;
    for (let at = 0; at < stream.length;) {
      const words: string[] = [];
      const head = stream.indexOf('\r\n', at);
      const argc = Number(stream.slice(at + 1, head));
      at = head + 2;
      for (let i = 0; i < argc && at > 1; i++) {
        const start = stream.indexOf('\r\n', at) + 2;
        const length = Number(stream.slice(at + 1, start - 2));
        words.push(stream.slice(start, start + length));
        at = start < 2 || start + length + 2 > stream.length ? 0 : start + length + 2;
      }
      if (head < 0 || at < 2) break;
      commands.push(words.join(' '));
      end = at;
    }
    this.#rest = stream.slice(end);
    return commands;
  }
}

/** Writes what clients may do to keys of three slots, by chance. */
class Writers {
  readonly keys: readonly string[];
  readonly #random: Random;
  readonly #rig: ShardRig;

  constructor(rig: ShardRig, random: Random, keyCount: number) {
    this.keys = Array.from({ length: keyCount }, (_, i) => `${tags[i % 3]!}key:${i}`);
    this.#rig = rig;
    this.#random = random;
  }

  write(count: number, db = 0): void {
    for (let left = count; left > 0; left -= runLength) execute(this.#rig, Array.from({ length: Math.min(left, runLength) }, () => this.#command()), db);
  }

  #command(): string {
    const key = this.keys[this.#random.below(this.keys.length)]!;
    return [
      `SET ${key} v${this.#random.below(1000)}`, `APPEND ${key} +${this.#random.below(10)}`, `SETRANGE ${key} 3 abc`, `DEL ${key}`,
    ][this.#random.below(4)]!;
  }
}

/** Returns the values of the keys that are in the slots, and nothing for the others. */
function valuesIn(rig: ShardRig, keys: readonly string[], slots: readonly number[], db = 0): string[] {
  return keys.map((key) => (slots.includes(slotOf(key)) ? execute(rig, [`GET ${key}`], db) : '$-1\r\n'));
}

describe('taps', () => {
  it.each(sized([1], [1, 2, 3, 4]))('give several readers each their own slots whole, with writes in between (seed %i)', (seed) => {
    const random = new Random(seed);
    const rig = new ShardRig();
    const writers = new Writers(rig, random, sized(2400, 6000));
    writers.write(sized(3840, 9600));
    const first = new Reader(rig, 'first', { slots: [0, 2] });
    for (let i = 0; i < 2; i++) {
      writers.write(random.below(30));
      rig.taps.step(piecesOf(20));
    }
    expect(isWalkOver(first.log)).toBe(false);
    const second = new Reader(rig, 'second', { slots: [1, 2] });
    while (!isWalkOver(first.log) || !isWalkOver(second.log)) {
      writers.write(random.below(30));
      if (random.below(3) > 0) first.read();
      if (random.below(4) === 0) second.read(random.below(5000));
      rig.taps.step(piecesOf(20));
    }
    writers.write(200);
    first.finish();
    const atFirstEnd = valuesIn(rig, writers.keys, [0, 2]);
    writers.write(200);
    second.finish();
    expect(valuesIn(first.copy, writers.keys, all)).toEqual(atFirstEnd);
    expect(valuesIn(second.copy, writers.keys, all)).toEqual(valuesIn(rig, writers.keys, [1, 2]));
  });

  it('give the keys of all databases that are asked for', () => {
    const rig = new ShardRig();
    const writers = new Writers(rig, new Random(7), 600);
    for (const db of [0, 1, 5]) writers.write(sized(600, 2000), db);
    const reader = new Reader(rig, 'some', { slots: all, databases: [0, 5] });
    for (const db of [0, 1, 5, 9]) writers.write(roundsOf(500), db);
    rig.taps.step(piecesOf(20));
    for (const db of [0, 1, 5, 9]) writers.write(roundsOf(500), db);
    reader.finish();
    for (const db of [0, 1, 5, 9]) {
      expect(valuesIn(reader.copy, writers.keys, all, db)).toEqual(valuesIn(rig, writers.keys, db === 0 || db === 5 ? all : [], db));
    }
  });

  it('tell a reader that it fell behind, while writers and other readers go on', () => {
    const rig = new ShardRig();
    const writers = new Writers(rig, new Random(8), 600);
    const [slow, quick] = ['slow', 'quick'].map((id) => new Reader(rig, id, { slots: all, mayFallBehind: true })) as [Reader, Reader];
    rig.taps.step(piecesOf(20));
    expect(slow.read()).toBe(true);
    for (let i = 0; i < 200; i++) {
      writers.write(20);
      expect(quick.read()).toBe(true);
    }
    expect(slow.read()).toBe(false);
    quick.finish();
    expect(valuesIn(quick.copy, writers.keys, all)).toEqual(valuesIn(rig, writers.keys, all));
  });

  it('are lost when a database is emptied', () => {
    const rig = new ShardRig();
    const reader = new Reader(rig, 'one', { slots: [0] });
    execute(rig, [`SET ${tags[0]!} v`]);
    expect(reader.read()).toBe(true);
    execute(rig, ['FLUSHDB']);
    expect(reader.read()).toBe(false);
  });
});
