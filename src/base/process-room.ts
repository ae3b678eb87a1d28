/** For commands that build something large outside the keyspace before they write or reply. */

/** The executor of a client's command sets `check` while the process has a limit. */
export const processRoom: { check: (bytes: number) => void } = { check: () => undefined };

/** Throws ArenaFullError if the process has no room for `bytes`, unless the command can no longer be refused. */
export function assureProcessRoom(bytes: number): void {
  processRoom.check(bytes);
}
