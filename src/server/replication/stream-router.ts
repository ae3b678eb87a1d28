/**
 * Sorts a primary's commands by shard while its stream is parsed, so that the shards' workers execute a piece of it side by side. For each
 * command this thread writes a few words that say where it lies; its bytes stay where they were received (door/shards/routing.ts).
 *
 * A piece is one batch, which others see whole or not at all. So neither the order of the stream nor a transaction needs the shards to wait for
 * each other. Only writes on one shard can be routed. A piece with anything else is left to the door, and is kept short.
 */
import { keySlot } from '../../base/crc16.ts';
import { maxRingArguments, packContext, RequestFlag } from '../../channel/records.ts';
import { CommandFlag } from '../../commands/table/command.ts';
import { arityOf, execId, flagsOf, fullNames, lookup, lookupSubcommand, Place, placeOf, rows, singleKeyOf } from '../../commands/table/table.ts';
import { KeyHomes } from '../../door/judge/key-homes.ts';
import { Routing } from '../../door/shards/routing.ts';
import { parseInteger } from '../../protocol/ascii.ts';
import { Request } from '../../protocol/request.ts';
import type { Router } from '../../replication/received-stream.ts';

/** Fewer commands are not worth waking the workers for, unless they have so many bytes. */
const routedCommandsMin = 64;
const routedBytesMin = 64 * 1024;

export const [multiId, selectId] = [fullNames.indexOf('multi'), fullNames.indexOf('select')];
const flags = RequestFlag.replay | RequestFlag.internal | RequestFlag.stream;
/** What a row has if its command needs more of the door than its keys tell. */
const needsDoor = ['route', 'readsOtherKeys', 'sessionArgument', 'mayWait', 'mayTakeLong'];
const isRoutable = Uint8Array.from(rows, (row, id) =>
  placeOf[id] === Place.shard && (flagsOf[id]! & CommandFlag.write) !== 0 && row.linkedKeys !== 'creates' && !needsDoor.some((field) => field in row) ? 1 : 0);
/** For each command that `skim` takes, a bit for each number of arguments that it may have. */
const skimmedArgcsOf = Int32Array.from(arityOf, (arity, id) => (isRoutable[id] === 0 || singleKeyOf[id] !== 1 ? 0 : arity > 0 ? 1 << arity : -1 << -arity));
const [asterisk, dollar, carriageReturn, zero] = [0x2a, 0x24, 0x0d, 0x30];

export class StreamRouter implements Router<Routing> {
  readonly #shardCount: number = 0;
  readonly #homes = new KeyHomes();
  readonly #skimmed = new Request(new Int32Array(18));
  /** One piece is parsed while the one before is executed. */
  #routing: Routing;
  #other: Routing;
  #db = 0;
  /** Whether all commands of the piece can be routed, and how many that can have come in a row. */
  #isRoutable = true;
  #inRow = 0;
  /** The offset of the open transaction, or -1; and what there was before it. */
  #transaction = -1;
  readonly #before = { db: 0, inRow: 0, selects: 0, isRoutable: true };

  /** `db` is selected where the stream begins. */
  constructor(shardCount: number, db: number) {
    this.#shardCount = shardCount;
    this.#routing = new Routing(0, shardCount);
    this.#other = new Routing(1, shardCount);
    this.#db = db;
  }

  begin(): void {
    this.#routing.clear();
    this.#isRoutable = true;
    this.#inRow = 0;
    this.#transaction = -1;
  }

  /** Takes commands whose first argument is their one key. This loop is what a replica's main thread does for each command, so it has its own parser. */
  skim(bytes: Buffer, start: number, from: number, end: number): number {
    if (!this.#isRoutable) return from;
    const [routing, request, shardCount, transaction] = [this.#routing, this.#skimmed, this.#shardCount, this.#transaction];
    const { args } = request;
    const context = packContext(this.#db, 2, flags);
    let next = from;
    for (; next + 4 <= end && bytes[next] === asterisk && bytes[next + 2] === carriageReturn; this.#inRow++) {
      const argc = bytes[next + 1]! - zero;
      if (argc < 2 || argc > 9) break;
      let at = next + 4;
      for (let i = 0; i < argc * 2; i += 2) {
        if (at + 8 > end || bytes[at] !== dollar) return next;
        let length = bytes[at + 1]! - zero;
        if (length >>> 0 > 9) return next;
        at += 2;
        for (let byte = bytes[at]!; byte !== carriageReturn; byte = bytes[++at]!) {
          if ((byte - zero) >>> 0 > 9 || length === 0 || length > 9999) return next;
          length = length * 10 + byte - zero;
        }
        args[i] = at + 2 - next;
        args[i + 1] = length;
        at += length + 4;
      }
      const id = at > end ? -1 : lookup(bytes, next + args[0]!, args[1]!);
      if (id < 0 || (skimmedArgcsOf[id]! & (1 << argc)) === 0) break;
      const slot = keySlot(bytes, next + args[2]!, args[3]!);
      request.id = id;
      request.argc = argc;
      request.slot = slot;
      routing.add(slot % shardCount, request, context, next - start, transaction);
      next = at;
    }
    return next;
  }

  add(request: Request, offset: number): boolean {
    const isBetween = this.#transaction < 0;
    if (!this.#isRoutable && isBetween && this.#inRow >= routedCommandsMin) return false;
    const id = idOf(request);
    const shard = id >= 0 && isRoutable[id] === 1 ? this.#shardOf(request, id) : -1;
    if (shard >= 0) {
      this.#inRow++;
      if (this.#isRoutable) this.#routing.add(shard, request, packContext(this.#db, 2, flags), offset, this.#transaction);
      return true;
    }
    if (this.#follows(request, id, offset)) return true;
    if (this.#isRoutable && (isBetween ? this.#inRow : this.#before.inRow) >= routedCommandsMin) return false;
    this.#isRoutable = false;
    this.#inRow = 0;
    return true;
  }

  end(length: number): Routing | undefined {
    const routing = this.#routing;
    if (this.#transaction >= 0) {
      routing.drop(this.#transaction);
      ({ db: this.#db, inRow: this.#inRow, selects: routing.selects, isRoutable: this.#isRoutable } = this.#before);
    }
    if (!this.#isRoutable || this.#inRow === 0 || (this.#inRow < routedCommandsMin && length < routedBytesMin)) return undefined;
    routing.db = this.#db;
    this.#routing = this.#other;
    return (this.#other = routing);
  }

  /** Returns the one shard of the command's keys; -1 if there is none, or the door has to refuse the command. */
  #shardOf(request: Request, id: number): number {
    const { argc } = request;
    const arity = arityOf[id]!;
    if ((arity > 0 ? argc !== arity : argc < -arity) || argc > maxRingArguments) return -1;
    request.id = id;
    const key = singleKeyOf[id]!;
    if (key !== 0) return (request.slot = keySlot(request.bytes, request.offset(key), request.length(key))) % this.#shardCount;
    const homes = this.#homes;
    homes.find(request, this.#shardCount);
    request.slot = homes.slot;
    return homes.shards.length === 1 ? homes.shards[0]! : -1;
  }

  /** Takes note of SELECT, MULTI and EXEC. Returns false for anything else. */
  #follows(request: Request, id: number, offset: number): boolean {
    const routing = this.#routing;
    if (id === selectId && request.argc === 2) {
      const db = parseInteger(request.bytes, request.offset(1), request.length(1));
      if (!(db >= 0)) return false;
      this.#db = db;
      routing.selects++;
      return true;
    }
    if (id === multiId && this.#transaction < 0) {
      const before = this.#before;
      before.db = this.#db;
      before.inRow = this.#inRow;
      before.selects = routing.selects;
      before.isRoutable = this.#isRoutable;
      this.#transaction = offset;
    } else if (id === execId && this.#transaction >= 0) {
      routing.transactions++;
      this.#transaction = -1;
    } else {
      return false;
    }
    // With arguments both are refused.
    this.#isRoutable &&= request.argc === 1;
    return true;
  }
}

function idOf(request: Request): number {
  const { bytes } = request;
  const id = lookup(bytes, request.offset(0), request.length(0));
  return id >= 0 && placeOf[id] === Place.container && request.argc > 1 ? lookupSubcommand(id, bytes, request.offset(1), request.length(1)) : id;
}
