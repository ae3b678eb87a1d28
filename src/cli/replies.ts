/** Parses replies of a node: CLUSTER NODES (and nodes.conf, which has the same form), INFO, and CLUSTER GETSLOTMIGRATIONS. */
import { type Member, membersOf } from '../health/members.ts';
import type { Reply } from './connect.ts';
import { parseRange } from './slot-ranges.ts';
import type { SlotRange } from './slot-ranges.ts';

export interface NodeLine {
  readonly id: string;
  /** The node's address; empty if the node that answers does not know it. */
  readonly host: string;
  readonly port: number;
  readonly busPort: number;
  readonly flags: readonly string[];
  readonly primaryId: string | undefined;
  readonly epoch: number;
  /** Whether the node that answers has a link to it on the bus. */
  readonly isLinked: boolean;
  readonly slots: readonly SlotRange[];
  /** Slots that are being moved to or from the node. Only the line of the node that answers has them. */
  readonly open: readonly { readonly slot: number; readonly direction: 'to' | 'from'; readonly nodeId: string }[];
}

/** Reads CLUSTER NODES or nodes.conf. The witnesses that `clusterInfo` or the file names get the flag `witness`, which no line has. */
export function parseNodeLines(text: string, clusterInfo = ''): NodeLine[] {
  const witnessIds = /witnesses[: ](\S*)/.exec(clusterInfo || text)?.[1] ?? '';
  return membersOf(text).filter(({ id }) => id !== 'vars').map(nodeLineOf)
    .map((line) => (witnessIds.includes(line.id) ? { ...line, flags: [...line.flags, 'witness'] } : line));
}

/** Returns the ids of the in-sync nodes that CLUSTER INFO lists; undefined for a node without `sync-replication yes`. */
export function inSyncIdsIn(clusterInfo: string): string[] | undefined {
  return parseInfo(clusterInfo).get('cluster_in_sync')?.split(',');
}

export function isWitness({ flags }: NodeLine): boolean {
  return flags.includes('witness');
}

export function isMyself({ flags }: NodeLine): boolean {
  return flags.includes('myself');
}

function nodeLineOf({ id, ip, port, busPort, flags, primaryId, epoch, isLinked, ranges, openSlots }: Member): NodeLine {
  return {
    id, host: ip, port, busPort, flags, primaryId: primaryId || undefined, epoch: Number(epoch), isLinked,
    slots: ranges.map(([start, end]) => ({ start, end })),
    open: openSlots.map(({ slot, sourceId, targetId }) =>
      sourceId === id ? { slot, direction: 'to', nodeId: targetId } : { slot, direction: 'from', nodeId: sourceId }),
  };
}

/** Returns the fields of INFO or CLUSTER INFO by name. */
export function parseInfo(text: string): ReadonlyMap<string, string> {
  return new Map(text.split('\n').map((line) => line.trim()).filter((line) => line !== '' && !line.startsWith('#')).map((line) => {
    const colon = line.indexOf(':');
    return [line.slice(0, colon), line.slice(colon + 1)];
  }));
}

/** Reads the numbers of a field such as `keys=3,expires=0`. */
export function parseParts(text: string): Readonly<Record<string, number>> {
  return Object.fromEntries(text.split(',').map((part) => {
    const [name, value] = part.split('=');
    return [name!, Number(value)];
  }));
}

/** Reads a reply in which names and values alternate. */
export function parsePairs(reply: Reply): ReadonlyMap<string, Reply> {
  const words = reply as readonly Reply[];
  return new Map(words.flatMap((word, at) => (at % 2 === 0 ? [[String(word), words[at + 1]!] as const] : [])));
}

export interface MigrationLine {
  readonly name: string;
  readonly ranges: readonly SlotRange[];
  readonly sourceId: string;
  readonly targetId: string;
  readonly state: string;
}

/** Reads the reply to CLUSTER GETSLOTMIGRATIONS. Migrations that are over are left out. */
export function parseMigrations(reply: Reply): MigrationLine[] {
  if (!Array.isArray(reply)) return [];
  const jobs = (reply as readonly (readonly Reply[])[]).map((words) => {
    const field = (name: string): string => String(words[words.indexOf(name) + 1]);
    return {
      name: field('name'), ranges: field('slot_ranges').split(' ').map(parseRange), sourceId: field('source_node'), targetId: field('target_node'),
      state: field('state'),
    };
  });
  return jobs.filter(({ state }) => !['success', 'failed', 'cancelled'].includes(state));
}
