/** Tests that what others may come to rely on is in nodes.conf before they are told. */
import { expect, test } from 'vitest';
import type { BusMessage, MessageHeader } from '../../../src/cluster/bus/message.ts';
import { ClusterNode } from '../../../src/cluster/cluster-node.ts';
import { NodeFlag } from '../../../src/cluster/node-info.ts';
import { bitmapOf } from '../../../src/cluster/slot-bitmap.ts';
import { SlotHold } from '../../../src/cluster/slot-table.ts';
import { TestHost, idOf, me, owning, settings, stateWith } from './support.ts';

const header: MessageHeader = {
  sender: idOf('b'), currentEpoch: 9n, configEpoch: 0n, replicationOffset: 0n, slots: bitmapOf([]), primaryId: '', announcedIp: '',
  port: 7000, otherPort: 0, busPort: 17_000, flags: NodeFlag.primary, clusterIsUp: true, messageFlags: 0,
};

/** A node whose disk works only when it is told to. Its deeds are lines `write <epochs>`, `sync` and `send <kind>`. */
function slowNode() {
  const deeds: string[] = [];
  const host = new TestHost();
  const calls: [deed: string, done: (error?: unknown) => void][] = [];
  host.file.write = (text, done) => void calls.push([`write ${/currentEpoch.*/.exec(text)?.[0]}`, done]);
  host.file.sync = (done) => void calls.push(['sync', done]);
  const runDisk = (error?: Error): void => {
    for (let call = calls.shift(); call !== undefined; call = calls.shift()) {
      if (error === undefined) deeds.push(call[0]);
      call[1](error);
    }
  };
  const failed = { id: idOf('c'), flags: NodeFlag.primary | NodeFlag.failed };
  const replica = { id: idOf('b'), flags: NodeFlag.replica, primaryId: idOf('c'), ip: '10.0.0.2', port: 7000, busPort: 17_000 };
  const state = owning(stateWith(replica, failed), { 1: me });
  const node = new ClusterNode(host, { ...settings, requireFullCoverage: false }, state);
  node.connectBus({
    linksOverLimit: 0, waitingBytes: () => 0, failedToSave: () => {},
    perform: (output) => {
      if (output.do === 'connect') node.linkConnected(output.link);
      if (output.do === 'send') deeds.push(`send ${output.message.kind}`);
    },
  });
  node.tick();
  runDisk();
  deeds.length = 0;
  const receive = (message: BusMessage): void => node.receive(node.linkAccepted('10.0.0.2', '10.0.0.1'), message);
  return { node, host, deeds, runDisk, receive };
}

function deedsOf(message: BusMessage): string[] {
  const { deeds, runDisk, receive } = slowNode();
  receive(message);
  runDisk();
  return deeds;
}

test('a newer epoch, before the pong that tells it', () => {
  const replicaHeader = { ...header, primaryId: idOf('c'), flags: NodeFlag.replica };
  expect(deedsOf({ kind: 'ping', header: replicaHeader, gossip: [], extensions: {} })).toEqual(['write currentEpoch 9 lastVoteEpoch 0', 'sync', 'send pong']);
});

test('a vote, before it leaves', () => {
  const request = { ...header, primaryId: idOf('c'), flags: NodeFlag.replica, slots: bitmapOf([]) };
  expect(deedsOf({ kind: 'auth-req', header: request })).toEqual(['write currentEpoch 9 lastVoteEpoch 9', 'sync', 'send auth-ack']);
});

const ofReplica = { ...header, primaryId: idOf('c'), flags: NodeFlag.replica };
const ping: BusMessage = { kind: 'ping', header: ofReplica, gossip: [], extensions: {} };

test.each(['fails', 'is stalled'])('a node whose disk %s answers pings, and gives no vote', (fault) => {
  const { node, host, deeds, runDisk, receive } = slowNode();
  receive({ kind: 'auth-req', header: ofReplica });
  receive(ping);
  node.tick();
  expect(deeds).toEqual([]);
  if (fault === 'fails') runDisk(new Error('EIO'));
  else host.file.isStalled = () => true;
  node.tick();
  expect(deeds).toEqual(['send pong']);
});

test('a new slot, before it is served; other slots are served meanwhile', () => {
  const { node, host, runDisk } = slowNode();
  for (let ticks = 0; ticks < 100 && !node.table.health.up; ticks++) {
    host.nowMs += 100;
    node.tick();
  }
  node.changeSlots('add', ['2']);
  expect([...node.table.situations.subarray(1, 3)]).toEqual([0, SlotHold.all]);
  runDisk();
  expect([...node.table.situations.subarray(1, 3)]).toEqual([0, 0]);
});

test('a step of a migration, even if the first save fails', () => {
  const { node, deeds, runDisk, receive } = slowNode();
  node.changeMoves({ kind: 'grant', id: idOf('d'), peerId: idOf('c'), ranges: [{ start: 1, end: 1 }] });
  receive(ping);
  runDisk(new Error('EIO'));
  expect([node.isSaving, deeds]).toEqual([true, []]);
  node.tick();
  runDisk();
  expect([node.isSaving, deeds[1], deeds.at(-1)]).toEqual([false, 'sync', 'send pong']);
});
