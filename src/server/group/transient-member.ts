/**
 * With `group-transient yes` a server is a member only while it runs: it asks the primary to add it, and at a graceful shutdown to remove it.
 * So a supervisor, which does not tell a process whether it will be started again, can change a group's size by starting and stopping servers.
 * A restart costs no safety: four members survive one more failure, as five do of which one is down.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { errorOf } from '../../forward/replies.ts';
import type { Member } from '../../group/member.ts';
import type { Host } from '../host.ts';
import type { MemberCalls } from './member-calls.ts';

type Surroundings = Pick<Host, 'clock' | 'config' | 'logger'>;

/** A smaller group would survive no failure. */
const memberCountMin = 3;
/** How long a change is waited for. */
const changeMsMax = 5000;
const retryMs = 250;

export class TransientMember {
  readonly #host: Surroundings;
  readonly #member: Member;
  readonly #calls: MemberCalls;
  #isJoining = false;
  #isLeaving = false;

  constructor(host: Surroundings, member: Member, calls: MemberCalls) {
    this.#host = host;
    this.#member = member;
    this.#calls = calls;
  }

  /** Called after each step of the member. Asks to be added for as long as that is due. */
  async join(): Promise<void> {
    if (this.#isJoining) return;
    for (let reported: string | undefined; this.#wantsToJoin(); await delay(retryMs, undefined, { ref: false })) {
      this.#isJoining = true;
      const refusal = await this.#askPrimary('ADD', changeMsMax);
      if (refusal !== undefined && refusal !== reported) this.#host.logger.warning(`This server has not joined its group yet: ${refusal}`);
      reported = refusal;
    }
    this.#isJoining = false;
  }

  /** Called when the last client is answered, and while the member still votes. */
  async leave(): Promise<void> {
    const { clock, logger } = this.#host;
    const endMs = clock.uptimeMs() + changeMsMax;
    this.#isLeaving = true;
    for (; this.#wantsToLeave(); await delay(retryMs)) {
      const refusal = await this.#askPrimary('REMOVE', Math.max(retryMs, endMs - clock.uptimeMs()));
      if (refusal === undefined) return logger.notice('This server has left its group');
      if (!this.#member.hasMajority || clock.uptimeMs() >= endMs) return logger.warning(`This server stays a member of its group: ${refusal}`);
    }
    return undefined;
  }

  #wantsToJoin(): boolean {
    if (!this.#host.config.values['group-transient'] || this.#isLeaving) return false;
    return !this.#member.members.includes(this.#calls.me) && this.#member.primary?.role === 'leading';
  }

  #wantsToLeave(): boolean {
    const { members } = this.#member;
    return this.#host.config.values['group-transient'] && members.includes(this.#calls.me) && members.length > memberCountMin;
  }

  /** Resolves with the reason if the change was not made. */
  async #askPrimary(change: 'ADD' | 'REMOVE', timeoutMs: number): Promise<string | undefined> {
    const { primary } = this.#member;
    if (primary === undefined) return 'no other member is the primary';
    const reply = await this.#calls.call(primary.name, ['GROUP', change, this.#calls.me], timeoutMs);
    return reply instanceof Uint8Array ? errorOf(reply)?.replace(/^\w+ /, '') : `${primary.name} does not answer`;
  }
}
