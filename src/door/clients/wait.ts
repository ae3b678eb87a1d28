/** The reasons why a client's next command is not taken up. */
export const Wait = {
  /** The client waits for nothing: its commands are taken up as they come. */
  nothing: 0,
  /** What the client waited for is over, and the door comes to it in this turn. */
  turn: 1,
  /** The client waits for its own earlier replies, behind which come commands of the door, protocol errors, and what its batch does not take. */
  replies: 2,
  /** The client waits for room in the lanes to shards (shards/batches.ts). */
  room: 3,
  /** The client waits until values have been read from disk (prefetch.ts). */
  disk: 4,
  /** The client's command is an entry of the door's ordered list, which executes it (deliveries.ts). */
  messages: 5,
  /** The client waits with a PUBLISH until the other doors have read their sockets (roll-call.ts). */
  doors: 6,
  /** The client waits until the main thread lets its transaction have the node to itself. */
  grant: 7,
  /** The client waits with a write until memory has been freed (memory-gate.ts). */
  memory: 8,
  /** The client waits for the answer to its own command, which may have it wait for keys. */
  answer: 9,
  /** The client waits for its turn, since its address or its user sends commands too fast (throttle.ts). */
  rate: 10,
  /** The client waits for the end of its own command, which the door or the main thread executes and which takes its time. */
  command: 11,
  /** The client waits until keys, or the writes to a slot, are unlocked. */
  locks: 12,
  /** The client waits until a slot has been handed over to another node. */
  slot: 13,
  /** The client waits for the end of CLIENT PAUSE. */
  pause: 14,
  /** The client waits for the end of another's transaction, which has the node to itself, or for the main thread's next view of the node. */
  door: 15,
  /** The client waits for keys that hold something for its command (key-waits.ts). */
  keys: 16,
  /** The client waits for another node, on which its command may block (forwarding.ts). */
  remote: 17,
  /** The client waits until its group has a primary, and this member a link to it (src/forward/group). */
  primary: 18,
} as const;
export type Wait = (typeof Wait)[keyof typeof Wait];

/**
 * Whether a client waits for what may depend on what it does itself: the end of a pause, a lock, or a command of the
 * door that takes its time. It can send on meanwhile, up to client-query-buffer-limit.
 */
export function waitsForOthers({ reason }: { readonly reason: Wait }): boolean {
  return reason >= Wait.command;
}
