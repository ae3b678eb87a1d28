/**
 * Lets the clients of a door share the main thread's answer to a question that libraries ask on connecting. So the main
 * thread has one such question from each door at a time, however many clients reconnect.
 *
 * An answer is only given for requests that the door had received before it asked, and that follow no later command of
 * their client. It is therefore as current as one of their own would have been.
 */
import { copyOf } from '../../base/copy-bytes.ts';
import { fullNames } from '../../commands/table/table.ts';
import type { Session } from '../../door/clients/session.ts';
import { latin1 } from '../../protocol/ascii.ts';
import type { Request } from '../../protocol/request.ts';

/** They change nothing, and their replies depend on no more of the client than `keyOf` has. */
const questions = ['info', 'role', 'config|get', 'command', 'command|docs'];
const clusterQuestions = ['cluster|slots', 'cluster|shards', 'cluster|nodes', 'cluster|info'];
const questionIds = new Set([...questions, ...clusterQuestions].map((name) => fullNames.indexOf(name)));
const requestBytesMax = 256;
const errorByte = '-'.charCodeAt(0);

export interface SharedAnswersParts {
  /** Has the main thread execute a request for the client alone. */
  readonly ask: (session: Session, request: Request) => void;
  /** Ends the wait of a client with another's reply. */
  readonly answer: (session: Session, request: Request, reply: Uint8Array) => void;
  /** Whether the client still waits for a reply. */
  readonly isWaiting: (session: Session) => boolean;
}

interface Asker {
  readonly session: Session;
  readonly request: Request;
  /** What the client had sent when the door asked. */
  receivedBytes: number;
}

/** The first of the askers has the call. `next` are those who have come since. */
interface Round {
  readonly key: string;
  readonly askers: readonly Asker[];
  readonly next: Asker[];
  /** The reply so far, if anybody else may want it. That is decided at its first piece. */
  readonly pieces: Uint8Array[];
  isWanted?: boolean;
}

/** An answer that also serves the next command of a client's pipeline, if that is the same. */
interface Kept {
  readonly key: string;
  readonly reply: Uint8Array;
  readonly receivedBytes: number;
  commandCount: number;
}

export class SharedAnswers {
  readonly #parts: SharedAnswersParts;
  readonly #byKey = new Map<string, Round>();
  readonly #byCaller = new Map<Session, Round>();
  readonly #kept = new Map<Session, Kept>();

  constructor(parts: SharedAnswersParts) {
    this.#parts = parts;
  }

  /** Returns what equal questions have in common; undefined if the request needs a call of its own. */
  static keyOf(
    { listens, wait, modes, who, connection }: Session,
    { id, bytes, at, next }: Request,
  ): string | undefined {
    if (!questionIds.has(id) || next - at > requestBytesMax || listens || wait.isAlone || modes.isSilent)
      return undefined;
    const view = `${modes.resp} ${modes.db} ${modes.readonlyMode} ${modes.redirects}`;
    return `${view} ${connection.kind} ${connection.isIpv6} ${who.user} ${latin1(bytes, at, next - at)}`;
  }

  /** Returns the reply to the client's previous command, if it answers this one too. */
  repeat(session: Session, key: string): Uint8Array | undefined {
    const kept = this.#kept.get(session);
    if (kept === undefined) return undefined;
    const isNext = kept.commandCount++ === session.commandCount && kept.key === key;
    if (isNext && kept.receivedBytes === session.connection.receivedBytes) return kept.reply;
    this.#kept.delete(session);
    return undefined;
  }

  /** Asks for a client, at once or when the equal question that is under way has been answered. */
  add(session: Session, request: Request, key: string): void {
    const asker = { session, request: request.copy(), receivedBytes: 0 };
    const round = this.#byKey.get(key);
    if (round === undefined) this.#begin(key, [asker]);
    else round.next.push(asker);
  }

  /** Takes a piece of the main thread's reply to a client. */
  note(session: Session, bytes: Uint8Array, start: number, end: number): void {
    const round = this.#byCaller.get(session);
    if (round === undefined) return;
    round.isWanted ??= round.askers.length > 1 || session.connection.input.length > 0;
    if (round.isWanted) round.pieces.push(copyOf(bytes, start, end));
  }

  /** Ends the call of a client. Unless it was answered with a whole reply that is no error, the others ask anew. */
  end(session: Session, isAnswered: boolean): void {
    const round = this.#byCaller.get(session);
    if (round === undefined) return;
    const { ask, answer, isWaiting } = this.#parts;
    const { key, askers, next, pieces } = round;
    this.#byCaller.delete(session);
    this.#byKey.delete(key);
    const whole = pieces.length > 1 ? Buffer.concat(pieces) : pieces[0];
    const reply = isAnswered && whole?.[0] !== errorByte ? whole : undefined;
    for (const { session: each, request, receivedBytes } of askers) {
      if (each !== session && !isWaiting(each)) continue;
      if (each !== session && reply === undefined) ask(each, request);
      if (reply === undefined) continue;
      if (each !== session) answer(each, request, reply);
      const { commandCount, connection } = each;
      if (connection.input.length > 0) this.#keep(each, { key, reply, receivedBytes, commandCount });
    }
    const waiting = next.filter((asker) => isWaiting(asker.session));
    if (waiting.length > 0) this.#begin(key, waiting);
  }

  /** Most pipelines go on with something else, and so a reply is kept only until the door's loop has had a turn. */
  #keep(session: Session, kept: Kept): void {
    if (this.#kept.size === 0) setImmediate(() => this.#kept.clear());
    this.#kept.set(session, kept);
  }

  #begin(key: string, askers: readonly Asker[]): void {
    const round = { key, askers, next: [], pieces: [] };
    for (const asker of askers) asker.receivedBytes = asker.session.connection.receivedBytes;
    this.#byKey.set(key, round);
    this.#byCaller.set(askers[0]!.session, round);
    this.#parts.ask(askers[0]!.session, askers[0]!.request);
  }
}
