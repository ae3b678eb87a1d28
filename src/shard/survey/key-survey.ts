/**
 * One step of the survey of memory by prefix. It reads the size of every key, which is cheap, and copies the names of only a few. A key's
 * chance goes with its size, so one huge key among millions of small ones is never missed, as it would be by drawing keys at random.
 */
import { idleMinutes, idleSeconds } from '../../keyspace/access-clock.ts';
import { accessClock, expiryFlag, keyLength, keyOffset } from '../../keyspace/entry.ts';
import { shownBytes } from '../../keyspace/expanded-bytes.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { SampledKey, Usage } from '../../observe/prefixes/report.ts';
import { Glob } from '../../structures/glob.ts';
import { type WalkCursor, walkEntries } from './entry-walk.ts';

/** Patterns have one character for each byte. */
export interface SurveyWish {
  /** Keys are added up for each of these patterns. */
  readonly patterns: readonly string[];
  /** Only keys count that match one of these too; all keys if it is undefined. */
  readonly visible: readonly string[] | undefined;
  /** One key is sampled for so many bytes, and at least one for so many keys. Infinity samples none. */
  readonly bytesPerSample: number;
  readonly keysPerSample: number;
  /** A key is idle if it has not been used for so long. */
  readonly idleSeconds: number;
  /** Whether the sizes are for a restricted user. */
  readonly isRestricted?: boolean | undefined;
}

export interface SurveyStep {
  /** The exact sums for each pattern. */
  readonly usages: readonly Usage[];
  readonly samples: readonly SampledKey[];
  readonly next: WalkCursor | undefined;
}

export interface SurveyMoment {
  readonly nowMs: number;
  /** Whether the access clocks of the database are those of LFU. */
  readonly countsUses: boolean;
  /** A random number from 0 to 1. */
  readonly chance: number;
}

const nameBytesMax = 128;

export function surveyKeys(keyspace: Keyspace, cursor: WalkCursor, wish: SurveyWish, moment: SurveyMoment): SurveyStep {
  const survey = new Survey(keyspace, cursor.db, wish, moment);
  const next = walkEntries(keyspace, cursor, (entry) => survey.visit(entry));
  return { usages: survey.usages, samples: survey.samples, next };
}

class Survey {
  readonly usages: Usage[];
  readonly samples: SampledKey[] = [];
  readonly #keyspace: Keyspace;
  readonly #db: number;
  readonly #wish: SurveyWish;
  readonly #moment: SurveyMoment;
  /** Undefined stands for `*`. */
  readonly #globs: readonly (Glob | undefined)[];
  readonly #visible: readonly Glob[] | undefined;
  /** The chances of the keys so far. A key is sampled each time they add up to 1, which is fair because keys come in hash order. */
  #chances = 0.5;
  readonly #chancePerByte: number = 0.5;
  readonly #leastChance: number = 0.5;

  constructor(keyspace: Keyspace, db: number, wish: SurveyWish, moment: SurveyMoment) {
    this.#keyspace = keyspace;
    this.#db = db;
    this.#wish = wish;
    this.#moment = moment;
    this.#chances = moment.chance;
    this.#chancePerByte = 1 / wish.bytesPerSample;
    this.#leastChance = 1 / wish.keysPerSample;
    this.#globs = wish.patterns.map((pattern) => (pattern === '*' ? undefined : globOf(pattern)));
    this.#visible = wish.visible?.map(globOf);
    this.usages = wish.patterns.map(() => ({ keyCount: 0, bytes: 0, persistentKeyCount: 0, persistentBytes: 0, idleBytes: 0 }));
  }

  visit(entry: number): number {
    if (this.#visible !== undefined && !this.#matchesAny(this.#visible, entry)) return 0;
    let bytes = 0;
    for (let i = 0; i < this.#globs.length; i++) {
      const glob = this.#globs[i];
      if (glob === undefined || this.#matches(glob, entry)) bytes += this.#add(this.usages[i]!, entry);
    }
    return bytes;
  }

  #add(usage: Usage, entry: number): number {
    const { arena } = this.#keyspace;
    const bytes = shownBytes(this.#keyspace, entry, this.#wish.isRestricted);
    const isPersistent = (arena.i32[entry * 2]! & expiryFlag) === 0;
    const isIdle = this.#idleSecondsOf(accessClock(arena, entry)) >= this.#wish.idleSeconds;
    usage.keyCount++;
    usage.bytes += bytes;
    if (isPersistent) usage.persistentKeyCount++;
    if (isPersistent) usage.persistentBytes += bytes;
    if (isIdle) usage.idleBytes += bytes;
    const chance = Math.min(1, Math.max(bytes * this.#chancePerByte, this.#leastChance));
    this.#chances += chance;
    if (this.#chances >= 1) this.#sample(entry, { weight: 1 / chance, bytes, isPersistent, isIdle });
    return bytes;
  }

  #sample(entry: number, { weight, bytes, isPersistent, isIdle }: Omit<SampledKey, 'db' | 'name' | 'isCut'>): void {
    const { arena } = this.#keyspace;
    this.#chances--;
    const length = keyLength(arena, entry);
    const name = Buffer.from(arena.u8.buffer, keyOffset(arena, entry), Math.min(length, nameBytesMax)).toString('latin1');
    this.samples.push({ db: this.#db, name, isCut: length > nameBytesMax, weight, bytes, isPersistent, isIdle });
  }

  #idleSecondsOf(clock: number): number {
    const { countsUses, nowMs } = this.#moment;
    return countsUses ? 60 * idleMinutes(clock, nowMs) : idleSeconds(clock, nowMs);
  }

  #matchesAny(globs: readonly Glob[], entry: number): boolean {
    for (const glob of globs) if (this.#matches(glob, entry)) return true;
    return false;
  }

  #matches(glob: Glob, entry: number): boolean {
    const { arena } = this.#keyspace;
    return glob.matches(arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
  }
}

function globOf(pattern: string): Glob {
  return new Glob().of(Buffer.from(pattern, 'latin1'));
}
