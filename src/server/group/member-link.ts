/**
 * The link to another member of the group, at its port for clients. It asks GROUP TELL with this member's status and is answered with the
 * other's. News is told at once, and routine waits for the answers that are owed.
 */
import { parseStatus, type Status, addressOf } from '../../group/status.ts';
import { timeoutTicks } from '../../replication/in-sync.ts';
import { hostOf } from '../../socket/peer-address.ts';
import type { Host } from '../host.ts';
import { PrimaryConnection } from '../replication/primary-connection.ts';

type Surroundings = Pick<Host, 'clock' | 'config' | 'logger' | 'onFault'>;

/** Returns the commands with which this member may log in, the likeliest first. No words stand for no password. */
export type Logins = () => readonly (readonly string[])[];

export interface LinkHooks {
  readonly logins: Logins;
  /** Takes the address of the member's host. */
  readonly onConnected: (ip: string) => void;
  readonly status: () => Status;
  /** Returns why the status does not count, if it is of another group; else ''. */
  readonly onStatus: (status: Status) => string;
}

/** While the group has a primary, two members exchange their statuses after so many ticks, whoever asks. Changes are told at once. */
const calmTicks = 3;
/** Members start in any order. So for this long it is no cause for a warning that one is not up yet. */
export const startMs = 60_000;
const notStarted = /\b(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|LOADING)\b/;

export class MemberLink {
  /** Why the member does not answer; '' if it does, or nothing is known. */
  failure = '';
  /** The time that the last answer has taken. */
  roundTripMs = 0;
  readonly #host: Surroundings;
  readonly #name: string;
  readonly #hooks: LinkHooks;
  #connection: PrimaryConnection | undefined;
  #isAsking = false;
  /** Whether there is a newer status than the one under way. */
  #isDue = false;
  /** The uptimes of the questions that are not answered yet. */
  readonly #askedAtMs: number[] = [];
  /** The ticks for which an answer has been owed and nothing has come, and when something last has. */
  #askedTicks = 0;
  #heardMs = 0;
  /** The ticks since either has asked the other. */
  #quietTicks = 0;
  #hasWoken = false;
  /** The uptime until which the member may still be starting; 0 once it has answered or been warned of. */
  #startsUntilMs: number;

  constructor(host: Surroundings, name: string, hooks: LinkHooks) {
    this.#host = host;
    this.#name = name;
    this.#hooks = hooks;
    this.#startsUntilMs = host.clock.uptimeMs() + startMs;
  }

  tick(hasPrimary: boolean): void {
    this.#hasWoken = false;
    const heardMs = this.#connection?.heardMs ?? 0;
    if (heardMs !== this.#heardMs) [this.#heardMs, this.#askedTicks] = [heardMs, 0];
    if (this.#isAsking && ++this.#askedTicks > timeoutTicks) this.#connection?.close('no answer');
    if (++this.#quietTicks < calmTicks && hasPrimary && this.#connection !== undefined) return;
    if (this.#isAsking) this.#isDue = true;
    else this.tell();
  }

  /** Sends the status, as soon as the link has logged in. */
  tell(): void {
    this.#isDue = true;
    if (!this.#isAsking) this.#ask().catch(this.#host.onFault);
    else if (this.#askedAtMs.length > 0) this.#send();
  }

  /** Notes that the member has asked, and connects to it without waiting for the next tick. */
  wake(): void {
    this.#quietTicks = 0;
    if (this.#connection !== undefined || this.#hasWoken) return;
    this.#hasWoken = true;
    this.tell();
  }

  close(): void {
    this.#isDue = false;
    this.#connection?.close('');
  }

  async #ask(): Promise<void> {
    this.#isAsking = true;
    while (this.#isDue || this.#askedAtMs.length > 0) {
      this.#askedTicks = this.#quietTicks = 0;
      const wasConnected = this.#connection !== undefined;
      const answer = await this.#exchange().catch((error: Error) => error.message);
      const failure = typeof answer === 'string' ? answer : this.#hooks.onStatus(answer);
      if (typeof answer !== 'string' && failure === '') this.#note('');
      else this.#fail(failure);
      // The connection may have ended while it was idle, as by CLIENT KILL, so a new one is tried at once.
      if (wasConnected && typeof answer === 'string' && answer !== '') this.#isDue = true;
    }
    this.#isAsking = false;
  }

  async #exchange(): Promise<Status> {
    if (this.#connection === undefined) {
      this.#connection = connectTo(this.#host, this.#name);
      await logIn(this.#hooks.logins, this.#connection);
      this.#hooks.onConnected(hostOf(this.#connection.address.remoteAddress));
    }
    if (this.#askedAtMs.length === 0) this.#send();
    const status = await readStatus(this.#connection, this.#name);
    this.roundTripMs = this.#host.clock.uptimeMs() - this.#askedAtMs.shift()!;
    return status;
  }

  #send(): void {
    this.#isDue = false;
    this.#askedAtMs.push(this.#host.clock.uptimeMs());
    this.#connection!.send('GROUP', 'TELL', JSON.stringify(this.#hooks.status()));
  }

  #fail(reason: string): void {
    this.close();
    this.#connection = undefined;
    this.#askedAtMs.length = this.roundTripMs = 0;
    if (this.failure === '') this.#hasWoken = false;
    if (reason !== '') this.#note(reason);
  }

  #note(failure: string): void {
    const { clock, logger } = this.#host;
    const isStarting = clock.uptimeMs() < this.#startsUntilMs && notStarted.test(failure);
    const isOverdue = failure !== '' && this.#startsUntilMs > 0 && !isStarting;
    if (!isStarting) this.#startsUntilMs = 0;
    if (failure === this.failure && !isOverdue) return;
    this.failure = failure;
    if (failure === '') logger.notice(`The member ${this.#name} answers`);
    else if (isStarting) logger.notice(`Waiting for the member ${this.#name} to start: ${failure}`);
    else logger.warning(`The member ${this.#name} does not answer: ${failure}`);
  }
}

/** Asks a server once for its status. Resolves with the reason instead if it is silent for group-timeout. */
export async function surveyMember(host: Surroundings, name: string, logins: Logins): Promise<Status | string> {
  let connection: PrimaryConnection | undefined;
  let timer: NodeJS.Timeout | undefined;
  const giveTime = (): void => {
    clearTimeout(timer);
    timer = setTimeout(() => connection?.close('no answer'), host.config.values['group-timeout']);
  };
  try {
    giveTime();
    connection = connectTo(host, name, giveTime);
    await logIn(logins, connection);
    connection.send('GROUP', 'TELL');
    return await readStatus(connection, name);
  } catch (error) {
    return (error as Error).message;
  } finally {
    clearTimeout(timer);
    connection?.close('');
  }
}

function connectTo({ config, clock }: Surroundings, name: string, onBytes = (): void => {}): PrimaryConnection {
  return new PrimaryConnection(config.values, addressOf(name), () => clock.now(), onBytes);
}

async function logIn(logins: Logins, connection: PrimaryConnection): Promise<void> {
  await connection.connected();
  let refusal = '';
  // Without a password to try, the other member has the last word.
  const tried = logins().filter(({ length }) => length > 0);
  for (const login of tried) {
    connection.send(...login);
    refusal = await connection.line();
    if (!refusal.startsWith('-')) return;
  }
  if (tried.length === logins().length) throw new Error(reasonIn(refusal));
}

async function readStatus(connection: PrimaryConnection, name: string): Promise<Status> {
  const reply = await connection.text();
  const status = parseStatus(reply);
  if (status === undefined) throw new Error(reply.startsWith('-') ? reasonIn(reply) : 'its status is malformed');
  if (status.name !== name) throw new Error(`it is the member ${status.name}`);
  return status;
}

/** Returns the first sentence of an error reply. */
function reasonIn(reply: string): string {
  return reply.slice(1, 200).replace(/\.( .*)?$/, '').replace(/[^ -~]/g, '?');
}
