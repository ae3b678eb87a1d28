/** Error replies of a node that forwards commands to others. The rules are those of protocol/errors.ts. */

export function unreachable(address: string): string {
  return `CLUSTERDOWN The node at ${address} cannot be reached`;
}

export function linkRefused(address: string, reason: string): string {
  return `ERR The node at ${address} refuses forwarded commands: ${reason}`;
}

export function replyLost(address: string): string {
  return `TRYAGAIN The connection to the node at ${address} was lost`;
}

export function noAnswer(address: string): string {
  return `Timeout limit was reached: the node at ${address} does not answer`;
}

export function otherRights(user: string): string {
  return `NOPERM User ${user} does not exist on this node, is off, or has other rights here`;
}

export const actAsRestricted = 'NOPERM Only a user with all rights may act as another';
export const slotMoving = 'TRYAGAIN The slot is moving to another node';
export const backlog = 'TRYAGAIN Too many forwarded commands are waiting for other nodes';
export const localCommandInTransaction = 'ERR A transaction for another node cannot have commands about this node or the connection';
