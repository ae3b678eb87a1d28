/** What all commands about connections have in common. */
import type { DoorCall } from '../call/door-call.ts';
import type { DoorCommand, FlagName } from '../table/command.ts';
import { type DoorFacts, familyOf } from '../table/family.ts';

export const { containerRow, doorRow, helpRow } = familyOf('connection', ['connection']);

/** Flags of commands that are allowed at any time, even before authentication. */
export const alwaysAllowed: readonly FlagName[] = ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'allow_busy'];

/**
 * Makes the row of a command that is about clients alone. It has to be over at once, since a transaction does not wait for it; the
 * type of `execute` excludes promises.
 */
export function clientRow<Outcome extends void>(name: string, facts: DoorFacts & { readonly execute: (call: DoorCall) => Outcome }): DoorCommand {
  return doorRow(name, { ...facts, isAboutClients: true, inAnyDoor: true });
}
