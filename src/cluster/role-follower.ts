/**
 * Makes the link to the primary follow the node's role: it goes to the node that the state names as this replica's primary, or to
 * none.
 */
import { isReplica } from './node-info.ts';
import type { NodeInfo } from './node-info.ts';
import { noProgress } from './replication-port.ts';
import type { PrimaryPlace, ReplicationPort, ReplicationProgress } from './replication-port.ts';
import { myself } from './state.ts';
import type { ClusterState } from './state.ts';

const noLink = { isConnected: false, wasConnected: false, heardMs: 0 };

export class RoleFollower {
  readonly #port: () => ReplicationPort | undefined;
  #place: PrimaryPlace | undefined;
  #primaryId = '';

  /** `port` may return undefined at first, since the link may be made later than the first state. */
  constructor(port: () => ReplicationPort | undefined) {
    this.#port = port;
  }

  /** Returns how far the replica's data is. A link that still goes to a former primary tells nothing about the present one. */
  progress({ primaryId }: NodeInfo): ReplicationProgress {
    const progress = this.#port()?.progress() ?? noProgress;
    return primaryId === this.#primaryId ? progress : { ...progress, ...noLink };
  }

  /** Follows the role in a new state. Called with each state, once the data is loaded. */
  follow(state: ClusterState, overTls: boolean): void {
    const port = this.#port();
    const me = myself(state);
    if (port === undefined) return;
    if (!isReplica(me)) {
      if (this.#place !== undefined) port.lead();
      this.#place = undefined;
      this.#primaryId = '';
      return;
    }
    const place = placeOf(state, me.primaryId, overTls);
    if (place === undefined) return;
    this.#primaryId = me.primaryId;
    if (isSame(place, this.#place)) return;
    this.#place = place;
    port.follow(place);
  }
}

/** Returns the place of the primary, or undefined while it is not known. */
function placeOf({ nodes }: ClusterState, primaryId: string, overTls: boolean): PrimaryPlace | undefined {
  const primary = nodes.get(primaryId);
  if (primary === undefined || primary.ip === '') return undefined;
  const port = overTls ? primary.tlsPort : primary.port;
  return port === 0 ? undefined : { nodeId: primaryId, ip: primary.ip, port, overTls };
}

function isSame(one: PrimaryPlace, other: PrimaryPlace | undefined): boolean {
  if (one.nodeId !== other?.nodeId) return false;
  return one.ip === other.ip && one.port === other.port && one.overTls === other.overTls;
}
