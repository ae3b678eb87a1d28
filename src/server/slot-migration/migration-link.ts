/**
 * A connection to the client port of another node, over which both talk about a migration. The messages of
 * cluster/migration/message.ts are sent as `CLUSTER SYNCSLOTS …`, and each gets one reply, in order.
 *
 *   ESTABLISH task source start end …      +OK
 *   DATA task shard bytes                  +OK         a piece of the shard's tap
 *   SYNC, ALIVE, DONE task                 +OK
 *   TAKE task epoch                        +TAKEN epoch
 *   OUTCOME task                           +TAKEN epoch
 *   ABORT task reason                      +OK
 *   REQUEST task destination start end …   +OK         to the source: begin this task
 *
 * Any of them may be answered with -ABORTED, which says that the task is not under way, or no longer.
 */
import RedisParser from 'redis-parser';
import { guarded } from '../../base/guarded.ts';
import type { Answer, SourceMessage } from '../../cluster/migration/message.ts';
import type { Range } from '../../cluster/migration/ranges.ts';
import type { NodeInfo } from '../../cluster/node-info.ts';
import type { ConfigValues } from '../../config/options.ts';
import type { BusLink } from '../../socket/bus-link.ts';
import { connectToNode, loginWords } from '../../socket/node-connection.ts';
import { encodeRequest } from '../../protocol/encode-request.ts';

/** The way to the destination of a migration, whatever it speaks. */
export interface DestinationLink {
  send(message: SourceMessage, myId: string, ranges: readonly Range[]): void;
  /** Sends a piece of a shard's tap. */
  sendData(shard: number, bytes: Uint8Array): void;
  /** Ends the link once everything is sent. No hook is called any more. */
  close(): void;
}

export interface LinkHooks {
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

type Asked = { readonly kind: SourceMessage['kind'] | 'request' | 'auth' | 'data'; readonly byteCount: number };

export class MigrationLink implements DestinationLink {
  readonly #link: BusLink;
  readonly #taskId: string;
  readonly #hooks: LinkHooks;
  readonly #asked: Asked[] = [];
  readonly #parser = new RedisParser({
    returnReply: (reply) => this.#take(String(reply), false),
    returnError: (error) => this.#take(error.message, true),
    returnFatalError: (error) => this.#fail(error.message),
  });
  #isOver = false;
  /** Asks a source that does not know REQUEST in the way of Valkey's operators; undefined once that is done. */
  #asksValkey: (() => void) | undefined;

  /** Connects to a node. `onReady` is called once the node can be asked. Throws what is wrong with the certificates. */
  static connect(values: ConfigValues, peer: NodeInfo, taskId: string, hooks: LinkHooks, onReady: () => void): MigrationLink {
    // The connection may be there although this object could not be made.
    let link: MigrationLink | undefined;
    const logIn = (words: readonly string[]): void => { if (link !== undefined) link.#ask('auth', 0, ...words); };
    const connection = connectToPeer(values, peer, hooks, logIn, () => { if (link !== undefined) onReady(); });
    link = new MigrationLink(connection, taskId, hooks);
    return link;
  }

  constructor(link: BusLink, taskId: string, hooks: LinkHooks) {
    this.#link = link;
    this.#taskId = taskId;
    this.#hooks = hooks;
    const { onDefect } = hooks;
    link.start({ onBytes: guarded(onDefect, (bytes) => this.#parser.execute(bytes)), onEnd: guarded(onDefect, () => this.#fail('the connection was lost')) });
  }

  /** The number of bytes that the system has not taken yet. */
  get waitingBytes(): number {
    return this.#link.waitingBytes;
  }

  send(message: SourceMessage, myId: string, ranges: readonly Range[]): void {
    const words = (): string[] => {
      if (message.kind === 'establish') return [myId, ...bounds(ranges)];
      if (message.kind === 'take') return [String(message.epoch)];
      return message.kind === 'abort' ? [message.reason] : [];
    };
    this.#ask(message.kind, 0, 'CLUSTER', 'SYNCSLOTS', message.kind.toUpperCase(), this.#taskId, ...words());
  }

  request(myId: string, ranges: readonly Range[]): void {
    this.#ask('request', 0, 'CLUSTER', 'SYNCSLOTS', 'REQUEST', this.#taskId, myId, ...bounds(ranges));
    this.#asksValkey = () => this.#ask('request', 0, 'CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', ...bounds(ranges), 'NODE', myId);
  }

  sendData(shard: number, bytes: Uint8Array): void {
    this.#ask('data', bytes.length, 'CLUSTER', 'SYNCSLOTS', 'DATA', this.#taskId, String(shard), bytes);
  }

  /** Ends the link once everything is sent. No hook is called any more. */
  close(): void {
    this.#isOver = true;
    this.#link.closeAfterSending();
  }

  #ask(kind: Asked['kind'], byteCount: number, ...words: readonly (string | Uint8Array)[]): void {
    this.#asked.push({ kind, byteCount });
    this.#link.send(encodeRequest(...words));
  }

  #take(text: string, isError: boolean): void {
    const asked = this.#asked.shift();
    if (this.#isOver) return;
    if (asked === undefined) this.#fail('an answer came to nothing');
    else if (asked.kind === 'auth') {
      // A node without a password says so, and can be talked to nevertheless.
      if (isError && !text.includes('without any password')) this.#fail(text);
    } else this.#answer(asked, asked.kind, text, isError);
  }

  #answer(asked: Asked, kind: Exclude<Asked['kind'], 'auth'>, text: string, isError: boolean): void {
    if (kind === 'request' && text === syntaxError && this.#asksValkey !== undefined) {
      this.#asksValkey();
      this.#asksValkey = undefined;
      return;
    }
    if ((kind === 'establish' || kind === 'outcome') && this.#hooks.onForeign !== undefined && text === syntaxError) {
      this.#isOver = true;
      this.#link.close();
      this.#hooks.onForeign(kind);
      return;
    }
    const answer = parseAnswer(text, isError);
    if (answer === undefined) {
      // The outcome of `take`, `outcome` and `done` has to be known, so the link fails and the node is asked again, for example
      // one that is still loading its data.
      const isCertain = kind !== 'take' && kind !== 'outcome' && kind !== 'done';
      if (isCertain && kind !== 'data') this.#hooks.onAnswer(kind, { kind: 'aborted', reason: text });
      else this.#fail(text);
    } else if (kind !== 'data') this.#hooks.onAnswer(kind, answer);
    else if (answer.kind === 'ok') this.#hooks.onApplied(asked.byteCount);
    else this.#fail(answer.kind === 'aborted' ? answer.reason : text);
  }

  #fail(reason: string): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#link.close();
    this.#hooks.onEnd(reason);
  }
}

/** The answer of a Valkey to messages that only this program knows. */
const syntaxError = 'ERR syntax error';

/** Returns undefined for a reply that says nothing about the task. */
function parseAnswer(text: string, isError: boolean): Answer | undefined {
  if (isError) return text.startsWith('ABORTED ') ? { kind: 'aborted', reason: text.slice('ABORTED '.length) } : undefined;
  if (text === 'OK') return { kind: 'ok' };
  const taken = /^TAKEN (\d{1,20})$/.exec(text);
  return taken === null ? undefined : { kind: 'taken', epoch: BigInt(taken[1]!) };
}

/** Connects to the client port of a node. Then `authenticate` is given the command that logs in, if there is a password, and `onReady` is called. */
export function connectToPeer(
  values: ConfigValues, { ip, port, tlsPort }: NodeInfo, { onDefect }: LinkHooks, authenticate: (words: readonly string[]) => void, onReady: () => void,
): BusLink {
  const login = loginWords(values);
  return connectToNode(values, ip, values['tls-cluster'] ? tlsPort || port : port || tlsPort, guarded(onDefect, () => {
    if (login.length > 0) authenticate(login);
    onReady();
  }));
}

/** Returns the first and the last slot of each range as words. */
export function bounds(ranges: readonly Range[]): string[] {
  return ranges.flatMap(({ start, end }) => [String(start), String(end)]);
}
