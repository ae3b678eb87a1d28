/** A primary that is the only voter elects itself as soon as its data is loaded, which is before the bus is open. */
import { expect, test } from 'vitest';
import { ClusterNode } from '../../../src/cluster/cluster-node.ts';
import type { ClusterState } from '../../../src/cluster/state.ts';
import { copyIdOf } from '../../../src/replication/in-sync.ts';
import { TestHost, me, owning, settings, stateWith } from './support.ts';

function start(state: ClusterState, copy: string): { state: ClusterState; lines: string[] } {
  const syncPort = {
    copyId: () => copyIdOf(me, copy), files: () => ({ isFromLog: false }), isPromised: () => false, beginTerm: () => Promise.resolve(true), commit: () => Promise.resolve(true),
  };
  const node = new ClusterNode(Object.assign(new TestHost(), { syncPort }), settings, state);
  const lines: string[] = [];
  node.setLoading(false);
  node.connectBus({ linksOverLimit: 0, waitingBytes: () => 0, failedToSave: () => {}, perform: (output) => { if (output.do === 'log') lines.push(output.text); } });
  return { state: node.state, lines };
}

test('the warning that acknowledged writes may be lost reaches the log', () => {
  const first = start(owning(stateWith(), { 1: me }), 'a');
  expect(first.lines).toEqual([]);
  expect(start(first.state, 'b').lines).toEqual([expect.stringContaining('may lack acknowledged writes')]);
});
