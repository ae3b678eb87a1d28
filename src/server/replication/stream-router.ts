/**
 * Makes an index of a primary's commands while its stream is parsed, so that the shards' workers execute a piece of it side by side. For each
 * command this thread writes a few words that say where it lies. Its bytes stay where they were received, and workers hash most keys.
 *
 * A piece is one batch, which others see whole or not at all. So neither the order of the stream nor a transaction needs the shards to wait for
 * each other. Only PUBLISH and writes on one shard can be routed. A piece with anything else is left to the door, and is kept short.
 */
import { routedBytesMin, routedCommandsMin } from '../../base/capacities.ts';
import { maxRingArguments, packContext, RequestFlag } from '../../channel/records.ts';
import { CommandFlag } from '../../commands/table/command.ts';
import {
  arityOf, execId, flagsOf, fullNames, lookup, lookupSubcommand, multiId, Place, placeOf, rows, singleKeyOf,
} from '../../commands/table/table.ts';
import { KeyHomes } from '../../door/judge/key-homes.ts';
import { parseInteger } from '../../protocol/ascii.ts';
import type { Request } from '../../protocol/request.ts';
import type { Router } from '../../replication/received-stream.ts';
import { entryWord, homeOfKey, slotBits } from '../../shard/routed-parts.ts';
import { Routing, writeEntry } from './routing.ts';

export const selectId = fullNames.indexOf('select');
/** Its channel stands in for a key. */
const publishId = fullNames.indexOf('publish');
/** What a row has if its command needs more of the door than its keys tell. */
const needsDoor = ['route', 'readsOtherKeys', 'sessionArgument', 'mayWait', 'mayTakeLong'];
const isRoutable = Uint8Array.from(rows, (row, id) =>
  placeOf[id] === Place.shard && (flagsOf[id]! & CommandFlag.write) !== 0 && row.linkedKeys !== 'creates' && !needsDoor.some((field) => field in row) ? 1 : 0);
/** For each command that `skim` takes, a bit for each number of arguments that it may have. */
const skimmedArgcsOf = Int32Array.from(arityOf, (arity, id) => (isRoutable[id] === 0 || singleKeyOf[id] !== 1 ? 0 : arity > 0 ? 1 << arity : -1 << -arity));
for (const name of ['del', 'unlink']) skimmedArgcsOf[fullNames.indexOf(name)] = 1 << 2;
skimmedArgcsOf[publishId] = 1 << 3;
const [dollar, carriageReturn, zero] = [0x24, 0x0d, 0x30];
/** The first four bytes of a command whose number of arguments has one digit, and the bits that are not that digit. */
const [shortHead, shortHeadMask] = [0x0a0d002a, ~0xff00];

export class StreamRouter implements Router<Routing> {
  readonly #shardCount: number = 0;
  readonly #commandsMin: number = 0;
  readonly #bytesMin: number = 0;
  readonly #homes = new KeyHomes();
  /** One piece is parsed while the one before is executed. */
  #routing = new Routing(0);
  #other = new Routing(1);
  #view: DataView = new DataView(new ArrayBuffer(0));
  #db = 0;
  #flags: number = RequestFlag.replay | RequestFlag.internal | RequestFlag.stream;
  /** Whether all commands of the piece can be routed, and how many that can have come in a row. */
  #isRoutable = true;
  #inRow = 0;
  /** The number of the first command of the open transaction, or -1; and what there was before it. */
  #transaction = -1;
  readonly #before = { db: 0, inRow: 0, selects: 0, end: 0, isRoutable: true };

  /** `db` is selected where the stream begins. `factor` raises the least that is worth routing. */
  constructor(shardCount: number, db: number, factor = 1) {
    this.#commandsMin = routedCommandsMin * factor;
    this.#bytesMin = routedBytesMin * factor;
    this.#shardCount = shardCount;
    this.#db = db;
  }

  /**
   * Makes one for the keys of a slot migration. They count as no replica's commands, and may be refused. All are
   * routed, since this thread would have to compile the door's code for the few that are not worth it.
   */
  static forImport(shardCount: number): StreamRouter {
    const router = new StreamRouter(shardCount, 0, 1 / routedCommandsMin);
    router.#flags &= ~RequestFlag.stream;
    return router;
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
    if (this.#view.buffer !== bytes.buffer) this.#view = new DataView(bytes.buffer, 0, bytes.length);
    const [routing, view, transaction] = [this.#routing, this.#view, this.#transaction];
    const context = packContext(this.#db, 2, this.#flags);
    const { words } = routing;
    let { count, end: entry } = routing;
    // The name before: its length, and its first and last four bytes.
    let [id, nameLength, nameHead, nameTail, next] = [-1, -1, 0, 0, from];
    commands: while (next <= end - 4) {
      const head = view.getInt32(next, true);
      const argc = ((head >> 8) & 0xff) - zero;
      const first = (entry + entryWord.pairs) | 0;
      const last = (first + argc * 2) | 0;
      const tail = (words.length - 2 - count * 2) | 0;
      if ((head & shortHeadMask) !== shortHead || argc < 2 || argc > 9 || last > tail) break;
      let at = (next + 4) | 0;
      for (let i = first; i < last; i = (i + 2) | 0) {
        if (at > end - 8) break commands;
        const line = view.getInt32(at, true);
        let length = ((line >> 8) & 0xff) - zero;
        if ((line & 0xff) !== dollar || length >>> 0 > 9) break commands;
        at = (at + 2) | 0;
        for (let byte = (line >> 16) & 0xff; byte !== carriageReturn; byte = view.getUint8(at = (at + 1) | 0)) {
          if ((byte - zero) >>> 0 > 9 || length === 0 || length > 9999) break commands;
          length = (length * 10 + byte - zero) | 0;
        }
        words[i] = at + 2 - start;
        words[i + 1] = length;
        at += length + 4;
      }
      if (at > end) break;
      const name = start + words[first]!;
      const length = words[first + 1]!;
      if (length !== nameLength || length > 8 || view.getInt32(name, true) !== nameHead || view.getInt32(name + length - 4, true) !== nameTail) {
        id = lookup(bytes, name, length);
        if (id < 0) break;
        nameLength = length;
        nameHead = view.getInt32(name, true);
        nameTail = view.getInt32(name + length - 4, true);
        routing.flags |= flagsOf[id]!;
      }
      if ((skimmedArgcsOf[id]! & (1 << argc)) === 0) break;
      words[entry + entryWord.head] = id | (argc << 16);
      words[writeEntry(words, count++, entry, context, transaction)] = -1;
      entry = last;
      next = at;
    }
    this.#inRow += count - routing.count;
    routing.count = count;
    routing.end = entry;
    return next;
  }

  add(request: Request, offset: number): boolean {
    const isBetween = this.#transaction < 0;
    if (!this.#isRoutable && isBetween && this.#inRow >= this.#commandsMin) return false;
    const id = idOf(request);
    const home = id >= 0 && (isRoutable[id] === 1 || id === publishId) ? this.#homeOf(request, id) : -1;
    if (home >= 0) {
      this.#inRow++;
      if (this.#isRoutable) this.#routing.add(request, home, packContext(this.#db, 2, this.#flags), offset, this.#transaction);
      return true;
    }
    if (this.#follows(request, id)) return true;
    if (this.#isRoutable && (isBetween ? this.#inRow : this.#before.inRow) >= this.#commandsMin) return false;
    this.#isRoutable = false;
    this.#inRow = 0;
    return true;
  }

  end(length: number): Routing | undefined {
    const routing = this.#routing;
    if (this.#transaction >= 0) {
      routing.count = this.#transaction;
      ({ db: this.#db, inRow: this.#inRow, selects: routing.selects, end: routing.end, isRoutable: this.#isRoutable } = this.#before);
    }
    if (!this.#isRoutable || this.#inRow === 0) return undefined;
    routing.isSmall = this.#inRow < this.#commandsMin && length < this.#bytesMin;
    routing.db = this.#db;
    this.#routing = this.#other;
    return (this.#other = routing);
  }

  /** Returns the home of the command; -1 unless its keys have one shard, or if the door has to refuse it. */
  #homeOf(request: Request, id: number): number {
    const { argc } = request;
    const arity = arityOf[id]!;
    if ((arity > 0 ? argc !== arity : argc < -arity) || argc > maxRingArguments) return -1;
    request.id = id;
    if (id === publishId) return homeOfKey(request.bytes, request.offset(1), request.length(1), this.#shardCount);
    const homes = this.#homes;
    homes.find(request, this.#shardCount);
    return homes.shards.length === 1 ? homes.slot | (homes.shards[0]! << slotBits) : -1;
  }

  /** Takes note of SELECT, MULTI and EXEC. Returns false for anything else. */
  #follows(request: Request, id: number): boolean {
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
      before.end = routing.end;
      before.isRoutable = this.#isRoutable;
      this.#transaction = routing.count;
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
