/**
 * Bloom filters in RDB files (`MBbloom--`, versions 0 to 4) and as the header of BF.SCANDUMP, which is packed and little-endian:
 *
 *     filter   u64 items, u32 layers, u32 options, u32 expansion
 *     layer    u64 bytes, u64 bits, u64 items, f64 error rate, f64 bits per item, u32 hashes, u64 capacity, u8 log2 of the bits
 */
import { copyBytes } from '../../../base/copy-bytes.ts';
import { expectFormat } from '../../../persistence/rdb/bad-format.ts';
import type { FamilyKind } from '../../../persistence/rdb/family-codec.ts';
import type { ModuleReader, ModuleWriter } from '../../../persistence/rdb/module-items.ts';
import { readCount } from '../filters.ts';
import { BloomFilters, type BloomShape, type LayerShape, maxHalvings, Option } from './bloom-filters.ts';

const [filterBytes, layerBytes] = [20, 53];

export class BloomKind extends BloomFilters implements FamilyKind {
  write(writer: ModuleWriter, entry: number): void {
    const { items, options, expansion, layers } = this.shape(entry);
    for (const count of [items, layers.length, options, expansion]) writer.unsigned(count);
    layers.forEach((layer, i) => {
      writer.unsigned(layer.capacity);
      writer.double(layer.errorRate);
      writer.unsigned(layer.hashes);
      writer.double(layer.bitsPerItem);
      writer.unsigned(layer.bits);
      writer.unsigned(layer.log2Bits);
      writer.blob(this.block(this.row(entry, i)), 0, layer.bytes);
      writer.unsigned(layer.items);
    });
  }

  read(reader: ModuleReader, entry: number): void {
    const [items, layerCount] = [reader.unsigned(), reader.unsigned()];
    const options = reader.version >= 2 ? reader.unsigned() : 0;
    const expansion = reader.version >= 4 ? reader.unsigned() : 2;
    checkFilter(layerCount, options, expansion);
    this.create(entry, { items, options, expansion, layers: [] });
    for (let i = 0; i < layerCount; i++) this.#readLayer(reader, entry);
    checkItems(items, this.shape(entry).layers);
  }

  #readLayer(reader: ModuleReader, entry: number): void {
    const [capacity, errorRate, hashes, bitsPerItem] = [reader.unsigned(), reader.double(), reader.unsigned(), reader.double()];
    const [bits, log2Bits] = reader.version === 0 ? [Math.floor(capacity * bitsPerItem), 0] : [reader.unsigned(), reader.unsigned()];
    const data = reader.string();
    const layer = checkLayer({ capacity, errorRate, hashes, bitsPerItem, bits, log2Bits, bytes: data.length, items: reader.unsigned() });
    copyBytes(this.block(this.addLayer(entry, layer)), 0, data, 0, data.length);
  }
}

export function headerOf({ items, options, expansion, layers }: BloomShape): Buffer {
  const header = Buffer.alloc(filterBytes + layers.length * layerBytes);
  let at = header.writeBigUInt64LE(BigInt(items));
  for (const word of [layers.length, options, expansion]) at = header.writeUInt32LE(word, at);
  for (const layer of layers) {
    for (const count of [layer.bytes, layer.bits, layer.items]) at = header.writeBigUInt64LE(BigInt(count), at);
    at = header.writeDoubleLE(layer.errorRate, at);
    at = header.writeDoubleLE(layer.bitsPerItem, at);
    at = header.writeUInt32LE(layer.hashes, at);
    at = header.writeBigUInt64LE(BigInt(layer.capacity), at);
    at = header.writeUInt8(layer.log2Bits, at);
  }
  return header;
}

/** Throws BadFormatError. */
export function shapeOfHeader(header: Buffer): BloomShape {
  expectFormat(header.length >= filterBytes, 'a header is complete');
  const [items, layerCount, options, expansion] = [readCount(header, 0), header.readUInt32LE(8), header.readUInt32LE(12), header.readUInt32LE(16)];
  checkFilter(layerCount, options, expansion);
  expectFormat(header.length === filterBytes + layerCount * layerBytes, 'a header has as many layers as announced');
  const layers = Array.from({ length: layerCount }, (_, i) => {
    const at = filterBytes + i * layerBytes;
    return checkLayer({
      bytes: readCount(header, at), bits: readCount(header, at + 8), items: readCount(header, at + 16), errorRate: header.readDoubleLE(at + 24),
      bitsPerItem: header.readDoubleLE(at + 32), hashes: header.readUInt32LE(at + 40), capacity: readCount(header, at + 44), log2Bits: header[at + 52]!,
    });
  });
  checkItems(items, layers);
  return { items, options, expansion, layers };
}

function checkFilter(layerCount: number, options: number, expansion: number): void {
  expectFormat(layerCount >= 1 && layerCount <= maxHalvings, 'a Bloom filter has a possible number of layers');
  expectFormat(options === (options & (Option.notRounded | Option.hash64 | Option.nonScaling)), 'the options of a Bloom filter are known');
  expectFormat(expansion < 2 ** 32, 'the expansion of a Bloom filter has 32 bits');
}

function checkLayer(layer: LayerShape): LayerShape {
  const { capacity, errorRate, hashes, bits, log2Bits, bytes } = layer;
  expectFormat(capacity >= 1 && errorRate > 0 && errorRate < 1, 'a layer has a capacity and an error rate');
  expectFormat(hashes >= 1 && hashes <= maxHalvings, 'a layer has a possible number of hashes');
  expectFormat((bits >= 1 || log2Bits >= 1) && Math.max(bits, 2 ** log2Bits) <= bytes * 8, 'the bits of a layer are within its bytes');
  return layer;
}

function checkItems(items: number, layers: readonly LayerShape[]): void {
  const inLayers = layers.reduce((sum, layer) => sum + layer.items, 0);
  expectFormat(items === Math.min(inLayers, Number.MAX_SAFE_INTEGER), 'a Bloom filter has the items of its layers');
}
