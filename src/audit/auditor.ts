/**
 * Writes one thread's lines of the audit log into the queue. A door knows its clients, and a script only its caller's position. So a door
 * says who is at a position before it sends a script, and the reader of the queue puts the two together:
 *
 *   {"time":…,"user":"ann",…}       a whole line
 *   =7 "user":"ann",…               who is at position 7
 *   {"time":…,<TAB>7}               a line of that client's script; JSON has no raw tabs
 */
import type { AuditQueue } from '../channel/audit-queue.ts';
import { fullNames } from '../commands/table/table.ts';
import type { Request } from '../protocol/request.ts';
import { isChange, namesOfChange, shortText } from './changes.ts';
import { Selection } from './selection.ts';

export interface Actor {
  readonly user: string;
  readonly address: string;
  readonly name: string;
  /** The address of the other node's link over which the command has come. */
  readonly via?: string | undefined;
}

/** When, where and by whom a command is sent. */
export interface Occasion {
  readonly nowMs: number;
  /** What `actorFields` or `callerAt` has returned. */
  readonly by: string;
  readonly db: number;
  readonly context?: 'multi' | 'script' | undefined;
  readonly forwarded?: true | undefined;
}

/** A command with more keys takes several lines. */
const keysPerLine = 256;

export class Auditor {
  readonly #queue: AuditQueue;
  #selection = new Selection([]);
  #time = { ms: 0, text: '' };

  constructor(queue: AuditQueue) {
    this.#queue = queue;
  }

  /** Returns the positions of the keys to log; undefined if the command is not logged. */
  select(request: Request, db: number): readonly number[] | undefined {
    const rules = this.#queue.rules.value;
    if (rules !== this.#selection.rules) this.#selection = new Selection(rules);
    return isChange(request.id) ? [] : this.#selection.keysOf(request, db);
  }

  command(request: Request, positions: readonly number[], { nowMs, by, db, context, forwarded }: Occasion): void {
    const names = isChange(request.id) ? namesOfChange(request.id, request) : [];
    for (let at = 0; at === 0 || at < positions.length; at += keysPerLine) {
      const keys = positions.slice(at, at + keysPerLine).map((position) => shortText(request.text(position)));
      const command = fullNames[request.id];
      this.#write(nowMs, by, { event: 'command', command, db, keys, names: names.length > 0 ? names : undefined, context, forwarded });
    }
  }

  /** `reason` and `object` are those of ACL LOG. */
  refusal(command: string | undefined, reason: string, object: string | undefined, { nowMs, by, db, context }: Occasion): void {
    this.#write(nowMs, by, { event: 'refused', command, db, reason, object: object && shortText(object), context });
  }

  login(event: 'login' | 'login-failed', method: 'password' | 'certificate', nowMs: number, by: string): void {
    this.#write(nowMs, by, { event, method });
  }

  introduce(position: number, by: string): void {
    this.#queue.add(`=${position} ${by}\n`, 0);
  }

  #write(nowMs: number, by: string, fields: object): void {
    const ms = Math.floor(nowMs);
    if (ms !== this.#time.ms) this.#time = { ms, text: new Date(ms).toISOString() };
    this.#queue.add(`{"time":"${this.#time.text}",${JSON.stringify(fields).slice(1, -1)},${by}}\n`);
  }
}

export function actorFields({ user, address, name, via }: Actor): string {
  return JSON.stringify({ user: shortText(user), client: shortText(address), name: shortText(name), via }).slice(1, -1);
}

export function callerAt(position: number): string {
  return `\t${position}`;
}

const unknownCaller = actorFields({ user: '', address: '', name: '' });

/** Turns what was taken from the queue into whole lines. `callers` keeps who is at each position from one call to the next. */
export function wholeLines(text: string, callers: Map<string, string>): string {
  return text.replaceAll(/^=(\d+) (.*)\n|\t(\d+)/gm, (_, position: string | undefined, fields: string, caller: string) => {
    if (position === undefined) return callers.get(caller) ?? unknownCaller;
    // A slice would keep all of the text in memory.
    callers.set(position, Buffer.from(fields, 'latin1').toString('latin1'));
    return '';
  });
}
