/** Tells the audit log what a door's clients do. A command is logged when it is accepted, before its result is known. */
import { actorFields, Auditor, type Occasion } from '../audit/auditor.ts';
import { isChange } from '../audit/changes.ts';
import type { Clock } from '../base/clock.ts';
import type { AuditQueue } from '../channel/audit-queue.ts';
import { memberUser } from '../commands/acl/access.ts';
import { execId, fullNames, Place, placeOf, rows } from '../commands/table/table.ts';
import { noAuth } from '../protocol/errors.ts';
import type { Request } from '../protocol/request.ts';
import { type ClientLabel, labelOf } from './clients/label.ts';
import type { Session } from './clients/session.ts';
import { Outcome, type Verdict } from './judge/outcome.ts';

/** A client as the log names it, and the epoch of the queue in which it was last introduced for its scripts. */
interface Known extends ClientLabel {
  readonly by: string;
  epoch: number;
}

const selectId = fullNames.indexOf('select');
const runsScript = Uint8Array.from(rows, (row) => Number('flagsOfCall' in row));
const accepted: readonly Outcome[] = [Outcome.shard, Outcome.shards, Outcome.shardsDecide, Outcome.door, Outcome.transaction, Outcome.forward];

export class DoorAudit {
  readonly #queue: AuditQueue;
  readonly #auditor: Auditor;
  readonly #clock: Clock;
  readonly #databaseCount: number;
  readonly #known = new WeakMap<Session, Known>();

  constructor(queue: AuditQueue, clock: Clock, databaseCount: number) {
    this.#queue = queue;
    this.#auditor = new Auditor(queue);
    this.#clock = clock;
    this.#databaseCount = databaseCount;
  }

  /** Has to be called each time a command is judged. One that has had to wait is judged again, as a copy. */
  note(session: Session, request: Request, outcome: Outcome, verdict: Verdict): void {
    const { wait, transaction } = session;
    if (request === session.parser.request) wait.isAudited = false;
    if (outcome === Outcome.refusal && verdict.text === noAuth) this.refusal(session, 'noauth', undefined);
    if (wait.isAudited || !accepted.includes(outcome) || isLeftOut(session, request.id)) return;
    wait.isAudited = true;
    const forwarded = outcome === Outcome.forward || undefined;
    let { db } = session.modes;
    if (request.id === execId) {
      for (const command of transaction?.commands ?? []) {
        this.#noteCommand(session, command, db, 'multi', forwarded);
        if (command.id === selectId) db = this.#databaseNamed(command.text(1)) ?? db;
      }
    }
    this.#noteCommand(session, request, db, undefined, forwarded);
  }

  /** Whether a command on keys would be logged. */
  logs({ modes }: Session, request: Request): boolean {
    return this.#auditor.select(request, modes.db) !== undefined;
  }

  refusal(session: Session, reason: string, object: string | undefined): void {
    const context = session.transaction === undefined ? undefined : 'multi';
    const occasion = { nowMs: this.#clock.now(), by: this.#knownOf(session).by, db: session.modes.db, context } as const;
    this.#auditor.refusal(session.lastCommandName, reason, object, occasion);
  }

  login(session: Session, event: 'login' | 'login-failed', method: 'password' | 'certificate', user: string): void {
    if (event === 'login' && user === memberUser) return;
    this.#auditor.login(event, method, this.#clock.now(), actorFields({ ...labelOf(session), user }));
  }

  #noteCommand(session: Session, request: Request, db: number, context: Occasion['context'], forwarded: Occasion['forwarded']): void {
    if (runsScript[request.id] === 1) this.#introduce(session);
    const keys = this.#auditor.select(request, db);
    if (keys === undefined) return;
    this.#auditor.command(request, keys, { nowMs: this.#clock.now(), by: this.#knownOf(session).by, db, context, forwarded });
  }

  #introduce(session: Session): void {
    const known = this.#knownOf(session);
    const { epoch } = this.#queue;
    if (known.epoch !== epoch) this.#auditor.introduce(session.index, known.by);
    known.epoch = epoch;
  }

  #knownOf(session: Session): Known {
    const label = labelOf(session);
    const known = this.#known.get(session);
    if (known?.user === label.user && known.name === label.name && known.address === label.address) return known;
    const via = session.modes.isRelayed || session.modes.isShared ? session.connection.peerAddress : undefined;
    const fresh = { ...label, by: actorFields({ ...label, via }), epoch: -1 };
    this.#known.set(session, fresh);
    return fresh;
  }

  #databaseNamed(word: string): number | undefined {
    return /^(?:0|[1-9]\d*)$/.test(word) && Number(word) < this.#databaseCount ? Number(word) : undefined;
  }
}

/** Leaves out what nodes tell each other, and what has been logged before: the steps of a transaction, and what another door has passed on. */
function isLeftOut({ who, wait, standIn, isListed }: Session, id: number): boolean {
  if (who.isInternal || wait.isAlone || (standIn !== undefined && !isListed)) return true;
  return placeOf[id] === Place.door && (who.isReplica || who.isMember || who.user === memberUser) && !isChange(id);
}
