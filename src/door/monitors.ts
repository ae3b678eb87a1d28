/**
 * Clients that see what all others execute (MONITOR). Commands of operators are not shown, and neither are secrets.
 *
 * A client's door writes the lines. A command for the shards carries its own, which are published when it is executed
 * (commands/call/monitor-lines.ts). So they have their place in the sequence, and reach the monitors of all doors in
 * the order of execution.
 */
import { messageNumber } from '../base/message-number.ts';
import { Interest } from '../channel/audience.ts';
import { carriesLines } from '../channel/records.ts';
import type { AnyDoorCall } from '../commands/call/door-call.ts';
import { CommandFlag } from '../commands/table/row-facts.ts';
import { execId, flagsOf, fullNames } from '../commands/table/table.ts';
import { nextPart, partWord, PlanMode, planWord, replyId } from '../commands/transactions/plan.ts';
import { latin1 } from '../protocol/ascii.ts';
import { quotedText } from '../protocol/quoted-text.ts';
import { Request } from '../protocol/request.ts';
import type { Session } from './clients/session.ts';
import type { CommonParts } from './common-parts.ts';
import { conditionId } from './transactions/exec-conditions.ts';

const publishId = fullNames.indexOf('publish');
const publishWord = Buffer.from('PUBLISH');

export class Monitors {
  readonly #clients = new Set<Session>();
  readonly #parts: CommonParts;

  constructor(parts: CommonParts) {
    this.#parts = parts;
  }

  /** Whether any door has a monitor. */
  get areSome(): boolean {
    return this.#parts.control.audience.doorsWith(Interest.commands) !== 0;
  }

  add(session: Session): void {
    session.modes.isMonitor = true;
    this.#clients.add(session);
    this.#noteInterest();
  }

  remove(session: Session): void {
    if (!this.#clients.delete(session)) return;
    session.modes.isMonitor = false;
    this.#noteInterest();
  }

  /** Returns what is `sent` to the shards for a request, with its lines. */
  withLines(session: Session, request: Request, sent: Request): Request {
    const { id, argc } = request;
    const lines = id === execId ? this.#linesOfTransaction(session, request) : this.#line(session, session.modes.db, id, Array.from({ length: argc }, (_, i) => request.text(i)));
    if (lines === '') return sent;
    const longer = sent.withArgument(Buffer.from(lines, 'latin1'));
    longer.slot |= carriesLines;
    return longer;
  }

  /** Shows a command that the door has executed. */
  noteDoorCommand(session: Session, call: AnyDoorCall): void {
    if (!this.areSome) return;
    this.#showApart(session, this.#line(session, session.modes.db, call.id, Array.from({ length: call.argc }, (_, i) => {
      const shown = call.shownBytes(i);
      return latin1(shown, 0, shown.length);
    })));
  }

  /** Shows a command that another node executes. */
  noteForwarded(session: Session, request: Request): void {
    if (this.areSome) this.#showApart(session, this.#line(session, session.modes.db, request.id, Array.from({ length: request.argc }, (_, i) => request.text(i))));
  }

  /** Shows the end of a transaction that no shard has executed as a whole. */
  noteExec(session: Session): void {
    if (this.areSome) this.#showApart(session, this.#line(session, session.modes.db, execId, ['exec']));
  }

  /** Hands this door's monitors a command that a script has called, whose words are quoted already. */
  deliverScriptCall(db: number, command: string): void {
    this.deliver(Buffer.from(this.#format(db, 'lua', command), 'latin1'));
  }

  deliver(lines: Uint8Array): void {
    const number = messageNumber(this.#clients.size, lines.length);
    for (const client of this.#clients) this.#parts.push(client, lines, number);
  }

  #noteInterest(): void {
    this.#parts.control.audience.setInterest(Interest.commands, this.#parts.links.door, this.#clients.size > 0);
  }

  /** Commands of the door never wait for a shard. If none is free, their lines do without a place. */
  #showApart(session: Session, line: string): void {
    const { send, refusals, services, sessions } = this.#parts;
    if (line === '' || session.modes.isShown) return;
    // A client that has gone keeps its position while earlier lines of it are on their way.
    const hasPosition = (sessions.at(session.index) ?? sessions.departures.at(session.index)) === session;
    const isSent = !refusals.isLoading && hasPosition && send.notice(session, publishing(line));
    if (!isSent) services.showAtOnce(line);
  }

  #linesOfTransaction(session: Session, { bytes, at, args, argc }: Request): string {
    const mode = args[planWord.mode]!;
    if (mode !== PlanMode.whole && mode !== PlanMode.part) return '';
    let lines = '';
    for (let word: number = planWord.firstCommand; word < argc * 2; word = nextPart(args, word)) {
      const id = args[word + partWord.id]!;
      if (id === replyId || (id === conditionId && args[word + partWord.argc] === 3)) continue;
      const first = word + partWord.args;
      const texts = Array.from({ length: args[word + partWord.argc]! }, (_, i) => latin1(bytes, at + args[first + i * 2]!, args[first + i * 2 + 1]!));
      lines += this.#line(session, args[word + partWord.db]!, id, texts);
    }
    return mode === PlanMode.whole ? lines + this.#line(session, session.modes.db, execId, ['exec']) : lines;
  }

  /** Returns '' for what is not shown. */
  #line({ connection, who: { isInternal, isPrimary, relayed } }: Session, db: number, id: number, args: readonly string[]): string {
    if ((flagsOf[id]! & CommandFlag.admin) !== 0 || (isInternal && !isPrimary)) return '';
    const address = connection.kind === 'unix' ? `unix:${connection.peerAddress.replace(/:0$/, '')}` : relayed?.address || connection.peerAddress;
    return this.#format(db, address, args.map(quotedText).join(' '));
  }

  #format(db: number, caller: string, command: string): string {
    const us = Math.floor(this.#parts.clock.now() * 1000);
    return `+${Math.floor(us / 1_000_000)}.${String(us % 1_000_000).padStart(6, '0')} [${db} ${caller}] ${command}\r\n`;
  }
}

/** Returns a PUBLISH without a channel, which no client can send. Shards hand its text to monitors (commands/call/call.ts). */
function publishing(lines: string): Request {
  return Request.of(publishId, [publishWord, Buffer.from(lines, 'latin1')]);
}
