/** What a node does that has come back without its directory. test/deploy has real ones. */
import { expect, test } from 'vitest';
import { Replacement } from '../../../../src/cluster/forming/replacement.ts';
import type { Member, Report } from '../../../../src/cluster/forming/survey.ts';

const member = (id: string, facts: Partial<Member> = {}): Member => ({ id, ip: '127.0.0.1', port: 1, busPort: 2, hostname: id, primaryId: '', ranges: [], isHeard: true, ...facts });
const [low, high] = [[{ start: 0, end: 99 }], [{ start: 100, end: 16383 }]];
const replicate = [{ do: 'replicate', primaryId: 'b' }];
const forget = [{ do: 'forget', id: 'old' }];

interface Situation {
  readonly me?: Partial<Member>;
  readonly old?: Partial<Member>;
  readonly b?: Partial<Member>;
  readonly isLinked?: boolean;
  readonly isWitness?: boolean;
}

test.each<[string, Situation, unknown[], string]>([
  ['a former replica', { old: { primaryId: 'b' } }, replicate, 'copying'],
  ['a former primary', {}, replicate, 'copying'],
  ['a former node without an address', { old: { port: 0 } }, replicate, 'copying'],
  ['a former node that is still heard', { old: { isHeard: true } }, [], 'joining'],
  ['a former node with slots', { old: { ranges: high }, b: { ranges: [], primaryId: 'old' } }, [], 'waiting for a replica'],
  ['no data yet', { me: { primaryId: 'b' } }, [], 'copying'],
  ['the data', { me: { primaryId: 'b' }, isLinked: true }, forget, 'forgotten'],
  ['no need of data', { isWitness: true }, forget, 'forgotten'],
  ['no need of data, and a silent primary', { isWitness: true, b: { isHeard: false } }, [], 'waiting for the primary b'],
  ['a former replica of a silent primary', { old: { primaryId: 'b' }, b: { isHeard: false } }, [], 'waiting for the primary b'],
  ['a failed node at another port', { old: { port: 3 } }, [], '^$'],
  ['a failed node of another name', { old: { hostname: 'other' } }, [], '^$'],
  ['a name that others share', { b: { hostname: 'pod' } }, [], '^$'],
])('a node with %s', (_, { isLinked = false, isWitness = false, ...facts }, actions, status) => {
  const me = member('new', { hostname: 'pod', ...facts.me });
  const others = [member('a', { ranges: low }), member('replica', { primaryId: 'a' }), member('b', { ranges: high, ...facts.b })];
  const members = [me, ...others, member('old', { hostname: 'pod', isHeard: false, ...facts.old })];
  const replacement = new Replacement({ view: { me, members: [me] }, replicaCount: 1, isWitness });
  const reports = others.filter(({ isHeard }) => isHeard).map((node): Report => ({ me: node, members, address: node, plan: undefined }));
  expect([replacement.decide({ me, members }, reports, isLinked), replacement.status]).toEqual([actions, expect.stringMatching(status)]);
});
