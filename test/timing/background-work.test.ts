import { test } from 'vitest';
import { jobs, startWriter } from '../e2e/persistence/writes-beside-jobs.ts';
import { expectBelow, mediansOf } from './medians.ts';

test('few commands over all shards are queued during a BGSAVE, the start of an AOF and its rewrite', async () => {
  const { server, operator, writeDuring } = await startWriter();
  for (const [words, runningField] of jobs) {
    const withJob = async () => {
      if (words[0] === 'CONFIG') await operator.call('CONFIG', 'SET', 'appendonly', 'no');
      return await writeDuring(words, runningField);
    };
    // A few commands meet the orders that begin and end a job, or a worker that is preempted.
    expectBelow(await mediansOf(withJob, () => writeDuring(['PING'], runningField)), 0.25, words.join(' '));
  }
  await server.kill();
});
