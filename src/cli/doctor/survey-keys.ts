/**
 * Finds the keys that fill the memory and the keys that grow, with MEMORY PREFIXES. That command keeps workers busy, so
 * the survey follows the watch.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { isGrowing } from '../../health/resources/memory.ts';
import { largest } from '../../health/shares.ts';
import type { Survey, Watch } from '../../health/watch.ts';
import type { Prefix, PrefixReport } from '../../observe/prefixes/report.ts';
import { type Client, type Endpoint, withClient } from '../connect.ts';

type Report = PrefixReport & { readonly atMs: number };
type Ask = (pattern: string) => Promise<Report>;

const apartMs = 1000;
const silenceMsMax = 30_000;
const [attemptsMax, gainBytesMin] = [3, 1024];
const candidatesMax = 5;
const recentSeconds = '10';

/** Resolves with undefined if the server does not tell. */
export async function surveyKeys(
  { address, access }: Pick<Endpoint, 'address' | 'access'>,
  watch: Watch,
): Promise<Survey | undefined> {
  const options = { ...access, silenceMsMax, returnsBuffers: true };
  return await withClient(address, options, (client) => survey(client, watch)).catch(() => undefined);
}

async function survey(client: Client, watch: Watch): Promise<Survey> {
  const first = await report(client, '*', []);
  const top = largest(first.prefixes, ({ bytes }) => bytes);
  const heaviest = top && narrowest(top, ({ bytes }) => bytes);
  if (!isGrowing(watch)) return { heaviest };
  // Compression comes in bursts, which hide the growth of a second.
  const compresses = watch.info.has('compression_saved_bytes');
  const ask: Ask = (pattern) => report(client, pattern, compresses ? ['UNCOMPRESSED'] : []);
  let before = compresses ? await ask('*') : first;
  let after = before;
  // A client that writes in bursts may add nothing between two reports. Exact ones are of few keys, and cheap.
  for (let i = 0; i < attemptsMax && after.persistentBytes - before.persistentBytes < gainBytesMin; i++) {
    // Idle keys get prefixes in bursts too, so a report that has shrunk is the next one to compare with.
    if (after.persistentBytes < before.persistentBytes) before = after;
    await delay(apartMs);
    after = await ask('*');
    if (!after.isExact && after.persistentBytes >= before.persistentBytes) break;
  }
  const persistentPerSecond = growthPerSecond(before, after);
  const growing =
    persistentPerSecond <= 0 ? undefined : (compare(before, after) ?? (await probe(ask, after, persistentPerSecond)));
  return { heaviest, persistentPerSecond, growing };
}

/** Finds the growing prefix in two reports. In a sample, only the sizes of single keys are exact enough for that. */
function compare(before: Report, after: Report): Prefix | undefined {
  const earlier = new Map(flatten(before.prefixes).map(({ pattern, persistentBytes }) => [pattern, persistentBytes]));
  const gain = ({ pattern, persistentBytes }: Prefix): number => persistentBytes - (earlier.get(pattern) ?? Infinity);
  const top = largest(
    flatten(after.prefixes).filter(({ keyCount }) => after.isExact || keyCount === 1),
    gain,
  );
  return top && gain(top) >= (after.persistentBytes - before.persistentBytes) / 4 ? narrowest(top, gain) : undefined;
}

/** The sums of a report are always exact, so this asks for the likeliest prefixes one by one. */
async function probe(ask: Ask, all: Report, totalPerSecond: number): Promise<Prefix | undefined> {
  const candidates = all.prefixes
    .filter(({ persistentKeyCount }) => persistentKeyCount > 0)
    .toSorted((a, b) => recentBytesOf(b) - recentBytesOf(a) || b.persistentBytes - a.persistentBytes);
  for (const prefix of candidates.slice(0, candidatesMax)) {
    const before = await ask(prefix.pattern);
    await delay(apartMs);
    if (growthPerSecond(before, await ask(prefix.pattern)) >= totalPerSecond / 4) return prefix;
  }
  return undefined;
}

async function report(client: Client, pattern: string, options: readonly string[]): Promise<Report> {
  const match = Buffer.from(pattern, 'latin1');
  const reply = await client.call('MEMORY', 'PREFIXES', 'IDLE', recentSeconds, 'MATCH', match, ...options);
  return { ...(JSON.parse((reply as Buffer).toString('latin1')) as PrefixReport), atMs: performance.now() };
}

function growthPerSecond(before: Report, after: Report): number {
  return (1000 * (after.persistentBytes - before.persistentBytes)) / (after.atMs - before.atMs);
}

/** Descends while one child has nearly all of its parent's figure. */
function narrowest(prefix: Prefix, figure: (prefix: Prefix) => number): Prefix {
  const child = prefix.children.find((each) => figure(each) >= 0.8 * figure(prefix));
  return child === undefined ? prefix : narrowest(child, figure);
}

function flatten(prefixes: readonly Prefix[]): Prefix[] {
  return prefixes.flatMap((prefix) => [prefix, ...flatten(prefix.children)]);
}

/** Estimates the bytes of the keys without expiry that were used in the last seconds. New keys are among them. */
function recentBytesOf({ bytes, idleBytes, persistentBytes }: Prefix): number {
  return (bytes - idleBytes) * (persistentBytes / bytes);
}
