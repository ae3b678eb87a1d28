/** Tells how the values of one key differ on two servers. It reads them page by page with the commands of their type, so their encodings do not matter. */
import { createHash } from 'node:crypto';
import { moduleItemsOf } from '../../persistence/rdb/payload-facts.ts';
import { keyText } from './progress.ts';
import { ErrorReply, longBytes, type LongString, pairsIn, type Sink, type Value } from './resp-reader.ts';

/** A key on both servers. */
export interface KeyPair {
  /** Sends a command to the source (0) or the target (1). The key is put behind the command's name. */
  ask(side: 0 | 1, words: readonly string[]): Promise<Value>;
  /** Does the same, but long strings come as they are, and not as digests. */
  askWhole(side: 0 | 1, words: readonly string[]): Promise<Value>;
  /** Whether two expiry times in milliseconds, or -1 for none, count as equal. */
  isNear(first: number, second: number): boolean;
}

/** Resolves with the difference for people, or with undefined. */
type Comparison = (key: KeyPair) => Promise<string | undefined>;

interface Digest extends LongString {
  readonly digest: string;
}

const page = 500;
const footerBytes = 10;
const shownBytesMax = 40;
/** What XINFO STREAM and TS.INFO tell beside the data. */
const streamFacts = ['max-deleted-entry-id', 'entries-added', 'idmp-duration', 'idmp-maxsize'];
const seriesFacts = ['chunkSize', 'chunkType', 'duplicatePolicy', 'sourceKey', 'ignoreMaxTimeDiff', 'ignoreMaxValDiff'];

/** Has the digest of a long string stand in its place. */
export function digestingSink(byteLength: number): Sink {
  const hash = createHash('sha256');
  return { take: (piece) => void hash.update(piece), end: (): Digest => ({ byteLength, digest: hash.digest('hex') }) };
}

export function areEqual(first: Value | undefined, second: Value | undefined): boolean {
  return first === second || (typeof first === 'object' && typeof second === 'object' && JSON.stringify(first) === JSON.stringify(second));
}

/** Whether two replies to DUMP are the same but for the version of their format. If not, the values may still be equal. */
export function arePayloadsEqual(first: Value, second: Value): boolean {
  return typeof first === 'string' && typeof second === 'string' && first.slice(0, -footerBytes) === second.slice(0, -footerBytes);
}

const comparisons: Readonly<Record<string, Comparison>> = {
  string: async (key) => unlike('the value is', await both(key, 'GET')),
  list: (key) => byRank(key, 'LLEN', 'element', async (side, from, to) => listOf(await key.ask(side, ['LRANGE', from, to]))),
  zset: (key) => byRank(key, 'ZCARD', 'member of rank', async (side, from, to) => scored(await key.ask(side, ['ZRANGE', from, to, 'WITHSCORES']))),
  set: compareSets,
  hash: compareHashes,
  stream: compareStreams,
  'ReJSON-RL': async (key) => unlike('the document is', await essencesOf(key, 'JSON.GET', withSortedMembers)),
  'TSDB-TYPE': compareSeries,
  'TDIS-TYPE': compareDigests,
  vectorset: compareVectorSets,
  array: async (key) => unlike('the elements are', await both(key, 'ARSCAN', '0', '18446744073709551614')),
};

export function differenceOf(type: string, key: KeyPair): Promise<string | undefined> {
  return (comparisons[type] ?? comparePayloads)(key);
}

/** Sketches and the like have no command that tells all of them. Their payloads have one form, but for the compression of strings. */
async function comparePayloads(key: KeyPair): Promise<string | undefined> {
  const [first, second] = await essencesOf(key, 'DUMP', (payload) => moduleItemsOf(Buffer.from(payload, 'latin1')));
  return areEqual(first, second) ? undefined : 'the contents differ';
}

/** Resolves with what counts of two strings that may differ in form. Long ones are read whole only if their digests differ. */
async function essencesOf(key: KeyPair, command: string, essence: (text: string) => string): Promise<Value[]> {
  const replies = await both(key, command);
  if (areEqual(replies[0], replies[1])) return replies;
  return await Promise.all(([0, 1] as const).map(async (side) => {
    const reply = isDigest(replies[side]!) ? await key.askWhole(side, [command]) : replies[side]!;
    return typeof reply === 'string' ? digested(essence(reply)) : reply;
  }));
}

async function byRank(key: KeyPair, lengthCommand: string, noun: string, read: (side: 0 | 1, from: string, to: string) => Promise<readonly Value[]>): Promise<string | undefined> {
  const lengths = await both(key, lengthCommand);
  if (lengths[0] !== lengths[1]) return unlike('the length is', lengths);
  for (let from = 0; from < Number(lengths[0]); from += page) {
    const [first, second] = await Promise.all(([0, 1] as const).map((side) => read(side, String(from), String(from + page - 1))));
    const at = first!.findIndex((element, i) => !areEqual(element, second![i]));
    if (at >= 0) return unlike(`the ${noun} ${from + at} is`, [first![at]!, second![at] ?? null]);
  }
  return undefined;
}

async function compareSets(key: KeyPair): Promise<string | undefined> {
  const sizes = await both(key, 'SCARD');
  if (sizes[0] !== sizes[1]) return unlike('the number of members is', sizes);
  for await (const members of scanned(key, 'SSCAN')) {
    const found = await Promise.all(members.map((member) => key.ask(1, ['SISMEMBER', wordOf(member)])));
    const at = found.findIndex((isThere) => isThere !== 1);
    const difference = at >= 0 ? `the target lacks the member ${shown(members[at]!)}` : await compareTimes(key, 'SPEXPIRETIME', 'MEMBERS', members.map(wordOf));
    if (difference !== undefined) return difference;
  }
  return undefined;
}

async function compareHashes(key: KeyPair): Promise<string | undefined> {
  const sizes = await both(key, 'HLEN');
  if (sizes[0] !== sizes[1]) return unlike('the number of fields is', sizes);
  for await (const pairs of scanned(key, 'HSCAN')) {
    const fields = pairs.filter((_, at) => at % 2 === 0).map(wordOf);
    const values = listOf(await key.ask(1, ['HMGET', ...fields]));
    const at = fields.findIndex((_, i) => !areEqual(digested(pairs[2 * i + 1]!), values[i]));
    const difference = at >= 0 ? unlike(`the field ${shown(fields[at]!)} is`, [pairs[2 * at + 1]!, values[at] ?? null]) : await compareTimes(key, 'HPEXPIRETIME', 'FIELDS', fields);
    if (difference !== undefined) return difference;
  }
  return undefined;
}

/** A server that does not know the command has no elements that expire. */
async function compareTimes(key: KeyPair, command: string, label: string, names: readonly string[]): Promise<string | undefined> {
  const [first, second] = (await both(key, command, label, String(names.length), ...names)).map((reply) => listOf(reply) as readonly number[]);
  const at = names.findIndex((_, i) => !key.isNear(first![i] ?? -1, second![i] ?? -1));
  return at < 0 ? undefined : `${shown(names[at]!)} expires ${timeText(first![at] ?? -1)} in the source, and ${timeText(second![at] ?? -1)} in the target`;
}

async function compareStreams(key: KeyPair): Promise<string | undefined> {
  const infos = (await both(key, 'XINFO', 'STREAM')).map((reply) => pairsIn(reply));
  const groups = (await both(key, 'XINFO', 'GROUPS')).map((reply) => listOf(reply).map((group) => pairsIn(group)));
  let difference = unlike('the length is', infos.map((info) => info.get('length')!)) ?? unlike('the last id is', infos.map((info) => info.get('last-generated-id')!))
    ?? await byId(key, 'an entry is', (from) => ['XRANGE', from, '+', 'COUNT', String(page)], (entry) => entry)
    ?? unlike('the groups and their last ids are', groups.map((each) => each.map((group) => [group.get('name')!, group.get('last-delivered-id')!])));
  difference ??= unlikeFacts(streamFacts, infos);
  for (const [at, name] of groups[0]!.map((group) => wordOf(group.get('name')!)).entries()) {
    // How long an entry has been pending differs by the moment of the question.
    difference ??= await byId(key, `a pending entry of ${shown(name)} is`, (from) => ['XPENDING', name, from, '+', String(page)], ([id, consumer, , count]) => [id!, consumer!, count!]);
    difference ??= unlikeFacts(['entries-read'], groups.map((each) => each[at]!), ` of ${shown(name)}`)
      ?? unlike(`the consumers of ${shown(name)} are`, (await both(key, 'XINFO', 'CONSUMERS', name)).map(namesIn));
  }
  return difference;
}

function namesIn(consumers: Value): Value {
  return listOf(consumers).map((consumer) => pairsIn(consumer).get('name')!);
}

/** Older servers do not tell all facts, and write numbers with other digits. */
function unlikeFacts(names: readonly string[], infos: readonly ReadonlyMap<string, Value>[], whose = ''): string | undefined {
  return names.filter((name) => infos.every((info) => info.has(name)))
    .map((name) => unlike(`${name}${whose} is`, infos.map((info) => inOneSpelling(name, info.get(name)!))))
    .find((difference) => difference !== undefined);
}

function inOneSpelling(name: string, value: Value): Value {
  return name === 'ignoreMaxValDiff' ? String(Number(value)) : value;
}

async function byId(key: KeyPair, what: string, command: (from: string) => string[], essence: (entry: readonly Value[]) => Value): Promise<string | undefined> {
  for (let from = '-'; ;) {
    const [first, second] = (await both(key, ...command(from))).map((reply) => listOf(reply).map((entry) => essence(listOf(entry))));
    const at = Array.from({ length: Math.max(first!.length, second!.length) }).findIndex((_, i) => !areEqual(first![i], second![i]));
    if (at >= 0) return unlike(what, [first![at] ?? null, second![at] ?? null]);
    if (first!.length < page) return undefined;
    // The next page begins with the last entry of this one, since Redis 6.0 has no exclusive ranges.
    from = wordOf(listOf(first!.at(-1)!)[0]!);
  }
}

async function compareSeries(key: KeyPair): Promise<string | undefined> {
  const infos = (await both(key, 'TS.INFO')).map((reply) => pairsIn(reply));
  return unlike('the labels and the retention are', infos.map((info) => [info.get('labels')!, info.get('retentionTime')!]))
    ?? unlikeFacts(seriesFacts, infos) ?? unlike('the rules are', infos.map((info) => rulesIn(info.get('rules') ?? null)))
    ?? await byId(key, 'a sample is', (from) => ['TS.RANGE', from, '+', 'COUNT', String(page)], ([time, value]) => [String(time as number), String(Number(value))]);
}

function rulesIn(reply: Value): Value {
  const rules = listOf(reply) as readonly (readonly (string | number)[])[];
  return rules.map(([name, bucket, aggregator, alignment = 0]) => `${name} ${bucket} ${String(aggregator).toLowerCase()} ${alignment}`).toSorted();
}

/** A t-digest merges its centroids whenever it is read or saved. That leaves its extremes and its mean as they are. */
async function compareDigests(key: KeyPair): Promise<string | undefined> {
  const counts = (await both(key, 'TDIGEST.INFO')).map((reply) => pairsIn(reply).get('Observations') ?? null);
  const figures = await Promise.all([both(key, 'TDIGEST.MIN'), both(key, 'TDIGEST.MAX'), both(key, 'TDIGEST.TRIMMED_MEAN', '0', '1')]);
  return unlike('the count, minimum, maximum and mean are', [0, 1].map((side) => [counts[side]!, ...figures.map((figure) => Number(figure[side]).toPrecision(8))]));
}

async function compareVectorSets(key: KeyPair): Promise<string | undefined> {
  const sizes = await both(key, 'VCARD');
  if (sizes[0] !== sizes[1]) return unlike('the number of elements is', sizes);
  const listing = ['VRANDMEMBER', String(sizes[1] as number)];
  const listed = listOf(await key.ask(1, listing));
  const elements = (listed.some(isDigest) ? listOf(await key.askWhole(1, listing)) : listed).map(wordOf);
  for (let from = 0; from < elements.length; from += page) {
    const differences = await Promise.all(elements.slice(from, from + page).map(async (name) => {
      const vectors = (await both(key, 'VEMB', name)).map((vector) => listOf(vector).map((part) => Number(Number(part).toPrecision(5))));
      return unlike(`the vector of ${shown(name)} is`, vectors) ?? unlike(`the attribute of ${shown(name)} is`, await both(key, 'VGETATTR', name));
    }));
    const difference = differences.find((each) => each !== undefined);
    if (difference !== undefined) return difference;
  }
  return undefined;
}

/** Yields the source's elements. Members and fields are whole, so that they can be looked up. */
async function* scanned(key: KeyPair, command: string): AsyncGenerator<readonly Value[]> {
  for (let cursor: Value | undefined = '0'; ;) {
    const words: string[] = [command, wordOf(cursor), 'COUNT', String(page)];
    let reply = listOf(await key.ask(0, words));
    const hasLongName = listOf(reply[1] ?? null).some((element, at) => isDigest(element) && (command === 'SSCAN' || at % 2 === 0));
    if (hasLongName) reply = listOf(await key.askWhole(0, words));
    const elements = listOf(reply[1] ?? null);
    if (elements.length > 0) yield elements;
    [cursor] = reply;
    if (cursor === '0' || cursor === undefined) return;
  }
}

function both(key: KeyPair, ...words: readonly string[]): Promise<Value[]> {
  return Promise.all([key.ask(0, words), key.ask(1, words)]);
}

/** Returns members with their scores as numbers, which servers write with different digits. */
function scored(reply: Value): Value[] {
  const words = listOf(reply);
  return words.flatMap((member, at) => (at % 2 === 0 ? [[member, String(Number(wordOf(words[at + 1]!).replace('inf', 'Infinity')))]] : []));
}

function withSortedMembers(document: string): string {
  return JSON.stringify(JSON.parse(document, inOneForm));
}

/** Integers keep their digits, since a double does not hold all of them. */
function inOneForm(_: string, value: unknown, { source = '' }: { source?: string } = {}): unknown {
  if (typeof value === 'number') return Number.isSafeInteger(value) || !/^-?\d+$/.test(source) ? value : `${source}n`;
  return typeof value !== 'object' || value === null || Array.isArray(value) ? value : Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

function isDigest(value: Value): boolean {
  return typeof value === 'object' && value !== null && 'digest' in value;
}

/** Returns a value as `digestingSink` would have left it. */
function digested(value: Value): Value {
  if (typeof value !== 'string' || value.length < longBytes) return value;
  const sink = digestingSink(value.length);
  sink.take(Buffer.from(value, 'latin1'));
  return sink.end();
}

function listOf(reply: Value): readonly Value[] {
  return Array.isArray(reply) ? reply as readonly Value[] : [];
}

function wordOf(value: Value): string {
  return typeof value === 'string' ? value : '';
}

function unlike(what: string, [first, second]: readonly Value[]): string | undefined {
  if (areEqual(first, second)) return undefined;
  const [a, b] = [shown(first!), shown(second!)];
  return a === b ? `${what} ${a} in both, and differs further on` : `${what} ${a} in the source, and ${b} in the target`;
}

function shown(value: Value | undefined): string {
  if (value === null || value === undefined) return 'missing';
  if (typeof value !== 'object') return typeof value === 'string' ? keyText(value, shownBytesMax) : String(value);
  if (value instanceof ErrorReply) return `unreadable (${value.text})`;
  if ('byteLength' in value) return `${value.byteLength} bytes`;
  return `[${value.slice(0, 6).map(shown).join(' ')}${value.length > 6 ? ' …' : ''}]`;
}

/** `atMs` is below 0 for no time. */
export function timeText(atMs: number): string {
  if (atMs < 0) return 'never';
  return `at ${atMs < 8.64e15 ? new Date(atMs).toISOString() : atMs}`;
}
