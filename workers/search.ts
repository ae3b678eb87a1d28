/** Runs the thread that parses searches and merges their hits. A pool with a single thread runs this as one task without end. */
import { nameThread } from '../src/base/thread-name.ts';
import { type QueryTask, serveQueries } from '../src/server/threads/query-task.ts';

export default function run(task: QueryTask): Promise<never> {
  nameThread('search');
  serveQueries(task);
  return new Promise(() => undefined);
}
