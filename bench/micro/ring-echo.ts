/** The other thread of the ring bench, which sends every record or message back. */
import { parentPort, workerData } from 'node:worker_threads';
import type { MemoryRange } from '../../src/base/system-memory.ts';
import { Control } from '../../src/channel/control.ts';
import { Ring } from '../../src/channel/ring.ts';

const { control: block, requests: requestMemory, replies: replyMemory, way } = workerData as {
  readonly control: SharedArrayBuffer; readonly requests: MemoryRange; readonly replies: MemoryRange; readonly way: string;
};
const control = Control.attach(block, 1);
const requests = new Ring(requestMemory, 'consumer');
const replies = new Ring(replyMemory, 'producer');

parentPort!.postMessage('ready');
if (way === 'postMessage') parentPort!.on('message', (message) => parentPort!.postMessage(message));
else echo();

function echo(): void {
  while (!control.stopping) {
    const index = requests.next();
    if (index < 0) {
      control.locks.owners.sleep(0, 100, () => requests.hasMore);
      continue;
    }
    requests.advance(index);
    requests.release();
    replies.commit(replies.reserve(64), 64);
    replies.publish();
    control.wakeDoor();
  }
}
