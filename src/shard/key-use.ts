/**
 * Counts what commands use of their keys, for HOTKEYS and the live page. As Redis counts:
 *
 *   - commands with keys that the shard answers, with an error or not; those of a transaction one by one, and a script as a whole
 *   - the time of execution, and the bytes of request and reply
 *   - a command with several keys counts for each of them by its share, and as an access to each
 */
import type { Clock } from '../base/clock.ts';
import type { HotKeys } from '../channel/hot-keys.ts';
import { hotKeyUsers, HotKeyTotal, HotKeyUser } from '../channel/hot-keys.ts';
import type { KeyAccesses } from '../channel/key-accesses.ts';
import type { Call } from '../commands/call/call.ts';
import { KeyList } from '../commands/table/keys.ts';
import { execId } from '../commands/table/table.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { keysOf } from '../commands/call/call-keys.ts';

/** To read the clock takes as long as to count, so one count in so many is timed, and stands for all of them. */
const countsPerTiming = 64;

export class KeyUse {
  /** In the order of `hotKeyUsers`. */
  readonly #hotKeys: readonly HotKeys[];
  readonly #accesses: KeyAccesses;
  readonly #keyspace: Keyspace;
  readonly #clock: Clock;
  #untimedCount = 0;
  /** The keys of the command in hand. */
  #keys = new KeyList();
  /** Who wants the run in hand counted, as bits of HotKeyUser. */
  #users = 0;
  /** What each key of the command in hand has used. */
  readonly #usPerKey = new Float64Array(1);
  readonly #bytesPerKey = new Float64Array(1);

  constructor(hotKeys: readonly HotKeys[], accesses: KeyAccesses, keyspace: Keyspace, clock: Clock) {
    this.#hotKeys = hotKeys;
    this.#accesses = accesses;
    this.#keyspace = keyspace;
    this.#clock = clock;
  }

  /** Begins a run of commands that `users` want counted. Returns false if it need not be. */
  begin(users: number, call: Call): boolean {
    this.#users = 0;
    for (let i = 0; i < this.#hotKeys.length; i++) {
      const { runRatio } = this.#hotKeys[i]!;
      if ((users & hotKeyUsers[i]!) !== 0 && (runRatio <= 1 || call.random.uint32() % runRatio === 0)) this.#users |= hotKeyUsers[i]!;
    }
    if ((users & HotKeyUser.windows) !== 0 && call.random.uint32() % 100 < this.#accesses.percentage) this.#users |= HotKeyUser.windows;
    return this.#users !== 0;
  }

  /** The command in hand took `us[0]` microseconds, and `bytes` were received and sent for it. */
  count(call: Call, us: Float64Array, bytes: number): void {
    if (call.id === execId || call.isMade) return;
    this.#keys = keysOf(call);
    if (this.#keys.length === 0) return;
    if ((this.#users & HotKeyUser.windows) !== 0) this.#countAccesses(call);
    this.#usPerKey[0] = us[0]! / this.#keys.length;
    this.#bytesPerKey[0] = bytes / this.#keys.length;
    for (let i = 0; i < hotKeyUsers.length; i++) {
      if ((this.#users & hotKeyUsers[i]!) === 0 || !this.#isTaken(this.#hotKeys[i]!, call, us, bytes)) continue;
      if (hotKeyUsers[i] === HotKeyUser.session && ++this.#untimedCount === countsPerTiming) this.#countTimed(this.#hotKeys[i]!, call);
      else this.#countKeys(this.#hotKeys[i]!, call);
    }
  }

  #countTimed(hotKeys: HotKeys, call: Call): void {
    const fromMs = this.#clock.now();
    this.#countKeys(hotKeys, call);
    hotKeys.totals[HotKeyTotal.countingUs]! += Math.max(0, this.#clock.now() - fromMs) * 1000 * countsPerTiming;
    this.#untimedCount = 0;
  }

  /** Adds to the totals. Returns whether the keys count, too. */
  #isTaken(hotKeys: HotKeys, call: Call, passedUs: Float64Array, bytes: number): boolean {
    const { totals, sampleRatio } = hotKeys;
    const us = passedUs[0]!;
    hotKeys.countLook();
    totals[HotKeyTotal.us]! += us;
    totals[HotKeyTotal.bytes]! += bytes;
    if (!hotKeys.isSelected(call.slot)) return false;
    totals[HotKeyTotal.selectedUs]! += us;
    totals[HotKeyTotal.selectedBytes]! += bytes;
    if (sampleRatio > 1 && call.random.uint32() % sampleRatio !== 0) return false;
    totals[HotKeyTotal.sampledUs]! += us;
    totals[HotKeyTotal.sampledBytes]! += bytes;
    return true;
  }

  #countKeys({ byTime, byBytes }: HotKeys, call: Call): void {
    for (let i = 0; i < this.#keys.length; i++) {
      const key = this.#keys.at(i);
      const [offset, length] = [call.offset(key), call.length(key)];
      const keyHash = this.#keyspace.hashOf(call.bytes, offset, length);
      byTime.add(call.bytes, offset, length, keyHash, this.#usPerKey);
      byBytes.add(call.bytes, offset, length, keyHash, this.#bytesPerKey);
    }
  }

  #countAccesses(call: Call): void {
    for (let i = 0; i < this.#keys.length; i++) {
      const key = this.#keys.at(i);
      const [offset, length] = [call.offset(key), call.length(key)];
      this.#accesses.add(call.bytes, offset, length, this.#keyspace.hashOf(call.bytes, offset, length), call.db);
    }
  }
}
