/** Looks for the primary while this member loads its data and takes no part in its group yet, so that it can pass commands on meanwhile. */
import { setTimeout as delay } from 'node:timers/promises';
import type { GroupRoute, Standing } from '../../forward/view.ts';
import { addressOf, addressText, type Status } from '../../group/status.ts';
import { loading } from '../../protocol/errors.ts';
import type { Host } from '../host.ts';
import { keyLogin } from './member-calls.ts';
import { type Logins, surveyMember } from './member-link.ts';

type Surroundings = Pick<Host, 'clock' | 'config' | 'doors' | 'logger' | 'onFault' | 'runId'>;
type Findings = Pick<GroupRoute, 'login' | 'isPrimaryRecent' | 'reachable' | 'loadingRevision'>;

export interface Scouted {
  readonly me: string;
  readonly members: readonly string[];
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
  tell(host, { kind: 'waiting', error: loading }, { login: undefined, isPrimaryRecent: false, reachable: new Set() });
}

/** Returns a function that ends the search, and returns the doors' route if that leads to a primary. */
export function scout(
  host: Surroundings, { me, members, key, logins, stamp, revision }: Scouted,
): () => GroupRoute | undefined {
  const search: { isOver: boolean; hasFound: boolean; route?: GroupRoute } = { isOver: false, hasFound: false };
  const run = async (): Promise<void> => {
    while (!search.isOver) {
      await delay(periodMs, undefined, { ref: false });
      const answers = search.isOver ? [] : await Promise.all(members.filter((name) => name !== me).map((name) => surveyMember(host, name, logins)));
      const statuses = answers.filter((answer): answer is Status => typeof answer !== 'string');
      const primary = statuses.filter(({ role, list }) => role === 'leading' && list.includes(me)).toSorted((a, b) => b.kept!.epoch - a.kept!.epoch)[0];
      search.hasFound ||= primary !== undefined;
      if (search.isOver) return;
      // A member that has missed a change of the settings may have let the wrong clients in.
      const standing: Standing = primary === undefined || (primary.omittedSettings ?? '') !== stamp
        ? { kind: search.hasFound ? 'waiting' : 'failing', error: loading }
        : { kind: 'following', primary: { ...addressOf(primary.name), address: addressText(primary.name), isUp: true } };
      search.route = tell(host, standing, {
        login: keyLogin(primary, key), isPrimaryRecent: primary?.wantsSettings !== undefined,
        reachable: new Set(statuses.map(({ name }) => addressText(name))),
        // A primary of an earlier release tells no revision, and takes none.
        loadingRevision: primary?.appliedRevision === undefined ? undefined : revision,
      });
    }
  };
  run().catch(host.onFault);
  return () => {
    search.isOver = true;
    return search.route?.standing.kind === 'following' ? search.route : undefined;
  };
}

function tell({ doors, runId }: Surroundings, standing: Standing, found: Findings): GroupRoute {
  const route: GroupRoute = {
    ...found, standing, isPrimary: false, memberId: runId, handover: 'none', announcements: [], streamEnds: new Map(),
    users: standing.kind === 'following' ? 'confirmed' : 'recalled',
  };
  doors.each('followGroup', route);
  return route;
}
