/** The kinds of one keyspace, by type. Strings have none. A family's kind is made, and its code loaded, when it is first asked for. */
import { assert } from '../base/assert.ts';
import { loadCode } from '../families/load.ts';
import { familyTypeOf } from './family-types.ts';
import type { ValueKind } from './value-kind.ts';

interface KindMakers {
  readonly kinds: Readonly<Record<string, (keyspace: object) => ValueKind>>;
}

export class Kinds {
  readonly #keyspace: object;
  readonly #byType: (ValueKind | undefined)[] = [];

  /** `keyspace` is handed to the families' code. */
  constructor(keyspace: object) {
    this.#keyspace = keyspace;
  }

  add<Kind extends ValueKind>(type: number, kind: Kind): Kind {
    this.#byType[type] = kind;
    return kind;
  }

  of(type: number): ValueKind {
    return this.#byType[type] ?? this.#make(type);
  }

  #make(type: number): ValueKind {
    const declared = familyTypeOf(type);
    assert(declared !== undefined, 'an entry is of a type that is known');
    return this.add(type, loadCode<KindMakers>(declared.family).kinds[declared.facts.name]!(this.#keyspace));
  }
}
