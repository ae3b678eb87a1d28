/** What a script's caller may do, by which each command of the script is judged. The audit log is told of the verdicts. */
import { Denial, Judge } from '../acl/judge.ts';
import { ShardUsers } from '../acl/shard-users.ts';
import { refusalText } from '../acl/refusal-text.ts';
import { Auditor, callerAt } from '../audit/auditor.ts';
import { Setting } from '../channel/control.ts';
import { Counter } from '../channel/shard-stats.ts';
import type { User } from '../acl/user.ts';
import type { Call } from '../commands/call/call.ts';
import { fullNames } from '../commands/table/table.ts';
import type { Request } from '../protocol/request.ts';
import * as errors from '../protocol/script-errors.ts';

const counters = {
  [Denial.database]: Counter.refusedDatabases, [Denial.key]: Counter.refusedKeys, [Denial.sortPattern]: Counter.refusedKeys,
  [Denial.channel]: Counter.refusedChannels,
} as Readonly<Record<number, number>>;
/** The word of ACL LOG for each Denial. */
const reasons = ['', 'database', 'command', 'key', 'channel', 'key'];

export class CallerRights {
  /** The call of the script in hand. */
  call: Call;
  readonly #users: ShardUsers;
  readonly #judge = new Judge();
  /** The script's caller; undefined for one who may do everything. */
  #user: User | undefined;
  /** Undefined while there is no audit log. */
  #auditor: Auditor | undefined;

  constructor(call: Call) {
    this.call = call;
    this.#users = new ShardUsers(call.control);
  }

  /** Has to be called when a script begins: rights do not change while it runs. */
  begin(): void {
    this.#user = this.#users.of(this.call.connection);
    const { settings, audit } = this.call.control;
    this.#auditor = settings[Setting.audits] === 0 ? undefined : this.#auditor ?? new Auditor(audit);
  }

  /** The caller's rules as plain data, for a script that goes on in another thread. */
  get userLine(): string | undefined {
    return this.#user && this.#users.lineOf(this.#user);
  }

  set userLine(line: string | undefined) {
    this.#user = line === undefined ? undefined : this.#users.ofLine(line);
  }

  /** Returns why the caller may not execute the command; '' if they may. */
  refusalOf(request: Request): string {
    const denial = this.#judged(request);
    if (this.#auditor !== undefined) this.#audit(this.#auditor, request, denial);
    if (denial === Denial.none) return '';
    this.call.stats.add(counters[denial] ?? Counter.refusedCommands, 1);
    return errors.forbidden(refusalText(denial, this.#user!.name, fullNames[request.id]!, request));
  }

  allows(request: Request): boolean {
    return this.#judged(request) === Denial.none;
  }

  #audit(auditor: Auditor, request: Request, denial: Denial): void {
    const { db, nowMs, connection } = this.call;
    const keys = denial === Denial.none ? auditor.select(request, db) : [];
    // The time is 0 for what is replayed.
    if (keys === undefined || nowMs === 0) return undefined;
    const occasion = { nowMs, by: callerAt(connection), db, context: 'script' } as const;
    if (denial === Denial.none) return auditor.command(request, keys, occasion);
    const [command, { argument }] = [fullNames[request.id], this.#judge];
    return auditor.refusal(command, reasons[denial]!, argument > 0 ? request.text(argument) : command, occasion);
  }

  #judged(request: Request): Denial {
    return this.#user === undefined ? Denial.none : this.#judge.judge(this.#user, request, this.call.db);
  }
}
