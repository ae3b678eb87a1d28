/** Ids and states that the cluster tests share, a node without a server, and a way to call its commands. */
import { Random } from '../../../src/base/random.ts';
import { ClusterNode } from '../../../src/cluster/cluster-node.ts';
import type { ClusterHost } from '../../../src/cluster/cluster-host.ts';
import { NodeFlag } from '../../../src/cluster/node-info.ts';
import type { AnnouncedAddress, NodeInfo } from '../../../src/cluster/node-info.ts';
import type { ReplicationPort } from '../../../src/cluster/replication-port.ts';
import type { ClusterSettings } from '../../../src/cluster/settings.ts';
import { SlotOwners } from '../../../src/cluster/slot-owners.ts';
import { newClusterState, newNode } from '../../../src/cluster/state.ts';
import type { ClusterState } from '../../../src/cluster/state.ts';
import type { DoorCommand } from '../../../src/commands/table/command.ts';
import { clusterCommands } from '../../../src/commands/cluster/rows.ts';
import { DoorCall } from '../../../src/commands/call/door-call.ts';
import { BufferSink } from '../../../src/protocol/buffer-sink.ts';
import * as errors from '../../../src/protocol/errors.ts';
import { ReplyWriter } from '../../../src/protocol/reply-writer.ts';
import { Request } from '../../../src/protocol/request.ts';
import type { Session } from '../../../src/door/clients/session.ts';
import type { Node } from '../../../src/commands/call/node.ts';

/** A node or shard id made of one hex digit. */
export const idOf = (digit: string): string => digit.repeat(40);

export const me = idOf('a');
export const other = idOf('b');
export const third = idOf('c');
export const myShard = idOf('1');

export const address: AnnouncedAddress = { ip: '', port: 7001, tlsPort: 0, busPort: 17001, hostname: '' };

export const settings: ClusterSettings = {
  requireFullCoverage: true,
  allowReadsWhenDown: false,
  preferredEndpoint: 'ip',
  address,
  humanName: '',
  clientIpv4: '',
  clientIpv6: '',
  clientTcpPort: 0,
  clientTlsPort: 0,
  nodeTimeoutMs: 1000,
  pingIntervalMs: 1000,
  blacklistTtlMs: 60_000,
  gossipPercent: 10,
  allowReplicaMigration: true,
  migrationBarrier: 1,
  replicaNoFailover: false,
  replicaValidityFactor: 10,
  replicaPingMs: 10_000,
  manualFailoverMs: 5000,
  isWitness: false,
  overTls: false,
  savesBestEffort: false,
};

/** A node alone with further members: primaries unless said otherwise. */
export function stateWith(...members: (Partial<NodeInfo> & { readonly id: string })[]): ClusterState {
  const alone = newClusterState(me, myShard);
  const nodes = new Map(alone.nodes);
  for (const member of members) nodes.set(member.id, { ...newNode(member.id, '', NodeFlag.primary), ...nodes.get(member.id), ...member });
  return { ...alone, nodes };
}

export function owning(state: ClusterState, slots: Readonly<Record<number, string>>): ClusterState {
  const owners = [...state.owners];
  for (const [slot, id] of Object.entries(slots)) owners[Number(slot)] = id;
  return { ...state, owners: SlotOwners.of(owners) };
}

/** Returns `state` with every slot belonging to `id`. */
export function owningAll(state: ClusterState, id = me): ClusterState {
  return { ...state, owners: SlotOwners.of([...state.owners].map(() => id)) };
}

export function expectState(outcome: ClusterState | string): ClusterState {
  if (typeof outcome === 'string') throw new Error(`refused: ${outcome}`);
  return outcome;
}

/** The server around a node: counts what the tests put in, keeps what is saved. */
export class TestHost implements ClusterHost {
  readonly saved: string[] = [];
  readonly keysBySlot = new Map<number, number>();
  saveError: Error | undefined;
  readonly random = new Random(1);
  replication: ReplicationPort | undefined;
  nowMs = 1_700_000_000_000;
  readonly file: ClusterHost['file'] = {
    write: (text, done) => {
      if (this.saveError !== undefined) return queueMicrotask(() => done(this.saveError));
      this.saved.push(text);
      return done();
    },
    sync: (done) => done(),
  };
  #ids = 0;

  newId(): string {
    this.#ids++;
    return this.#ids.toString(16).padStart(40, '0');
  }

  now(): number {
    return this.nowMs;
  }

  uptimeMs(): number {
    return this.nowMs;
  }

  keyCount(): number {
    return [...this.keysBySlot.values()].reduce((sum, count) => sum + count, 0);
  }

  slotKeyCount(slot: number): number {
    return this.keysBySlot.get(slot) ?? 0;
  }

  async dropKeys(): Promise<void> {
    this.keysBySlot.clear();
  }
}

/** One client of a node's CLUSTER commands: looks a command up and checks its arity as the dispatcher does. */
export class ClusterClient {
  readonly node: ClusterNode | undefined;
  readonly host: TestHost;
  readonly session = { who: { isReplaying: false }, modes: { asking: false, readonlyMode: false }, connection: { kind: 'tcp', isIpv6: false } };
  readonly warnings: unknown[] = [];
  resp: 2 | 3 = 2;

  constructor(node: ClusterNode | undefined, host = new TestHost()) {
    this.node = node;
    this.host = host;
  }

  static of(state: ClusterState, changes: Partial<ClusterSettings> = {}): ClusterClient {
    const host = new TestHost();
    return new ClusterClient(new ClusterNode(host, { ...settings, ...changes }, state), host);
  }

  /** Does what `of` does, and lets the time pass for which a primary waits among others before it serves. */
  static settled(state: ClusterState, changes: Partial<ClusterSettings> = {}): ClusterClient {
    const client = ClusterClient.of(state, changes);
    client.host.nowMs += 10_000;
    client.node!.configure(client.node!.settings);
    return client;
  }

  /** The reply's bytes, one character a byte. */
  async call(...words: string[]): Promise<string> {
    const sink = new BufferSink();
    const reply = new ReplyWriter(sink);
    reply.resp = this.resp;
    const row = findRow(words);
    if (typeof row === 'string') reply.error(row);
    else await row.execute(this.#doorCall(reply, words));
    return sink.take().toString('latin1');
  }

  #doorCall(reply: ReplyWriter, words: readonly string[]): DoorCall {
    const config = { values: { 'cluster-enabled': this.node !== undefined, group: [] } };
    const logger = { warning: (_: string, details: unknown) => this.warnings.push(details) };
    const replication = { isReplica: false, slotMarks: { async announceTaking() {}, async replicated() {} } };
    const stats = { countError: () => undefined };
    const server = { cluster: this.node, config, logger, replication, stats, settleWrites, keyMigrations };
    return new DoorCall(this.session as unknown as Session, server as unknown as Node, reply, Request.of(0, words.map((word) => Buffer.from(word, 'latin1'))));
  }
}

const settleWrites = async () => () => undefined;
const keyMigrations = { beforeSetSlot() {} };

function findRow(words: readonly string[]): DoorCommand | string {
  const name = words[0]!.toLowerCase();
  const top = clusterCommands.find((row) => row.name === name);
  if (top === undefined) throw new Error(`${name} is not a cluster command`);
  const isContainer = 'subcommands' in top;
  if (isContainer && words.length === 1) return errors.wrongArity(name);
  const found = isContainer ? top.subcommands.find((row) => row.name === words[1]?.toLowerCase()) : top;
  if (found === undefined) return errors.unknownSubcommand(words[1] ?? '', name);
  const { arity } = found;
  const fits = arity < 0 ? words.length >= -arity : words.length === arity;
  if (!fits) return errors.wrongArity(isContainer ? `${name}|${found.name}` : name);
  if (found.place !== 'door') throw new Error(`${found.name} does not run on the door`);
  return found;
}
