/**
 * Finds the prefixes in a sample of key names. Level by level, keys are grouped by their next segment. A segment that is common or heavy gets
 * a prefix of its own. All others are taken for ids and become one star, behind which the search goes on: that finds `user:*:cart`.
 */
import type { Prefix, SampledKey, Usage } from './report.ts';

/** Lets the thread do other work if it is time for that. */
type Pause = () => Promise<void> | void;

/** A key, and how far its name has been read. */
interface Reading {
  readonly key: SampledKey;
  readonly separator: string;
  at: number;
}

const levelsMax = 8;
/** A word gets a prefix if it has this share of its level's bytes, or if the level has only so few words. */
const [namedShare, fewWords] = [0.01, 24];
/** An id has to stand out besides: by this factor from the mean of ids, or with this share. */
const [outlierFactor, dominantShare] = [5, 0.6];
/** Prefixes with a smaller share of all bytes are not divided further, which bounds the tree. */
const dividedShare = 0.005;
const keysPerPause = 1024;
const idForm = /^\{?(?:\d+|[\da-f-]{8,})\}?[\W_]?$/i;

export async function findPrefixes(keys: readonly SampledKey[], pause: Pause): Promise<Prefix[]> {
  const readings: Reading[] = [];
  await inSlices(keys, pause, (key) => readings.push({ key, separator: separatorOf(key.name), at: 0 }));
  return await divide(readings, '', 1, dividedShare * usageOf(readings).bytes, pause);
}

/** Returns the prefixes of keys whose names so far match `stem`. */
async function divide(readings: readonly Reading[], stem: string, level: number, leastBytes: number, pause: Pause): Promise<Prefix[]> {
  const { bytes } = usageOf(readings);
  if (level > levelsMax || bytes < leastBytes) return [];
  const named = await namedSegments(readings, bytes, pause);
  const [whole, prefixed, starred] = [new Groups(), new Groups(), new Groups()];
  await inSlices(readings, pause, (reading) => {
    const segment = nextSegment(reading);
    const { key: { name, isCut }, separator } = reading;
    reading.at += segment.length;
    const goesOn = reading.at < name.length || (separator !== '' && segment.endsWith(separator));
    if (named.has(segment) && (goesOn || !isCut)) (goesOn ? prefixed : whole).add(segment, reading);
    else if (goesOn && separator !== '') starred.add(separator, reading);
  });
  const prefixes = Array.from(whole, ([segment, own]): Prefix => ({
    pattern: stem + escaped(segment), ...factsOf(own), children: [],
  }));
  for (const [segment, own] of prefixed) {
    const longer = stem + escaped(segment);
    const children = await divide(own, longer, level + 1, leastBytes, pause);
    prefixes.push({ pattern: `${longer}*`, ...factsOf(own), children });
  }
  for (const [separator, own] of starred) prefixes.push(...await divide(own, `${stem}*${separator}`, level + 1, leastBytes, pause));
  return prefixes.toSorted((a, b) => b.bytes - a.bytes);
}

/** Returns those of the next segments that get a prefix of their own. */
async function namedSegments(readings: readonly Reading[], levelBytes: number, pause: Pause): Promise<Set<string>> {
  const [words, ids] = [new Map<string, number>(), new Map<string, number>()];
  const heavy = new Set<string>();
  let idBytes = 0;
  await inSlices(readings, pause, (reading) => {
    const segment = nextSegment(reading);
    const sums = idForm.test(segment) ? ids : words;
    const bytes = reading.key.weight * reading.key.bytes;
    const sum = (sums.get(segment) ?? 0) + bytes;
    sums.set(segment, sum);
    if (sums === ids) idBytes += bytes;
    if (sum >= namedShare * levelBytes) heavy.add(segment);
  });
  const outlierBytes = Math.min(dominantShare * levelBytes, outlierFactor * idBytes / ids.size);
  const named = [...heavy].filter((segment) => words.has(segment) || ids.get(segment)! >= outlierBytes);
  return new Set(words.size <= fewWords ? [...named, ...words.keys()] : named);
}

function separatorOf(name: string): string {
  return name.includes(':') ? ':' : /[/|#._-]/.exec(name)?.[0] ?? '';
}

/** Returns the segment with its separator. A name without any, such as `user17`, is divided before its first digit. */
function nextSegment({ key: { name }, separator, at }: Reading): string {
  if (separator === '') return /^[a-z]{3,}(?=\d)/i.exec(name.slice(at))?.[0] ?? name.slice(at);
  const end = name.indexOf(separator, at);
  return name.slice(at, end < 0 ? name.length : end + 1);
}

function escaped(segment: string): string {
  return segment.replaceAll(/[*?[\]\\]/g, String.raw`\$&`);
}

function factsOf(readings: readonly Reading[]): Omit<Prefix, 'pattern' | 'children'> {
  const sums = new Map<number, number>();
  for (const { key: { db, weight, bytes } } of readings) sums.set(db, (sums.get(db) ?? 0) + weight * bytes);
  const databases = [...sums.keys()].toSorted((a, b) => sums.get(b)! - sums.get(a)!);
  return { ...usageOf(readings), ...(databases.some((db) => db !== 0) && { databases }) };
}

function usageOf(readings: readonly Reading[]): Usage {
  const usage = { keyCount: 0, bytes: 0, persistentKeyCount: 0, persistentBytes: 0, idleBytes: 0 };
  for (const { key: { weight, bytes, isPersistent, isIdle } } of readings) {
    usage.keyCount += weight;
    usage.bytes += weight * bytes;
    if (isPersistent) usage.persistentKeyCount += weight;
    if (isPersistent) usage.persistentBytes += weight * bytes;
    if (isIdle) usage.idleBytes += weight * bytes;
  }
  for (const field of Object.keys(usage) as (keyof Usage)[]) usage[field] = Math.round(usage[field]);
  return usage;
}

async function inSlices<Item>(items: readonly Item[], pause: Pause, visit: (item: Item) => void): Promise<void> {
  for (let at = 0; at < items.length; at += keysPerPause) {
    for (const item of items.slice(at, at + keysPerPause)) visit(item);
    await pause();
  }
}

class Groups extends Map<string, Reading[]> {
  add(name: string, reading: Reading): void {
    const group = this.get(name);
    if (group === undefined) this.set(name, [reading]);
    else group.push(reading);
  }
}
