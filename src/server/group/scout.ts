/**
 * Looks for the primary while this member loads its data and takes no part in its group yet, so that it can pass
 * commands on and answer SENTINEL meanwhile.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { GroupObserver, GroupView, LastHeard } from '../../commands/call/group.ts';
import type { GroupRoute, Standing } from '../../forward/view.ts';
import { addressOf, addressText, areStrangers, majorityOf, type Roster, type Status } from '../../group/status.ts';
import { loading } from '../../protocol/errors.ts';
import type { Host } from '../host.ts';
import { lastHeardOf, memberViewOf } from './group-view.ts';
import { keyLogin } from './member-calls.ts';
import { type Logins, surveyMember } from './member-link.ts';
import { publish, switchEvents } from './sentinel-events.ts';

type Surroundings = Pick<Host, 'clock' | 'config' | 'doors' | 'logger' | 'messages' | 'onFault' | 'runId'>;
type Findings = Pick<GroupRoute, 'login' | 'reachable' | 'loadingRevision'>;

export interface Scouted {
  readonly me: string;
  readonly members: readonly string[];
  readonly roster: Roster | undefined;
  readonly key: string | undefined;
  readonly logins: Logins;
  /** The stamp and revision of the settings in force here. */
  readonly stamp: string;
  readonly revision: number | undefined;
}

/** A load that is over sooner is not worth it. */
const periodMs = 250;

/** Has commands wait for the first answers of the search. Called before any client can connect. */
export function awaitScout(host: Surroundings): void {
  tell(host, { kind: 'waiting', error: loading }, { login: undefined, reachable: new Set() });
}

export class Scout implements GroupObserver {
  lastPrimary: string | undefined;
  readonly #host: Surroundings;
  readonly #scouted: Scouted;
  /** The answers of the last round, and the primary's among them. */
  #statuses: readonly Status[] | undefined;
  #primary: Status | undefined;
  /** The uptime at which each member last answered. */
  readonly #heardMs = new Map<string, number>();
  #route: GroupRoute | undefined;
  #told = '';
  #isOver = false;

  constructor(host: Surroundings, scouted: Scouted) {
    this.#host = host;
    this.#scouted = scouted;
    this.#run().catch(host.onFault);
  }

  get storedPrimary(): string | undefined {
    return this.#scouted.roster?.primary;
  }

  /** The doors' route, if that leads to a primary. */
  get route(): GroupRoute | undefined {
    return this.#route?.standing.kind === 'following' ? this.#route : undefined;
  }

  end(): void {
    this.#isOver = true;
  }

  /** This member counts as silent, as it does for the others. */
  view(): GroupView {
    const { me, members: listed, roster: stored } = this.#scouted;
    const found = this.#primary;
    const known = { roster: found?.kept?.roster ?? stored, primary: found?.name, lags: found?.lags ?? {} };
    const members = (found?.list ?? listed).map((name) => memberViewOf(name, this.#statusOf(name), known));
    const isAlone = this.#statuses !== undefined && this.#statuses.length + 1 < majorityOf(listed);
    return {
      name: this.#host.config.values['group-name'], me, members, epoch: known.roster?.epoch ?? 0,
      state: found !== undefined ? 'following' : isAlone ? 'no-majority' : 'electing',
      trouble: found === undefined ? loading : '', primary: members.find(({ role }) => role === 'primary'),
    };
  }

  lastHeard(name: string): LastHeard {
    const uptimeMs = this.#host.clock.uptimeMs();
    const heard = lastHeardOf(this.#statusOf(name), uptimeMs - (this.#heardMs.get(name) ?? 0), uptimeMs);
    return name === this.#scouted.me ? { ...heard, runId: this.#host.runId } : heard;
  }

  #statusOf(name: string): Status | undefined {
    return this.#statuses?.find((status) => status.name === name);
  }

  async #run(): Promise<void> {
    const { me, members, logins, roster } = this.#scouted;
    const isOfThisGroup = ({ kept }: Status): boolean => !(kept && roster && areStrangers(kept.roster, roster));
    const others = members.filter((name) => name !== me);
    const goesOn = (): boolean => !this.#isOver;
    while (goesOn()) {
      await delay(periodMs, undefined, { ref: false });
      const answers = goesOn() ? await Promise.all(others.map((name) => surveyMember(this.#host, name, logins))) : [];
      if (goesOn()) this.#take(answers.filter((answer) => typeof answer !== 'string').filter(isOfThisGroup));
    }
  }

  #take(statuses: readonly Status[]): void {
    const { me, key, stamp, revision } = this.#scouted;
    const primary = statuses.filter(({ role, list }) => role === 'leading' && list.includes(me))
      .toSorted((a, b) => b.kept!.epoch - a.kept!.epoch)[0];
    this.#statuses = statuses;
    this.#primary = primary;
    const before = this.lastPrimary ?? this.storedPrimary;
    this.lastPrimary = primary?.name ?? this.lastPrimary;
    for (const { name } of statuses) this.#heardMs.set(name, this.#host.clock.uptimeMs());
    const login = keyLogin(primary, key);
    const runId = login === undefined ? primary?.run : undefined;
    // A member that has missed a change of the settings may have let the wrong clients in.
    const standing: Standing = primary === undefined || (primary.omittedSettings ?? '') !== stamp
      ? { kind: this.lastPrimary === undefined ? 'failing' : 'waiting', error: loading }
      : {
        kind: 'following',
        primary: { ...addressOf(primary.name), address: addressText(primary.name), isUp: true, runId },
      };
    const findings: Findings = {
      login,
      reachable: new Set(statuses.map(({ name }) => addressText(name))),
      loadingRevision: revision,
    };
    // With each new route, the time for which commands wait begins again.
    const news = JSON.stringify([standing, findings, [...findings.reachable]]);
    if (news !== this.#told) this.#route = tell(this.#host, standing, findings);
    this.#told = news;
    const groupName = this.#host.config.values['group-name'];
    if (primary !== undefined) publish(this.#host, switchEvents(groupName, before, primary.name));
  }
}

function tell({ doors, runId }: Surroundings, standing: Standing, found: Findings): GroupRoute {
  const route: GroupRoute = {
    ...found, standing, isPrimary: false, memberId: runId, handover: 'none', announcements: [], streamEnds: new Map(),
    users: standing.kind === 'following' ? 'confirmed' : 'recalled',
  };
  doors.each('followGroup', route);
  return route;
}
