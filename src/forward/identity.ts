/** The step of a link's handshake that checks who has answered at the peer's address. */
import { idQuestion, withholdsId } from '../protocol/node-identity.ts';
import type { Greeting } from './link.ts';
import { contentOf, errorOf } from './replies.ts';
import type { Peer } from './router.ts';

/**
 * A cluster's node that may not tell its id is believed, and so is a busy one, which SCRIPT KILL has to reach. A
 * group's primary is asked for its run id. Its errors are left to the next command, which meets them too.
 */
export function identityGreetings({ id, runId }: Peer): Greeting[] {
  const isMeant = (reply: Buffer): boolean => {
    const error = errorOf(reply);
    if (id === undefined) return error !== undefined || reply.includes(`\nrun_id:${runId}\r`);
    return error === undefined
      ? contentOf(reply).toString('latin1') === id
      : withholdsId(error) || error.startsWith('BUSY');
  };
  if (id === undefined && runId === undefined) return [];
  return [{ words: id === undefined ? ['INFO', 'server'] : idQuestion, tolerates: /./, isMeant }];
}
