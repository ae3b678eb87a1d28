/** Names a client for logs. A link on which a member of the group forwards a client's commands has the label of that client. */
import type { Session } from './session.ts';

export interface ClientLabel {
  readonly address: string;
  readonly name: string;
  readonly user: string;
}

export function labelOf({ connection, standIn, who: { relayed, name, user } }: Session): ClientLabel {
  return { address: relayed?.address || standIn?.relayedAddress || connection.peerAddress, name, user };
}
