/** Tells the door and the shards what the node's place in replication lets clients do. */
import { Setting } from '../../channel/control.ts';
import type { ConfigValues } from '../../config/options.ts';
import type { ClientPause } from '../../door/client-pause.ts';
import type { Refusals } from '../../door/refusals.ts';
import * as errors from '../../protocol/replication-errors.ts';

/** What is told. */
interface Told {
  readonly config: { readonly values: ConfigValues };
  readonly door: { readonly pause: Pick<ClientPause, 'isFollowing'>; readonly refusals: Pick<Refusals, 'set'> };
  readonly setting: (setting: number, value: number) => void;
}

export interface ReplicationPlace {
  readonly isReplica: boolean;
  /** Whether the node follows a primary, or is changing its place. */
  readonly isFollowing: boolean;
  /** Whether the link to the primary is down. */
  readonly isCutOff: boolean;
  /** The number of replicas that count for `min-replicas-to-write`; undefined if writes need none. */
  readonly goodCount: number | undefined;
  readonly sync: { readonly isOn: boolean; readonly refusal: string; readonly lacksReplicas: boolean };
}

export function tellDoor({ config: { values }, door, setting }: Told, place: ReplicationPlace): void {
  const { sync } = place;
  const isFollowing = place.isFollowing || sync.refusal !== '';
  const refusal = refusalOfWrites(values, { ...place, isFollowing });
  door.pause.isFollowing = isFollowing;
  setting(Setting.isReplica, Number(place.isReplica));
  setting(Setting.followsPrimary, Number(isFollowing));
  // In a cluster the door redirects writes by their keys. The setting below refuses those of scripts and without keys.
  door.refusals.set({ unwanted: refusal === errors.readOnlyReplica && values['cluster-enabled'] ? '' : sync.refusal || refusal });
  setting(Setting.clientWriteRefusal, errors.writeRefusals.indexOf(refusal));
  const stale = sync.refusal || (place.isCutOff && !values['replica-serve-stale-data'] ? errors.primaryDown : '');
  door.refusals.set({ stale });
  setting(Setting.isStale, Number(stale !== ''));
}

/** Returns the error for clients that write; '' if they may. */
function refusalOfWrites(values: ConfigValues, { isFollowing, goodCount, sync }: ReplicationPlace): string {
  if (isFollowing) return values['replica-read-only'] || sync.isOn ? errors.readOnlyReplica : '';
  if (sync.lacksReplicas) return errors.tooFewSyncReplicas;
  return goodCount !== undefined && goodCount < values['min-replicas-to-write'] ? errors.tooFewReplicas : '';
}
