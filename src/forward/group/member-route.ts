/** All that a door has to know of its member's group. */
import type { GroupRoute } from '../../door/threads/forwarding-view.ts';

export interface MemberRoute extends GroupRoute {
  /** The login with the group's key, if the primary accepts one. */
  readonly login: readonly string[] | undefined;
  /** Whether the primary is of a release that takes part in handovers. */
  readonly isPrimaryRecent: boolean;
  /** The step of a planned handover (server/group-clients.ts). */
  readonly handover: 'none' | 'holding' | 'moving';
  /** What a Sentinel would publish about this primary. */
  readonly announcements: readonly (readonly [channel: string, text: string])[];
  /** On a primary that hands its role over, the last ids of the streams at whose ends clients wait. */
  readonly streamEnds: ReadonlyMap<string, string>;
}
