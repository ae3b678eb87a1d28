/**
 * Cuckoo filters in RDB files (`MBbloomCF`, versions 3 and 4) and as the header of CF.SCANDUMP, which is packed and little-endian:
 *
 *     u64 items, u64 buckets, u64 deletions, u64 layers, u16 bucket size, u16 iterations, u16 expansion
 */
import { copyBytes } from '../../../base/copy-bytes.ts';
import { expectFormat } from '../../../persistence/rdb/bad-format.ts';
import type { FamilyKind } from '../../../persistence/rdb/family-codec.ts';
import type { ModuleReader, ModuleWriter } from '../../../persistence/rdb/module-items.ts';
import { readCount } from '../filters.ts';
import { maxExpansion } from '../limits.ts';
import { CuckooFilters, type CuckooShape, layerBuckets, maxBucketSize, maxIterationsLimit, maxLayers, nextPowerOfTwo } from './cuckoo-filters.ts';

const headerBytes = 38;

export class CuckooKind extends CuckooFilters implements FamilyKind {
  write(writer: ModuleWriter, entry: number): void {
    const { layers, buckets, items, deletions, bucketSize, maxIterations, expansion } = this.shape(entry);
    for (const count of [layers, buckets, items, deletions, bucketSize, maxIterations, expansion]) writer.unsigned(count);
    for (const row of this.rows(entry)) {
      writer.unsigned(this.bucketsOf(row));
      writer.blob(this.block(row), 0, this.bucketsOf(row) * bucketSize);
    }
  }

  read(reader: ModuleReader, entry: number): void {
    const since4 = (before: number): number => (reader.version >= 4 ? reader.unsigned() : before);
    const shape = checkShape({
      layers: reader.unsigned(), buckets: reader.unsigned(), items: reader.unsigned(), deletions: since4(0), bucketSize: since4(2),
      maxIterations: since4(20), expansion: since4(1),
    });
    this.create(entry, shape);
    for (const buckets of layerBuckets(shape)) {
      expectFormat(since4(buckets) === buckets, 'a layer has the buckets that follow from the expansion');
      const slots = reader.string();
      expectFormat(slots.length === buckets * shape.bucketSize, 'a layer has the bytes of its buckets');
      copyBytes(this.block(this.addLayer(entry, buckets)), 0, slots, 0, slots.length);
    }
  }
}

export function headerOf({ items, buckets, deletions, layers, bucketSize, maxIterations, expansion }: CuckooShape): Buffer {
  const header = Buffer.alloc(headerBytes);
  let at = 0;
  for (const count of [items, buckets, deletions, layers]) at = header.writeBigUInt64LE(BigInt(count), at);
  for (const count of [bucketSize, maxIterations, expansion]) at = header.writeUInt16LE(count, at);
  return header;
}

/** Throws BadFormatError. */
export function shapeOfHeader(header: Buffer): CuckooShape {
  expectFormat(header.length === headerBytes, 'a header has its length');
  return checkShape({
    items: readCount(header, 0), buckets: readCount(header, 8), deletions: readCount(header, 16), layers: readCount(header, 24),
    bucketSize: header.readUInt16LE(32), maxIterations: header.readUInt16LE(34), expansion: header.readUInt16LE(36),
  });
}

function checkShape(shape: CuckooShape): CuckooShape {
  const { layers, buckets, bucketSize, maxIterations, expansion } = shape;
  expectFormat(layers >= 1 && layers <= (expansion === 0 ? 1 : maxLayers), 'a Cuckoo filter has a possible number of layers');
  expectFormat(buckets >= 1 && buckets === nextPowerOfTwo(buckets), 'the number of buckets is a power of two');
  expectFormat(expansion <= maxExpansion && expansion === nextPowerOfTwo(expansion), 'the expansion is a power of two');
  expectFormat(bucketSize >= 1 && bucketSize <= maxBucketSize, 'a bucket has a possible size');
  expectFormat(maxIterations >= 1 && maxIterations <= maxIterationsLimit, 'an insertion has a possible number of steps');
  return shape;
}
