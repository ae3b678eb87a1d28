/**
 * Keeps what clients have sent and may not be executed yet in their input buffers: half a command, or whole ones that have to
 * wait. What can be executed where it was read into is not copied.
 */
import { completedBytes, maxRingCommandBytes } from '../base/capacities.ts';
import type { Dispatcher } from './dispatcher.ts';
import type { DoorServices } from './door-services.ts';
import type { Session } from './clients/session.ts';
import { waitsForOthers } from './clients/wait.ts';

/** The door checks the memory of the process whenever it has read so many bytes. */
const checkedBytes = 2 ** 20;

export class Intake {
  readonly #dispatcher: Dispatcher;
  readonly #services: DoorServices;
  #uncheckedBytes = 0;

  constructor(dispatcher: Dispatcher, services: DoorServices) {
    this.#dispatcher = dispatcher;
    this.#services = services;
  }

  /** Executes what it may of the input and of `bytes[start, end)`, which follow it; keeps the rest. */
  take(session: Session, bytes: Uint8Array, start: number, end: number): void {
    const { input } = session.connection;
    let at = input.length === 0 ? start : this.#complete(session, bytes, start, end);
    if (input.length === 0) at = this.#dispatcher.dispatch(session, bytes, at, end);
    if (at < end) this.#store(session, bytes, at, end);
    if ((this.#uncheckedBytes += end - start) < checkedBytes || session.who.isInternal) return;
    this.#uncheckedBytes = 0;
    this.#services.checkMemory();
  }

  /** Executes what it may of the input. */
  goOn(session: Session): void {
    const { input } = session.connection;
    while (input.length >= (session.parser.neededBytes || 1) && this.#dispatcher.mayExecute(session)) {
      const { length } = input;
      input.consume(this.#dispatcher.dispatch(session, input.bytes, input.start, input.end));
      if (input.length === length) return;
    }
  }

  /**
   * Adds to the input only as much as completes its command, so that the commands behind it are executed where they lie.
   * Returns where the bytes begin that were not needed.
   */
  #complete(session: Session, bytes: Uint8Array, start: number, end: number): number {
    const { input } = session.connection;
    let at = start;
    while (at < end && input.length > 0 && this.#dispatcher.mayExecute(session)) {
      const added = Math.min(end - at, Math.max(session.parser.neededBytes - input.length, completedBytes));
      this.#store(session, bytes, at, at + added);
      at += added;
      this.goOn(session);
      if (input.length <= added) {
        at -= input.length;
        input.clear();
      }
    }
    return at;
  }

  #store(session: Session, bytes: Uint8Array, start: number, end: number): void {
    const { input } = session.connection;
    if (session.closing) return;
    input.append(bytes, start, end, session.parser.neededBytes, maxRingCommandBytes);
    if (this.#isOverLimit(session)) this.#services.onQueryBufferLimit(session);
  }

  /**
   * The limit is for an unfinished command, and for a client that waits for others. One that only waits for the server
   * is not read meanwhile (turn.ts), but what was on its way may be more than the limit.
   */
  #isOverLimit({ who, wait, parser, connection }: Session): boolean {
    const limitBytes = this.#services.queryBufferLimitBytes();
    if (who.isInternal || connection.input.length <= limitBytes) return false;
    return parser.openBytes > limitBytes || waitsForOthers(wait);
  }
}
