/** Runs the thread that parses searches and merges their hits. A pool with a single thread runs this as one task without end. */
import { doorHeap, LargeGarbage } from '../src/base/large-garbage.ts';
import { nameThread } from '../src/base/thread-name.ts';
import { freeStartGarbage } from '../src/base/thread-start.ts';
import { collectYoungGarbage } from '../src/base/young-garbage.ts';
import { type QueryTask, serveQueries } from '../src/server/threads/query-task.ts';

const collectionPeriodMs = 250;

export default function run(task: QueryTask): Promise<never> {
  nameThread('search');
  serveQueries(task);
  freeStartGarbage();
  const garbage = new LargeGarbage(doorHeap);
  setInterval(collectYoungGarbage, collectionPeriodMs);
  setInterval(() => garbage.everySecond(), 1000);
  return new Promise(() => undefined);
}
