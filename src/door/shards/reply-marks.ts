/** The marks of a door's clients (clients/reply-mark.ts), oldest first. The open ones are those of this turn. */
import { pooledMarksMax } from '../../base/capacities.ts';
import { ReplyMark } from '../clients/reply-mark.ts';
import type { Session } from '../clients/session.ts';

export type SessionMark = ReplyMark<Session>;

export class ReplyMarks {
  readonly all: SessionMark[] = [];
  /** The index of the first open mark. */
  firstOpen = 0;
  readonly #free: SessionMark[] = [];

  get hasOpen(): boolean {
    return this.firstOpen < this.all.length;
  }

  /** Sets a mark before the client's next reply. */
  open(session: Session, isRanked: boolean): SessionMark {
    const mark = this.#free.pop() ?? new ReplyMark<Session>();
    mark.begin(session, session.connection.output.pool, isRanked);
    this.all.push(mark);
    session.replies.setMark(mark);
    return mark;
  }

  /** Takes back the marks that are lifted and hold no horizon. */
  retire(): void {
    const { all } = this;
    let count = 0;
    for (let i = 0; i < all.length; i++) {
      const mark = all[i]!;
      if (mark.session !== undefined || mark.markedPlace !== Infinity) all[count++] = mark;
      else if (!mark.hasEntries && this.#free.length < pooledMarksMax) this.#free.push(mark);
    }
    this.firstOpen -= all.length - count;
    while (all.length > count) all.pop();
  }
}
