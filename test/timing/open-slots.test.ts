import { onTestFinished, test } from 'vitest';
import { importingMsOf, startTwoShards } from '../cluster/two-shards.ts';
import { expectBelow, mediansOf } from './medians.ts';

test('of 20 SETSLOTs, not each waits for a replica that hangs', async () => {
  const shards = await startTwoShards({ source: ['tessera'], destination: ['tessera', 'tessera'] });
  onTestFinished(() => shards.cluster.stop());
  const { pid } = shards.destinationReplica.server;
  const whileItHangs = () => {
    process.kill(pid, 'SIGSTOP');
    return importingMsOf(shards).finally(() => process.kill(pid, 'SIGCONT'));
  };
  expectBelow(await mediansOf(whileItHangs, () => importingMsOf(shards), 3), 20_000);
});
