/** Reads the text of CLUSTER NODES leniently. A node's own state comes from the strict cluster/nodes-conf.ts. */

export interface Member {
  readonly id: string;
  /** Empty if the node that answers does not know it. */
  readonly ip: string;
  readonly port: number;
  readonly busPort: number;
  /** In decimal, since it has 64 bits. */
  readonly epoch: string;
  /** Empty if the member announces none. */
  readonly hostname: string;
  /** What people call it: `host:port`. */
  readonly address: string;
  readonly flags: readonly string[];
  /** Empty for a primary. */
  readonly primaryId: string;
  /** Whether the node that answers has a link to it on the bus. */
  readonly isLinked: boolean;
  readonly ranges: readonly (readonly [first: number, last: number])[];
  readonly slotCount: number;
  /** The slots that move key by key. Only the node that answers shows its own. */
  readonly openSlots: readonly { readonly slot: number; readonly sourceId: string; readonly targetId: string }[];
}

export function membersOf(text: string): Member[] {
  return text.split('\n').map((line) => line.trim()).filter((line) => line !== '').map(memberOf);
}

function memberOf(line: string): Member {
  const [id = '', endpoint = '', flags = '', primaryId = '', , , epoch = '0', link, ...slots] = line.split(' ');
  const [, ip = '', port = '0', busPort = '0', hostname = ''] =
    /^([^@,]*):(\d+)(?:@(\d+))?(?:,([^,]*))?/.exec(endpoint) ?? [];
  const ranges = slots.filter((word) => !word.startsWith('[')).map((word) => {
    const [first = 0, last = first] = word.split('-').map(Number);
    return [first, last] as const;
  });
  const openSlots = slots.flatMap((word) => {
    const [, slot, arrow, other = ''] = /^\[(\d+)-([<>])-(\w+)\]$/.exec(word) ?? [];
    return slot === undefined ? [] : [{ slot: Number(slot), sourceId: arrow === '>' ? id : other, targetId: arrow === '>' ? other : id }];
  });
  return {
    id, ip, port: Number(port), hostname, address: `${hostname || (ip.includes(':') ? `[${ip}]` : ip)}:${port}`,
    busPort: Number(busPort), epoch,
    flags: flags.split(','), primaryId: primaryId === '-' ? '' : primaryId, isLinked: link === 'connected',
    ranges, slotCount: ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0), openSlots,
  };
}
