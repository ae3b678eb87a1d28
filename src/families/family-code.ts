/** What a family's `code.ts` exports as `code`, and how that code finds what its `family.ts` has declared. */
import { assert } from '../base/assert.ts';
import { Setting } from '../channel/control.ts';
import type { Call } from '../commands/call/call.ts';
import type { DoorCall } from '../commands/call/door-call.ts';
import type { IndexCode } from '../commands/call/indexes.ts';
import { type KeyEvent, keyEvents } from '../effects/key-events.ts';
import { familyTypes } from '../keyspace/family-types.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { FamilyKind } from '../persistence/rdb/family-codec.ts';
import type { DefinitionCodec } from '../persistence/rdb/index-definitions.ts';
import { familyDirectives } from './list.ts';

export type Handler = (call: Call) => void;
export type Weigh = (call: Call) => number;
export type DoorHandler = (call: DoorCall) => void | Promise<void>;

export interface FamilyCode {
  /** The handlers by the names of their rows. */
  readonly handlers: Readonly<Record<string, Handler>>;
  readonly doorHandlers?: Readonly<Record<string, DoorHandler>>;
  /** The `weigh` of each row that says `isWeighed` (commands/table/command.ts). */
  readonly weights?: Readonly<Record<string, Weigh>>;
  readonly indexes?: IndexCode & DefinitionCodec;
  /** Makes the kind of each type, by the type's name. That happens once for each keyspace and thread. */
  readonly kinds: Readonly<Record<string, (keyspace: Keyspace) => FamilyKind>>;
  /**
   * Is called before RENAME moves a value from argument 1 to argument 2, and may fail the call. What it returns is called with the new entry,
   * within the command's transaction.
   */
  readonly prepareRename?: (call: Call, entry: number) => ((placed: number) => void) | undefined;
}

/** Returns the number of a type, as `findCollection`, `Keyspace.prepare` and `Keyspace.kindOfType` take it. */
export function typeNamed(name: string): number {
  const found = familyTypes.find(({ facts }) => facts.name === name);
  assert(found !== undefined, 'a type is declared by a family of the list');
  return found.type;
}

export function eventNamed(name: string): KeyEvent {
  const found = keyEvents.find((event) => event.name === name);
  assert(found !== undefined, 'an event is declared by a family of the list');
  return found;
}

/** Returns a function that reads the current value of a directive. */
export function directiveValue(name: string): (call: Call) => number {
  const index = familyDirectives.findIndex((directive) => directive.name === name);
  assert(index >= 0, 'a directive is declared by a family of the list');
  return (call) => call.control.settings[Setting.familyDirectives + index]!;
}
