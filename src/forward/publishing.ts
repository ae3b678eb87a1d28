/**
 * PUBLISH, whose reply counts the subscribers of all nodes. This node publishes the message, over a link to itself, while the others are asked
 * how many of their clients get it. The commands of a pipeline are under way together.
 */
import { encodeRequest, encodeWords } from '../protocol/encode-request.ts';
import type { Request } from '../protocol/request.ts';
import { commandOf, Lane, wordsOf } from './command.ts';
import { Exchange } from './exchange.ts';
import type { Link } from './link.ts';
import { elementsOf, isError, sumOf } from './replies.ts';

/** The size of its commands from which on no more are taken. */
const requestBytesMax = 1024 * 1024;

/** The links to nodes that tell only of those who have named the channel, as Redis does. */
const lackReceivers = new WeakSet<Link>();

export class Publishing extends Exchange {
  readonly #replies: Promise<Buffer>[] = [];
  #link: Link | undefined;
  #requestBytes = 0;
  #isOver = false;

  get hasRoom(): boolean {
    return !this.#isOver && this.#replies.length < this.session.replies.window && this.#requestBytes < requestBytesMax;
  }

  add(request: Request): void {
    const { links, router } = this.parts;
    const words = wordsOf(request);
    const channel = Buffer.from(words[1]!);
    const command = commandOf(request.id, encodeWords(words));
    this.#requestBytes += command.bytes.length;
    this.#link ??= links.shared(router.self!, this.session, Lane.write);
    const own = this.call(this.#link, command, false);
    const others = this.askNodes(router.nodes.filter((peer) => peer !== router.self), (link) => this.#count(link, channel));
    const reply = Promise.all([own, others]).then(([[count], counts]) => (isError(count!) ? count! : sumOf([count!, ...counts])));
    reply.catch(() => {});
    if (this.#replies.push(reply) === 1) this.run(() => this.#deliverAll());
  }

  async #deliverAll(): Promise<void> {
    try {
      for (const reply of this.#replies) this.deliver(await reply);
    } finally {
      this.#isOver = true;
    }
  }

  async #count(link: Link, channel: Buffer): Promise<Buffer | undefined> {
    const isLacking = lackReceivers.has(link);
    const result = await link.call(encodeRequest('PUBSUB', isLacking ? 'NUMSUB' : 'RECEIVERS', channel), 1);
    if (!Array.isArray(result) || (isLacking && isError(result[0]!))) return undefined;
    if (!isError(result[0]!)) return isLacking ? elementsOf(result[0]!)[1] : result[0];
    if (!result[0]!.includes('unknown subcommand')) return undefined;
    lackReceivers.add(link);
    return await this.#count(link, channel);
  }
}
