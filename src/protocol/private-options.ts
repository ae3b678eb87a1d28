/** Options that only the node's own parts send. They begin with a NUL, so that whatever a client would write gets Redis's syntax error. */

/** Has SCAN follow each key with its type. Clients ask for that with WITHTYPE, over HTTP only. */
export const scanWithType = '\0withtype';

/** Have SCAN walk the slots that are whole on this node, or one slot in any state, for a node that forwards (commands/generic/slot-scan.ts). */
export const scanWholeSlots = '\0slots';
export const scanOneSlot = '\0slot';
/** Such a walk stops within a slot only at one of so many positions. */
export const slotPositionCount = 2 ** 16;
