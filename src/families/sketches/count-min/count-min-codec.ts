/** Count-min sketches in RDB files (`CMSk-TYPE`, version 0): width, depth, total, and the counters as one string, little-endian. */
import { copyBytes } from '../../../base/copy-bytes.ts';
import { expectFormat } from '../../../persistence/rdb/bad-format.ts';
import type { FamilyKind } from '../../../persistence/rdb/family-codec.ts';
import type { ModuleReader, ModuleWriter } from '../../../persistence/rdb/module-items.ts';
import { CountMinSketches, counterBytes, Sketch } from './count-min-sketches.ts';

export class CountMinKind extends CountMinSketches implements FamilyKind {
  write(writer: ModuleWriter, entry: number): void {
    writer.unsigned(this.get(entry, Sketch.width));
    writer.unsigned(this.get(entry, Sketch.depth));
    writer.unsigned64(this.total(entry));
    const counters = this.block(this.row(entry, 0));
    writer.blob(counters, 0, counters.length);
  }

  read(reader: ModuleReader, entry: number): void {
    const [width, depth, total, counters] = [reader.unsigned(), reader.unsigned(), reader.unsigned64(), reader.string()];
    expectFormat(counters.length > 0 && counters.length === width * depth * counterBytes, 'a count-min sketch has its counters');
    this.create(entry, width, depth);
    this.setTotal(entry, total);
    copyBytes(this.block(this.row(entry, 0)), 0, counters, 0, counters.length);
  }
}
