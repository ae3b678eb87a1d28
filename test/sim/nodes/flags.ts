/**
 * Keys that change once: MSET makes those named `new`, and DEL removes those named `old`. The history takes each for a counter that goes from
 * 0 to 1, which checks commands that only tell whether keys exist.
 */
import { fail } from '../violation.ts';
import type { Words } from './connection.ts';
import type { Step } from './history.ts';
import type { Request } from './requests.ts';
import type { World } from './world.ts';

const flagCount = 96;
/** Keys change in the order of their numbers, so many of the same name at a time. */
const runLength = 3;
/** Reads look at so many keys around the one that changes next. */
const windowLength = 12;

export class Flags {
  readonly pattern: string;
  readonly #world: World;
  readonly #keys: readonly string[];
  /** The number of keys whose change has been sent, and those whose change has been answered. */
  #sentCount = 0;
  readonly #changed = new Set<string>();

  constructor(world: World, group: string) {
    this.#world = world;
    this.pattern = `${group}flag-*`;
    this.#keys = Array.from({ length: flagCount }, (_, i) => `${group}flag-${Math.floor(i / runLength) % 2 === 0 ? 'new' : 'old'}${i}`);
  }

  get setUp(): Words {
    return ['MSET', ...this.#keys.filter(isOld).flatMap((key) => [key, 1])];
  }

  change(): Request {
    if (this.#sentCount === flagCount) return this.exists();
    const keys = this.#keys.slice(this.#sentCount, this.#sentCount += runLength);
    const name = this.#world.scheduler.pick(isOld(keys[0]!) ? ['DEL', 'UNLINK'] : ['MSET', 'MSETNX']);
    const expected = { MSET: 'OK', MSETNX: 1 }[name] ?? runLength;
    return {
      commands: [[name, ...keys.flatMap((key) => (isOld(key) ? [key] : [key, 1]))]],
      steps: keys.map((key) => ({ kind: 'add', key, seen: 1 })),
      read: (reply) => {
        if (reply !== expected) fail('replies', `${name} ${keys.join(' ')} is answered with ${String(reply)}`);
        for (const key of keys) this.#changed.add(key);
      },
    };
  }

  /** Names three keys once, twice and four times, so that each bit of the reply tells of one. */
  exists(): Request {
    const { scheduler } = this.#world;
    const window = this.#window();
    const steps = window.splice(scheduler.random.below(window.length - 2), 3);
    return {
      commands: [[scheduler.pick(['EXISTS', 'TOUCH']), ...steps.flatMap(({ key }, i) => Array<string>(2 ** i).fill(key))]],
      steps,
      read: (reply) => steps.forEach((step, i) => see(step, (Number(reply) & (2 ** i)) !== 0)),
    };
  }

  list(): Request {
    const steps = this.#window();
    const read: Request['read'] = (reply) => steps.forEach((step) => see(step, (reply as string[]).includes(step.key)));
    return { commands: [['KEYS', this.pattern]], steps, read };
  }

  /** Returns the check of a SCAN that begins now: it has each key that was there all the time, and none that never was. */
  beginScan(): (found: ReadonlySet<string>) => void {
    const changed = new Set(this.#changed);
    return (found) => {
      if (this.#changed.size > changed.size) this.#world.reach('keys come or go during a SCAN');
      const wrong = this.#keys.find((key, i) => (changed.has(key) || i >= this.#sentCount) && found.has(key) === (isOld(key) === changed.has(key)));
      if (wrong !== undefined) fail('replies', `SCAN ${found.has(wrong) ? 'returns' : 'misses'} ${wrong}`);
    };
  }

  #window(): Step[] {
    const from = Math.max(0, this.#sentCount + runLength - windowLength);
    return this.#keys.slice(from, from + windowLength).map((key) => ({ kind: 'count', key }));
  }
}

function isOld(key: string): boolean {
  return key.includes('flag-old');
}

function see(step: Step, exists: boolean): void {
  step.seen = Number(exists !== isOld(step.key));
}
