/**
 * Path hashes in RDB files, in the form of Valkey 9.2: the number of paths; for each the path, the number of its fields, and these with
 * their values.
 */
import { NewField } from '../../keyspace/hashes/new-field.ts';
import { expectFormat } from '../../persistence/rdb/bad-format.ts';
import { writeText } from '../../persistence/rdb/hash-codec.ts';
import { Sha1Digest } from '../../base/sha1-digest.ts';
import type { FamilyKind } from '../../persistence/rdb/family-codec.ts';
import type { ModuleReader, ModuleWriter } from '../../persistence/rdb/module-items.ts';
import type { Hashes } from '../../keyspace/hashes/hashes.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { ListpackValue } from '../../structures/listpack-value.ts';
import { PathHashes } from './path-hashes.ts';

/** A path takes its length, the number of its fields, and two lengths for one field. */
const pathBytesLeast = 4;
const fieldBytesLeast = 2;
const read = new NewField();

export class StoredPathHashes extends PathHashes implements FamilyKind {
  readonly #hashes: Hashes;

  constructor({ arena, hashes }: Keyspace) {
    super(arena, hashes);
    this.#hashes = hashes;
  }

  write({ rdb: writer }: ModuleWriter, entry: number): void {
    const hashes = this.#hashes;
    writer.count(this.length(entry));
    const top = this.rootOf(entry);
    for (let node = this.first(top); node !== 0; node = this.next(node, top)) {
      const path = this.pathOf(node);
      writer.string(path, 0, path.length);
      writer.count(hashes.length(node));
      hashes.startWalk(node);
      while (hashes.nextField()) {
        writeText(writer, hashes.field);
        writeText(writer, hashes.value);
      }
    }
  }

  read({ rdb: reader }: ModuleReader, entry: number): void {
    this.begin(entry);
    for (let paths = reader.countOf(pathBytesLeast); paths > 0; paths--) {
      const path = reader.string();
      expectFormat(this.find(entry, path, 0, path.length) === 0, 'a path hash has no path twice');
      const count = reader.countOf(fieldBytesLeast);
      expectFormat(count > 0, 'a path has fields');
      const node = this.open(entry, path, 0, path.length);
      for (let fields = count; fields > 0; fields--) {
        const name = reader.string();
        reader.readText();
        const isNew = this.set(entry, node, read.named(name, 0, name.length).of(reader.text, reader.textAt, reader.textBytes));
        expectFormat(isNew, 'a path has no field twice');
      }
    }
  }

  digest(digest: Sha1Digest, entry: number): void {
    const hashes = this.#hashes;
    const top = this.rootOf(entry);
    for (let node = this.first(top); node !== 0; node = this.next(node, top)) {
      const path = this.pathOf(node);
      hashes.startWalk(node);
      while (hashes.nextField()) digest.xor(new Sha1Digest().mix(path).mix(textOf(hashes.field)).mix(textOf(hashes.value)).bytes);
    }
  }
}

function textOf(value: ListpackValue): Uint8Array {
  const text = new Uint8Array(value.byteLength());
  value.writeBytes(text, 0);
  return text;
}
