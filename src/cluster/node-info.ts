/**
 * What is known about one member of the cluster. It is a value: a change makes a new one.
 *
 * Flags have the same values as in the header of the bus protocol, so that gossip needs no translation. An address field that is
 * not known is '' or 0. A new node has no ip of its own: it learns it from others or from cluster-announce-ip.
 */
export const NodeFlag = {
  primary: 1,
  replica: 2,
  /** This node alone finds the member unreachable. */
  maybeFailed: 4,
  failed: 8,
  myself: 16,
  handshake: 32,
  noAddress: 64,
  noFailover: 512,
  /** The member has no slots and no data, and is there to vote. */
  witness: 1 << 16,
  /** The member counts a witness among the voters. A witness with this flag votes. */
  countsWitness: 1 << 17,
} as const;

/** The flags that only Tesseras know. A node tells its own among the message flags of its headers, and no line of a node shows them. */
export const WITNESS_FLAGS = NodeFlag.witness | NodeFlag.countsWitness;

/** What a node announces about itself. */
export interface AnnouncedAddress {
  readonly ip: string;
  /** Plain TCP port for clients; 0 when there is none. */
  readonly port: number;
  readonly tlsPort: number;
  readonly busPort: number;
  readonly hostname: string;
}

/** Where clients of a node are sent, if that is not where other nodes reach it. Fields that are '' or 0 do not differ. */
export interface ClientAddress {
  /** The addresses for clients that have connected over IPv4, and over IPv6. */
  readonly clientIpv4: string;
  readonly clientIpv6: string;
  readonly clientTcpPort: number;
  readonly clientTlsPort: number;
}

export interface NodeInfo extends AnnouncedAddress, ClientAddress {
  /** 40 lower-case hex digits. */
  readonly id: string;
  /** The 40 hex digits that a primary and its replicas share; '' if the node never told them. */
  readonly shardId: string;
  /** The name that the operator gave the node (Redis 7.2's nodename), kept as it was told. */
  readonly humanName: string;
  /** Bits of NodeFlag. */
  readonly flags: number;
  /** The id of the primary that this node replicates; '' for a primary. */
  readonly primaryId: string;
  readonly configEpoch: bigint;
  /** The time of the ping that waits for its pong, in milliseconds since 1970; 0 if none does. */
  readonly pingSentMs: number;
  readonly pongReceivedMs: number;
  readonly replicationOffset: number;
  /** Whether there is a bus link to it. */
  readonly linked: boolean;
}

/** Flag names in the order in which Redis prints them. */
const FLAG_NAMES: readonly (readonly [number, string])[] = [
  [NodeFlag.myself, 'myself'],
  [NodeFlag.primary, 'master'],
  [NodeFlag.replica, 'slave'],
  [NodeFlag.maybeFailed, 'fail?'],
  [NodeFlag.failed, 'fail'],
  [NodeFlag.handshake, 'handshake'],
  [NodeFlag.noAddress, 'noaddr'],
  [NodeFlag.noFailover, 'nofailover'],
];

const NO_FLAGS = 'noflags';

/** Returns the flags as text, such as `myself,master` or `noflags`. */
export function printFlags(flags: number): string {
  const names = FLAG_NAMES.filter(([bit]) => (flags & bit) !== 0).map(([, name]) => name);
  return names.length === 0 ? NO_FLAGS : names.join(',');
}

/** Reads the text that `printFlags` returns. Returns undefined if it has an unknown name. */
export function parseFlags(text: string): number | undefined {
  let flags = 0;
  for (const word of text.split(',')) {
    if (word === NO_FLAGS) continue;
    const known = FLAG_NAMES.find(([, name]) => name === word);
    if (known === undefined) return undefined;
    flags |= known[0];
  }
  return flags;
}

export function isNodeId(text: string): boolean {
  return /^[0-9a-f]{40}$/.test(text);
}

/** Returns the role in the flags that another node tells. There is never more than one. */
export function roleIn(flags: number): number {
  return (flags & NodeFlag.replica) === 0 ? flags & NodeFlag.primary : NodeFlag.replica;
}

export function isReplica(node: NodeInfo): boolean {
  return (node.flags & NodeFlag.replica) !== 0;
}

export function isPrimary(node: NodeInfo): boolean {
  return (node.flags & NodeFlag.primary) !== 0;
}

export function isWitness(node: NodeInfo): boolean {
  return (node.flags & NodeFlag.witness) !== 0;
}

export function hasFailed(node: NodeInfo): boolean {
  return (node.flags & NodeFlag.failed) !== 0;
}

/** Returns the ip for a client, which has connected over IPv6 or over anything else. */
export function clientIp({ ip, clientIpv4, clientIpv6 }: NodeInfo, overIpv6: boolean): string {
  return (overIpv6 ? clientIpv6 : clientIpv4) || ip;
}

/** Returns the ports for clients; 0 for a kind that the node does not have. */
export function clientPorts({ port, tlsPort, clientTcpPort, clientTlsPort }: NodeInfo): { readonly tcp: number; readonly tls: number } {
  return { tcp: clientTcpPort || port, tls: clientTlsPort || tlsPort };
}

/** Returns the port for a client that wants TLS or does not. If the node has only the other kind, that one is returned. */
export function clientPort(node: NodeInfo, overTls: boolean): number {
  const { tcp, tls } = clientPorts(node);
  return overTls ? tls || tcp : tcp || tls;
}

export function clientAddressOf({ clientIpv4, clientIpv6, clientTcpPort, clientTlsPort }: ClientAddress): ClientAddress {
  return { clientIpv4, clientIpv6, clientTcpPort, clientTlsPort };
}
