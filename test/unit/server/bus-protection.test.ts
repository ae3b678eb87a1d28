/** Whom a cluster's bus admits. The node is a stub, which connects nowhere, and the bus listens on no address. */
import { expect, test } from 'vitest';
import type { ClusterNode } from '../../../src/cluster/cluster-node.ts';
import { busRefusal } from '../../../src/config/bus-protection.ts';
import { type BusHost, ClusterBus } from '../../../src/server/cluster/cluster-bus.ts';
import { serverWith } from './played-settings.ts';

const directive = 'cluster-bus-port-protected-mode';
const outside = '192.0.2.7';

test.each([
  ['', false],
  ['requirepass secret', false],
  [`${directive} no`, true],
  ['protected-mode no', true],
  ['tls-cluster yes', true],
])('with %j, another host is admitted: %s', (text, isAdmitted) => {
  const { values } = serverWith(text).config;
  expect([outside, '127.0.0.2', '::1'].map((ip) => busRefusal(values, ip) === undefined)).toEqual([
    isAdmitted,
    true,
    true,
  ]);
});

test('neither a start nor CONFIG SET cuts a known node off', async () => {
  const { config } = serverWith('bind ""');
  const host = { config, messages: { onPublish: () => {} }, due: {}, setting: () => {} } as unknown as BusHost;
  const state = { myId: 'me', nodes: new Map([['other', { id: 'other', ip: outside }]]) };
  const node = { state, tickDelayMs: 3_600_000, connectBus: () => {}, close: () => {} } as unknown as ClusterNode;
  const bus = new ClusterBus(host, node, () => {});
  const set = (value: string) => config.configSet([[directive, value]], { isLocal: true, isLoading: false });
  await expect(bus.open()).rejects.toThrow(`${outside} is no loopback address`);
  await set('no');
  await bus.open();
  await expect(set('auto')).rejects.toThrow(`${outside} is no loopback address`);
  await bus.stop();
});
