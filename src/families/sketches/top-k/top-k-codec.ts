/**
 * Top-k sketches in RDB files (`TopK-TYPE`, version 0): k, width, depth, decay, the cells as one string, the heap as another, and the k
 * names, each with a zero byte behind it. An item of the heap is Redis's structure as it is in memory, little-endian:
 *
 *     u32 fingerprint, u32 length of the name, 8 bytes of a pointer, u32 count, 4 bytes of padding
 *
 * The first item's padding holds the state of the random generator. Redis neither reads nor checks it.
 */
import { copyBytes } from '../../../base/copy-bytes.ts';
import { expectFormat } from '../../../persistence/rdb/bad-format.ts';
import type { FamilyKind } from '../../../persistence/rdb/family-codec.ts';
import type { ModuleReader, ModuleWriter } from '../../../persistence/rdb/module-items.ts';
import { Row } from '../sketch-kind.ts';
import { cellBytes, Item, Sketch, TopKSketches } from './top-k-sketches.ts';

const itemBytes = 24;
const [lengthAt, countAt, paddingAt] = [4, 16, 20];
const terminator = new Uint8Array(1);

export class TopKKind extends TopKSketches implements FamilyKind {
  write(writer: ModuleWriter, entry: number): void {
    const { k, width, depth, decay } = this.shape(entry);
    for (const count of [k, width, depth]) writer.unsigned(count);
    writer.double(decay);
    writer.blob(this.block(this.row(entry, 0)), 0, width * depth * cellBytes);
    const { f64 } = this.arena;
    const rows = this.heap(entry);
    const heap = Buffer.alloc(k * itemBytes);
    rows.forEach((row, i) => {
      heap.writeInt32LE(f64[row + Item.print]!, i * itemBytes);
      heap.writeUInt32LE(f64[row + Row.bytes]!, i * itemBytes + lengthAt);
      heap.writeUInt32LE(f64[row + Item.count]!, i * itemBytes + countAt);
    });
    heap.writeInt32LE(this.get(entry, Sketch.randomState), paddingAt);
    writer.blob(heap, 0, heap.length);
    for (const row of rows) {
      const name = Buffer.concat([this.block(row), terminator]);
      writer.blob(name, 0, name.length);
    }
  }

  read(reader: ModuleReader, entry: number): void {
    const [k, width, depth, decay] = [reader.unsigned(), reader.unsigned(), reader.unsigned(), reader.double()];
    const [cells, items] = [reader.string(), reader.string()];
    expectFormat(decay > 0 && decay <= 1, 'a decay is a probability');
    expectFormat(cells.length > 0 && cells.length === width * depth * cellBytes, 'a top-k sketch has its cells');
    expectFormat(k > 0 && items.length === k * itemBytes, 'a top-k sketch has its heap');
    this.create(entry, { k, width, depth, decay });
    copyBytes(this.block(this.row(entry, 0)), 0, cells, 0, cells.length);
    const heap = Buffer.from(items.buffer, items.byteOffset, items.length);
    this.set(entry, Sketch.randomState, heap.readInt32LE(paddingAt));
    this.heap(entry).forEach((row, i) => {
      const [print, count, name] = [heap.readInt32LE(i * itemBytes), heap.readUInt32LE(i * itemBytes + countAt), reader.string()];
      expectFormat(name.at(-1) === 0, 'a name ends with a zero byte');
      // A place without an item has an empty name, and so may an item.
      if (name.length > 1 || print !== 0 || count !== 0) this.storeBlock(row, name.subarray(0, -1));
      this.arena.f64[row + Item.print] = print;
      this.arena.f64[row + Item.count] = count;
    });
  }
}
