/**
 * Compares a database of the source with one of the target. A quick look settles most keys. The others are compared by their types, and those
 * that differ again after a pause, since the data may be changing.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandError } from '../usage.ts';
import type { Rate } from './requests.ts';
import { Pace } from './pace.ts';
import type { Progress } from './progress.ts';
import { ErrorReply, keepingSink, type LongString, type Value } from './resp-reader.ts';
import { keyCountsOf, type Side, watched } from './side.ts';
import { areEqual, arePayloadsEqual, differenceOf, type KeyPair, timeText } from './value-difference.ts';

export interface Finding {
  readonly kind: 'missing' | 'extra' | 'type' | 'value' | 'expiry';
  readonly text: string;
}

export interface PairOptions {
  readonly rate: Rate;
  readonly toleranceMs: number;
  /** Whether keys that differ are looked at closely, and get some time to become equal. */
  readonly looksAgain: boolean;
}

export interface Findings {
  readonly progress: Progress;
  add(dbs: readonly [number, number], key: string, finding: Finding): void;
  countKeys?(count: number): void;
}

/** The pauses before each further look at keys that differ. */
const pausesMs = [100, 200, 400, 800, 500];
const otherString: Finding = { kind: 'value', text: 'string: the value or its expiry time differs' };
const suspectsMax = 10_000;
/** So many batches are under way at a time, and so many keys are compared by their types. */
const [batchesAtOnce, keysAtOnce] = [3, 200];

/** Both sides have to use `digestingSink`. */
export class DatabasePair {
  readonly #request: PairOptions;
  readonly #sides: readonly [Side, Side];
  readonly #dbs: readonly [number, number];
  readonly #result: Findings;
  readonly #pace: Pace;
  #suspects = new Map<string, Finding>();
  #hasExpiries = true;
  #lacksKeys = false;
  /** The last read of a reply with long strings. They follow each other, which bounds their memory. */
  #longRead: Promise<unknown> = Promise.resolve();

  constructor(request: PairOptions, sides: readonly [Side, Side], dbs: readonly [number, number], result: Findings) {
    this.#request = request;
    this.#sides = sides;
    this.#dbs = dbs;
    this.#result = result;
    this.#pace = new Pace(request.rate);
  }

  async compare(): Promise<void> {
    const result = this.#result;
    const before = await this.#counts();
    this.#hasExpiries = before.some(([, expires]) => expires > 0);
    await this.#eachBatch(this.#scan(0), async (keys) => {
      await this.#examine(await this.#unsettled(keys));
      result.countKeys?.(keys.length);
    });
    // A target that has each of the source's keys, and no more keys than that, has no others. Keys whose time is over would be counted too.
    const after = await this.#counts();
    if (!this.#hasExpiries && !this.#lacksKeys && new Set([...before, ...after].map(String)).size === 1) return;
    await this.#eachBatch(this.#scan(1), async (keys) => {
      const found = await this.#askEach(0, 'EXISTS', keys);
      this.#pace.count(keys.length, 0);
      this.#pace.noteBatch(keys.length, 0);
      await this.#examine(keys.filter((_, at) => found[at] !== 1));
      if (result.progress.isDue) result.progress.say('  Looking for keys that only the target has');
    });
  }

  async compareKeys(keys: readonly string[]): Promise<void> {
    if (keys.length === 0) return;
    this.#hasExpiries = (await this.#counts()).some(([, expires]) => expires > 0);
    await this.#eachBatch([keys], async (batch) => await this.#examine(await this.#unsettled(batch)));
  }

  async *#scan(side: 0 | 1): AsyncGenerator<string[]> {
    if (this.#has(side)) yield* this.#sides[side].scan(this.#dbs[side]);
  }

  async #counts(): Promise<[keys: number, expires: number][]> {
    const counts = await Promise.all(this.#sides.map(async (side, at) => keyCountsOf(await side.infos('keyspace')).get(this.#dbs[at]!)));
    return counts.map((each) => [each?.keys ?? 0, each?.expires ?? 0]);
  }

  async #eachBatch(pages: AsyncIterable<string[]> | [readonly string[]], work: (keys: readonly string[]) => Promise<void>): Promise<void> {
    const underWay: Promise<void>[] = [];
    for await (const keys of pages) {
      for (const batch of this.#pace.batchesOf(keys)) {
        if (underWay.push(watched(work(batch))) >= batchesAtOnce) await underWay.shift();
        await this.#pace.rest();
        if (this.#suspects.size >= suspectsMax) await this.#lookAgain();
      }
    }
    await Promise.all(underWay);
    await this.#lookAgain();
  }

  /** Resolves with the keys that a quick look does not find equal. */
  async #unsettled(keys: readonly string[]): Promise<string[]> {
    if (!this.#has(1)) return [...keys];
    const [first, second, ...times] = await Promise.all([this.#strings(0, keys), this.#strings(1, keys), ...this.#hasExpiries ? [this.#times(0, keys), this.#times(1, keys)] : []]);
    const [unsettled, others]: [string[], string[]] = [[], []];
    let bytes = 0;
    for (let at = 0; at < keys.length; at++) {
      const value = first[at]!;
      bytes += sizeOf(value);
      const isOnTime = times.length === 0 || this.#isNear(times[0]![at] as number, times[1]![at] as number);
      if (isOnTime && (value === null || value instanceof ErrorReply)) others.push(keys[at]!);
      else if (isOnTime && areEqual(value, second[at])) continue;
      else if (this.#request.looksAgain || typeof value !== 'string' || typeof second[at] !== 'string') unsettled.push(keys[at]!);
      else this.#suspects.set(keys[at]!, otherString);
    }
    const payloads = others.length === 0 ? [[], []] : await Promise.all(([0, 1] as const).map((side) => this.#sides[side].askEach(this.#dbs[side], 'DUMP', others)));
    bytes += payloads[0]!.reduce((sum: number, payload) => sum + sizeOf(payload), 0);
    this.#pace.count(keys.length, bytes);
    this.#pace.noteBatch(keys.length, bytes);
    const isGone = (at: number): boolean => payloads.every((side) => side[at] === null);
    return [...unsettled, ...others.filter((_, at) => !isGone(at) && !arePayloadsEqual(payloads[0]![at]!, payloads[1]![at]!))];
  }

  async #examine(keys: readonly string[], suspects?: Map<string, Finding>): Promise<void> {
    for (let from = 0; from < keys.length; from += keysAtOnce) {
      await Promise.all(keys.slice(from, from + keysAtOnce).map(async (key) => {
        const finding = await this.#findingOf(key);
        if (finding === undefined) suspects?.delete(key);
        else (suspects ?? this.#suspects).set(key, finding);
      }));
    }
  }

  async #lookAgain(): Promise<void> {
    const suspects = this.#suspects;
    this.#suspects = new Map();
    for (const pauseMs of this.#request.looksAgain ? pausesMs : []) {
      const { size } = suspects;
      if (size === 0) return;
      await sleep(pauseMs);
      await this.#examine([...suspects.keys()], suspects);
      // So many differences of which none goes away are not a matter of time.
      if (suspects.size === size && size >= suspectsMax) break;
    }
    this.#lacksKeys ||= suspects.values().some(({ kind }) => kind === 'missing');
    for (const [key, finding] of suspects) this.#result.add(this.#dbs, key, finding);
  }

  async #findingOf(key: string): Promise<Finding | undefined> {
    const pair: KeyPair = {
      ask: (side, words) => this.#ask(side, key, words),
      askWhole: (side, words) => this.#askWhole(side, key, words),
      isNear: (first, second) => this.#isNear(first, second),
    };
    const [type, targetType] = await Promise.all(([0, 1] as const).map((side) => (this.#has(side) ? pair.ask(side, ['TYPE']) as Promise<string> : Promise.resolve('none'))));
    if (type === 'none') return targetType === 'none' ? undefined : { kind: 'extra', text: `only the target has this ${targetType}` };
    if (targetType === 'none') return { kind: 'missing', text: `only the source has this ${type}` };
    if (type !== targetType) return { kind: 'type', text: `${type} in the source, and ${targetType} in the target` };
    const [text, [first], [second]] = await Promise.all([differenceOf(type!, pair), this.#times(0, [key]), this.#times(1, [key])]);
    if (text !== undefined) return { kind: 'value', text: `${type}: ${text}` };
    return this.#isNear(first!, second!) ? undefined : { kind: 'expiry', text: `it expires ${timeText(first!)} in the source, and ${timeText(second!)} in the target` };
  }

  #isNear(first: number, second: number): boolean {
    return first < 0 || second < 0 ? first === second : Math.abs(first - second) <= this.#request.toleranceMs;
  }

  /** A cluster has database 0 only. */
  #has(side: 0 | 1): boolean {
    return this.#dbs[side] === 0 || this.#sides[side].kind !== 'cluster' || this.#sides[side].databases.has(this.#dbs[side]);
  }

  /** Resolves with nil or an error for a key that holds no string. */
  async #strings(side: 0 | 1, keys: readonly string[]): Promise<readonly Value[]> {
    const server = this.#sides[side];
    if (server.kind === 'cluster') return await server.askEach(this.#dbs[side], 'GET', keys);
    return await server.call(server.nodes[0]!, this.#dbs[side], 'MGET', ...keys) as readonly Value[];
  }

  /** Resolves with times since 1970, or with numbers below 0 for keys without one. */
  async #times(side: 0 | 1, keys: readonly string[]): Promise<number[]> {
    if (this.#sides[side].majorVersion >= 7) return await this.#askEach(side, 'PEXPIRETIME', keys) as number[];
    return (await this.#askEach(side, 'PTTL', keys) as number[]).map((leftMs) => (leftMs < 0 ? leftMs : Date.now() + leftMs));
  }

  async #askEach(side: 0 | 1, command: string, keys: readonly string[]): Promise<Value[]> {
    if (!this.#has(side)) return keys.map(() => 0);
    return (await this.#sides[side].askEach(this.#dbs[side], command, keys)).map((reply) => this.#allowed(side, reply));
  }

  #askWhole(side: 0 | 1, key: string, words: readonly string[]): Promise<Value> {
    const server = this.#sides[side].withSink(keepingSink);
    const reply = this.#longRead.then(() => this.#ask(side, key, words, server)).finally(() => server.close());
    this.#longRead = reply;
    return reply;
  }

  async #ask(side: 0 | 1, key: string, words: readonly string[], server = this.#sides[side]): Promise<Value> {
    const command = words.toSpliced(words[0] === 'XINFO' ? 2 : 1, 0, key);
    const [reply] = await server.use(server.nodeOf(key), this.#dbs[side], (link) => link.ask([command]));
    return words[0]!.endsWith('PEXPIRETIME') ? reply! : this.#allowed(side, reply!);
  }

  /** A value that cannot be read must not pass as equal. Another type only means that the key has just changed. */
  #allowed(side: 0 | 1, reply: Value): Value {
    if (reply instanceof ErrorReply && /^NOPERM|unknown command/.test(reply.text)) throw new CommandError(`${this.#sides[side].name} says: ${reply.text}`);
    return reply;
  }
}

function sizeOf(value: Value): number {
  return typeof value === 'string' ? value.length : (value as LongString | null)?.byteLength ?? 0;
}
