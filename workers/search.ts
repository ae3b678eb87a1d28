/** Runs the thread that parses searches and merges their hits. A pool with a single thread runs this as one task without end. */
import { nameThread } from '../src/base/thread-name.ts';
import { collectYoungGarbage } from '../src/base/young-garbage.ts';
import { type QueryTask, serveQueries } from '../src/server/threads/query-task.ts';

const collectionPeriodMs = 250;

export default function run(task: QueryTask): Promise<never> {
  nameThread('search');
  serveQueries(task);
  setInterval(collectYoungGarbage, collectionPeriodMs);
  return new Promise(() => undefined);
}
