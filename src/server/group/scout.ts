/** Looks for the primary while this member loads its data and takes no part in its group yet, so that it can pass commands on meanwhile. */
import { setTimeout as delay } from 'node:timers/promises';
import type { GroupRoute } from '../../door/threads/forwarding-view.ts';
import { addressOf, addressText, type Status } from '../../group/status.ts';
import { loading } from '../../protocol/errors.ts';
import type { Host } from '../host.ts';
import { keyLogin } from './member-calls.ts';
import { type Logins, surveyMember } from './member-link.ts';

type Surroundings = Pick<Host, 'clock' | 'config' | 'doors' | 'logger' | 'onFault' | 'runId'>;

export interface Scouted {
  readonly me: string;
  readonly members: readonly string[];
  readonly key: string | undefined;
  readonly logins: Logins;
}

/** A load that is over sooner is not worth it. */
const periodMs = 250;

/** Returns a function that ends the search. */
export function scout(host: Surroundings, { me, members, key, logins }: Scouted): () => void {
  const search = { isOver: false, hasFound: false };
  const run = async (): Promise<void> => {
    while (!search.isOver) {
      await delay(periodMs, undefined, { ref: false });
      const answers = search.isOver ? [] : await Promise.all(members.filter((name) => name !== me).map((name) => surveyMember(host, name, logins)));
      const statuses = answers.filter((answer): answer is Status => typeof answer !== 'string');
      const primary = statuses.filter(({ role, list }) => role === 'leading' && list.includes(me)).toSorted((a, b) => b.kept!.epoch - a.kept!.epoch)[0];
      search.hasFound ||= primary !== undefined;
      if (search.isOver || !search.hasFound) continue;
      const route: GroupRoute = {
        standing: primary === undefined ? { kind: 'waiting', error: loading } : { kind: 'following', primary: { ...addressOf(primary.name), address: addressText(primary.name), isUp: true } },
        login: keyLogin(primary, key), isPrimaryRecent: primary?.wantsSettings !== undefined, isPrimary: false, memberId: host.runId,
        reachable: new Set(statuses.map(({ name }) => addressText(name))), handover: 'none', announcements: [], streamEnds: new Map(),
      };
      host.doors.each('followGroup', route);
    }
  };
  run().catch(host.onFault);
  return () => { search.isOver = true; };
}
