/** Notes the keys that indexes cover as soon as they have changed (keyspace/changed-keys.ts). */
import type { DefinitionStore } from '../channel/definition-store.ts';
import type { ChangedKey } from '../effects/changed-key.ts';
import type { KeyEvent } from '../effects/key-events.ts';
import type { EffectReader } from '../effects/shared-effects.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';

export class ChangedKeyReader implements EffectReader {
  readonly #keyspaces: readonly Keyspace[];
  readonly #definitions: DefinitionStore;

  constructor(keyspaces: readonly Keyspace[], definitions: DefinitionStore) {
    this.#keyspaces = keyspaces;
    this.#definitions = definitions;
  }

  change(_event: KeyEvent, { db, slot, bytes, offset, length }: ChangedKey): undefined {
    if (db === 0 && this.#definitions.covers(bytes, offset, length)) this.#keyspaces[slot % this.#keyspaces.length]!.changedKeys.add(slot, bytes, offset, length);
  }

  /** The keyspace notes that by itself, since loads change databases without effects. */
  changeDatabases(): void {}
}
