/**
 * Clients that see what all others have executed (MONITOR), each client's commands in their order. Commands of operators are not
 * shown, and neither are secrets. While nobody watches, this costs nothing: sessions are told when somebody does.
 */
import type { Clock } from '../base/clock.ts';
import type { DoorCall } from '../commands/call/door-call.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { execId, flagsOf } from '../commands/table/table.ts';
import { nextPart, partWord, PlanMode, planWord, replyId } from '../commands/transactions/plan.ts';
import { latin1 } from '../protocol/ascii.ts';
import { quotedText } from '../protocol/quoted-text.ts';
import type { Request } from '../protocol/request.ts';
import type { Session } from './clients/session.ts';
import type { Sessions } from './clients/sessions.ts';


export class Monitors {
  readonly #clients = new Set<Session>();
  readonly #sessions: Sessions;
  readonly #clock: Clock;
  readonly #tell: (session: Session, bytes: Uint8Array) => void;

  constructor(sessions: Sessions, clock: Clock, tell: (session: Session, bytes: Uint8Array) => void) {
    this.#sessions = sessions;
    this.#clock = clock;
    this.#tell = tell;
  }

  add(session: Session): void {
    session.modes.isMonitor = true;
    this.#clients.add(session);
    this.#sessions.setMonitored(true);
  }

  remove(session: Session): void {
    if (!this.#clients.delete(session)) return;
    session.modes.isMonitor = false;
    if (this.#clients.size === 0) this.#sessions.setMonitored(false);
  }

  /** Shows a command that is on its way to a shard. EXEC stands for those that it carries. */
  note(session: Session, request: Request): void {
    const { id, argc } = request;
    if (id === execId) return this.#noteTransaction(session, request);
    this.#show(session, session.modes.db, id, Array.from({ length: argc }, (_, i) => request.text(i)));
  }

  /** Shows a command that the door has executed. */
  noteDoorCommand(session: Session, call: DoorCall): void {
    if (this.#clients.size === 0) return;
    this.#show(session, session.modes.db, call.id, Array.from({ length: call.argc }, (_, i) => {
      const shown = call.shownBytes(i);
      return latin1(shown, 0, shown.length);
    }));
  }

  /** Shows the end of a transaction in which the door has taken part. */
  noteExec(session: Session): void {
    if (this.#clients.size > 0) this.#send(session, session.modes.db, ['exec']);
  }

  #noteTransaction(session: Session, { bytes, at, args, argc }: Request): void {
    const mode = args[planWord.mode]!;
    if (mode !== PlanMode.whole && mode !== PlanMode.part) return;
    for (let word: number = planWord.firstCommand; word < argc * 2; word = nextPart(args, word)) {
      const id = args[word + partWord.id]!;
      if (id === replyId) continue;
      const first = word + partWord.args;
      const texts = Array.from({ length: args[word + partWord.argc]! }, (_, i) => latin1(bytes, at + args[first + i * 2]!, args[first + i * 2 + 1]!));
      this.#show(session, args[word + partWord.db]!, id, texts);
    }
    if (mode === PlanMode.whole) this.noteExec(session);
  }

  #show(session: Session, db: number, id: number, args: readonly string[]): void {
    if ((flagsOf[id]! & CommandFlag.admin) === 0) this.#send(session, db, args);
  }

  /** Shows a command that a script has called, whose words are quoted already. */
  noteScriptCall(db: number, command: string): void {
    this.#push(db, 'lua', command);
  }

  #send({ connection, who: { isInternal, isPrimary } }: Session, db: number, args: readonly string[]): void {
    if (isInternal && !isPrimary) return;
    const address = connection.kind === 'unix' ? `unix:${connection.peerAddress.replace(/:0$/, '')}` : connection.peerAddress;
    this.#push(db, address, args.map(quotedText).join(' '));
  }

  #push(db: number, caller: string, command: string): void {
    const us = Math.floor(this.#clock.now() * 1000);
    const time = `${Math.floor(us / 1_000_000)}.${String(us % 1_000_000).padStart(6, '0')}`;
    const line = Buffer.from(`+${time} [${db} ${caller}] ${command}\r\n`, 'latin1');
    for (const client of this.#clients) this.#tell(client, line);
  }
}
