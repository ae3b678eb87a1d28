import { expect, it } from 'vitest';
import { covers, type Evidence, parseLineage, printLineage, type Reach } from '../../../src/replication/reach.ts';
import { type Choice, chooseSurvivor, type Survey, type Survivor } from '../../../src/replication/survivors.ts';

const at = (term: number, offset: number, since = 1, origin = 'a1'): Reach => ({ origin, term, since, offset });
const log = (name: string, reach: Reach, more: Partial<Evidence> = {}): Survivor =>
  ({ name, hasKeys: true, offset: -1, isFromLog: true, evidence: { reach, isIntact: true, syncedCopyId: '', ...more } });
const synced = (name: string, reach: Reach) => log(name, reach, { syncedCopyId: `1@${name}` });
const snapshot = (name: string, reach: Reach): Survivor => ({ ...log(name, reach, { isIntact: false }), isFromLog: false, offset: reach.offset });
const empty = (name: string): Survivor => ({ name, hasKeys: false, offset: -1, isFromLog: false, evidence: { isIntact: false, syncedCopyId: '' } });
const damaged = (name: string): Survivor => ({ ...empty(name), evidence: { isIntact: false, syncedCopyId: '', isDamaged: true } });
const earlier = (name: string, offset: number, isFromLog: boolean): Survivor => ({ name, hasKeys: true, offset, isFromLog });
const leads = (name: string): Choice => ({ kind: 'leads', name });
const waits = (...names: string[]): Choice => ({ kind: 'waits', names });
const lost = (name: string): Choice => ({ kind: 'lost', name });

it.each<[title: string, inSync: string, survivors: Survivor[], more: Partial<Survey>, Choice]>([
  ['the longer log wins over the former primary', 'ab', [log('a', at(1, 100)), log('b', at(1, 1000))], {}, leads('b')],
  ['a later term wins over a greater offset', 'ab', [log('a', at(1, 1000)), log('b', at(2, 5))], {}, leads('b')],
  ['the former primary wins a tie', 'ba', [log('a', at(1, 7)), log('b', at(1, 7))], {}, leads('b')],
  ['a copy that was flushed later wins over one with keys', 'ab', [log('a', at(1, 7)), { ...log('b', at(1, 9)), hasKeys: false }], {}, leads('b')],
  ['data of another group reaches nowhere', 'ab', [log('a', at(9, 9, 1, 'ff')), log('b', at(1, 1))], {}, leads('b')],
  ['data of another group is refused by its name', 'a', [log('a', at(9, 9, 1, 'ff'))], {}, { kind: 'foreign', name: 'a', origin: 'ff' }],
  ['all that were in sync are waited for', 'abc', [log('a', at(1, 7)), log('b', at(1, 7))], { silent: ['c'] }, waits('c')],
  ['one that has synced every write does not vouch for itself', 'ab', [synced('b', at(1, 7))], { silent: ['a'] }, waits('a')],
  ['two that have synced every write suffice', 'abc', [synced('b', at(1, 7)), synced('c', at(1, 9))], { silent: ['a'] }, leads('c')],
  ['one that may be up is waited for', 'a', [log('a', at(1, 7))], { silent: ['b'], mayBeUp: ['b'] }, waits('b')],
  ['one that is down and was not in sync is not', 'a', [log('a', at(1, 7))], { silent: ['b'] }, leads('a')],
  ['empty files wait for all others', 'a', [empty('a')], { silent: ['b'] }, waits('b')],
  ['empty files lead if nobody has keys', 'a', [empty('a'), empty('b')], { floors: [at(1, 7)] }, leads('a')],
  ['empty files do not replace keys', 'a', [empty('a'), log('b', at(1, 7))], {}, lost('b')],
  ['damaged files lose, even against whole ones without keys', 'ab', [damaged('a'), { ...log('b', at(1, 7)), hasKeys: false }], {}, leads('b')],
  ['members that are all damaged do not start empty', 'ab', [damaged('a'), damaged('b')], {}, lost('')],
  ['nor does an empty one beside a damaged one', 'ab', [damaged('a'), empty('b')], {}, lost('')],
  ['a copy that was not in sync does not replace a damaged one by itself', 'a', [damaged('a'), log('b', at(1, 7))], {}, lost('b')],
  ['a witness knows that the only copy is older than it was', 'a', [log('a', at(1, 7))], { floors: [at(1, 8)] }, lost('a')],
  ['so does a replica that was not in sync', 'a', [log('a', at(1, 7)), log('b', at(1, 9), { floor: at(1, 8) })], {}, lost('b')],
  ['what was never committed does not count against intact logs', 'a', [log('a', at(1, 7)), log('b', at(1, 9), { floor: at(1, 7) })], {}, leads('a')],
  ['it does against logs that were cut', 'a', [log('a', at(1, 7), { isIntact: false }), log('b', at(1, 9))], {}, lost('b')],
  ['and against an older snapshot', 'a', [snapshot('a', at(1, 7)), snapshot('b', at(1, 9))], {}, lost('b')],
  ['logs of an earlier release win over a snapshot', 'ab', [snapshot('a', at(1, 7)), earlier('b', -1, true)], {}, leads('b')],
  ['snapshots of an earlier release compare by offset', 'a', [earlier('a', 7, false), earlier('b', 9, false)], {}, lost('b')],
])('%s', (_, listed, survivors, more, choice) => {
  const inSync = listed.split('').map((name) => `1@${name}`);
  expect(chooseSurvivor({ origin: 'a1', inSync, primary: listed[0]!, survivors, floors: [], silent: [], mayBeUp: [], ...more })).toEqual(choice);
});

it('knows which copies a primary has the committed writes of', () => {
  const lineage = parseLineage(printLineage({ start: at(7, 0, 5), base: at(4, 100, 2) }))!;
  const covered = [at(7, 50, 5), at(5, 999, 5), at(4, 100, 2), at(3, 999, 2)];
  const others = [undefined, at(4, 101, 2), at(1, 5, 1), at(8, 0, 5), at(7, 50, 5, 'ff')];
  expect([...covered, ...others].filter((reach) => covers(lineage, reach))).toEqual(covered);
});
