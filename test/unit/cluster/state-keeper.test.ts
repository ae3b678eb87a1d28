import { expect, test } from 'vitest';
import { parseNodesConf } from '../../../src/cluster/nodes-conf.ts';
import { StateKeeper } from '../../../src/cluster/state-keeper.ts';

const [me, other] = ['a'.repeat(40), 'b'.repeat(40)];

function stateWith(role: string, otherAddress = '127.0.0.2') {
  return parseNodesConf([
    `${me} 127.0.0.1:7000@17000 myself,${role} 0 0 0 connected`,
    `${other} ${otherAddress}:7000@17000 master - 0 0 1 connected 0-16383`,
    'vars currentEpoch 1 lastVoteEpoch 0\n',
  ].join('\n'), 0, 'c'.repeat(40));
}

test('a node that becomes a replica has that on disk at once, since no other node would tell it after a power failure', () => {
  const calls: string[] = [];
  const first = stateWith('master -');
  const keeper = new StateKeeper({
    write: (_, done) => done(void calls.push('write')),
    sync: (done) => done(void calls.push('sync')),
  }, first);
  keeper.save({ ...first, nodes: stateWith('master -', '127.0.0.3').nodes }, 'write', () => {});
  expect(calls.splice(0)).toEqual(['write']);
  keeper.save({ ...first, nodes: stateWith(`slave ${other}`).nodes }, 'write', () => {});
  expect(calls).toEqual(['write', 'sync']);
});
