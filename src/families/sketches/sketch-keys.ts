/** The keys of one type of sketch, as handlers find and create them. */
import type { Call } from '../../commands/call/call.ts';
import { findCollection, wrongTypeEntry } from '../../commands/call/collection.ts';
import { typeOf } from '../../keyspace/entry.ts';
import { typeNamed } from '../family-code.ts';
import { maxBytes } from './limits.ts';
import type { SketchKind } from './sketch-kind.ts';

interface KeyErrors {
  readonly notFound: string;
  readonly tooLarge: string;
}

export class SketchKeys<Kind extends SketchKind> {
  readonly type: number;
  readonly #errors: KeyErrors;

  constructor(typeName: string, errors: KeyErrors) {
    this.type = typeNamed(typeName);
    this.#errors = errors;
  }

  /** Returns the kind that has the value of key argument `i`. */
  kind(call: Call, i = 1): Kind {
    return call.keyspaceOf(i).kindOfType(this.type) as Kind;
  }

  /** Returns the entry of key argument `i` for reading, or 0 after an error reply. */
  read(call: Call, i = 1): number {
    return this.#required(call, findCollection(call, i, this.type));
  }

  /** Returns the entry of the first key for writing, or 0 after an error reply. */
  write(call: Call): number {
    return this.#required(call, this.findForWrite(call));
  }

  /** Returns the entry of the first key, 0 if there is none, or `wrongTypeEntry` after an error reply. */
  findForWrite(call: Call): number {
    const entry = call.findForWrite(1);
    return entry === 0 || call.hasType(call.keyspaceOf(1), entry, this.type) ? entry : wrongTypeEntry;
  }

  /** Returns an entry of the first key if it is of this type, and else 0. */
  ofType(call: Call, entry: number): number {
    return entry !== 0 && typeOf(call.keyspaceOf(1).arena, entry) === this.type ? entry : 0;
  }

  /** Whether the first key is absent. If not, the call fails with `exists` or WRONGTYPE. */
  isAbsent(call: Call, exists: string): boolean {
    const entry = this.findForWrite(call);
    if (entry !== 0 && entry !== wrongTypeEntry) call.fail(exists);
    return entry === 0;
  }

  /**
   * Stores under the first key, in place of the entry `old`, the sketch of up to `bytes` that `fill` makes. `fill` may fail the call.
   * Returns the entry, or 0 after an error reply. Throws ArenaFullError; nothing has changed then.
   */
  create(call: Call, bytes: number, fill: (kind: Kind, entry: number) => void, old = 0): number {
    if (!(bytes <= maxBytes(call))) {
      call.fail(this.#errors.tooLarge);
      return 0;
    }
    const keyspace = call.keyspaceOf(1);
    const entry = keyspace.prepare(call.bytes, call.offset(1), call.length(1), this.type, 'none');
    let isMade = false;
    try {
      fill(this.kind(call), entry);
      isMade = !call.failed;
    } finally {
      if (!isMade) keyspace.discard(entry);
    }
    if (!isMade) return 0;
    keyspace.install(call.db, call.slot, old, entry);
    call.touch(keyspace, entry);
    return entry;
  }

  #required(call: Call, entry: number): number {
    if (entry === 0) call.fail(this.#errors.notFound);
    return entry === wrongTypeEntry ? 0 : entry;
  }
}
