/** What heartbeats and clocks add to the archives that are made by hand. */
import { describe, expect, it } from 'vitest';
import { ArchiveClock } from '../../../src/archive/archive-clock.ts';
import { findLoss } from '../../../src/archive/audit.ts';
import { Catalog } from '../../../src/archive/catalog.ts';
import type { Term } from '../../../src/archive/line.ts';
import { type Age, ageOf, type FileFacts } from '../../../src/archive/older-files.ts';
import { deleteBefore, oldestNeeded } from '../../../src/archive/retention.ts';
import type { Vault } from '../../../src/archive/vault.ts';
import { verifyObjects } from '../../../src/cli/archive/inspect.ts';
import { settleMoment } from '../../../src/cli/archive/settle-moment.ts';
import { OwnerWatch } from '../../../src/server/archive/owner-watch.ts';
import { Fake } from './fake.ts';

const { signal } = new AbortController();
const hourMs = 3_600_000;

async function twoSnapshots(): Promise<Fake> {
  const fake = new Fake();
  const term = await fake.term('main', undefined, { historyIds: ['one'], owner: 'group', epoch: 2 });
  await fake.snapshot(term, 'a');
  await fake.writes(term, 1, 'b');
  await fake.writes(term, 2, 'c');
  await fake.snapshot(term, 'abc');
  await fake.writes(term, 3, 'd');
  await fake.heartbeat(term, { offset: 4, wholeToMs: 100 });
  return fake;
}

it.each([
  ['is idle', 59_000, false, Infinity, 0, 0],
  ['has stopped uploading', 20_000, false, Infinity, 1, 0],
  ['has stopped uploading after the moment', 20_000, false, 20_000, 0, 0],
  ['ends just before the moment', 59_000, false, 59_500, 1, 0],
  ['ends before the moment, as all do', 59_000, false, 65_000, 0, 2],
  ['was shut down before the other', 20_000, true, Infinity, 0, 0],
])('the restore of a cluster with a shard that %s', async (...[, wholeToMs, isEnded, askedMs, lackCount, warningCount]) => {
  const fake = new Fake();
  for (const [letter, owned, toMs] of [['a', '0-99', wholeToMs], ['b', '100-16383', 60_000]] as const) {
    const term = await fake.term(letter.repeat(40), undefined, { hasHeartbeats: true });
    await fake.snapshot(term, 'a', { owned, importing: '', migrating: '' });
    await fake.heartbeat(term, { wholeToMs: toMs, isEnded });
  }
  const { lacks, warnings } = await settleMoment(new Catalog(fake.vault), askedMs, signal);
  expect([lacks, warnings.length]).toEqual([Array.from({ length: lackCount }, () => expect.stringContaining('(slots 0-99)')), warningCount]);
});

it.each([[false, 1], [true, 0]])('a moment an hour behind the end of an archive (shut down: %s) has %i lacks', async (isEnded, lackCount) => {
  const fake = new Fake();
  const term = await fake.term('main', undefined, { hasHeartbeats: true });
  await fake.snapshot(term, 'a');
  await fake.heartbeat(term, { wholeToMs: 100, isEnded });
  expect((await settleMoment(new Catalog(fake.vault), hourMs, signal)).lacks).toHaveLength(lackCount);
});

it.each(['changes/', 'parts/', 'snapshots/'])('the loss of the last object in %s is found', async (prefix) => {
  const fake = await twoSnapshots();
  const lastIn = (folder: string): string => [...fake.objects.keys()].findLast((name) => name.startsWith(folder))!;
  const snapshot = lastIn('snapshots/');
  const find = async () => await findLoss(fake.vault, await new Catalog(fake.vault).line('main'), snapshot);
  expect(await find()).toBeUndefined();
  fake.objects.delete(lastIn(prefix));
  expect((await find())?.reason).toContain(prefix);
  expect(await fake.at(Infinity)).toMatch(prefix === 'snapshots/' ? /^abcd$/ : /is missing/);
});

it('a term that is lost with its heartbeat is restored from its snapshots, and verify names it', async () => {
  const fake = await twoSnapshots();
  for (const name of fake.objects.keys()) if (name.startsWith('terms/')) fake.objects.delete(name);
  expect([await fake.at(20), await fake.at(Infinity)]).toEqual(['ab', 'abcd']);
  await expect(verifyObjects(new Catalog(fake.vault), signal)).rejects.toThrow('the object terms/main-00000001-00000000 is missing');
});

it('verify passes wherever retention deletes between its requests', async () => {
  for (let [at, deletedCount] = [0, 1]; deletedCount > 0; at++) {
    const fake = await twoSnapshots();
    const oldest = oldestNeeded(await new Catalog(fake.vault).line('main'), 35)!;
    let count = deletedCount = 0;
    const before = async (): Promise<void> => { if (count++ === at) deletedCount = await deleteBefore(fake.vault, 'main', oldest); };
    const vault: Vault = {
      ...fake.vault, get: (name) => before().then(() => fake.vault.get(name)), list: (range) => before().then(() => fake.vault.list(range)),
    };
    await expect(verifyObjects(new Catalog(vault), signal)).resolves.toBeGreaterThan(0);
    expect(deletedCount > 0 || at > 10).toBe(true);
  }
});

it('a term under a clock that was far behind hides no moment, and has none deleted', async () => {
  const [fake, text] = [new Fake(), 'a'.repeat(5000)];
  const right = await fake.term('main', undefined, { startMs: 50_000 });
  await fake.snapshot(right, text);
  await fake.writes(right, 5000, 'bc');
  await fake.heartbeat(right, { wholeToMs: 50_020 });
  const behind = await fake.term('main', undefined, { setBackFromMs: 50_020 });
  await fake.snapshot(behind, 'x');
  await fake.heartbeat(behind, { wholeToMs: 10 });
  expect([await fake.at(50_010) === `${text}b`, await fake.at(Infinity)]).toEqual([true, 'x']);
  expect(oldestNeeded(await new Catalog(fake.vault).line('main'), 40_000)).toBeUndefined();
});

const reach = { origin: 'group', term: 2, offset: 3, isSynced: false };

it.each<[Partial<FileFacts>, Age]>([
  [{ place: { id: 'one', offset: 2 } }, 'contained'],
  [{ place: { id: 'one', offset: 4 } }, 'current'],
  [{ place: { id: 'one', offset: 5 }, savedByMs: 1 }, 'current'],
  [{ place: { id: 'one', offset: 2 }, ownTerms: [] }, 'current'],
  [{ place: { id: 'other', offset: 2 }, savedByMs: 50 }, 'current'],
  [{ savedByMs: 30 }, 'older'],
  [{}, 'current'],
  [{ ownTerms: [], reach }, 'older'],
  [{ ownTerms: [], reach: { ...reach, isSynced: true } }, 'current'],
  [{ ownTerms: [], reach: { ...reach, term: 3 } }, 'current'],
  [{ reach: { ...reach, origin: 'other' } }, 'current'],
])('files with %j are %s, and never older after a release', async (facts, age) => {
  const fake = await twoSnapshots();
  const compare = async (): Promise<Age> => {
    const line = await new Catalog(fake.vault).line('main');
    return await ageOf({ ownTerms: [line.terms[0]!.id], ...facts }, fake.vault, line, (await line.tip())!);
  };
  expect(await compare()).toBe(age);
  await fake.term('main', undefined, { isRelease: true });
  expect(await compare()).toBe('current');
});

it.each<[number, Age]>([[3, 'older'], [4, 'older'], [5, 'current']])(
  "a member's files that reach %i of 4 are %s once another group has gone on with the archive",
  async (offset, age) => {
    const fake = await twoSnapshots();
    await fake.snapshot(await fake.term('main', undefined, { historyIds: ['two'], owner: 'healed', epoch: 1 }), 'abcdX');
    const line = await new Catalog(fake.vault).line('main');
    expect(await ageOf({ ownTerms: [], reach: { ...reach, offset } }, fake.vault, line, (await line.tip())!)).toBe(age);
  },
);

it.each([[1000, false, 7000], [hourMs, false, 0], [hourMs, true, 8000], [-hourMs, false, 8000]])(
  "an owner whose heartbeat is %i ms old by the bucket's clock (after an outage: %s) is gone after %i ms",
  async (ageMs, wasDown, waitMs) => {
    const vault: Vault = { ...new Fake().vault, list: async ({ prefix }) => [{ name: prefix, bytes: 0, storedAtMs: ageMs }] };
    const watch = new OwnerWatch({ clock: { uptimeMs: () => 0 } } as ConstructorParameters<typeof OwnerWatch>[0], vault);
    const term = { id: 'last', heartbeat: { atMs: 5, storedAtMs: 0, intervalMs: 1000 } } as Term;
    if (wasDown) watch.noteFailure();
    expect([(await watch.look(term, waitMs)).isGone, (await watch.look(term, waitMs + 1)).isGone]).toEqual([waitMs === 0, true]);
  },
);

describe("the archive's clock", () => {
  it.each([
    ['follows a small correction of the host', 500, 0, 500, false],
    ['ignores a jump of the host alone', hourMs, 0, 0, false],
    ['ignores a jump back', -hourMs, 0, 0, false],
    ['follows a jump that the bucket confirms', hourMs, hourMs - 900, hourMs, true],
    ["takes the bucket's time where the host was wrong from the start", 0, hourMs, hourMs, true],
  ])('%s', (_, jumpMs, storedAtMs, nowMs, isStep) => {
    let hostMs = 0;
    const clock = new ArchiveClock({ now: () => hostMs, uptimeMs: () => 0 });
    const reading = { storedAtMs, sentMs: 0, answeredMs: 0 };
    hostMs = jumpMs;
    clock.compare(reading);
    expect([clock.now(), clock.needsCheck]).toEqual(jumpMs === 500 ? [500, false] : [0, true]);
    expect([clock.check(reading), clock.now(), clock.skewMs, clock.needsCheck]).toEqual([isStep, nowMs, jumpMs - nowMs, false]);
  });
});
