/**
 * A connection to the server that keys are sent to. There is one exchange at a time: a request is written in pieces, and its
 * replies are taken as they come. `timeoutMs` is how long each step may take, be it a piece to write or a reply to read.
 */
import { migratedKeyPieceBytes } from '../../../base/capacities.ts';
import { callAt, type Clock } from '../../../base/clock.ts';
import { guarded } from '../../../base/guarded.ts';
import { noteShortLived } from '../../../base/young-garbage.ts';
import type { ConfigValues } from '../../../config/options.ts';
import { Link, type Waiter } from '../../../forward/link.ts';
import { valueOf } from '../../../forward/replies.ts';
import { BusLink } from '../../../socket/bus-link.ts';
import { openNodeSocket } from '../../../socket/node-connection.ts';

const portMask = 0xffff;

export interface Exchange {
  /** The replies that came. An error reply is an Error. */
  readonly replies: readonly unknown[];
  /** Whether writing or reading failed, if there are fewer replies than there should be. */
  readonly failure: '' | 'writing' | 'reading';
  readonly isTimeout: boolean;
}

export function addressOf(host: string, port: string): string {
  return `${host}:${port}`;
}

export class Target {
  /** The address as host:port. */
  readonly address: string;
  /** The database that is selected, in the words of the request; '' if that is not known. */
  db = '';
  /** The cluster's node that has been found at the other end; '' if nobody has asked. */
  nodeId = '';
  lastUsedMs = 0;
  readonly #socket: BusLink;
  readonly #link: Link;
  readonly #clock: Clock;
  /** Tells a defect of ours to whoever waits for replies. */
  #fail: (error: unknown) => void = () => this.close();

  private constructor(address: string, socket: BusLink, clock: Clock) {
    this.address = address;
    this.#socket = socket;
    this.#clock = clock;
    this.#link = Link.over(socket, address, (error) => this.#fail(error));
  }

  /**
   * Connects. Resolves with undefined if the other side cannot be reached, or not in time, and with false if it refuses the
   * connection, which Redis notices only when it writes.
   */
  static open({ values, clock }: { values: ConfigValues; clock: Clock }, host: string, port: string, timeoutMs: number): Promise<Target | false | undefined> {
    return new Promise((resolve, reject) => {
      const number = Number.parseInt(port, 10) || 0;
      if (number < 0) return resolve(undefined);
      const socket = openNodeSocket(values, host, number & portMask, guarded(reject, () => {
        stopTimer();
        resolve(new Target(addressOf(host, port), new BusLink(socket), clock));
      }));
      const fail = guarded(reject, (error?: Error): void => {
        stopTimer();
        socket.destroy();
        resolve((error as NodeJS.ErrnoException | undefined)?.code === 'ECONNREFUSED' ? false : undefined);
      });
      const stopTimer = whenLate(clock, timeoutMs, fail);
      return void socket.on('error', fail);
    });
  }

  get isOpen(): boolean {
    return this.#link.isOpen;
  }

  /** Sends a request that is answered with `replyCount` replies, at least one. It leaves piece by piece, which shows whether the other side takes any of it. */
  exchange(request: Uint8Array | Generator<Uint8Array>, replyCount: number, timeoutMs: number): Promise<Exchange> {
    return new Promise((resolve, reject) => {
      this.#fail = reject;
      const replies: unknown[] = [];
      const pieces = piecesOf(request instanceof Uint8Array ? [request] : request);
      let piece = pieces.next().value;
      let stopTimer: (() => void) | undefined;
      const end = guarded(reject, (isTimeout: boolean): void => {
        stopTimer?.();
        this.#fail = () => this.close();
        const failure = replies.length === replyCount ? '' : piece !== undefined ? 'writing' : 'reading';
        resolve({ replies: [...replies], failure, isTimeout });
      });
      const goOn = (): void => {
        stopTimer?.();
        if (replies.length === replyCount || !this.isOpen) end(false);
        else stopTimer = whenLate(this.#clock, timeoutMs, () => end(true));
      };
      const write = (): void => this.#socket.send(piece!, guarded(reject, (error?: Error | null) => {
        if (error instanceof Error) return;
        piece = pieces.next().value;
        goOn();
        if (piece !== undefined) write();
      }));
      const waiter: Waiter = {
        onReply: (_, bytes, start, stop) => {
          replies.push(valueOf(bytes.subarray(start, stop)));
          goOn();
        },
        onLoss: () => end(false),
      };
      for (let i = 0; i < replyCount; i++) this.#link.expect(waiter);
      goOn();
      write();
    });
  }

  close(): void {
    this.#link.close();
  }
}

/** Joins and cuts parts into pieces of equal size. A part need only be valid until the next one is asked for. */
function* piecesOf(parts: Iterable<Uint8Array>): Generator<Buffer, undefined> {
  let [piece, length] = [Buffer.allocUnsafe(migratedKeyPieceBytes), 0];
  for (const part of parts) {
    for (let at = 0; at < part.length;) {
      const slice = part.subarray(at, at + piece.length - length);
      piece.set(slice, length);
      at += slice.length;
      length += slice.length;
      if (length < piece.length) continue;
      yield piece;
      noteShortLived(length);
      [piece, length] = [Buffer.allocUnsafe(migratedKeyPieceBytes), 0];
    }
  }
  if (length > 0) yield piece.subarray(0, length);
}

/**
 * Calls `onLate` when the time for a step is over. What has come by then is taken first: where this thread was held up, the other
 * side has answered long ago. Returns a function that calls this off.
 */
function whenLate(clock: Clock, timeoutMs: number, onLate: () => void): () => void {
  let afterLastLook: NodeJS.Immediate | undefined;
  const stopTimer = callAt(clock, clock.now() + timeoutMs, () => { afterLastLook = setImmediate(onLate); });
  return () => {
    stopTimer();
    clearImmediate(afterLastLook);
  };
}
