/**
 * Looks through runs before they are executed, and sets those aside that need values which only the disk has (runs-aside.ts). The front
 * door has these read meanwhile, all at once. Values that the system has in memory keep nobody waiting, so nothing is done about them here.
 *
 * Commands may turn out to need more than the keys that they name, as scripts do; such values are read in place.
 */
import { type Control, Setting } from '../channel/control.ts';
import { contextDb, contextFlags, RequestFlag, RequestKind, requestWord } from '../channel/records.ts';
import type { Ring } from '../channel/ring.ts';
import type { ColdFiles } from '../cold/cold-files.ts';
import type { ColdPlace } from '../cold/cold-record.ts';
import { noRun, type ReadRequest } from '../cold/read-queue.ts';
import type { Call } from '../commands/call/call.ts';
import { CommandFlag, leavesValues } from '../commands/table/command.ts';
import { findKeys, KeyList } from '../commands/table/keys.ts';
import { flagsOf, singleKeyOf } from '../commands/table/table.ts';
import { isCold, readColdPlace } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { Request } from '../protocol/request.ts';
import { takeUpRun } from './held-runs.ts';
import type { RunsAside } from './runs-aside.ts';

/** Such runs are executed in their place, since the node relies on their order. */
const placedFlags = RequestFlag.internal | RequestFlag.replay;
/** It takes as long to bring so many bytes back as to read an element (loan.ts). */
const bytesPerElement = 16;
/** The front door executes runs set aside whose values are not larger than this. */
const lightWeight = 1024;

export class ColdRuns {
  readonly #call: Call;
  readonly #keyspace: Keyspace;
  readonly #files: ColdFiles;
  readonly #aside: RunsAside;
  readonly #settings: Float64Array;
  readonly #request = new Request();
  readonly #keys = new KeyList();
  readonly #place: ColdPlace = { segment: 0, offset: 0, length: 0 };
  /** What the run in hand needs from disk: the first `#wantedCount` of these. They are used again for each run. */
  readonly #wanted: ReadRequest[] = [];
  #wantedCount = 0;
  #mayWrite = false;
  #isLight = false;
  /** What it takes to bring back the values for the run in hand, in elements (loan.ts). It is infinite if that may have to wait for the disk. */
  weight = 0;

  constructor(call: Call, keyspace: Keyspace, aside: RunsAside, { settings }: Control) {
    this.#call = call;
    this.#keyspace = keyspace;
    this.#files = keyspace.cold!;
    this.#aside = aside;
    this.#settings = settings;
  }

  /**
   * Sets the record at `index` of the shard's ring aside if it has to be; false if it is to be executed now, which costs `weight`. With
   * `isQuick` its commands take little time, but for what they need from disk.
   */
  take(requests: Ring, index: number, isQuick: boolean): boolean {
    const { i32 } = requests;
    const kind = i32[index + requestWord.kind]!;
    const flags = contextFlags(i32[index + requestWord.context]!);
    const isBehind = this.#aside.hasOf(i32[index + requestWord.connection]!);
    this.weight = 0;
    if (!isBehind && this.#files.valueCount === 0) return false;
    if ((kind !== RequestKind.run && kind !== RequestKind.held) || (flags & RequestFlag.big) !== 0) {
      this.weight = Infinity;
      return false;
    }
    this.#look(requests, index);
    if ((flags & RequestFlag.fetch) !== 0) this.weight = 0;
    const isPlaced = (flags & placedFlags) !== 0;
    this.#isLight = isQuick && this.weight <= lightWeight && (flags & RequestFlag.weighed) === 0;
    if (!isPlaced && (isBehind || this.#wantedCount > 0) && this.#setAside(requests, index)) return true;
    if (this.#wantedCount > 0) this.weight = Infinity;
    // While the shard waits for the first value, others read the next.
    if (this.#wantedCount > 1) this.#askFor(noRun);
    return false;
  }

  #setAside(requests: Ring, index: number): boolean {
    const { i32 } = requests;
    if (i32[index + requestWord.kind] === RequestKind.held && !takeUpRun(i32, index)) return false;
    const number = this.#aside.add(requests, index, this.#wantedCount, this.#mayWrite, this.#isLight);
    if (number < 0) return false;
    this.#askFor(number);
    return true;
  }

  /** Has the values read that the run in hand needs. `number` is that of the run if it waits for them. */
  #askFor(number: number): void {
    for (let i = 0; i < this.#wantedCount; i++) {
      const wanted = this.#wanted[i]!;
      wanted.number = number;
      // What the queue has no room for is read in place.
      if (!this.#files.ahead.ask(wanted) && number !== noRun) this.#aside.endOne(number);
    }
  }

  /** Finds what the commands of a run need, and whether they may write. */
  #look({ i32, u8 }: Ring, index: number): void {
    const call = this.#call;
    const base = index * 4 + i32[index + requestWord.bytesOffset]!;
    call.db = contextDb(i32[index + requestWord.context]!);
    this.#wantedCount = 0;
    this.#mayWrite = false;
    for (let left = i32[index + requestWord.commands]!, at = index + requestWord.runBody; left > 0; left--) {
      at = call.load(i32, at, u8, base);
      const flags = flagsOf[call.id]!;
      if ((flags & CommandFlag.readonly) === 0) this.#mayWrite = true;
      if ((flags & leavesValues) === 0) this.#lookForKeys();
    }
  }

  #lookForKeys(): void {
    const call = this.#call;
    const key = singleKeyOf[call.id]!;
    if (key !== 0) return this.#lookFor(key);
    // Such a command may need more than it names.
    this.weight = Infinity;
    const keys = this.#keys;
    call.showRequest(this.#request);
    findKeys(this.#request, keys);
    this.#request.release();
    for (let i = 0; i < keys.length; i++) this.#lookFor(keys.at(i));
  }

  #lookFor(key: number): void {
    const call = this.#call;
    const { arena, shard, shardCount } = this.#keyspace;
    const slot = call.slotOf(key);
    const entry = slot % shardCount === shard ? this.#keyspace.find(call.db, slot, call.bytes, call.offset(key), call.length(key)) : 0;
    if (entry === 0 || !isCold(arena, entry)) return;
    const place = readColdPlace(arena, entry, this.#place);
    this.weight += place.length / bytesPerElement;
    if (this.#settings[Setting.allCold] !== 1 && this.#files.isAtHand(place)) return;
    this.#wanted[this.#wantedCount] ??= { file: 0, offset: 0, length: 0, number: 0 };
    this.#files.locate(place, this.#wanted[this.#wantedCount]!);
    this.#wantedCount++;
  }
}
