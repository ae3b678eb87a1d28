/**
 * How queued commands reach the shards: as arguments of EXEC, which are pairs of words as any command's, with a plan among them:
 *
 *   EXEC's name | flags (CommandFlag bits of all), mode | per command: id, argc | slot, database | its arguments ...
 *
 * What the door has executed already is among them as the reply that it gave. Nothing may be added to the words of the plan,
 * so the offsets count from where the record's bytes begin: EXEC is the first command of its run.
 */
export const PlanMode = {
  /** EXEC carries the whole transaction, which is executed at once. */
  whole: 0,
  /** EXEC executes nothing: it looks at the client's watches and begins the reply, with which the door goes on. */
  judge: 1,
  /** EXEC carries commands of a transaction whose reply has begun. With none it only ends the client's watches. */
  part: 2,
  /** EXEC executes nothing: it looks after clients that wait for keys. */
  waits: 3,
} as const;
export type PlanMode = (typeof PlanMode)[keyof typeof PlanMode];

/** Beside the CommandFlag bits of a plan: some command may take more than a few steps. */
export const hasSlowPart: number = 1 << 23;

/** The number in the place of a command's id that says that the only argument is a reply. */
export const replyId = -1;

/** The places of the plan's words among those of EXEC, which begin with its name. */
export const planWord = { flags: 2, mode: 3, firstCommand: 4 } as const;

/** The places of words within a command's part of the plan. `slot` is that of the command's first key. */
export const partWord = { id: 0, argc: 1, slot: 2, db: 3, args: 4 } as const;

/** Returns where the part behind the one at `at` begins. */
export function nextPart(words: Int32Array, at: number): number {
  return at + partWord.args + words[at + partWord.argc]! * 2;
}
