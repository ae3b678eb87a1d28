/** The primary as a member that passes commands on knows it: where it is, the links to it, and how long clients have been without it. */
import type { Logger } from '../../base/logger.ts';
import { encodeWords } from '../../protocol/encode-request.ts';
import type { BlockingCalls } from '../blocking-calls.ts';
import { noPassword } from '../link.ts';
import type { Peer } from '../router.ts';
import { PrimaryLink, type PrimarySocket } from './primary-link.ts';

export interface PrimaryLinksParts {
  /** Opens a connection. Throws what is wrong with the certificates. */
  readonly connect: (peer: Peer, onConnected: () => void) => PrimarySocket;
  /** Returns the command with which this member logs in at the primary; no words if there is no password. */
  readonly login: () => readonly string[];
  /** Calls a function once the sockets that are readable now have been read. */
  readonly soon: (callback: () => void) => void;
  /** Calls a function later. Returns a function that cancels this. */
  readonly after: (ms: number, callback: () => void) => () => void;
  readonly uptimeMs: () => number;
  readonly logger: Logger;
  readonly blockingCalls: BlockingCalls;
  /** The longest time that commands wait for a primary. */
  readonly waitMsMax: number;
  /** The time for which a former primary may still answer. */
  readonly retiringMs: number;
  /** Lets the commands try again that wait for the primary. */
  readonly retry: () => void;
}

/** The links of clients that have gone are kept for the next ones, which saves short-lived clients a connection each. */
const spareCountMax = 32;
const spareMs = 2000;
const retryMsMin = 5;
const retryMsMax = 200;

export class PrimaryLinks {
  readonly parts: PrimaryLinksParts;
  /** Undefined while there is none, and while this member is the primary. */
  primary: Peer | undefined;
  readonly #spares = new Map<PrimaryLink, () => void>();
  /** Since when commands have had to wait; undefined if none has since the primary was last reached. */
  #missedSinceMs: number | undefined;
  #cancelRetry: (() => void) | undefined;
  #loggedRefusal = '';

  constructor(parts: PrimaryLinksParts) {
    this.parts = parts;
  }

  follow(primary: Peer | undefined): void {
    if (primary?.address !== this.primary?.address) for (const link of this.#spares.keys()) this.#dropSpare(link);
    this.primary = primary;
    this.#endWait();
  }

  noteReached(): void {
    if (this.#missedSinceMs !== undefined) this.#endWait();
  }

  #endWait(): void {
    this.#missedSinceMs = undefined;
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
    this.parts.retry();
  }

  /** Notes that a command cannot be sent. Returns whether it may wait, and then plans the next try. */
  mayWait(): boolean {
    const { uptimeMs, waitMsMax, after, retry } = this.parts;
    const missedMs = uptimeMs() - (this.#missedSinceMs ??= uptimeMs());
    if (missedMs >= waitMsMax) return false;
    this.#cancelRetry ??= after(Math.min(retryMsMin + missedMs / 4, retryMsMax), () => {
      this.#cancelRetry = undefined;
      retry();
    });
    return true;
  }

  /** Logs why the primary has refused a link, once for each reason. */
  noteRefusal(address: string, refusal: string): void {
    if (refusal !== this.#loggedRefusal) this.parts.logger.warning(`The primary at ${address} refuses forwarded commands: ${refusal}`);
    this.#loggedRefusal = refusal;
  }

  /** Returns a link to the primary. `onRefusal` is told if a new one cannot log in. Throws what is wrong with the certificates. */
  acquire(onRefusal: (refusal: string) => void): PrimaryLink {
    for (const [link, cancel] of this.#spares) {
      cancel();
      this.#spares.delete(link);
      if (!link.isClosed) return link;
    }
    const { connect, login, soon, blockingCalls } = this.parts;
    const primary = this.primary!;
    const link = new PrimaryLink(primary.address, (onConnected) => connect(primary, onConnected), soon, blockingCalls.holds);
    const words = login();
    if (words.length === 0) return link;
    link.send(encodeWords(words), (reply) => {
      const text = reply.toString('latin1', 1, reply.length - 2);
      if (text !== 'OK' && !noPassword.test(text)) onRefusal(text);
    });
    return link;
  }

  /** Takes back a link, for another client if `isClean`: nothing is subscribed or tracked on it. Commands that are on their way are still executed. */
  release(link: PrimaryLink, isClean: boolean): void {
    if (!link.isIdle) return link.closeWhenIdle(this.parts.after(this.parts.waitMsMax, () => link.close()));
    const isUseful = isClean && !link.isEnding && link.address === this.primary?.address && this.#spares.size < spareCountMax;
    if (!isUseful) return link.close();
    link.setReading(true);
    return void this.#spares.set(link, this.parts.after(spareMs, () => this.#dropSpare(link)));
  }

  #dropSpare(link: PrimaryLink): void {
    this.#spares.get(link)?.();
    this.#spares.delete(link);
    link.close();
  }
}
