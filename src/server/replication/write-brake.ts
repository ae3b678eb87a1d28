/**
 * Bounds the memory for replicas that a primary waits for. Their output limits would close them and leave writes with
 * fewer copies, so writers are paused instead, at half of the lower limit.
 */
import type { Host } from '../host.ts';
import type { Feed } from './feed.ts';

type Surroundings = Pick<Host, 'config' | 'door'>;

export class WriteBrake {
  readonly #host: Surroundings;
  readonly #feed: Feed;
  #isOn = false;

  constructor(host: Surroundings, feed: Feed) {
    this.#host = host;
    this.#feed = feed;
  }

  /** Called whenever the stream has grown or been acknowledged. */
  look(): void {
    const feed = this.#feed;
    const { softBytes, hardBytes } = this.#host.config.values['client-output-buffer-limit'].replica;
    // What the backlog keeps anyway costs nothing.
    const bytesMax = Math.max(feed.backlogBytes, Math.min(softBytes || Infinity, hardBytes || Infinity) / 2);
    const brakingBytes = this.#isOn ? bytesMax / 2 : bytesMax;
    let isOn = false;
    for (const replica of feed.replicas) isOn ||= feed.owedBytes(replica) > brakingBytes && feed.isAwaited(replica);
    if (isOn === this.#isOn) return;
    this.#isOn = isOn;
    const { pause } = this.#host.door;
    // This may be in the middle of a command.
    queueMicrotask(() => (isOn ? pause.begin('replicas', Infinity, false) : pause.end('replicas')));
  }
}
