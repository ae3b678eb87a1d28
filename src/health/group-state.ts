/** Reads a group, as one of its members sees it, from the fields of INFO. */
import { type Fields, rowsNamed } from './info-fields.ts';

export interface GroupState {
  readonly name: string;
  /** The address of the member that was asked. */
  readonly myself: string;
  /** `leading`, `following`, `electing` or `no-majority`. */
  readonly state: string;
  /** What clients get while there is no primary; else ''. */
  readonly error: string;
  readonly epoch: number;
  /** The primary's address; null while none serves. */
  readonly primary: string | null;
  readonly members: readonly GroupMember[];
}

export interface GroupMember {
  /** `host:port`, as the group's list has it. */
  readonly address: string;
  /** `primary`, `replica` or `witness`. */
  readonly role: string;
  /** How it is, for people. A replica with `sync-eligible no` is `asynchronous`. */
  readonly condition: 'leads' | 'in sync' | 'votes' | 'asynchronous' | 'not in sync' | 'cannot vote' | 'cannot write' | 'unreachable';
  readonly isReachable: boolean;
  /** Whether it has every acknowledged write, and so can be elected. */
  readonly isInSync: boolean;
  /** False with `sync-eligible no`, and while it stops or its disk fails. */
  readonly isEligible: boolean;
  /** False while its disk fails to take its votes, and its data. */
  readonly canVote: boolean;
  readonly canWrite: boolean;
  /** The bytes of the replication stream that it has not acknowledged; null if it does not follow the stream. */
  readonly lagBytes: number | null;
  /** How long it takes to answer the primary, and to sync a file. Each is absent unless that is slow. */
  readonly slowLinkMs?: number;
  readonly slowDiskMs?: number;
}

/** Returns undefined for a server that is in no group, or that still loads its files. */
export function groupStateOf(info: Fields): GroupState | undefined {
  if ((info.get('group_state') ?? 'loading') === 'loading') return undefined;
  const text = (name: string): string => info.get(`group_${name}`) ?? '';
  return {
    name: text('name'), myself: text('myself'), state: text('state'), error: text('error'), epoch: Number(text('epoch')), primary: text('primary') || null,
    members: rowsNamed(info, /^member\d+$/).map((row) => ({
      address: row.get('address')!, role: row.get('role')!, condition: conditionOf(row, text('primary')),
      isEligible: row.get('eligible') !== '0', canVote: row.get('can_vote') !== '0', canWrite: row.get('can_write') !== '0',
      isReachable: row.get('reachable') === '1', isInSync: row.get('in_sync') === '1', lagBytes: row.has('lag_bytes') ? Number(row.get('lag_bytes')) : null,
      ...(row.has('slow_link_ms') && { slowLinkMs: Number(row.get('slow_link_ms')) }),
      ...(row.has('slow_disk_ms') && { slowDiskMs: Number(row.get('slow_disk_ms')) }),
    })),
  };
}

function conditionOf(row: Fields, primary: string): GroupMember['condition'] {
  if (row.get('reachable') !== '1') return 'unreachable';
  if (row.get('can_write') === '0') return 'cannot write';
  if (row.get('can_vote') === '0') return 'cannot vote';
  if (row.get('role') === 'witness') return 'votes';
  if (row.get('address') === primary) return 'leads';
  // A replica that is listed, but does not follow the primary yet, may be about to give its data up for a full sync.
  if (row.get('in_sync') === '1' && (primary === '' || row.has('lag_bytes'))) return 'in sync';
  return row.get('eligible') === '0' ? 'asynchronous' : 'not in sync';
}
