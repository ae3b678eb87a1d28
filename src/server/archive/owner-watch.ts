/** Finds out whether the process of a line's last term is still alive. Its files cannot tell a restarted server from a copy of a running one. */
import { heartbeatTimeoutMs } from '../../archive/heartbeat.ts';
import type { Term } from '../../archive/line.ts';
import type { Vault } from '../../archive/vault.ts';
import type { Host } from '../host.ts';
import { readBucketClock } from './probe.ts';

export interface Sighting {
  readonly isGone: boolean;
  /** How many heartbeats have come since the first look at the term. */
  readonly heartbeatCount: number;
}

export class OwnerWatch {
  readonly #host: Pick<Host, 'clock'>;
  readonly #vault: Vault;
  /** The last heartbeat that was seen, and the uptime by which it had been stored. */
  #seen: { readonly term: string; readonly atMs: number | undefined; readonly storedByMs: number; readonly count: number } | undefined;
  #failedAtMs = -Infinity;

  constructor(host: Pick<Host, 'clock'>, vault: Vault) {
    this.#host = host;
    this.#vault = vault;
  }

  /** While the bucket is down, a living owner is silent too. */
  noteFailure(): void {
    this.#failedAtMs = this.#host.clock.uptimeMs();
  }

  /** `listedAtMs` is the uptime before the term was read. */
  async look(term: Term, listedAtMs: number): Promise<Sighting> {
    const { id, heartbeat } = term;
    const isEnded = heartbeat?.isEnded === true;
    let seen = this.#seen;
    if (seen?.term !== id || seen.atMs !== heartbeat?.atMs) {
      const count = seen?.term === id ? seen.count + 1 : 0;
      const ageMs = count > 0 || isEnded ? 0 : await this.#ageMs(heartbeat?.storedAtMs);
      seen = this.#seen = { term: id, atMs: heartbeat?.atMs, storedByMs: this.#host.clock.uptimeMs() - ageMs, count };
    }
    const silentMs = listedAtMs - Math.max(seen.storedByMs, this.#failedAtMs);
    return { isGone: isEnded || silentMs > heartbeatTimeoutMs(term), heartbeatCount: seen.count };
  }

  /** Both times are the bucket's, so no host's clock counts. */
  async #ageMs(storedAtMs: number | undefined): Promise<number> {
    if (storedAtMs === undefined) return 0;
    const reading = await readBucketClock(this.#host, this.#vault);
    return reading === undefined ? 0 : Math.max(0, reading.storedAtMs - storedAtMs);
  }
}
