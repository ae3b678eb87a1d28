/** What all commands about connections have in common. */
import type { AnyDoorCall } from '../call/door-call.ts';
import type { DoorCommand, FlagName } from '../table/command.ts';
import { type AnyDoorFacts, familyOf } from '../table/family.ts';

export const { anyDoorRow, containerRow, doorRow, helpRow } = familyOf('connection', ['connection']);

/** Flags of commands that are allowed at any time, even before authentication. */
export const alwaysAllowed: readonly FlagName[] = ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'allow_busy'];

/**
 * Makes the row of a command that is about clients alone. It has to be over at once, since a transaction does not wait for it; the
 * type of `execute` excludes promises.
 */
export function clientRow<Outcome extends void>(
  name: string, facts: AnyDoorFacts & { readonly execute: (call: AnyDoorCall) => Outcome },
): DoorCommand {
  return anyDoorRow(name, { ...facts, isAboutClients: true });
}
