/** Frees memory of one shard without loss and without asking others: its values are compressed, and then go to disk. */
import type { Random } from '../base/random.ts';
import { type Control, Setting } from '../channel/control.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { countedBytes } from '../keyspace/unlinked.ts';
import { ColdShift } from './cold-shift.ts';
import { CompressionShift } from './compression-shift.ts';
import { wholeNode } from './ranking.ts';

export class ValueMover {
  readonly #control: Control;
  readonly #compression: CompressionShift;
  readonly #cold: ColdShift | undefined;

  /** `db` may be `wholeNode`. Only for that do values go to disk. */
  constructor(keyspace: Keyspace, control: Control, random: Random, db: number) {
    this.#control = control;
    this.#compression = new CompressionShift(keyspace, control, random, db);
    if (db === wholeNode && keyspace.cold !== undefined) this.#cold = new ColdShift(keyspace, keyspace.cold, control, random);
  }

  /** Has the next step search even if the last search has found nothing. */
  endRest(nowMs: number): void {
    this.#compression.endRest();
    this.#cold?.endRest(nowMs);
  }

  /** Moves a value; false if there is none to try now. */
  step(nowMs: number): boolean {
    return (this.#control.settings[Setting.valueCompression] === 1 && this.#compression.step(nowMs)) || this.#cold?.step(nowMs) === 'freed';
  }
}

/** Returns what is to be called after each key that a shard takes in from files: it moves values while the shard has more than an equal share of maxmemory. */
export function reliefWhileLoading(keyspace: Keyspace, control: Control, random: Random, clock: { now(): number }): () => void {
  let mover: ValueMover | undefined;
  return () => {
    const compresses = control.settings[Setting.valueCompression] === 1;
    if (keyspace.cold === undefined && !compresses) return;
    if (compresses) keyspace.compressed.setFigure('loadedAtMs', clock.now());
    mover ??= new ValueMover(keyspace, control, random, wholeNode);
    const shareBytes = (control.settings[Setting.maxmemory]! || Infinity) / control.shardCount;
    while (countedBytes(keyspace.arena) > shareBytes) if (!mover.step(clock.now())) return;
  };
}
