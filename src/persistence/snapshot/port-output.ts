/**
 * Hands a snapshot to another thread, block by block. The other thread answers each block with its length once it has passed it
 * on. An empty block is the end.
 *
 * Blocks lie in a shared ring while that has room. The receiver serves clients, and V8 would collect its whole heap for
 * each 64 MB of new memory.
 */
import type { MessagePort } from 'node:worker_threads';
import { snapshotPausingBytes } from '../../base/capacities.ts';
import { copyBytes } from '../../base/copy-bytes.ts';
import type { SnapshotOutput } from './snapshot-thread.ts';

export class PortOutput implements SnapshotOutput {
  /** This never rejects. If the other side gives up, it marks the snapshot as lost. */
  readonly failed = new Promise<never>(() => undefined);
  pendingBytes = 0;
  readonly #port: MessagePort;
  readonly #ring = new Uint8Array(new SharedArrayBuffer(2 * snapshotPausingBytes + 2 ** 20));
  readonly #onPending: (pendingBytes: number) => void;
  #sentBytes = 0;

  constructor(port: MessagePort, onPending: (pendingBytes: number) => void = () => {}) {
    this.#port = port;
    this.#onPending = onPending;
    port.on('message', (takenBytes: number) => onPending((this.pendingBytes -= takenBytes)));
  }

  put(block: Buffer): Buffer {
    const ring = this.#ring;
    const at = this.#sentBytes % ring.length;
    this.#sentBytes += block.length;
    this.pendingBytes += block.length;
    this.#onPending(this.pendingBytes);
    const fits = this.pendingBytes <= ring.length && at + block.length <= ring.length;
    if (fits) copyBytes(ring, at, block, 0, block.length);
    this.#port.postMessage(fits ? ring.subarray(at, at + block.length) : block);
    return block;
  }

  async end(): Promise<void> {
    this.#port.postMessage(Buffer.alloc(0));
    this.#port.close();
  }

  async abandon(): Promise<void> {
    this.#port.close();
  }
}
