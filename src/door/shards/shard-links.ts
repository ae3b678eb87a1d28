/**
 * The door's side of the rings: requests to every shard, replies from every shard.
 *
 * Requests written in one turn of the event loop are published together; a lease's records go into
 * all rings within the turn, so that all shards see leases in the same order.
 *
 * A record counts once all is done for it that may fail: it is written, a message that belongs to it is posted, and only
 * then it is completed, which changes a number in each ring. So nothing of it is left if a defect comes in between.
 */
import type { Control } from '../../channel/control.ts';
import { ScriptTrait } from '../../channel/script-store.ts';
import type { LogControl } from '../../effects/log-control.ts';
import type { BigRequest } from '../../channel/records.ts';
import type { Ring } from '../../channel/ring.ts';
import { Extent } from '../../commands/call/extent-kinds.ts';
import { extentOf } from '../../commands/table/table.ts';
import type { Request } from '../../protocol/request.ts';
import { Borrowing } from './borrowing.ts';
import { ReplyGate } from './reply-gate.ts';
import { ReplyRings } from './reply-rings.ts';
import { RingRoom } from './ring-room.ts';
import { RunBuilder, type Sender, writeOrder, writePark } from './run-builder.ts';
import type { ShardLink } from './shard-link.ts';
import type { Shard } from '../../shard/shard.ts';
import type { NumberedOrder } from '../../shard/shard-orders.ts';

/**
 * The rings are published within a turn after so many reads of clients, or so many records. With several shards a single client's
 * pipeline fills many, and to answer each client alone costs more than the records do.
 */
const readsPerPublication = 8;
const recordsPerPublication = 64;

export class ShardLinks {
  readonly #links: readonly ShardLink[];
  readonly #control: Control;
  /** Holds a command that is alone in its record. */
  readonly #single = new RunBuilder();
  /** The numbers of the newest lease. */
  readonly #numbers = { lease: 0, narrow: 0 };
  #narrowLeases = 0;
  /** The number of records that are not published, and of clients' reads since the last publication. */
  #unpublished = 0;
  #reads = 0;
  /** Changes with each publication. */
  publications = 0;
  readonly room: RingRoom;
  readonly replies: ReplyRings;
  readonly borrowing: Borrowing;

  /** `own` are the shards as this thread executes on them while theirs sleep. Without any it never does. */
  constructor(links: readonly ShardLink[], control: Control, logControl: LogControl | undefined, own: readonly Shard[] = []) {
    this.#links = links;
    this.#control = control;
    this.room = new RingRoom(links.map(({ requests }) => requests));
    this.replies = new ReplyRings(links.map(({ replies }) => replies), new ReplyGate(links, logControl));
    this.borrowing = new Borrowing(links, control, this.replies, own);
  }

  get count(): number {
    return this.#links.length;
  }

  ringOf(shard: number): Ring {
    return this.#links[shard]!.requests;
  }

  /**
   * Has to be called after a record was written for a shard, and before it is completed. `quickCommands` is the number of its
   * commands if all of them are quick.
   */
  written(shard: number, quickCommands = Infinity): void {
    this.borrowing.noteCommands(shard, quickCommands);
    this.#unpublished++;
  }

  /** Completes the records that were written last for these shards. */
  complete(shards: readonly number[]): void {
    for (let i = 0; i < shards.length; i++) this.#links[shards[i]!]!.requests.complete();
    for (let i = 0; i < shards.length; i++) this.room.noteWritten(shards[i]!);
  }

  /** Does so for one shard. */
  completeOne(shard: number): void {
    this.#links[shard]!.requests.complete();
    this.room.noteWritten(shard);
  }

  get hasUnpublished(): boolean {
    return this.#unpublished > 0;
  }

  /**
   * Has to be called after a client was read. Lets shards begin while the door still reads others, once there is enough for them.
   * Returns whether it did.
   */
  publishSoon(): boolean {
    if (this.#unpublished === 0) return false;
    this.#reads++;
    if (this.#reads < readsPerPublication && this.#unpublished < recordsPerPublication) return false;
    this.publish();
    return true;
  }

  /** Makes this turn's records visible, and has them executed. */
  publish(): void {
    this.#unpublished = 0;
    this.#reads = 0;
    this.publications = (this.publications + 1) | 0;
    this.borrowing.publish();
  }

  /**
   * Writes one command that several shards take part in; the first of `shards` executes it. `mayBeNarrow`: it is a script that may begin
   * with that shard alone, and the others are all there are.
   */
  writeLeased(shards: readonly number[], sender: Sender, request: Request, big: BigRequest | undefined, mayBeNarrow = false): void {
    const mayExecute = big === undefined && this.#mayBegin(request) && !this.haveColdValues(shards);
    const isNarrow = mayBeNarrow && mayExecute;
    const numbers = this.#numbers;
    numbers.lease++;
    if (isNarrow) this.#narrowLeases = ((this.#narrowLeases + 1) | 0) || 1;
    numbers.narrow = isNarrow ? this.#narrowLeases : 0;
    const coordinator = shards[0]!;
    for (let i = 1; i < shards.length; i++) writePark(this.#links[shards[i]!]!.requests, numbers, sender);
    this.#openSingle(coordinator, request, big);
    this.#single.closeLeased(this.#links[coordinator]!.requests, sender, numbers, shards);
    this.written(coordinator, mayExecute ? 1 : Infinity);
    this.#unpublished += shards.length - 1;
    this.borrowing.noteLease(shards, isNarrow);
    if (big !== undefined) this.#links[coordinator]!.port.postMessage(big);
  }

  /**
   * Whether this thread may begin a command over several shards: a script, or a move of a list's element. It is weighed before they are held,
   * so its weight may depend on no value but that of its first key.
   */
  #mayBegin(request: Request): boolean {
    const extent = extentOf[request.id];
    if (extent !== Extent.script) return extent === Extent.end;
    const traits = this.#control.scripts.traitsAt(request.bytes, request.offset(1), request.length(1));
    return (traits & (ScriptTrait.isQuick | ScriptTrait.isOftenCalled)) !== 0 && (traits & ScriptTrait.readsValues) === 0;
  }

  /** Whether one of these shards has values on disk. */
  haveColdValues(shards: readonly number[]): boolean {
    return shards.some((shard) => (this.#links[shard]!.cold?.valueCount ?? 0) > 0);
  }

  /** Writes one command. It is quick if `isQuick` or its row says so. */
  writeOne(shard: number, sender: Sender, request: Request, isQuick: boolean): void {
    this.#openSingle(shard, request, undefined);
    this.#single.close(this.#links[shard]!.requests, sender);
    this.written(shard, isQuick || this.#single.isQuick ? 1 : Infinity);
  }

  /** Writes one command that is too large for a place in the ring. */
  writeBig(shard: number, sender: Sender, request: Request, big: BigRequest): void {
    const { requests, port } = this.#links[shard]!;
    this.#openSingle(shard, request, big);
    this.#single.close(requests, sender);
    this.written(shard);
    port.postMessage(big);
  }

  #openSingle(shard: number, request: Request, big: BigRequest | undefined): void {
    // A defect may have left one open.
    this.#single.drop();
    this.#single.open(shard, request);
    if (big === undefined) this.#single.add(request);
    else this.#single.addBig();
  }

  /** Sends an order to every shard, at one place among the leases. If this fails, some shards may have been sent theirs. */
  sendOrders(orders: readonly NumberedOrder[]): void {
    try {
      orders.forEach((order, shard) => {
        const { requests, port } = this.#links[shard]!;
        writeOrder(requests);
        this.written(shard);
        port.postMessage(order);
        requests.complete();
        this.room.noteWritten(shard);
      });
    } finally {
      this.publish();
    }
  }

  /** The number of the newest lease. */
  get leaseCount(): number {
    return this.#numbers.lease;
  }

  /** Whether a shard has replies that could be taken now, the rings have room again, or the door has commands to go on with. */
  get hasNews(): boolean {
    return this.replies.hasMore || this.room.mayOpen || this.borrowing.hasMore;
  }
}
