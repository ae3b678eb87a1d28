/**
 * A ring in which a door that accepts for itself notes who comes and goes. It wakes nobody: the main thread reads it before it looks at its clients.
 *
 *   record word  1  the kind   2  the client's position   3  the length of the text   4, 5  the client's id   6…  the text
 */
import { assert } from '../../base/assert.ts';
import type { MemoryRange } from '../../base/system-memory.ts';
import { Ring } from '../../channel/ring.ts';

/**
 * The text of `accepted` is the address, and that of `named` a NewLabel as JSON. `closed` and `free` mean what those letters do. With
 * `stopped` the door says that it accepts no more.
 */
const kinds = ['accepted', 'named', 'closed', 'free', 'stopped'] as const;

export interface ClientRecord {
  readonly kind: (typeof kinds)[number];
  readonly client: number;
  readonly id: number;
  readonly text: string;
}

/** The most `accepted` records that may be unread. Half of the ring is kept for them. */
export const unreadClientsMax = 128;
const recordBytesMax = 256;
const headBytes = 24;

export class ClientLog {
  readonly #ring: Ring;
  readonly #bytes: Buffer;

  static create(): ClientLog {
    return new ClientLog(Ring.create(2 * unreadClientsMax * recordBytesMax).memory, 'consumer');
  }

  constructor(memory: MemoryRange, side: 'producer' | 'consumer') {
    this.#ring = new Ring(memory, side);
    this.#bytes = Buffer.from(memory.buffer);
  }

  get memory(): MemoryRange {
    return this.#ring.memory;
  }

  /** Whether there is room for a record that could be sent another way. */
  hasRoom(text = ''): boolean {
    return this.#ring.filledBytes < this.#ring.capacityBytes / 2 && headBytes + Buffer.byteLength(text) <= recordBytesMax;
  }

  write(kind: ClientRecord['kind'], client = 0, id = 0, text = ''): void {
    const ring = this.#ring;
    const at = ring.reserve(recordBytesMax);
    assert(at >= 0, 'the log has room for each client that a door may accept');
    const length = text === '' ? 0 : this.#bytes.write(text, at * 4 + headBytes, recordBytesMax - headBytes);
    ring.i32[at + 1] = kinds.indexOf(kind);
    ring.i32[at + 2] = client;
    ring.i32[at + 3] = length;
    ring.f64[at / 2 + 2] = id;
    ring.commit(at, headBytes + length);
    ring.publish();
  }

  read(take: (record: ClientRecord) => void): void {
    const ring = this.#ring;
    for (let at = ring.next(); at >= 0; at = ring.next()) {
      const start = at * 4 + headBytes;
      const text = this.#bytes.toString('utf8', start, start + ring.i32[at + 3]!);
      ring.advance(at);
      take({ kind: kinds[ring.i32[at + 1]!]!, client: ring.i32[at + 2]!, id: ring.f64[at / 2 + 2]!, text });
    }
    ring.release();
  }
}
