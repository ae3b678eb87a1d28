/**
 * One word that says which checks a client's commands need. A clear bit only lets the door skip a check whose answer
 * is known. Outside of a read from a socket all bits are set.
 *
 * The door's bits serve all reads that one system call has brought. Those requests were sent before the bits were
 * computed, so none has to see a later change by another thread. This thread's own state cannot change meanwhile: the
 * bits are dropped as soon as it does anything but execute commands on keys.
 */
import { assert, assertsAll } from '../base/assert.ts';
import type { Request } from '../protocol/request.ts';
import { factsOf } from './asked-facts.ts';
import type { Session } from './clients/session.ts';
import type { CommonParts } from './common-parts.ts';
import type { Judge } from './judge/judge.ts';
import { Outcome } from './judge/outcome.ts';
import type { Monitors } from './monitors.ts';
import type { Throttle } from './throttle.ts';

export const Check = {
  /** The client is not plain (`Session.plainContext`). */
  client: 1,
  /** Pauses, locked keys, the role, forwarding, busy scripts, monitors, the audit log, rate limits or cold values. */
  door: 2,
  memoryLimit: 4,
  outputLimit: 8,
  all: 15,
} as const;

export interface NumberedReads {
  /** It is one above that of the read before, if one system call has brought both and nothing has come between. */
  readonly readNumber: number;
  uptimeMs(): number;
}

export interface ChecksParts extends Pick<CommonParts, 'clock' | 'control' | 'links' | 'services'> {
  readonly judge: Pick<Judge, 'hasGuards'>;
  readonly monitors: Pick<Monitors, 'areSome'>;
  readonly throttle: Pick<Throttle, 'isOn'>;
  readonly wire: NumberedReads | undefined;
}

const noRead = -2;

export class Checks {
  word: number = Check.all;
  /** The time at which the door's bits were computed, and the uptime then. */
  arrivalMs = 0.5;
  uptimeMs = 0.5;
  readonly #parts: ChecksParts;
  readonly #wire: NumberedReads | undefined;
  #doorBits: number = Check.all;
  /** The number of the read for which the door's bits still hold. */
  #nextRead = noRead;

  constructor(parts: ChecksParts) {
    this.#parts = parts;
    this.#wire = parts.wire;
  }

  /** Whether neither the client nor the door has anything that could refuse, hold or observe a command. */
  get arePlain(): boolean {
    return (this.word & (Check.client | Check.door)) === 0;
  }

  beginRead(): void {
    const read = this.#wire?.readNumber ?? -1;
    if (read !== this.#nextRead) this.#doorBits = this.#computeDoorBits();
    this.#nextRead = read < 0 ? noRead : read + 1;
    this.word = this.#doorBits | Check.client;
  }

  beginClient(session: Session): void {
    if ((this.word & Check.door) === 0 && session.isPlain()) this.word &= ~Check.client;
  }

  endRead(): void {
    if (assertsAll && (this.word & Check.door) === 0) assert(!this.#hasOwnChecks(), 'a skipped check is not needed');
    this.word = Check.all;
  }

  /** Has to be called before a command that may change its client. */
  dropClient(session: Session): void {
    session.plainContext = -1;
    this.word |= Check.client;
  }

  /** Has to be called before anything that may change the door, or serve another client. */
  dropAll(): void {
    this.word = Check.all;
    this.#nextRead = noRead;
  }

  #computeDoorBits(): number {
    const { clock, control, links, services, monitors } = this.#parts;
    this.uptimeMs = this.#wire === undefined ? clock.uptimeMs() : this.#wire.uptimeMs();
    // This comes first, since it may find that the node has been stopped for long.
    this.arrivalMs = services.noteArrival(this.uptimeMs);
    const { hardBytes, softBytes } = services.node.config.values['client-output-buffer-limit'].normal;
    const hasChecks = this.#hasOwnChecks() || monitors.areSome || control.scripts.hasHeldUp || links.hasColdValues;
    return (
      (hasChecks ? Check.door : 0) |
      (control.memory.isLimited ? Check.memoryLimit : 0) |
      (hardBytes > 0 || softBytes > 0 ? Check.outputLimit : 0)
    );
  }

  /** Only this thread changes these. */
  #hasOwnChecks(): boolean {
    const { judge, throttle, services } = this.#parts;
    return judge.hasGuards || throttle.isOn || services.audit !== undefined;
  }
}

/** Whether a command changes nothing but keys and its own client. */
export function leavesDoorAlone({ listens, transaction }: Session, { id }: Request, outcome: Outcome): boolean {
  if (listens) return false;
  if (outcome === Outcome.door) return (factsOf[id]!.needsOnlySession ?? factsOf[id]!.changesNothing) === true;
  return outcome === Outcome.queue || (outcome === Outcome.transaction && !transaction!.needsDoor);
}
