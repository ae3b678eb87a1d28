/** Random histories of batches, transactions and single writes, written by the real writers, and what may be left of them after a crash. */
import type { Random } from '../../../src/base/random.ts';
import type { Effects } from '../../../src/effects/effects.ts';
import type { LogTarget } from '../../../src/persistence/generation.ts';
import type { FaultyFiles } from './faulty-files.ts';
import { appendFilename, incrementPath, LogRig, root } from './log-rig.ts';
import { slotOf } from './model-node.ts';
import { writeOldTransaction } from './old-transaction.ts';
import { addIncrement } from './blocking-jobs.ts';

/** Appends `text` to a key, so that a value tells all writes that it has had. */
export interface Write {
  readonly shard: number;
  readonly db: number;
  readonly key: string;
  readonly text: string;
}

/** One place in the order. Offsets count through all that this history has written to a shard's log. */
export interface Place {
  readonly kind: 'batch' | 'transaction' | 'single';
  readonly id: number;
  readonly shards: readonly number[];
  readonly writes: Write[];
  /** For each shard, where the place's first line ends, and where all of it does. */
  begun: readonly number[];
  ended: readonly number[];
}

export class History {
  readonly places: Place[] = [];
  readonly #files: FaultyFiles;
  readonly #random: Random;
  readonly #rig: LogRig;
  /** For each shard, the files that it has written to, with the offset of each one's byte 0. */
  readonly #parts: { target: LogTarget; start: number }[][];
  #id: number;

  constructor(files: FaultyFiles, random: Random, targets: readonly LogTarget[], highestId: number) {
    this.#files = files;
    this.#random = random;
    this.#id = highestId;
    this.#rig = new LogRig(files, targets.length, 'no', 256);
    this.#parts = targets.map(() => []);
    for (const [shard, target] of targets.entries()) this.#switch(shard, target);
  }

  get #ends(): number[] {
    return this.#rig.writers.map((writer) => writer.position);
  }

  add(): void {
    const random = this.#random;
    const { control, writers } = this.#rig;
    const all = [...writers.keys()];
    if (random.below(8) === 0) control.setSecond(1000 + this.places.length);
    if (random.below(12) === 0) this.#beginIncrement(random.below(all.length));
    this.#id += 1 + random.below(3);
    const kind = (['batch', 'batch', 'transaction', 'single'] as const)[random.below(4)]!;
    const shards = kind === 'single' ? [random.below(all.length)] : this.#someOf(all);
    const place: Place = { kind, id: this.#id, shards, writes: [], begun: [], ended: [] };
    if (kind === 'batch') this.#batch(place);
    else if (kind === 'transaction') this.#transaction(place, shards, place.id);
    else this.#write(place, shards[0]!, writers[shards[0]!]!);
    place.ended = this.#ends;
    if (kind !== 'batch') place.begun = place.ended;
    this.places.push(place);
  }

  /** Leaves each log with a random beginning of what was written, and returns where they end. */
  crash(): number[] {
    const [files, random] = [this.#files, this.#random];
    for (const writer of this.#rig.writers) writer.publish();
    this.#rig.logWriter.round();
    const ends = this.#ends.map((end, shard) => [
      end, random.below(end + 1), Math.max(0, end - random.below(200)), this.places.at(-1 - random.below(4))!.ended[shard]!,
    ][random.below(4)]!);
    for (const [shard, parts] of this.#parts.entries()) {
      for (const { target, start } of parts) {
        const path = incrementPath(shard, target.generation, target.sequence);
        files.put(path, files.content(path).subarray(0, Math.max(0, ends[shard]! - start)));
      }
    }
    files.settle();
    return ends;
  }

  #batch(place: Place): void {
    const { writers } = this.#rig;
    const { id, shards } = place;
    for (const shard of shards) writers[shard]!.beginBatch(id, shards);
    place.begun = this.#ends;
    for (let count = this.#random.below(5); count > 0; count--) {
      const shard = shards[this.#random.below(shards.length)]!;
      const writer = writers[shard]!;
      const how = this.#random.below(4);
      if (how === 0) {
        this.#transaction(place, this.#someOf(shards), ++this.#id);
      } else if (how === 1) {
        writer.beginTransaction();
        for (let i = 0; i < 2; i++) this.#write(place, shard, writer);
        writer.endTransaction();
      } else {
        this.#write(place, shard, writer);
      }
    }
    for (const shard of shards) writers[shard]!.endBatch();
  }

  #transaction(place: Place, shards: readonly number[], id: number): void {
    const writes = shards.map((shard) => this.#draw(place, shard));
    writeOldTransaction(this.#rig.writers, shards, id, (writer) => { for (const write of writes) emit(write, writer); });
    for (const shard of shards) this.#rig.logs[shard]!.publish();
  }

  #write(place: Place, shard: number, effects: Effects): void {
    emit(this.#draw(place, shard), effects);
  }

  #draw(place: Place, shard: number): Write {
    const write = { shard, db: this.#random.below(2), key: keyOf(shard, this.#parts.length), text: `${place.id}.${place.writes.length} ` };
    place.writes.push(write);
    return write;
  }

  /** Returns at least two of `shards`. */
  #someOf(shards: readonly number[]): number[] {
    for (;;) {
      const some = shards.filter(() => this.#random.below(2) === 0);
      if (some.length > 1) return some;
    }
  }

  /** Does what a compaction does before its base is in force. */
  #beginIncrement(shard: number): void {
    const { generation } = this.#parts[shard]![0]!.target;
    const { increment } = addIncrement(this.#files, { root, generation, shard, appendFilename }, false);
    this.#switch(shard, { generation, sequence: increment.sequence });
  }

  #switch(shard: number, target: LogTarget): void {
    const { length } = this.#files.content(incrementPath(shard, target.generation, target.sequence));
    this.#parts[shard]!.push({ target, start: this.#ends[shard]! - length });
    this.#rig.logs[shard]!.switchFile(target.generation, target.sequence);
    this.#rig.logWriter.round();
  }
}

function emit({ db, key, text }: Write, effects: Effects): void {
  effects.command(db, 'APPEND', 2);
  effects.text(key);
  effects.text(text);
}

export function keyOf(shard: number, shardCount: number): string {
  for (let i = 0; ; i++) if (slotOf(`key-${i}`) % shardCount === shard) return `key-${i}`;
}

/** Returns the places whose replies may have left: they are in all their files, and so are all batches and transactions before them. */
export function acknowledged(places: readonly Place[], ends: readonly number[]): Place[] {
  const first = places.findIndex((place) => place.kind !== 'single' && !isWhole(place, ends));
  return places.slice(0, first < 0 ? undefined : first).filter((place) => isWhole(place, ends));
}

/** Returns the places that a start keeps of logs that end at `ends`. */
export function survivors(places: readonly Place[], ends: readonly number[]): Place[] {
  const isCut = ends.map(() => false);
  let isBroken = false;
  return places.filter((place) => {
    const seenIn = place.shards.filter((shard) => place.begun[shard]! <= ends[shard]!);
    if (place.kind === 'single') return seenIn.length > 0 && !isCut[seenIn[0]!];
    isBroken ||= seenIn.length > 0 && !isWhole(place, ends);
    if (isBroken) for (const shard of place.shards) isCut[shard] = true;
    return !isBroken && seenIn.length > 0;
  });
}

/** Returns the keys after the writes of `places`. */
export function keysAfter(before: Readonly<Record<string, string>>, places: readonly Place[]): Record<string, string> {
  const keys = { ...before };
  for (const { db, key, text } of places.flatMap(({ writes }) => writes)) keys[`${db} ${key}`] = `${keys[`${db} ${key}`] ?? ''}${text}`;
  return keys;
}

function isWhole({ shards, ended }: Place, ends: readonly number[]): boolean {
  return shards.every((shard) => ended[shard]! <= ends[shard]!);
}
