/** Reads the bytes of a snapshot or of the stream in order, a few objects ahead. */
import type { Line, Point } from './line.ts';
import { partName, type Snapshot, type SnapshotHeader } from './objects.ts';
import type { Vault } from './vault.ts';

interface Wanted {
  readonly name: string;
  /** About how long its body is, and which part of that counts. */
  readonly bytes: number;
  readonly start?: number;
  readonly end?: number;
}

interface StoredObject {
  readonly header: unknown;
  readonly body: Uint8Array;
}

const aheadCountMax = 8;
const aheadBytesMax = 32 * 2 ** 20;

export async function readSnapshot(vault: Vault, { name }: Snapshot): Promise<{ readonly bytes: number; readonly pieces: AsyncIterable<Uint8Array> }> {
  const { header: { partCount, bytes } } = await vault.get<SnapshotHeader>(name);
  return { bytes, pieces: readAll(vault, Array.from({ length: partCount }, (_, index) => ({ name: partName(name, index), bytes: bytes / partCount }))) };
}

/** Rejects at once if a segment is missing. */
export async function readStream(vault: Vault, line: Line, start: Pick<Snapshot, 'term' | 'offset'>, end: Point): Promise<AsyncIterable<Uint8Array>> {
  return readAll(vault, (await line.route(start, end)).map(({ segment, from, to }) =>
    ({ name: segment.name, bytes: segment.to - segment.from, start: from - segment.from, end: to - segment.from })));
}

export async function* readAll(vault: Vault, wanted: readonly Wanted[]): AsyncGenerator<Uint8Array> {
  for await (const [{ start, end }, { body }] of readObjects(vault, wanted)) yield body.subarray(start, end);
}

/** Yields each whole object with what has asked for it. */
export async function* readObjects<Each extends Wanted>(vault: Vault, wanted: readonly Each[]): AsyncGenerator<[Each, StoredObject]> {
  const ahead: Promise<StoredObject>[] = [];
  let [asked, aheadBytes] = [0, 0];
  for (const each of wanted) {
    for (; asked < wanted.length && ahead.length < aheadCountMax && (ahead.length === 0 || aheadBytes < aheadBytesMax); aheadBytes += wanted[asked++]!.bytes) {
      const object = vault.get(wanted[asked]!.name);
      // A failure is thrown when it is that object's turn.
      object.catch(() => undefined);
      ahead.push(object);
    }
    yield [each, await ahead.shift()!];
    aheadBytes -= each.bytes;
  }
}
