/**
 * What nodes tell each other over the cluster bus, as values. Only packet-reader.ts and packet-writer.ts know the bytes.
 *
 * Every packet but a light one carries the whole header: who sends it, which slots the sender claims under which epoch, and how
 * it is reached. Ids are 40 lower-case hex digits; '' where the packet has none.
 */

/** The names of the message kinds as CLUSTER INFO shows them. The index is the number on the wire. */
export const messageKinds = [
  'ping', 'pong', 'meet', 'fail', 'publish', 'auth-req', 'auth-ack', 'update', 'mfstart', 'module', 'publishshard',
] as const;

export type MessageKind = (typeof messageKinds)[number];

/** The kinds that may come with the light header. */
export const LIGHT_HEADER_KINDS = ['publish', 'publishshard'] as const satisfies readonly MessageKind[];

/** The bits of `messageFlags`, beside WITNESS_FLAGS. Those from 16 on are Tessera's own, in a byte that Redis and Valkey do not read. */
export const MessageFlag = {
  /** The sender has paused its clients for a manual failover. */
  paused: 1,
  /** The receiver is to vote even though the primary is up. In a pong: the sender is about to ask for that. */
  forceAck: 2,
  /** The sender understands extensions. Those of this packet follow the gossip. */
  extensions: 4,
  /** In the answer to a ping of a witness: the sender knows what a witness is. */
  knowsWitnesses: 1 << 18,
  /** In the same answer: the sender knows this witness, and no other. */
  acceptsWitness: 1 << 19,
  /** The sender runs with `sync-replication yes`. */
  syncReplication: 1 << 20,
  /** It does, and is moving some of the slots that it claims key by key. */
  movesKeys: 1 << 21,
  /** The sender misses the pongs of those nodes in its gossip that have the time of a ping (core/alarm.ts). */
  alarm: 1 << 22,
  /** In the answer to a ping: as a candidate, the sender waits for its turn (core/turns.ts). */
  takesTurns: 1 << 23,
} as const;

/** A bit of the node flags in a header: the sender can read publish packets with the light header. */
export const LIGHT_HEADER_FLAG = 1 << 11;

export interface MessageHeader {
  readonly sender: string;
  readonly currentEpoch: bigint;
  /** The config epoch of the sender, or of its primary if it is a replica. */
  readonly configEpoch: bigint;
  readonly replicationOffset: bigint;
  /** The slots of the sender or of its primary. A slot is bit `slot & 7` of byte `slot >> 3`. */
  readonly slots: Uint8Array;
  /** The primary of the sender; '' if the sender is a primary itself. */
  readonly primaryId: string;
  /** The sender's ip; '' if the receiver is to take it from the connection. */
  readonly announcedIp: string;
  /** The client port of the kind that the bus uses, TCP or TLS. */
  readonly port: number;
  /** The client port of the other kind; 0 if there is none. */
  readonly otherPort: number;
  readonly busPort: number;
  /** Bits of NodeFlag. */
  readonly flags: number;
  readonly clusterIsUp: boolean;
  readonly messageFlags: number;
}

/** What the sender knows about another node. Times are seconds since 1970. */
export interface GossipEntry {
  readonly nodeId: string;
  readonly pingSentSeconds: number;
  readonly pongReceivedSeconds: number;
  readonly ip: string;
  readonly port: number;
  readonly otherPort: number;
  readonly busPort: number;
  readonly flags: number;
}

export interface ForgottenNode {
  readonly nodeId: string;
  readonly ttlSeconds: bigint;
}

/** What a sender adds about itself. A field that is absent is not set at the sender. */
export interface PingExtensions {
  readonly hostname?: string;
  readonly humanName?: string;
  readonly shardId?: string;
  readonly clientIpv4?: string;
  readonly clientIpv6?: string;
  readonly clientTcpPort?: number;
  readonly clientTlsPort?: number;
  readonly forgotten?: readonly ForgottenNode[];
}

export interface PingMessage {
  readonly kind: 'ping' | 'pong' | 'meet';
  readonly header: MessageHeader;
  readonly gossip: readonly GossipEntry[];
  readonly extensions: PingExtensions;
}

export interface FailMessage {
  readonly kind: 'fail';
  readonly header: MessageHeader;
  readonly nodeId: string;
}

export interface PublishMessage {
  readonly kind: 'publish' | 'publishshard';
  /** Absent in a light packet, whose sender is known from its link. */
  readonly header?: MessageHeader;
  readonly channel: Uint8Array;
  readonly message: Uint8Array;
}

export interface BareMessage {
  readonly kind: 'auth-req' | 'auth-ack' | 'mfstart';
  readonly header: MessageHeader;
}

/** Tells the receiver the slots of a node of which it has an old notion. */
export interface UpdateMessage {
  readonly kind: 'update';
  readonly header: MessageHeader;
  readonly nodeId: string;
  readonly configEpoch: bigint;
  readonly slots: Uint8Array;
}

export interface ModuleMessage {
  readonly kind: 'module';
  readonly header: MessageHeader;
  readonly moduleId: bigint;
  readonly moduleType: number;
  readonly payload: Uint8Array;
}

export type BusMessage = PingMessage | FailMessage | PublishMessage | BareMessage | UpdateMessage | ModuleMessage;
