/** A replica's side of synchronous replication: it grants the primary its lease, and learns what is committed. sync-primary.ts has the messages. */
import { timeoutTicks } from '../../replication/in-sync.ts';
import { type Lineage, parseLineage } from '../../replication/reach.ts';
import type { Host } from '../host.ts';
import type { Copy } from './copy.ts';
import type { PrimaryConnection } from './primary-connection.ts';
import type { ReachKeeper } from './reach-keeper.ts';

type Surroundings = Pick<Host, 'clock' | 'config' | 'disk'>;

const notePattern = /^\*[67]\r\n\$8\r\nREPLCONF\r\n\$6\r\nCOMMIT\r\n\$\d+\r\n(-?\d+)\r\n\$5\r\nLEASE\r\n\$\d+\r\n(\d+)\r\n\$\d+\r\n(\d+)\r\n(?:\$\d+\r\n(.*)\r\n)?$/;

export interface ReplicaHooks {
  /** Called when more is committed than before. */
  readonly onProgress: () => void;
  /** Called when `isLinked` has changed. */
  readonly onLink: () => void;
}

export class SyncReplica {
  /** The uptime before which this node must not stand for election, unless its primary is known to have resigned. */
  promisedUntilMs = 0;
  commitOffset = -1;
  /** The offset behind the piece of the stream that is being executed, or was last. */
  executedOffset = 0;
  /** Whether notes are answered. It is cleared at the moment when the node turns away from its primary. */
  isFollowing = false;
  /** The lineage of the primary that was last asked; undefined if that has none. */
  lineage: Lineage | undefined;
  readonly copy: Copy;
  readonly reach: ReachKeeper;
  readonly #host: Surroundings;
  readonly #hooks: ReplicaHooks;
  /** The link, from the first note on. */
  #link: PrimaryConnection | undefined;
  #isAwaiting = false;
  #timer: NodeJS.Timeout | undefined;
  /** Whether bytes have been taken from the link since the last tick, and no note among them. */
  #isReceiving = false;

  constructor(host: Surroundings, copy: Copy, reach: ReachKeeper, hooks: ReplicaHooks) {
    this.#host = host;
    this.copy = copy;
    this.reach = reach;
    this.#hooks = hooks;
  }

  get isLinked(): boolean {
    return this.#link !== undefined;
  }

  /** The words of the REPLCONF that only a primary in its term accepts. */
  get introduction(): string[] {
    return [...(this.#host.config.values['sync-eligible'] ? ['capa', 'sync-replica'] : []), 'sync-name', this.copy.name];
  }

  /** Takes the primary's answer to REPLCONF SYNC-LINEAGE. Throws if it leads another group than `groupId`. */
  takeLineage(answer: string, groupId: string | undefined): void {
    const lineage = parseLineage(answer.slice(1));
    const origin = lineage?.start.origin;
    if (origin !== undefined && origin !== (groupId ?? origin)) {
      throw new Error(`it is the primary of the group ${origin}, not of ${groupId}`);
    }
    this.lineage = lineage;
  }

  /** Called when the data is the primary's. */
  takeCopy(): void {
    this.reach.follow(this.lineage);
    this.reach.leave();
  }

  /** Takes a REPLCONF that has come in the stream at `offset`. Returns false if it is no note. */
  takeNote(bytes: Uint8Array, offset: number, link: PrimaryConnection): boolean {
    const [, commit, leaseMs, sentAt, lineage = ''] = notePattern.exec(Buffer.from(bytes).toString('latin1')) ?? [];
    if (sentAt === undefined) return false;
    if (!this.isFollowing) return true;
    this.promisedUntilMs = Math.max(this.promisedUntilMs, this.#host.clock.uptimeMs() + Number(leaseMs));
    this.reach.follow(parseLineage(lineage));
    if (this.#link === undefined) this.copy.keep();
    link.send('REPLCONF', 'LEASE', sentAt, 'COPY', this.copy.id, 'DISK', this.#host.disk.isSlow ? 'slow' : 'ok');
    this.commitOffset = Number(commit);
    this.executedOffset = offset;
    this.#isAwaiting = this.#isReceiving = false;
    if (this.#link === undefined) {
      this.#link = link;
      this.#timer = setInterval(() => this.#tick(), Number(leaseMs) / timeoutTicks).unref();
      this.#hooks.onLink();
    }
    this.#hooks.onProgress();
    return true;
  }

  noteReceived(): void {
    this.#isReceiving = true;
  }

  /** Asks for a note as soon as `offset` is committed. */
  awaitCommit(offset: number): void {
    if (this.#isAwaiting) return;
    this.#isAwaiting = true;
    this.#link?.send('REPLCONF', 'AWAIT-COMMIT', String(offset));
  }

  endLink(): void {
    if (this.#link === undefined) return;
    this.#link = undefined;
    clearInterval(this.#timer);
    this.reach.leave();
    this.#hooks.onLink();
  }

  /** Tells the primary that work goes on here, which may have nothing to acknowledge for long. */
  #tick(): void {
    const { config, disk } = this.#host;
    const awaitsDisk = disk.writeWaitMs > 0 && !disk.isStalled && config.values['disk-timeout'] > 0;
    if (this.#isReceiving || awaitsDisk) this.#link!.send('REPLCONF', 'ACK', '0', 'BUSY', 'yes');
    this.#isReceiving = false;
  }
}
