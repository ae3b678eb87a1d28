/** Waits for acknowledgements on the node's own behalf, as WAIT does for a client. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Replication } from '../../commands/call/replication.ts';

/** The time after which replicas are asked again how far they are. */
const askAgainMs = 100;

/** Resolves once `isOver` returns true. It is called after each acknowledgement, and at least every 100 ms. */
export async function awaitReplicas(
  replication: Pick<Replication, 'askForAcks' | 'onAcknowledged'>,
  isOver: () => boolean,
): Promise<void> {
  while (!isOver()) {
    replication.askForAcks();
    const { promise, resolve } = Promise.withResolvers<void>();
    const stop = replication.onAcknowledged(() => (isOver() ? resolve() : undefined));
    await Promise.race([promise, delay(askAgainMs, undefined, { ref: false })]);
    stop();
  }
}
