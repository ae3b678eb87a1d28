/** Archives that are made by hand in memory: which moments they give, what retention leaves of them, and who may go on with them. */
import { describe, expect, it } from 'vitest';
import { Catalog } from '../../../src/archive/catalog.ts';
import type { Point, Term } from '../../../src/archive/line.ts';
import { Part } from '../../../src/archive/moment.ts';
import { deleteBefore, deleteEndedLines, oldestNeeded } from '../../../src/archive/retention.ts';
import { seal, unseal } from '../../../src/archive/seal.ts';
import { type Candidate, decideSuccession } from '../../../src/archive/succession.ts';
import { parseMoment } from '../../../src/cli/archive/parse-moment.ts';
import { parseArchiveUrl } from '../../../src/config/archive-url.ts';
import { halfOf, isLong } from '../../support/long-run.ts';
import { Fake } from './fake.ts';

const data = 'abcdefghijklmnopqrst';
const moments = [...Array.from({ length: 21 }, (_, i) => i * 10 + 5 * (i % 2)), Infinity];
const truthAt = (atMs: number): string => (atMs < 20 ? 'the archive begins' : atMs > 140 && atMs < 170 ? 'is in a gap' : data.slice(0, atMs / 10));

/** A failover at offset 8, after which the former primary uploads on; a repeated upload; a second snapshot; and a crash that leaves a gap. */
async function story(): Promise<Fake> {
  const fake = new Fake();
  const first = await fake.term();
  await fake.snapshot(first, 'ab');
  for (const [from, letters] of [[1, 'bcd'], [4, 'ef'], [4, 'efgh'], [8, 'XYZ']] as const) await fake.writes(first, from, letters);
  const second = await fake.term('main', { term: first, offset: 8, isSeamless: true });
  await fake.writes(second, 8, 'ijk');
  await fake.snapshot(second, data.slice(0, 10));
  await fake.writes(second, 11, 'lmn');
  const third = await fake.term();
  await fake.snapshot(third, data.slice(0, 17));
  await fake.writes(third, 17, 'r');
  await fake.writes(await fake.term('main', { term: third, offset: 18, isSeamless: true }), 18, 'st');
  return fake;
}

describe('a line', () => {
  it('gives each moment, and refuses those that it lacks', async () => {
    const fake = await story();
    for (const atMs of moments) {
      const [found, truth] = [await fake.at(atMs), truthAt(atMs)];
      expect(data.startsWith(truth) ? found : found.includes(truth) && truth, `at ${atMs}`).toBe(truth);
    }
  });

  it('never gives wrong data when an object is missing, unless that is its very last', async () => {
    const fake = await story();
    const wrong: string[] = [];
    for (const [name, bytes] of [...fake.objects].slice(0, -1)) {
      fake.objects.delete(name);
      for (const atMs of moments.filter((_, i) => isLong || i % 3 === 0)) {
        const found = await fake.at(atMs);
        if (!found.startsWith('!') && found !== data.slice(0, atMs / 10)) wrong.push(`without ${name} at ${atMs}: ${found}`);
      }
      fake.objects.set(name, bytes);
    }
    expect(wrong).toEqual([]);
  });

  it.each(halfOf([[10, 0], [90, 0], [100, 7], [150, 7], [190, 12]]))('keeps all moments from %i on and what is not its own, and deletes %i objects', async (sinceMs, count) => {
    const fake = await story();
    const promised = moments.filter((atMs) => atMs >= sinceMs);
    const before = await Promise.all(promised.map((atMs) => fake.at(atMs)));
    fake.objects.set('changes/main-0', Buffer.alloc(0));
    const oldest = oldestNeeded(await new Catalog(fake.vault).line('main'), sinceMs);
    expect(oldest === undefined ? 0 : await deleteBefore(fake.vault, 'main', oldest)).toBe(count);
    expect(await Promise.all(promised.map((atMs) => fake.at(atMs)))).toEqual(before);
    expect(fake.objects.has('changes/main-0')).toBe(true);
  });
});

it('the latest moment of a cluster is one at which both ends of a move are there', async () => {
  const fake = new Fake();
  const none = { importing: '', migrating: '' };
  const [source, destination] = [await fake.term('a'.repeat(40)), await fake.term('b'.repeat(40))];
  await fake.snapshot(source, 'a', { ...none, owned: '0-99' });
  await fake.snapshot(destination, 'a', { ...none, owned: '100-16383' });
  await fake.writes(source, 1, 'bcde', { ...none, owned: '0-99', migrating: '99-99' });
  await fake.writes(destination, 1, 'bc', { ...none, owned: '100-16383', importing: '99-99' });
  const partsOf = (): Promise<unknown[]> => fake.moment(Infinity).then(({ atMs, shares }) => [atMs, ...shares.map(({ parts }) => parts[99]).toSorted()]);
  expect(await partsOf()).toEqual([30, Part.leaving, Part.arriving]);
  await fake.writes(source, 5, 'f', { ...none, owned: '0-98' });
  expect(await partsOf()).toEqual([30, Part.leaving, Part.arriving]);
  await fake.writes(destination, 3, 'd', { ...none, owned: '99-16383' });
  expect(await partsOf()).toEqual([60, Part.nothing, Part.whole]);
});

describe('the line of a shard that has left', () => {
  const [stays, left, none] = ['a'.repeat(40), 'b'.repeat(40), { importing: '', migrating: '' }];

  /** The other shard has its slots from the time 50 on. */
  async function cluster(lastOwned: string): Promise<Fake> {
    const fake = new Fake();
    const [first, second] = [await fake.term(stays), await fake.term(left)];
    await fake.snapshot(first, 'a', { ...none, owned: '0-99' });
    await fake.snapshot(second, 'a', { ...none, owned: '100-16383' });
    await fake.writes(second, 1, 'bcd', { ...none, owned: lastOwned });
    await fake.writes(first, 1, 'bcd', { ...none, owned: '0-99' });
    await fake.writes(first, 4, 'ef', { ...none, owned: '0-16383' });
    return fake;
  }

  it.each([['', 30, [], []], ['', 45, [], []], ['100-16383', 45, [], []], ['', 55, [left], []], ['', 55, [], [left]], ['100-16383', 55, [], [left]]])(
    'with the last slots %j, from %i on, beside the members %j: %j is deleted',
    async (lastOwned, sinceMs, members, deleted) => {
      const fake = await cluster(lastOwned);
      expect(await deleteEndedLines(new Catalog(fake.vault), [stays, ...members], sinceMs)).toEqual(deleted);
      expect([...fake.objects.keys()].filter((name) => name.includes(left))).toHaveLength(deleted.length === 0 ? 4 : 0);
    },
  );

  it.each([0, 1, 2, 3, 4])('harms no restore if its deletion ends after %i objects, and goes later', async (count) => {
    const fake = await cluster('100-16383');
    let removed = 0;
    const remove = (name: string): Promise<void> => (removed++ < count ? fake.vault.remove(name) : Promise.reject(new Error('down')));
    await expect(deleteEndedLines(new Catalog({ ...fake.vault, remove }), [stays], 55)).rejects.toThrow('down');
    expect([await fake.at(55), await fake.at(Infinity)]).toEqual(['abcde', 'abcdef']);
    await deleteEndedLines(new Catalog(fake.vault), [stays], 55);
    expect([...fake.objects.keys()].filter((name) => name.includes(left))).toEqual([]);
  });
});

it.each([['99-99', ''], ['', '99-99']])('a moving slot is taken from both ends if only one tells of it: %j, %j', async (migrating, importing) => {
  const fake = new Fake();
  await fake.snapshot(await fake.term('a'.repeat(40)), 'a', { owned: '0-99', importing: '', migrating });
  await fake.snapshot(await fake.term('b'.repeat(40)), 'a', { owned: '100-16383', importing, migrating: '' });
  expect((await fake.moment(10)).shares.map(({ parts }) => parts[99])).toEqual([Part.leaving, Part.arriving]);
});

it.each<[Partial<Candidate>, Partial<Term>, string]>([
  [{ origin: 'blank', owner: 'group', epoch: 9 }, {}, 'refused'],
  [{ origin: 'blank' }, { isRelease: true }, 'successor'],
  [{ ownTerms: ['last'] }, {}, 'successor'],
  [{ ownTerms: ['last'], isForked: true }, {}, 'refused'],
  [{ ownTerms: ['earlier'], historyIds: ['new', 'old'] }, {}, 'refused'],
  [{ owner: 'group', epoch: 6 }, {}, 'successor'],
  [{ owner: 'group', epoch: 4, origin: 'primary', historyIds: ['old'], hasTip: true }, {}, 'refused'],
  [{ origin: 'primary', historyIds: ['new', 'old'] }, {}, 'successor'],
  [{ origin: 'primary', historyIds: ['new', 'other'] }, {}, 'refused'],
  [{ origin: 'primary', owner: 'group', epoch: 6, historyIds: ['new', 'old'] }, { owner: '', historyIds: ['standby', 'old'] }, 'refused'],
  [{ origin: 'term', historyIds: ['old'], hasTip: true }, {}, 'refused'],
  [{ origin: 'archive', ownTerms: ['last'], hasTip: true }, {}, 'stranger'],
  [{ origin: 'archive', ownTerms: ['last'] }, {}, 'refused'],
])('a primary with %j after a term with %j is %s', (me, last, decision) => {
  const term = { id: 'last', owner: 'group', epoch: 5, historyIds: ['old'], startMs: 0, ...last } as Term;
  expect(decideSuccession({ owner: '', epoch: 0, historyIds: [], ownTerms: [], origin: 'files', hasTip: false, ...me }, term, { atMs: 0 } as Point).is).toBe(decision);
});

it.each([[['earlier'], 'the files here are older than the archive'], [[], 'the history of another server']])('files with the terms %j are told: %s', (ownTerms, reason) => {
  const me: Candidate = { owner: '', epoch: 0, historyIds: [], ownTerms, origin: 'files', hasTip: false };
  expect(decideSuccession(me, { id: 'last', startMs: 0 } as Term, { atMs: 0 } as Point)).toEqual({ is: 'refused', reason: expect.stringContaining(reason) });
});

it.each([['plain', undefined], ['encrypted', Buffer.alloc(32, 7)]])('every changed byte and every cut of an object is noticed: %s', (_, secret) => {
  const bytes = seal('a/b', { header: { n: 1 }, body: Buffer.from('the body') }, secret);
  expect(unseal('a/b', bytes, secret)).toEqual({ header: { n: 1, name: 'a/b' }, body: Buffer.from('the body') });
  expect(bytes.includes('the body')).toBe(secret === undefined);
  expect(() => unseal('a/c', bytes, secret)).toThrow('the object a/c has the content of a/b');
  for (let at = 0; at < bytes.length; at++) {
    for (const harmed of [Buffer.from(bytes.with(at, bytes[at]! ^ 1)), bytes.subarray(0, at)]) expect(() => unseal('a/b', harmed, secret)).toThrow(/^the object a\/b /);
  }
});

it.each([
  ['2026-12-07 09:14:03+00', '09:14:03.000'], ['2026-12-07 09:14:03.123956+00', '09:14:03.123'], [' 2026-12-07 14:44:03.5+05:30\n', '09:14:03.500'],
  ['2026-12-07 01:14:03-08', '09:14:03.000'], ['2026-12-07 09:14:03 +0000', '09:14:03.000'], ['2026-12-07 09:14:03.120 UTC', '09:14:03.120'],
  ['2026-12-07T09:14:03,123456789+00:00', '09:14:03.123'], ['2026-12-07T09:14Z', '09:14:00.000'], ['1796634843.25', '09:14:03.250'],
  ['Mon Dec  7 09:14:03 UTC 2026', '09:14:03.000'], ['Mon Dec  7 12:14:03 AM UTC 2026', '00:14:03.000'],
  ['Mon  7 Dec 09:14:03 GMT 2026', '09:14:03.000'], ['Mon 07 Dec 2026 09:14:03 PM UTC', '21:14:03.000'],
  ['Mon, 07 Dec 2026 10:14:03 +0100', '09:14:03.000'],
])('the time %j is %s in UTC', (text, time) => {
  expect(new Date(parseMoment(text, Infinity)).toISOString()).toBe(`2026-12-07T${time}Z`);
});

it.each(['2026-12-07 09:14:03 CST', 'Mon Feb 30 09:14:03 UTC 2026', '2026-12-07 25:14:03+00', '2026-12-07 13:14 AM UTC'])('%j is no time', (text) => {
  expect(() => parseMoment(text, Infinity)).toThrow('is no time');
});

it('times and URLs are read, or refused', () => {
  const nowMs = Date.UTC(2026, 11, 27, 10);
  const times = ['10 minutes ago', '2h ago', '2026-12-27 10:30:00+01:00', String(nowMs / 1000 - 5)];
  expect(times.map((text) => (nowMs - parseMoment(text, nowMs)) / 1000)).toEqual([600, 7200, 1800, 5]);
  for (const text of ['2026-12-27T09:00:00', '2026-02-30T00:00:00Z', '2026-13-01T00:00:00Z', '2027-01-01T00:00:00Z', '1 month ago']) expect(() => parseMoment(text, nowMs)).toThrow(text);
  expect(parseArchiveUrl('s3://bucket/a/b/')).toEqual({ kind: 's3', bucket: 'bucket', prefix: 'a/b/' });
  expect(['s3://key:secret@bucket/a', 's3://bucket/../a', 'file://relative', 'file:///', '/path'].map(parseArchiveUrl)).toEqual(Array.from({ length: 5 }));
});
