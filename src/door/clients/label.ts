/** Names a client for logs. A link on which a member of the group forwards a client's commands has the label of that client. */
import type { Session } from './session.ts';

export interface ClientLabel {
  readonly address: string;
  readonly name: string;
  readonly user: string;
}

/** A label as a door tells it to the main thread, where it may overtake the reports of the client's earlier changes (channel/audit-queue.ts). */
export interface NewLabel extends ClientLabel {
  readonly fromChange: number;
}

export function labelOf({ connection, standIn, who: { relayed, name, user } }: Session): ClientLabel {
  return { address: relayed?.address || standIn?.relayedAddress || connection.peerAddress, name, user };
}
