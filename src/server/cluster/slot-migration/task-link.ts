/** A link to the client port of another node, over which both talk about a migration: in our way (migration-link.ts), or in Valkey's. */
import { guarded } from '../../../base/guarded.ts';
import { idQuestion } from '../../../protocol/node-identity.ts';
import type { Answer, SourceMessage } from '../../../cluster/migration/message.ts';
import type { Range } from '../../../cluster/migration/ranges.ts';
import { Link, noPassword } from '../../../forward/link.ts';
import { errorOf, valueOf } from '../../../forward/replies.ts';
import { encodeWords } from '../../../protocol/encode-request.ts';
import type { BusLink } from '../../../socket/bus-link.ts';
import { connectToNode } from '../../../socket/node-connection.ts';
import { expectNode } from '../expect-node.ts';
import type { JobHost, Peer } from './job.ts';
import { loginAt } from './question-link.ts';

export interface LinkHooks {
  /** Called once the other node can be asked. */
  readonly onReady: () => void;
  readonly onAnswer: (to: SourceMessage['kind'] | 'request', answer: Answer) => void;
  /** Called when a piece of data has been applied. */
  readonly onApplied: (byteCount: number) => void;
  /** Called when the link has ended, or was closed because its answers made no sense. */
  readonly onEnd: (reason: string) => void;
  /** Called when an answer has met a defect of ours. The link is of no use any more. */
  readonly onDefect: (error: unknown) => void;
  /** Called when the other node does not know these messages, and is to be asked again in Valkey's way. The link has ended then. */
  readonly onForeign?: (to: 'establish' | 'outcome') => void;
}

export abstract class TaskLink {
  protected readonly host: JobHost;
  protected readonly peer: Peer;
  protected readonly taskId: string;
  protected readonly hooks: LinkHooks;
  protected readonly link: Link;
  /** Takes the commands that get no reply. */
  protected readonly socket: BusLink;
  /** Whether the node logs in as another user than `default`. */
  protected readonly hasOwnUser: boolean;
  #isOver = false;

  /** Connects. Throws what is wrong with the certificates. */
  constructor(host: JobHost, peer: Peer, taskId: string, hooks: LinkHooks) {
    const { cluster, server: { config: { values } } } = host;
    const { id, ip, port, tlsPort } = peer;
    const login = loginAt(peer, values);
    this.host = host;
    this.peer = peer;
    this.taskId = taskId;
    this.hooks = hooks;
    this.hasOwnUser = login.length > 2;
    this.socket = connectToNode(values, ip, values['tls-cluster'] ? tlsPort || port : port || tlsPort, this.step(() => {
      if (login.length > 0) this.ask(login, (_, error) => { if (error !== undefined && !noPassword.test(error)) this.link.close(error); });
      // Another node would answer that it has not taken the slots, which the one that is meant may have.
      this.ask(idQuestion, (reply, error) => {
        expectNode(cluster, id, error ?? String(valueOf(reply)), this.link)
          .then(this.step(hooks.onReady), this.step(({ message }: Error) => this.link.close(message)));
      });
    }));
    this.link = Link.over(this.socket, ip, hooks.onDefect);
    const onLinkEnd = this.step((reason: string | undefined) => {
      this.#isOver = true;
      hooks.onEnd(this.explain(reason ?? 'the connection was lost'));
    });
    this.link.owner = { onLinkEnd };
  }

  abstract send(message: SourceMessage, myId: string, ranges: readonly Range[]): void;
  /** Sends a piece of a shard's tap. The bytes must not change until `release` is called. */
  abstract sendData(shard: number, bytes: Uint8Array, release?: () => void): void;

  /** Ends the link once everything is sent. No hook is called any more. */
  close(): void {
    this.#isOver = true;
    this.socket.closeAfterSending();
  }

  /** Adds what is known about the cause to the reason for the link's end. */
  protected explain(reason: string): string {
    return reason;
  }

  protected ask(words: readonly (string | Uint8Array)[], then: (reply: Buffer, error: string | undefined) => void): void {
    this.askWith(encodeWords(words), then);
  }

  /** Sends a command as bytes, or the end of one. */
  protected askWith(bytes: Uint8Array, then: (reply: Buffer, error: string | undefined) => void): void {
    this.link.ask(bytes, this.step((result) => { if (Array.isArray(result)) then(result[0]!, errorOf(result[0])); }));
  }

  /** Returns a callback that does nothing once the link is closed, and tells a defect to the hooks. */
  protected step<Args extends unknown[]>(action: (...args: Args) => void): (...args: Args) => void {
    return guarded(this.hooks.onDefect, (...args) => { if (!this.#isOver) action(...args); });
  }
}

/** Returns the first and the last slot of each range as words. */
export function bounds(ranges: readonly Range[]): string[] {
  return ranges.flatMap(({ start, end }) => [String(start), String(end)]);
}
