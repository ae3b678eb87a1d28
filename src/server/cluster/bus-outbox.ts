/**
 * Writes messages to the links of the bus. Published messages wait for the end of the event loop's turn, so that a
 * pipeline of them takes one write for each link, and each is encoded once for all links.
 */
import type { BusMessage } from '../../cluster/bus/message.ts';
import { writePacket } from '../../cluster/bus/packet-writer.ts';
import type { BusLink } from '../../socket/bus-link.ts';

/** A larger packet is not worth copying, and a larger batch is written at once. */
const batchBytesMax = 64 * 1024;

interface Batch {
  readonly packets: Buffer[];
  bytes: number;
}

export class BusOutbox {
  readonly #batches = new Map<BusLink, Batch>();
  #lastMessage: BusMessage | undefined;
  #lastPacket: Buffer | undefined;
  #isFlushPlanned = false;

  send(link: BusLink, message: BusMessage): void {
    const isPublished = message.kind === 'publish' || message.kind === 'publishshard';
    const packet = isPublished ? this.#packetOf(message) : writePacket(message);
    if (!isPublished || packet.length >= batchBytesMax) {
      this.flush(link);
      return link.send(packet);
    }
    let batch = this.#batches.get(link);
    if (batch === undefined) this.#batches.set(link, (batch = { packets: [], bytes: 0 }));
    batch.packets.push(packet);
    batch.bytes += packet.length;
    if (batch.bytes >= batchBytesMax) this.flush(link);
  }

  /** Writes what waits for a link. Has to be called before the link is closed. */
  flush(link: BusLink): void {
    const batch = this.#batches.get(link);
    if (batch === undefined) return;
    this.#batches.delete(link);
    link.send(batch.packets.length === 1 ? batch.packets[0]! : Buffer.concat(batch.packets, batch.bytes));
  }

  #packetOf(message: BusMessage): Buffer {
    if (message === this.#lastMessage) return this.#lastPacket!;
    if (!this.#isFlushPlanned) setImmediate(this.#flushAll);
    this.#isFlushPlanned = true;
    this.#lastMessage = message;
    return (this.#lastPacket = writePacket(message));
  }

  readonly #flushAll = (): void => {
    this.#isFlushPlanned = false;
    this.#lastMessage = this.#lastPacket = undefined;
    for (const link of this.#batches.keys()) this.flush(link);
  };
}
