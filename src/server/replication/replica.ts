/** A replica of this node: its address, how much it was sent, and how much it has said that it has. */
import type { Session } from '../../door/clients/session.ts';
import type { ReplicaFigures, Slowness } from '../../observe/replication-figures.ts';
import { AnswerTime } from '../../replication/answer-time.ts';
import type { Backlog } from '../../replication/backlog.ts';
import type { Host } from '../host.ts';

/** What is needed of the node to send to its replicas. */
export interface SendingHost extends Pick<Host, 'config' | 'clock' | 'door' | 'logger' | 'pool' | 'stats'> {}

/** Returns the position up to which a replica may be sent the stream for now, which is at most `end`. */
export type StreamGuard = (backlog: Backlog, end: number) => number;

export class Replica {
  readonly session: Session;
  port = 0;
  /** Whether it has told its port, which is 0 if it has none of the kind that its link uses. */
  hasToldPort = false;
  /** The address that it connects from, or another that it announces. */
  ip: string;
  /** What the replica understands: a data set whose end is told by a mark, and a new history id when it goes on. */
  knowsEndMark = false;
  knowsNewIds = false;
  /** Whether it would rather have its data set soon than small. */
  takesUncompressed = false;
  /** Whether it had value-compression on when it connected. */
  compressesValues = false;
  /** Whether it ends its link at a command that it cannot apply, as a Tessera does. Others get a guard. */
  checksCommands = false;
  guard: StreamGuard | undefined;
  /** Whether it is a Valkey with types of its own in data sets, which reads none of Redis's newer ones. */
  isValkey = false;
  /** The version that Valkey tells from 8.0 on, and whether it has a capability that came with Redis 8.0. */
  valkeyVersion = '';
  isRedis8 = false;
  /**
   * Whether it asked with PSYNC. It is told the id of the history then, and has to say now and then how far it is. Who sends SYNC is told
   * nothing, and says nothing.
   */
  usesPsync = false;
  /** Which node of the cluster it is; '' if it does not say. */
  nodeId = '';
  /** Its name among those who elect, and whether it may be in sync; '' if it follows asynchronously. */
  syncName = '';
  isSyncEligible = false;
  /** Whether it has asked for the primary's lineage, which its notes then have too. */
  knowsLineage = false;
  /** The id of its copy of the data; '' until it has answered a note (sync-primary.ts). */
  copyId = '';
  /** The uptime at which the last note was sent that it has answered, and whether that answer called its disk slow. */
  leasedAtMs = -Infinity;
  hasSlowDisk = false;
  readonly answerTime = new AnswerTime();
  /** For how many seconds in a row it has been slow to answer, and how slow (slow-replicas.ts). */
  slowSeconds = 0;
  slowness: Slowness | undefined;
  /** The note that it gets when it has been sent the stream up to `position`. */
  note: { readonly position: number; readonly bytes: Uint8Array } | undefined;
  /** The offset of whose commit it wants to know at once. */
  awaitedCommit = Infinity;
  /** Whether it wants the data set and nothing after it. */
  wantsDataOnly = false;
  /** Whether it wants a data set without keys, and whether that is to hold the libraries of functions. */
  wantsNoData = false;
  wantsFunctions = false;
  /** Whether its user may run ACL LIST. Only then does its data set have the users and settings. */
  mayListUsers = false;
  /** `loading`: it has been sent all data, and is to say when it is ready for what follows. */
  state: ReplicaFigures['state'] | 'new' | 'loading' = 'new';
  /** The position in the stream of the next byte to send; -1 before that is known. */
  position = -1;
  /** How many bytes of the stream the replica has executed, and how many of them are on its disk. */
  acknowledged = 0;
  synced = 0;
  acknowledgedMs: number;
  /** The number of bytes that had come from it when it was last looked at. */
  #receivedBytes = 0;
  /** Since when it has been beyond the soft output limit; 0 if it is not. */
  overSinceMs = 0;
  /** Whether it has been within that limit since it got its data set, or resumed. */
  hasCaughtUp = false;

  constructor(session: Session, nowMs: number) {
    this.session = session;
    this.acknowledgedMs = nowMs;
    this.ip = session.connection.peerAddress.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
  }

  get isOnline(): boolean {
    return this.state === 'online';
  }

  /** Notes a sign of life: while it loads the data, a replica sends empty lines. */
  listen(nowMs: number): void {
    const { receivedBytes } = this.session.connection;
    // A replica that was told the length of the data set counts as online while it loads.
    const mayBeLoading = this.state === 'loading' || (this.isOnline && this.acknowledged === 0);
    if (mayBeLoading && receivedBytes !== this.#receivedBytes) this.acknowledgedMs = nowMs;
    this.#receivedBytes = receivedBytes;
  }

  /** Whether it has said nothing since `sinceMs`, though it should have. */
  isSilentSince(sinceMs: number): boolean {
    return this.usesPsync && (this.isOnline || this.state === 'loading') && this.acknowledgedMs < sinceMs;
  }

  get name(): string {
    return `${this.ip}:${this.port}`;
  }

  figures(): ReplicaFigures {
    const { ip, port, acknowledged: offset, acknowledgedMs, slowness } = this;
    const state = this.state === 'new' ? 'wait_bgsave' : this.state === 'loading' ? 'online' : this.state;
    const owedBytes = this.session.connection.output.pendingBytes;
    // Members of a group or a synchronous cluster are Tesseras, also if they are too old to tell of compression.
    const needsPlainMemory = !this.compressesValues && this.usesPsync && !this.wantsDataOnly && this.syncName === '';
    return {
      ip,
      port,
      owedBytes,
      state,
      offset,
      acknowledgedMs,
      isBackup: this.wantsDataOnly,
      needsPlainMemory,
      slowness,
    };
  }
}
