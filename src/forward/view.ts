/** What a front door has to know to forward commands (src/forward). The main thread sends it whenever it changes. */
import type { ConfigValues } from '../config/options.ts';
import type { ClusterRoutes } from './cluster-routes.ts';
import type { LinkSettings } from './links.ts';
import type { Peer } from './router.ts';

/** What a member is to its group at the moment. `error` is what commands get, at once or when they have waited long enough. */
export type Standing =
  | { readonly kind: 'leading' }
  | { readonly kind: 'following'; readonly primary: Peer }
  | { readonly kind: 'waiting' | 'failing'; readonly error: string };

export interface GroupRoute {
  readonly standing: Standing;
  /** Whether the member is the primary, which it is also while it still loads scripts. */
  readonly isPrimary: boolean;
  /** Whether the member's users are the primary's, were so when it last had a primary, or are those of its start. */
  readonly users: 'confirmed' | 'unconfirmed' | 'recalled';
  /** The logins after this uptime are checked again, once for each change of the settings. */
  readonly cutoff?: { readonly change: string; readonly uptimeMs: number } | undefined;
  /** The ids of the members that have yet to do so. */
  readonly outdatedMembers?: readonly string[];
  /** The primary does not hear a member that loads. So that one tells its revision, which must be the required one. */
  readonly loadingRevision?: number | undefined;
  readonly requiredRevision?: number;
  /** The addresses of the members that answer. */
  readonly reachable: ReadonlySet<string>;
  /** What tells this member's clients from those of others. */
  readonly memberId: string;
  /** The login with the group's key, if the primary accepts one. */
  readonly login: readonly string[] | undefined;
  /** The step of a planned handover (server/group/group-clients.ts). */
  readonly handover: 'none' | 'holding' | 'moving';
  /** What a Sentinel would publish about this primary. */
  readonly announcements: readonly (readonly [channel: string, text: string])[];
  /** On a primary that hands its role over, the last ids of the streams at whose ends clients wait. */
  readonly streamEnds: ReadonlyMap<string, string>;
}

/** The directives that decide how links are opened. */
export const socketOptions = ['bind-source-addr', 'tls-cluster'] as const;

export interface ForwardingView {
  readonly routes: ClusterRoutes;
  readonly settings: LinkSettings;
  readonly socket: Pick<ConfigValues, (typeof socketOptions)[number]>;
}
