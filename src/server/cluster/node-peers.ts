/** Connections of the main thread to the cluster's primaries (commands/call/peers.ts). Each call has a connection to itself while it lasts. */
import { callAt } from '../../base/clock.ts';
import { SLOT_COUNT } from '../../base/crc16.ts';
import type { Peers, Primary } from '../../commands/call/peers.ts';
import type { ForwardingView } from '../../forward/view.ts';
import { Links } from '../../forward/links.ts';
import { errorOf } from '../../forward/replies.ts';
import { encodeWords } from '../../protocol/encode-request.ts';
import { noAnswer, unreachable } from '../../protocol/forward-errors.ts';
import { connectToNode } from '../../socket/node-connection.ts';
import { followView } from '../doors/forwarding.ts';
import type { Host } from '../host.ts';

type Surroundings = Pick<Host, 'clock' | 'cluster' | 'config' | 'keyMigrations' | 'logger'>;

export class NodePeers implements Peers {
  readonly #host: Surroundings;
  readonly #links: Links;
  #view: ForwardingView | undefined;

  constructor(host: Surroundings) {
    this.#host = host;
    this.#links = new Links({
      soon: setImmediate, logger: host.logger,
      settings: () => this.#view!.settings,
      connect: (peer, onConnected) => connectToNode(this.#view!.socket, peer.host, peer.port, onConnected),
    });
  }

  get primaries(): readonly Primary[] {
    const { cluster, config } = this.#host;
    if (cluster === undefined) return [];
    if (this.#view === undefined) {
      followView(cluster, config, (view) => {
        this.#view = view;
        this.#links.keepOnly(view.routes);
      });
    }
    return this.#view!.routes.filter(({ isPrimary }) => isPrimary);
  }

  get lacksSlots(): boolean {
    const covered = this.primaries.flatMap(({ ranges }) => ranges).reduce((sum, { start, end }) => sum + end - start + 1, 0);
    return covered < SLOT_COUNT && this.#host.config.values['cluster-require-full-coverage'];
  }

  get hasMovingKeys(): boolean {
    return this.#host.keyMigrations.mayHaveMovedKeys;
  }

  async call({ address }: Primary, words: readonly string[], timeoutMs: number, signal?: AbortSignal): ReturnType<Peers['call']> {
    const { clock } = this.#host;
    const peer = this.#view!.routes.find((node) => node.address === address && node.isUp);
    if (peer === undefined || signal?.aborted === true) return { error: unreachable(address) };
    const link = this.#links.acquire(peer);
    let isLate = false;
    const giveUp = (): void => {
      isLate = true;
      link.close();
    };
    const cancel = timeoutMs === 0 ? undefined : callAt(clock, clock.now() + timeoutMs, giveUp);
    signal?.addEventListener('abort', giveUp);
    const outcome = await link.call(encodeWords(words.map((word) => Buffer.from(word, 'latin1'))), 1);
    cancel?.();
    signal?.removeEventListener('abort', giveUp);
    this.#links.release(link);
    if (!Array.isArray(outcome)) return { error: isLate ? noAnswer(address) : outcome.error };
    const [reply] = outcome as [Buffer];
    const error = errorOf(reply);
    return error === undefined ? { reply: reply.toString('latin1', reply.indexOf('\n') + 1, reply.length - 2) } : { error: `${error} (from the node at ${address})` };
  }

  everySecond(): void {
    this.#links.everySecond();
  }
}
