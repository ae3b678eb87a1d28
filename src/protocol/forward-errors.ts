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

export function localCommandInTransaction(name: string): string {
  return `ERR A transaction for another node cannot have '${name}', which is about this node or the connection`;
}

// Members of a group.

export function primaryUnreachable(address: string): string {
  return `MASTERDOWN The primary at ${address} cannot be reached`;
}

export function redirect(address: string): string {
  return `REDIRECT ${address}`;
}

export function noSuchUser(user: string): string {
  return `NOPERM User ${user} does not exist on the primary`;
}

export function noQuorum(usableCount: number): string {
  return `NOQUORUM ${usableCount} usable Sentinels. Not enough available Sentinels to reach the specified quorum for this master. ` +
    'Not enough available Sentinels to reach the majority and authorize a failover';
}

export function noSentinelSubcommand(name: string): string {
  return `ERR unknown subcommand '${name.slice(0, 128)}'. A group answers only what clients ask a Sentinel, and is operated with GROUP.`;
}

export const notPrimary = 'ERR This node is not the primary of a group';
export const memberWithoutPrimary = 'MASTERDOWN This member has no primary. INFO group tells why';
export const memberStops = 'MASTERDOWN This member is shutting down';
export const noSuchMaster = 'ERR No such master with that name';
export const mixedSubscriptions = 'ERR A connection that listens to the channels of Sentinel cannot subscribe to others on this member';
