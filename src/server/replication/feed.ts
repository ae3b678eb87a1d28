/**
 * Sends the stream to the replicas of this node. The stream comes from its own shards, or from the primary that it follows
 * itself. The newest bytes are kept for replicas that come back, and with them whatever a slow replica has yet to get, up to its
 * output limits.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { assert } from '../../base/assert.ts';
import { feedPieceBytes, feedWaitingBytesMax } from '../../base/capacities.ts';
import { processLimitBytes, processRoomBytes } from '../../base/host-limits.ts';
import { Pressure } from '../../channel/process-memory.ts';
import { Counter } from '../../channel/shard-stats.ts';
import type { Client } from '../../commands/call/client.ts';
import { options } from '../../config/options.ts';
import type { ReplicaFigures } from '../../observe/replication-figures.ts';
import { encodeRequest } from '../../protocol/encode-request.ts';
import { Backlog } from '../../replication/backlog.ts';
import type { History } from '../../replication/history.ts';
import { canKeep, owedBytesMax } from '../../replication/sync-memory.ts';
import { Replica, type SendingHost } from './replica.ts';
import type { StreamReader } from './stream-source.ts';

/** The time after which the feed tries again while a replica does not keep up. */
const slowLookMs = 2;

/** Timers are not exact: a ping that is due a moment after this second's look is sent now. */
const pingToleranceMs = 500;

/** The limit of the process is checked after so many bytes of the stream. */
const checkedBytes = 2 ** 20;

const ping = encodeRequest('PING');
/** A sign of life for replicas that wait for a data set, which they do not take for an answer. */
const emptyLine = Buffer.from('\n');

export class Feed {
  readonly history: History;
  readonly #host: SendingHost;
  /** The newest part of the stream; undefined while nobody needs it. */
  backlog: Backlog | undefined;
  /** The size of the backlog unless repl-backlog-size is given; undefined where the directive's default holds. */
  usualBacklogBytes: number | undefined;
  readonly #replicas = new Map<Client, Replica>();
  readonly #readers = new Set<StreamReader>();
  /** Whether the stream is kept only for readers, and no replica has ever had it. */
  isForReadersAlone = false;
  #looksAgain = false;
  #pingedMs = 0;
  /** The offset at which the limit of the process was last checked. */
  #checkedOffset = 0;
  /** Whether nothing is added to the stream any more but changes. */
  isQuiet = false;
  /** Where the last question in the stream begins and ends. */
  #question = { start: -1, end: -1 };
  /** When the last replica or reader has gone, or the stream was begun. */
  #lonelySinceMs = 0;
  /** Called when a replica has gone. */
  onRemoved: (replica: Replica) => void = () => {};
  /** Whether replies wait for a replica. No output limit closes it then (write-brake.ts). */
  isAwaited: (replica: Replica) => boolean = () => false;

  constructor(host: SendingHost, history: History) {
    this.#host = host;
    this.history = history;
  }

  get backlogBytes(): number {
    const { config } = this.#host;
    const isSized = this.usualBacklogBytes === undefined || config.isGiven('repl-backlog-size');
    return isSized ? config.values['repl-backlog-size'] : this.usualBacklogBytes!;
  }

  /** Begins to keep the stream. */
  begin(): void {
    this.backlog ??= new Backlog(this.history.offset);
    this.#checkedOffset = this.history.offset;
    this.#lonelySinceMs = this.#host.clock.now();
  }

  /** Forgets the stream. Replicas then have to connect again. */
  end(): void {
    this.disconnectAll();
    this.backlog = undefined;
    for (const reader of this.#readers) reader.onEnd();
    this.#readers.clear();
    this.isForReadersAlone = false;
  }

  append(source: Uint8Array, offset: number, length: number): void {
    this.backlog?.append(source, offset, length);
    this.history.offset += length;
  }

  replicaOf(client: Client): Replica | undefined {
    return this.#replicas.get(client);
  }

  add(replica: Replica): void {
    this.isForReadersAlone = false;
    this.#replicas.set(replica.session, replica);
    replica.session.who.isReplica = true;
  }

  remove(client: Client): void {
    const replica = this.#replicas.get(client);
    if (replica === undefined) return;
    this.#replicas.delete(client);
    this.#lonelySinceMs = this.#host.clock.now();
    this.onRemoved(replica);
  }

  addReader(reader: StreamReader): void {
    if (this.backlog === undefined) this.isForReadersAlone = true;
    this.#readers.add(reader);
  }

  removeReader(reader: StreamReader): void {
    if (this.#readers.delete(reader)) this.#lonelySinceMs = this.#host.clock.now();
  }

  /** Closes all replicas and forgets them at once. Their sockets tell of the end later, when the stream may be gone or another one. */
  disconnectAll(): void {
    for (const { session } of this.#replicas.values()) {
      this.remove(session);
      this.#host.door.closeNow(session);
    }
  }

  get count(): number {
    return this.#replicas.size;
  }

  get replicas(): Iterable<Replica> {
    return this.#replicas.values();
  }

  figures(): ReplicaFigures[] {
    return Array.from(this.#replicas.values(), (replica) => replica.figures());
  }

  /** Gives replicas and readers what is new, and releases what nobody needs any more. */
  pump(): void {
    const { backlog } = this;
    if (backlog === undefined) return;
    assert(backlog.end === this.history.offset, 'the backlog ends at the replication offset');
    if (backlog.end - this.#checkedOffset >= checkedBytes) this.#spareProcess(backlog);
    let needed = backlog.end - this.backlogBytes;
    let isBehind = false;
    for (const replica of this.#replicas.values()) {
      if (replica.position < 0) continue;
      if (replica.isOnline) isBehind = !this.#send(replica, backlog) || isBehind;
      needed = Math.min(needed, replica.position);
    }
    for (const reader of this.#readers) {
      if (reader.position < 0) continue;
      reader.onProgress(backlog);
      needed = Math.min(needed, reader.position);
    }
    if (needed > backlog.start) backlog.release(needed);
    if (isBehind && !this.#looksAgain) void this.#lookAgain();
  }

  /** Returns the bytes that this node keeps for a replica. */
  owedBytes({ session, position }: Replica): number {
    return session.connection.output.pendingBytes + (position < 0 ? 0 : this.history.offset - position);
  }

  /** Whether the backlog still has everything from byte `next` on, counted from 1. */
  has(next: number): boolean {
    return this.backlog !== undefined && next - 1 >= this.backlog.start && next - 1 <= this.backlog.end;
  }

  /** Adds a question to the stream, which replicas answer at once with how far they are. */
  askForAcknowledgements(argument = '*'): void {
    if (!this.mayAdd()) return;
    const question = encodeRequest('REPLCONF', 'GETACK', argument);
    const start = this.history.offset;
    this.append(question, 0, question.length);
    this.#question = { start, end: this.history.offset };
    this.pump();
  }

  /** Whether pings and questions may go into the stream. In a manual failover a redis-server waits for exactly the offset that it was told. */
  mayAdd(): boolean {
    return !this.isQuiet && !this.#host.door.pause.has('clusterFailover');
  }

  /** The offset that replicas tell when they have everything: they answer a question before they count it. */
  get answerableOffset(): number {
    const { offset } = this.history;
    return offset === this.#question.end ? this.#question.start : offset;
  }

  /**
   * Sends pings and closes replicas that are too slow. `isLeading` tells that the stream is this node's own. Returns true once
   * the stream has been kept for nobody for long enough.
   */
  everySecond(nowMs: number, isLeading: boolean): boolean {
    const { values } = this.#host.config;
    if (this.#replicas.size === 0) {
      const ttlMs = values['repl-backlog-ttl'] * 1000;
      const isOver = this.isForReadersAlone || (ttlMs > 0 && nowMs - this.#lonelySinceMs > ttlMs);
      return isLeading && this.backlog !== undefined && this.#readers.size === 0 && isOver;
    }
    if (isLeading && this.mayAdd() && nowMs - this.#pingedMs >= this.#pingSeconds() * 1000 - pingToleranceMs) {
      this.#pingedMs = nowMs;
      this.append(ping, 0, ping.length);
    }
    for (const replica of this.#replicas.values()) this.#judge(replica, nowMs);
    this.pump();
    return false;
  }

  /** FAILOVER waits until a replica has acknowledged the end of the stream, which each ping moves. So it has only the pings that keep links alive. */
  #pingSeconds(): number {
    const { config: { values }, door } = this.#host;
    return Math.max(values['repl-ping-replica-period'], door.pause.has('failover') ? values['repl-timeout'] / 2 : 0);
  }

  /** Sends a replica what is new. Returns false if there is more than it takes at the moment. */
  #send(replica: Replica, backlog: Backlog): boolean {
    const { door } = this.#host;
    const { session } = replica;
    for (;;) {
      if (replica.note?.position === replica.position) {
        door.push(session, replica.note.bytes);
        replica.note = undefined;
      }
      if (replica.position >= backlog.end) return true;
      if (session.connection.output.pendingBytes >= feedWaitingBytesMax) return false;
      const wanted = Math.min(replica.position + feedPieceBytes, replica.note?.position ?? Infinity);
      const end = replica.guard?.(backlog, wanted) ?? wanted;
      if (end === replica.position) return true;
      const bytes = backlog.read(replica.position, end - replica.position);
      replica.position += bytes.length;
      this.#host.stats.add(Counter.replicationBytesOut, bytes.length);
      door.push(session, bytes);
    }
  }

  async #lookAgain(): Promise<void> {
    this.#looksAgain = true;
    await delay(slowLookMs, undefined, { ref: false });
    this.#looksAgain = false;
    this.pump();
  }

  /** Closes a replica that no longer says anything, or that does not keep up. */
  #judge(replica: Replica, nowMs: number): void {
    const { config: { values }, door, logger } = this.#host;
    const { session } = replica;
    replica.listen(nowMs);
    if (replica.state === 'wait_bgsave') door.push(session, emptyLine);
    if (replica.isSilentSince(nowMs - values['repl-timeout'] * 1000)) {
      logger.warning(`Disconnecting timedout replica (streaming sync): ${replica.name}`);
      door.closeNow(session);
      return;
    }
    const owedBytes = this.owedBytes(replica);
    const { hardBytes, softBytes, softSeconds } = values['client-output-buffer-limit'].replica;
    if (softBytes === 0 || owedBytes < softBytes) replica.overSinceMs = 0;
    else if (replica.overSinceMs === 0) replica.overSinceMs = nowMs;
    const isTooSlow = this.#crowdsProcess(replica, owedBytes) ||
      (hardBytes > 0 && owedBytes >= hardBytes) ||
      (replica.overSinceMs > 0 && nowMs - replica.overSinceMs > softSeconds * 1000);
    if (replica.acknowledged > 0 && this.history.offset - replica.acknowledged < softBytes) replica.hasCaughtUp = true;
    if (!isTooSlow || this.isAwaited(replica) || this.#mayOwe(replica, owedBytes)) return;
    this.#closeForLag(replica);
  }

  /** Writes that cannot be refused, as in a script that begins with a pop, can fill the process within a second. */
  #spareProcess(backlog: Backlog): void {
    const { process } = this.#host.pool.control.memory;
    this.#checkedOffset = backlog.end;
    for (const replica of this.#replicas.values()) {
      const holdsMuch = this.owedBytes(replica) > this.backlogBytes + process.clientBytesMin;
      if (holdsMuch && !this.isAwaited(replica) && process.exceeds('criticalBytes')) this.#closeForLag(replica);
    }
  }

  #closeForLag(replica: Replica): void {
    const { door, logger } = this.#host;
    const reason = `it is a replica that lacks ${this.owedBytes(replica)} bytes`;
    logger.warning(`Client ${replica.name} closed for overcoming of output buffer limits: ${reason}`);
    this.remove(replica.session);
    door.closeNow(replica.session);
  }

  /** Whether keys would be evicted or writes refused for a replica's lag, beyond its share of the process. */
  #crowdsProcess({ hasCaughtUp }: Replica, owedBytes: number): boolean {
    const { config, pool } = this.#host;
    const bytesMax = owedBytesMax(processLimitBytes(config.values['maxmemory-process']), hasCaughtUp);
    return owedBytes >= bytesMax && pool.control.memory.process.pressure !== Pressure.none;
  }

  /**
   * Whether a replica may exceed its output limits. What the backlog keeps anyway costs nothing. And the default limits
   * give way to a sync while there is memory, since the next attempt would exceed them again.
   */
  #mayOwe({ usesPsync, hasCaughtUp }: Replica, owedBytes: number): boolean {
    if (owedBytes <= this.backlogBytes) return true;
    const limits = this.#host.config.values['client-output-buffer-limit'].replica;
    const usual = options['client-output-buffer-limit'].fallback.replica;
    const isDefault = (['hardBytes', 'softBytes', 'softSeconds'] as const).every((key) => limits[key] === usual[key]);
    if (!isDefault || !usesPsync || hasCaughtUp) return false;
    const givenBytes = this.#host.config.values['maxmemory-process'];
    return canKeep(owedBytes, processRoomBytes(givenBytes), processLimitBytes(givenBytes));
  }
}
