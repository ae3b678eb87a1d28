/**
 * Holds back the commands of clients, all or only those that may write, for as long as any reason for a pause lasts (pauses.ts). As
 * in Redis the data stands still meanwhile: nothing expires, though clients do not see what is over.
 */
import { callAt, type Clock } from '../base/clock.ts';
import { type Control, Setting } from '../channel/control.ts';
import { mayWrite } from '../commands/table/command.ts';
import type { Session } from './clients/session.ts';
import { type PauseReason, Pauses, type PauseView } from './pauses.ts';

export class ClientPause {
  readonly #pauses = new Pauses();
  readonly #clock: Clock;
  readonly #settings: Float64Array;
  readonly #onEnd: () => void;
  readonly #onBegin: () => void;
  #stopWaiting: () => void = () => {};
  /** Whether another server says what expires. The data stands still then but for what that server sends. */
  #isFollowing = false;

  /** `onEnd` lets the clients try again that were held back. */
  constructor(clock: Clock, { settings }: Pick<Control, 'settings'>, onEnd: () => void, onBegin: () => void) {
    this.#onBegin = onBegin;
    this.#clock = clock;
    this.#settings = settings;
    this.#onEnd = onEnd;
  }

  /** Holds back all commands, or those that may write, until `untilMs` since 1970 or the end of this reason. */
  begin(reason: PauseReason, untilMs: number, holdsAll: boolean): void {
    this.#pauses.begin(reason, { untilMs, holdsAll }, this.#clock.now());
    try {
      this.#follow();
    } catch (error) {
      // Nobody would end a pause that is not followed.
      this.end(reason);
      throw error;
    }
    this.#onBegin();
  }

  /** The moments until which writes wait, and all commands. */
  get ends(): Pick<Pauses, 'writesUntilMs' | 'allUntilMs'> {
    const { writesUntilMs, allUntilMs } = this.#pauses;
    return { writesUntilMs, allUntilMs };
  }

  /** Takes over another door's pauses, whatever their reasons are. */
  follow({ writesUntilMs, allUntilMs }: ClientPause['ends']): void {
    for (const [reason, untilMs, holdsAll] of [['client', allUntilMs, true], ['failover', writesUntilMs, false]] as const) {
      this.#pauses.end(reason, this.#clock.now());
      this.#pauses.begin(reason, { untilMs, holdsAll }, this.#clock.now());
    }
    this.#follow();
  }

  has(reason: PauseReason): boolean {
    return this.#pauses.has(reason, this.#clock.now());
  }

  /** Ends the pause for this reason, if there is one. Others go on. */
  end(reason: PauseReason): void {
    this.#pauses.end(reason, this.#clock.now());
    this.#follow();
    this.#onEnd();
  }

  /** Whether nothing expires here by itself. */
  set isFollowing(isFollowing: boolean) {
    this.#isFollowing = isFollowing;
    this.#tellShards();
  }

  /** Whether any command may have to wait. */
  get mayHold(): boolean {
    return this.#pauses.writesUntilMs !== 0;
  }

  /**
   * Whether a client's command with these CommandFlag bits has to wait. Clients within the process never wait, nor do replicas that
   * tell how far they are: whoever pauses clients may wait for just that.
   */
  holds({ who: { isInternal, isReplica, isMember } }: Session, flags: number): boolean {
    const { writesUntilMs, allUntilMs } = this.#pauses;
    const isWrite = (flags & mayWrite) !== 0;
    if (isInternal || ((isReplica || isMember) && !isWrite)) return false;
    const untilMs = isWrite ? writesUntilMs : allUntilMs;
    return untilMs !== 0 && this.#clock.now() < untilMs;
  }

  get holdsWrites(): boolean {
    return this.mayHold && this.#clock.now() < this.#pauses.writesUntilMs;
  }

  view(): PauseView {
    return this.#pauses.view(this.#clock.now());
  }

  #follow(): void {
    this.#tellShards();
    this.#stopWaiting();
    const nextEndMs = this.#pauses.nextEndMs;
    this.#stopWaiting = nextEndMs === Infinity ? () => {} : callAt(this.#clock, nextEndMs, () => {
      this.#pauses.update(this.#clock.now());
      this.#follow();
      this.#onEnd();
    });
  }

  #tellShards(): void {
    this.#settings[Setting.clientsPausedUntilMs] = this.#pauses.writesUntilMs;
    this.#settings[Setting.pausedUntilMs] = this.#isFollowing ? Infinity : this.#pauses.writesUntilMs;
  }
}
