/** What a client has selected, and how it has asked to be treated. RESET ends most of it. */
import type { Fieldsets } from '../../commands/hash/fieldsets.ts';
import type { TrackedClient, TrackingMode } from '../../messages/tracking.ts';

const ReplyMode = { on: 0, off: 1, skipNext: 2, skip: 3 } as const;

export class Modes {
  db = 0;
  resp: 2 | 3 = 2;
  noEvict = false;
  noTouch = false;
  /** Whether the client has sent READONLY in a cluster, and ASKING, which holds for the next command. */
  readonlyMode = false;
  asking = false;
  /** Whether a replica outside a cluster may answer -REDIRECT, which CLIENT CAPA redirect allows (slot-decision.ts). */
  redirects = false;
  /** `importContext` (channel/records.ts) after CLIENT IMPORT-GUARD ON, else 0. */
  importBit = 0;
  /** Whether the connection stands for a client of another member (CLIENT RELAY), to which that member applies `timeout`. */
  isRelayed = false;
  /** Whether the connection carries the commands of many clients of another node, which applies their limits. */
  isShared = false;
  /** Whether the client's door has something for it on other nodes, so that it cannot move to another door. */
  staysInDoor = false;
  tracking: TrackingMode<TrackedClient> | undefined;
  /** Whether the client has been named as the one who is told of others' keys. */
  isRedirectTarget = false;
  /** Whether the client has sent CLIENT CACHING, which holds for the next command or transaction. */
  isCachingSwitched = false;
  /** The fieldsets that HIMPORT PREPARE has left; undefined before the first. */
  fieldsets: Fieldsets | undefined;
  /** Whether the client sees what others do (MONITOR), and whether somebody sees what the client does. */
  isMonitor = false;
  isMonitored = false;
  /** Whether monitors have been shown the command in hand. If it has to wait after that, the main thread or another node may yet get it. */
  isShown = false;
  /** Whether something is to be done behind each command: CLIENT REPLY SKIP or CLIENT CACHING ends. */
  hasPassingMode = false;
  #replyMode: number = ReplyMode.on;

  /** Whether replies are not sent: after CLIENT REPLY OFF, or for the command behind CLIENT REPLY SKIP. */
  get isSilent(): boolean {
    return this.#replyMode === ReplyMode.off || this.#replyMode === ReplyMode.skip;
  }

  /** Whether the client wants to be told when what its commands read now changes. */
  get tracksReads(): boolean {
    const { tracking } = this;
    if (tracking === undefined || tracking.isBroadcast) return false;
    return tracking.option === 'none' || (tracking.option === 'optin') === this.isCachingSwitched;
  }

  /** Does what CLIENT REPLY asks for. To skip the next reply means nothing to a client that gets none. */
  setReplies(mode: 'on' | 'off' | 'skip'): void {
    if (mode !== 'skip') this.#replyMode = ReplyMode[mode];
    else if (this.#replyMode !== ReplyMode.off) this.#replyMode = ReplyMode.skipNext;
  }

  /** Ends the command in hand. Its CLIENT REPLY SKIP ends, or the one that it asked for begins. So does CLIENT CACHING, unless it is kept. */
  endCommand(keepsCaching: boolean): void {
    if (this.#replyMode === ReplyMode.skipNext) this.#replyMode = ReplyMode.skip;
    else if (this.#replyMode === ReplyMode.skip) this.#replyMode = ReplyMode.on;
    this.isShown = false;
    if (!keepsCaching) this.isCachingSwitched = false;
    this.hasPassingMode = this.#replyMode === ReplyMode.skip || this.isCachingSwitched;
  }

  /** Does what RESET asks for. What the client has told that it can do stays. */
  reset(): void {
    this.db = 0;
    this.resp = 2;
    this.noEvict = false;
    this.noTouch = false;
    this.importBit = 0;
    this.readonlyMode = false;
    this.asking = false;
    this.isCachingSwitched = false;
    this.fieldsets = undefined;
    if (this.#replyMode === ReplyMode.off) this.#replyMode = ReplyMode.on;
  }
}
