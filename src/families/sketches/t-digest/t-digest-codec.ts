/**
 * t-digests in RDB files (`TDIS-TYPE`, version 0): compression, min, max, capacity, the numbers of merged and unmerged centroids and
 * of compressions, the merged and unmerged weight, then the means of the merged centroids and their weights.
 *
 * The format has no room for unmerged centroids. DUMP combines them first, as Redis does. Everywhere else they are sorted in among the
 * others, so that the digest that is loaded goes on exactly like the one that was saved. Redis reads that as a finer digest.
 */
import type { Sha1Digest } from '../../../base/sha1-digest.ts';
import { expectFormat } from '../../../persistence/rdb/bad-format.ts';
import type { FamilyKind } from '../../../persistence/rdb/family-codec.ts';
import type { ModuleReader, ModuleWriter } from '../../../persistence/rdb/module-items.ts';
import { capacityOf, Digest, TDigests } from './t-digests.ts';

export class TDigestKind extends TDigests implements FamilyKind {
  write(writer: ModuleWriter, entry: number): void {
    const { isForClient } = writer.rdb;
    const centroids = isForClient ? this.distribution(entry).centroids : this.sorted(entry);
    for (const field of [Digest.compression, Digest.min, Digest.max]) writer.double(this.get(entry, field));
    const compressions = Math.min(this.get(entry, Digest.compressions) + Number(isForClient && this.hasUnmerged(entry)), Number.MAX_SAFE_INTEGER);
    for (const count of [capacityOf(this.get(entry, Digest.compression)), centroids.length / 2, 0, compressions]) writer.unsigned(count);
    writer.double(this.get(entry, Digest.weight));
    writer.double(0);
    for (let at = 0; at < centroids.length; at += 2) writer.double(centroids[at]!);
    for (let at = 1; at < centroids.length; at += 2) writer.double(centroids[at]!);
  }

  read(reader: ModuleReader, entry: number): void {
    const [compression, min, max] = [reader.double(), reader.double(), reader.double()];
    const [capacity, count, unmergedCount, compressions] = [reader.unsigned(), reader.countOf(18), reader.unsigned(), reader.unsigned()];
    const weight = reader.double() + reader.double();
    expectFormat(Number.isInteger(compression) && compression >= 1 && capacity === capacityOf(compression), 'a capacity follows from the compression');
    expectFormat(count <= capacity, 'a t-digest is within its capacity');
    const means = Array.from({ length: count }, () => reader.double());
    const weights = Array.from({ length: count }, () => reader.double());
    // Redis 8.8 leaves a single observation unmerged, so that only `min` and `max` have it.
    if (count === 0 && unmergedCount === 1) [means[0], weights[0]] = [min, 1];
    expectFormat([min, max].every(Number.isFinite) && means.every(Number.isFinite), 'observations are finite');
    expectFormat(weights.every((each) => Number.isInteger(each) && each >= 1), 'weights are counts');
    this.create(entry, compression);
    this.reserve(entry, means.length);
    if (means.length > 0) this.#setBounds(entry, min, max);
    means.forEach((mean, i) => this.append(entry, mean, weights[i]!));
    expectFormat(Number.isSafeInteger(weight) && weight === this.get(entry, Digest.weight), 'a t-digest has the weight of its centroids');
    this.set(entry, Digest.compressions, compressions);
    this.markMerged(entry);
  }

  /** Leaves out the counts that only TDIGEST.INFO shows, which loading changes. */
  override digest(digest: Sha1Digest, entry: number): void {
    const fields = Float64Array.from([Digest.compression, Digest.min, Digest.max], (field) => this.get(entry, field));
    for (const { buffer, byteOffset, byteLength } of [fields, this.sorted(entry)]) digest.mix(new Uint8Array(buffer, byteOffset, byteLength));
  }

  #setBounds(entry: number, min: number, max: number): void {
    this.set(entry, Digest.min, min);
    this.set(entry, Digest.max, max);
  }
}
