/** The recent events of the live page, which are found by comparing the node with how it was a second before. */
import { groupStateOf } from '../../health/group-state.ts';
import { type Fields, fieldsOf } from '../../health/info-fields.ts';

export interface NodeEvent {
  /** Milliseconds since 1970. */
  readonly atMs: number;
  readonly text: string;
}

/** A member of the cluster, as far as events are concerned. */
export interface ClusterMember {
  readonly id: string;
  readonly address: string;
  readonly isReplica: boolean;
  readonly isFailing: boolean;
}

/** Something that has a state, and the sentences for its change to this state, for its appearing, and for its going. */
interface Fact {
  readonly state: string;
  readonly changed?: string | undefined;
  readonly appeared?: string;
  readonly gone?: string;
}

export const eventSections = ['persistence', 'replication', 'group', 'archive'] as const;
const eventsMax = 50;

export class Events {
  /** The newest comes first. */
  readonly recent: NodeEvent[] = [];
  #before: ReadonlyMap<string, Fact> | undefined;

  /** Takes INFO with the `eventSections`. */
  record(infoText: string, members: readonly ClusterMember[], atMs: number): void {
    const info = fieldsOf(infoText);
    const now = new Map([...ownFacts(info), ...groupFacts(info), ...members.flatMap(clusterFacts)]);
    const before = this.#before ?? now;
    this.#before = now;
    const texts = [
      ...Array.from(now, ([name, { state, changed, appeared }]) => (before.has(name) ? before.get(name)!.state !== state && changed : appeared)),
      ...Array.from(before, ([name, { gone }]) => !now.has(name) && gone),
    ];
    for (const text of texts) if (typeof text === 'string') this.recent.unshift({ atMs, text });
    this.recent.splice(eventsMax);
  }
}

function ownFacts(info: Fields): [string, Fact][] {
  const state = (name: string): string => info.get(name) ?? '';
  const hasFailed = state('rdb_last_bgsave_status') === 'err';
  const archiveFails = state('archive_error') !== '';
  const link = info.has('group_state') ? '' : state('master_link_status');
  return [
    ['snapshot', { state: state('rdb_saves'), changed: Number(state('rdb_saves')) > 0 ? 'A snapshot was saved.' : undefined }],
    ['failed snapshot', { state: String(hasFailed), changed: hasFailed ? 'A snapshot failed.' : undefined }],
    ['upload', { state: state('archive_last_snapshot_time'), changed: Number(state('archive_last_snapshot_time')) > 0 ? 'The archive has a new snapshot.' : undefined }],
    ['archive', { state: String(archiveFails), changed: archiveFails ? `The archive fails: ${state('archive_error')}` : 'The archive works again.' }],
    ['link', { state: link, changed: link === '' ? undefined : `The link to the primary is ${link}.` }],
  ];
}

function groupFacts(info: Fields): [string, Fact][] {
  const group = groupStateOf(info);
  if (group === undefined) return [];
  const { primary, epoch, members } = group;
  const elected = primary === null ? 'The group has no primary.' : `${primary} was elected primary, in epoch ${epoch}.`;
  return [
    ...members.flatMap(({ address, role, isReachable, isInSync }): [string, Fact][] => [
      [address, { state: String(isReachable), changed: `${address} ${isReachable ? 'answers again' : 'stopped answering'}.`, appeared: `${address} was added.`, gone: `${address} was removed.` }],
      [`${address} in sync`, { state: String(isInSync), changed: role === 'replica' ? `${address} is ${isInSync ? 'in sync' : 'no longer in sync'}.` : undefined }],
    ]),
    ['primary', { state: primary === null ? '' : `${primary} ${epoch}`, changed: elected }],
  ];
}

function clusterFacts({ id, address, isReplica, isFailing }: ClusterMember): [string, Fact][] {
  return [
    [id, { state: String(isFailing), changed: `${address} ${isFailing ? 'stopped answering' : 'answers again'}.`, appeared: `${address} joined.`, gone: `${address} was removed.` }],
    [`${id} role`, { state: String(isReplica), changed: `${address} became a ${isReplica ? 'replica' : 'primary'}.` }],
  ];
}
