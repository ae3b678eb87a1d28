/**
 * A member that is cut off or suspended accepts retired passwords without knowing it. So each change of the settings
 * tells each member from when on it has to check its logins again (`Cutoffs`), and until it has done so the primary
 * takes no new client from it. No clocks are compared: a cutoff is an uptime that the member itself has told.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { Login } from '../../commands/call/client.ts';
import { contentOf, isError } from '../../forward/replies.ts';
import type { GroupRoute } from '../../forward/view.ts';
import type { Member } from '../../group/member.ts';
import { cutoffsOf, parseStatus, type Settings, type Status } from '../../group/status.ts';
import type { Host } from '../host.ts';
import type { GroupSettings } from './group-settings.ts';
import type { MemberCalls } from './member-calls.ts';

type Surroundings = Pick<Host, 'clock' | 'config' | 'runId'>;

interface CutoffParts {
  readonly member: Member;
  readonly settings: GroupSettings;
  readonly calls: MemberCalls;
}

/** The longest time for which a silent member delays the storing of a change. */
const surveyMsMax = 1000;
const retryMs = 10;

export class LoginCutoffs {
  readonly #host: Surroundings;
  readonly #parts: CutoffParts;
  #ownMs = 0;
  #requiredRevision = 0;

  constructor(host: Surroundings, parts: CutoffParts) {
    this.#host = host;
    this.#parts = parts;
    this.requireApplied();
  }

  /** Returns this member's cutoff for the settings in force. If the primary has not heard it, the former one stays. */
  own(): GroupRoute['cutoff'] {
    const { cutoffs } = this.#parts.settings;
    this.#ownMs = Math.max(this.#ownMs, cutoffs?.uptimesMs[this.#host.runId] ?? 0);
    return cutoffs && { change: JSON.stringify(cutoffs), uptimeMs: this.#ownMs };
  }

  /** The revision of the last change that may have been answered. */
  get requiredRevision(): number {
    return this.#requiredRevision;
  }

  /** Returns the run ids of the members, and removed members, that lack a change which may have been answered. */
  outdatedRuns(): string[] {
    const { member, settings } = this.#parts;
    const runs = new Set(Object.keys(settings.cutoffs?.uptimesMs ?? {}));
    runs.delete(this.#host.runId);
    for (const status of member.lastStatuses()) {
      if (status.appliedRevision === undefined) continue;
      if (status.appliedRevision < this.#requiredRevision) runs.add(status.run);
      else runs.delete(status.run);
    }
    return [...runs];
  }

  /** From now on, members without the settings in force here are outdated. */
  requireApplied(): void {
    this.#requiredRevision = this.#parts.settings.revision ?? 0;
  }

  /** On the primary, adds the cutoffs to a change. If it may end a login, the members are asked for fresh uptimes. */
  async addTo(next: Settings, former: Settings): Promise<Settings> {
    const { member, calls } = this.#parts;
    const timeoutMs = Math.min(surveyMsMax, this.#host.config.values['group-timeout']);
    const keepsUsers = new Set(former.users).isSubsetOf(new Set(next.users));
    const fresh = keepsUsers ? [] : (await calls.askOthers(['GROUP', 'TELL'], timeoutMs)).map(statusIn);
    const statuses = member.members.map(
      (name) => fresh.find((status) => status?.name === name) ?? member.lastStatusOf(name).status,
    );
    const formerMs = cutoffsOf(former)?.uptimesMs ?? {};
    // A member that this process has never heard may be any of the former runs.
    const uptimesMs = statuses.includes(undefined) ? { ...formerMs } : {};
    for (const status of statuses) {
      if (status?.uptimeMs === undefined) continue;
      const isCurrent = status.name === calls.me || status.appliedRevision === former.revision;
      uptimesMs[status.run] = isCurrent ? status.uptimeMs : (formerMs[status.run] ?? 0);
    }
    return { ...next, cutoffs: { revision: next.revision!, uptimesMs } };
  }

  /** Waits for settings as new as another member's. Resolves with whether they came in time, and the login stands. */
  async isValidAt(name: string, login: Login, timeoutMs: number): Promise<boolean> {
    const [{ clock }, { member, settings }] = [this.#host, this.#parts];
    const endMs = clock.uptimeMs() + timeoutMs;
    const revision = await this.revisionAt(name, timeoutMs);
    if (revision === undefined) return false;
    while ((settings.revision ?? 0) < revision) {
      if (clock.uptimeMs() > endMs) return false;
      await delay(retryMs);
    }
    return member.role === 'leading' || !settings.refuses(login, this.own()?.uptimeMs);
  }

  /** Resolves with the revision in force on another member; 0 if it has none, undefined without an answer. */
  async revisionAt(name: string, timeoutMs: number): Promise<number | undefined> {
    const reply = await this.#parts.calls.call(name, ['GROUP', 'TELL'], timeoutMs);
    const status = reply instanceof Uint8Array ? statusIn(reply) : undefined;
    return status && (status.appliedRevision ?? 0);
  }
}

function statusIn(reply: Buffer): Status | undefined {
  return isError(reply) ? undefined : parseStatus(contentOf(reply).toString('latin1'));
}
