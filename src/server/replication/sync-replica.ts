/** A replica's side of synchronous replication: it grants the primary its lease, and learns what is committed. sync-primary.ts has the messages. */
import type { Host } from '../host.ts';
import type { Copy } from './copy.ts';
import type { PrimaryConnection } from './primary-connection.ts';

const notePattern = /^\*6\r\n\$8\r\nREPLCONF\r\n\$6\r\nCOMMIT\r\n\$\d+\r\n(-?\d+)\r\n\$5\r\nLEASE\r\n\$\d+\r\n(\d+)\r\n\$\d+\r\n(\d+)\r\n$/;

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
  readonly copy: Copy;
  readonly #host: Pick<Host, 'clock' | 'config'>;
  readonly #hooks: ReplicaHooks;
  /** The link, from the first note on. */
  #link: PrimaryConnection | undefined;
  #isAwaiting = false;

  constructor(host: Pick<Host, 'clock' | 'config'>, copy: Copy, hooks: ReplicaHooks) {
    this.#host = host;
    this.copy = copy;
    this.#hooks = hooks;
  }

  get isLinked(): boolean {
    return this.#link !== undefined;
  }

  /** The words of the REPLCONF that only a primary in its term accepts. */
  get introduction(): string[] {
    return [...(this.#host.config.values['sync-eligible'] ? ['capa', 'sync-replica'] : []), 'sync-name', this.copy.name];
  }

  /** Takes a REPLCONF that has come in the stream at `offset`. Returns false if it is no note. */
  takeNote(bytes: Uint8Array, offset: number, link: PrimaryConnection): boolean {
    const [, commit, leaseMs, sentAt] = notePattern.exec(Buffer.from(bytes).toString('latin1')) ?? [];
    if (sentAt === undefined) return false;
    if (!this.isFollowing) return true;
    this.promisedUntilMs = Math.max(this.promisedUntilMs, this.#host.clock.uptimeMs() + Number(leaseMs));
    link.send('REPLCONF', 'LEASE', sentAt, 'COPY', this.copy.id);
    this.commitOffset = Number(commit);
    this.executedOffset = offset;
    this.#isAwaiting = false;
    if (this.#link === undefined) {
      this.#link = link;
      this.#hooks.onLink();
    }
    this.#hooks.onProgress();
    return true;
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
    this.#hooks.onLink();
  }
}
