/**
 * Counts what the commands of clients use of their keys (key-use.ts) and of their slots, as far as somebody wants to know. For CLUSTER SLOT-STATS
 * it counts as Redis does:
 *
 *   - commands with keys that the shard answers, with an error or not; what the door refuses is not counted
 *   - requests with all their framing, as they came
 *   - the time of commandstats, which is then read for each command
 */
import { type Control, Setting, SlotMetric } from '../channel/control.ts';
import type { Call } from '../commands/call/call.ts';
import { rows } from '../commands/table/table.ts';
import { KeyUse } from './key-use.ts';
import { requestBytes } from './request-bytes.ts';
import type { ShardParts } from './shard-parts.ts';

/** This bit, beside those of SlotMetric, says that keys are counted. */
export const countsKeys = 1 << 2;
export const countsTime = SlotMetric.cpu | countsKeys;
export const countsTraffic = SlotMetric.net | countsKeys;

/** Holds 1 for each command that names keys, which then have one slot. */
const hasKeys = Uint8Array.from(rows, ({ keys }) => (keys.length > 0 ? 1 : 0));

export class CommandUse {
  /**
   * The microseconds between the last two readings of the clock, which the shard writes. A fraction that is an argument may be put on the
   * JavaScript heap.
   */
  readonly passedUs = new Float64Array(1);
  readonly #control: Control;
  readonly #call: Call;
  readonly #shard: ShardParts;
  readonly #keysOfShards: KeyUse[] = [];
  /** What is counted of the run in hand. */
  #counted = 0;
  #keptShard = -1;
  /** What was received and sent for the command in hand. */
  #bytes = 0;

  constructor(shard: ShardParts, call: Call) {
    this.#control = shard.control;
    this.#call = call;
    this.#shard = shard;
  }

  get #keys(): KeyUse {
    const { index, clock, control, keyspaces } = this.#shard;
    return (this.#keysOfShards[index] ??= new KeyUse(control.hotKeysOf(index), control.keyAccessesOf(index), keyspaces[index]!, clock));
  }

  /** Whether keys are counted for a sample of the runs, which `begin` draws. */
  get takesSamples(): boolean {
    return this.#control.settings[Setting.hotKeys] !== 0;
  }

  get countsAny(): boolean {
    return this.takesSamples || this.#control.settings[Setting.slotMetrics] !== 0;
  }

  /** Has the next `begin` keep the last draw, since the same command starts over. */
  keepDraw(): void {
    this.#keptShard = this.#shard.index;
  }

  /** Begins a run of clients' commands. Returns what is counted of it, as bits of SlotMetric and `countsKeys`. */
  begin(): number {
    const isKept = this.#keptShard === this.#shard.index;
    this.#keptShard = -1;
    if (isKept) return this.#counted;
    const { settings } = this.#control;
    const hotKeyUsers = settings[Setting.hotKeys]! | 0;
    this.#counted = settings[Setting.slotMetrics]! | 0;
    if (hotKeyUsers !== 0 && this.#keys.begin(hotKeyUsers, this.#call)) this.#counted |= countsKeys;
    return this.#counted;
  }

  /** The command in hand has been answered with `bytesOut` bytes. */
  countTraffic(bytesOut: number): void {
    const { id, slot, stats } = this.#call;
    if ((this.#counted & SlotMetric.net) !== 0 && hasKeys[id] === 1) stats.countSlotTraffic(this.#placeOf(slot), requestBytes(this.#call), bytesOut);
    if ((this.#counted & countsKeys) !== 0) this.#bytes = requestBytes(this.#call) + bytesOut;
  }

  /** The command in hand took the time that has passed. What was sent for it has been counted. */
  countTime(): void {
    const { id, slot, stats } = this.#call;
    if ((this.#counted & SlotMetric.cpu) !== 0 && hasKeys[id] === 1) stats.countSlotCpu(this.#placeOf(slot), this.passedUs[0]!);
    if ((this.#counted & countsKeys) !== 0) this.#keys.count(this.#call, this.passedUs, this.#bytes);
  }

  /** Returns the place of a slot among those of its shard. */
  #placeOf(slot: number): number {
    return (slot / this.#control.shardCount) | 0;
  }
}
