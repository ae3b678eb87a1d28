/** What the search thread begins with. */
import type { MessagePort } from 'node:worker_threads';
import { Clock } from '../../base/clock.ts';
import { Control } from '../../channel/control.ts';
import type { IndexCode } from '../../commands/call/indexes.ts';
import { loadIndexCode } from '../../keyspace/family-types.ts';

export interface QueryTask {
  readonly control: SharedArrayBuffer;
  readonly shardCount: number;
  readonly port: MessagePort;
}

export function serveQueries({ control, shardCount, port }: QueryTask): void {
  loadIndexCode<IndexCode>().serveQueries(Control.attach(control, shardCount), new Clock(), port);
}
