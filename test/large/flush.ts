/** Empties a node with many keys, in each way that there is. */
import { strictEqual } from 'node:assert/strict';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { ask } from './data-sets.ts';
import { follow, info, type Node, type Observer, patienceMs } from './paths.ts';

export async function flushKeys(keyCount: number, observer: Observer): Promise<void> {
  const [node, empty] = [await start(), await start()];
  const ways: Record<string, () => Promise<unknown>> = {
    FLUSHALL: () => ask(node.client, 'FLUSHALL'),
    'FLUSHDB ASYNC': () => ask(node.client, 'FLUSHDB', 'ASYNC'),
    'full sync from an empty primary': () => follow(node, empty),
  };
  for (const [step, way] of Object.entries(ways)) {
    await ask(node.client, 'DEBUG', 'POPULATE', keyCount);
    await observer.during(step, [node], async () => {
      await way();
      await until('the memory is free', async () => (await info(node, 'lazyfree_pending_objects')) === '0', patienceMs);
    });
    strictEqual(await node.client.call('EXISTS', 'key:1'), 0);
  }
  for (const { client, server } of [node, empty]) {
    client.close();
    await server.kill();
  }
}

async function start(): Promise<Node> {
  const server = await startTessera({ shards: 2 });
  return { server, client: await connect(server, 'tcp', patienceMs) };
}
