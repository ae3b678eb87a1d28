/** Count-min sketches in RDB files (`CMSk-TYPE`): width, depth, total, in version 1 the size of a counter, and the counters as one string, little-endian. */
import { copyBytes } from '../../../base/copy-bytes.ts';
import { expectFormat } from '../../../persistence/rdb/bad-format.ts';
import type { FamilyKind } from '../../../persistence/rdb/family-codec.ts';
import type { ModuleReader, ModuleWriter } from '../../../persistence/rdb/module-items.ts';
import { CountMinSketches, counterSizes, Sketch, usualCounterBytes } from './count-min-sketches.ts';

export class CountMinKind extends CountMinSketches implements FamilyKind {
  version(entry: number): number {
    return this.counterBytes(entry) === usualCounterBytes ? 0 : 1;
  }

  write(writer: ModuleWriter, entry: number): void {
    writer.unsigned(this.get(entry, Sketch.width));
    writer.unsigned(this.get(entry, Sketch.depth));
    writer.unsigned64(this.total(entry));
    if (this.version(entry) === 1) writer.unsigned(this.counterBytes(entry));
    const counters = this.block(this.row(entry, 0));
    writer.blob(counters, 0, counters.length);
  }

  read(reader: ModuleReader, entry: number): void {
    const [width, depth, total] = [reader.unsigned(), reader.unsigned(), reader.unsigned64()];
    const [counterBytes, counters] = [reader.version === 0 ? usualCounterBytes : reader.unsigned(), reader.string()];
    expectFormat(counterSizes.includes(counterBytes) && counters.length > 0 && counters.length === width * depth * counterBytes, 'a count-min sketch has its counters');
    this.create(entry, width, depth, counterBytes);
    this.setTotal(entry, total);
    copyBytes(this.block(this.row(entry, 0)), 0, counters, 0, counters.length);
  }
}
