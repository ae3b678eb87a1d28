/**
 * The subscriptions that a client has on the primary of a group. Its session keeps their names too, since they decide what the client may send
 * and which limits it has. This node's broker does not know them.
 */
import { fullNames } from '../../commands/table/table.ts';
import { SubscriptionKind, Subscriptions } from '../../messages/subscriptions.ts';
import type { Session } from '../../door/clients/session.ts';

export interface SubscriptionChange {
  readonly kind: SubscriptionKind;
  readonly isEnd: boolean;
}

/** What each command of the SUBSCRIBE family does, by its id. */
export const subscriptionChangeOf: readonly (SubscriptionChange | undefined)[] = fullNames.map((name) => {
  const [, prefix, un] = /^([ps]?)(un)?subscribe$/.exec(name) ?? [];
  if (prefix === undefined) return undefined;
  return { kind: prefix === 'p' ? SubscriptionKind.pattern : prefix === 's' ? SubscriptionKind.shardChannel : SubscriptionKind.channel, isEnd: un !== undefined };
});

/** Notes that the primary has confirmed a change for one channel or pattern. */
export function noteConfirmed(session: Session, { kind, isEnd }: SubscriptionChange, name: string): void {
  const subscriptions = session.subscriptions ?? new Subscriptions();
  if (isEnd) subscriptions.remove(kind, name);
  else subscriptions.add(kind, name);
  session.subscriptions = subscriptions.isEmpty ? undefined : subscriptions;
}
