/**
 * Tells the replicas of a cluster's primary of which slots it has all keys. A key that has moved away is deleted on replicas long before the bus
 * says who owns its slot, and the bus may give a slot to the primary before its keys have reached them. So this is said in the stream, in
 * order with the keys. For other slots a replica sends a READONLY client to the primary rather than say that a key does not exist.
 *
 *   REPLCONF GETACK whole-slots:0-99,101-5460
 *
 * Redis and Valkey answer it as any GETACK, whose argument they ignore.
 */
import { SLOT_COUNT } from '../../base/crc16.ts';
import { rangesInMoves } from '../../cluster/migration/moves.ts';
import { parseRanges, printRanges, type Range } from '../../cluster/migration/ranges.ts';
import { bitmapOfRanges, exceptSlots, hasSlot, noSlots, sameSlots, withoutSlots } from '../../cluster/slot-bitmap.ts';
import type { ClusterState } from '../../cluster/state.ts';
import type { Host } from '../host.ts';
import type { Feed } from './feed.ts';

const prefix = 'whole-slots:';
const pattern = new RegExp(`\\r\\n${prefix}([\\d,-]*)\\r\\n$`);

export interface WholeSlotsParts {
  readonly host: Pick<Host, 'cluster' | 'onFault'>;
  readonly feed: Feed;
  /** Whether the node leads and has a stream. */
  readonly isLeading: () => boolean;
  /** Resolves when all that has been executed is in the stream. */
  readonly settle: () => Promise<void> | undefined;
}

/** The primary's side. */
export class WholeSlots {
  readonly #parts: WholeSlotsParts;
  #isFollowingTable = false;
  /** The slots by the newest table, and those of them whose keys are known to be in the stream. */
  #whole: Uint8Array = noSlots;
  #settled: Uint8Array = noSlots;
  /** Whether `#settled` has yet to be told. */
  #isDue = false;

  constructor(parts: WholeSlotsParts) {
    this.#parts = parts;
  }

  /** Called when a replica begins to get the stream. It may have restarted, or followed another primary. */
  repeat(): void {
    const { cluster } = this.#parts.host;
    if (cluster === undefined) return;
    if (!this.#isFollowingTable) {
      this.#whole = this.#settled = wholeSlotsOf(cluster.state);
      cluster.onChange(({ state }) => this.#follow(wholeSlotsOf(state)));
    }
    this.#isFollowingTable = this.#isDue = true;
    this.pump();
  }

  /** Tells what is due, if the stream takes it now. */
  pump(): void {
    if (!this.#isDue || !this.#parts.isLeading() || !this.#parts.feed.mayAdd()) return;
    this.#isDue = false;
    this.#parts.feed.askForAcknowledgements(prefix + printRanges(rangesOf(this.#settled), ','));
  }

  /** A slot is taken out at once, before any of its keys is deleted, and added when its keys are in the stream. */
  #follow(whole: Uint8Array): void {
    if (sameSlots(whole, this.#whole)) return;
    this.#whole = whole;
    this.#tell(exceptSlots(this.#settled, exceptSlots(this.#settled, whole)));
    if (sameSlots(whole, this.#settled)) return;
    Promise.resolve(this.#parts.settle()).then(() => (this.#whole === whole ? this.#tell(whole) : undefined)).catch(this.#parts.host.onFault);
  }

  #tell(slots: Uint8Array): void {
    this.#isDue ||= !sameSlots(slots, this.#settled);
    this.#settled = slots;
    this.pump();
  }
}

/** The replica's side: takes a REPLCONF of the stream. Resolves when no read that was let through before is still to be executed. */
export async function takeWholeSlots(host: Pick<Host, 'cluster' | 'order'>, bytes: Uint8Array): Promise<void> {
  const [, text] = pattern.exec(Buffer.from(bytes).toString('latin1')) ?? [];
  if (text === undefined || host.cluster === undefined) return;
  host.cluster.setWholeSlots(bitmapOfRanges(parseRanges(text, ',') ?? []));
  await host.order(() => ({ order: 'hello' }));
}

function wholeSlotsOf(state: ClusterState): Uint8Array {
  const leaving = [...rangesInMoves(state, 'granted'), ...Array.from(state.migratingTo.keys(), (slot) => ({ start: slot, end: slot }))];
  return withoutSlots(state.owners.slotsOf(state.myId), leaving);
}

function rangesOf(slots: Uint8Array): Range[] {
  const ranges: Range[] = [];
  for (let slot = 0, start = 0; slot <= SLOT_COUNT; slot++) {
    if (slot < SLOT_COUNT && hasSlot(slots, slot)) continue;
    if (slot > start) ranges.push({ start, end: slot - 1 });
    start = slot + 1;
  }
  return ranges;
}
