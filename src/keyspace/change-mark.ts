/** What the command in hand has done to keys. */
import type { Arena } from '../memory/arena.ts';

export { endAllowance } from '../memory/growth.ts';

/**
 * Tells whether the command in hand may have changed a key. As long as it has not, its keys are still whole if it meets a defect.
 * Everything that changes keys sets the mark before it begins, also where nothing comes of it. A thread executes one command at a
 * time, so there is one mark a thread.
 */
export const changeMark = { isSet: false };

/** Sets the mark, and opens a collection (accounts.ts). This is for types whose commands may change several keys. */
export function beginChange(arena: Arena, entry: number): void {
  changeMark.isSet = true;
  arena.open(entry);
}

/** Tells what was in the place of the value that a thread has stored last. */
export const Replaced = { nothing: 0, sameType: 1, otherType: 2 } as const;
export const replacement = { replaced: Replaced.nothing as number };
