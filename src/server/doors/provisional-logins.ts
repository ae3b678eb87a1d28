/**
 * A member may have outdated users. Before a door takes a new route, it checks the logins again that it accepted
 * without a primary or after a cutoff (group/login-cutoffs.ts), and closes the clients that the group's users refuse.
 */
import type { AccessControl } from '../../acl/access-control.ts';
import type { Clock } from '../../base/clock.ts';
import { crypto } from '../../base/lazy-modules.ts';
import type { Login } from '../../commands/call/client.ts';
import type { Identity } from '../../door/clients/identity.ts';
import type { Door } from '../../door/door.ts';
import type { GroupRoute } from '../../forward/view.ts';

interface Surroundings {
  readonly door: Pick<Door, 'sessions' | 'closeNow'>;
  readonly clock: Pick<Clock, 'uptimeMs'>;
}

export class ProvisionalLogins {
  readonly #host: Surroundings;
  readonly #access: AccessControl;
  /** Undefined outside a group. */
  #areUsersConfirmed: boolean | undefined;
  #cutoff: GroupRoute['cutoff'];

  constructor(host: Surroundings, access: AccessControl) {
    this.#host = host;
    this.#access = access;
  }

  /** Called when a client has become a user. */
  note(who: Identity, proof: Uint8Array | 'certificate' | 'none'): void {
    if (this.#areUsersConfirmed === undefined) return;
    who.login = {
      user: who.user,
      proof: typeof proof === 'string' ? proof : crypto().hash('sha256', proof),
      uptimeMs: this.#host.clock.uptimeMs(),
      isProvisional: !this.#areUsersConfirmed,
    };
  }

  /** `areUsersConfirmed` says that the users in force here are those of the primary. */
  check(areUsersConfirmed: boolean, cutoff?: GroupRoute['cutoff']): void {
    const { door } = this.#host;
    const isNew = cutoff?.change !== this.#cutoff?.change || cutoff?.uptimeMs !== this.#cutoff?.uptimeMs;
    for (const session of isNew || this.#areUsersConfirmed === false ? door.sessions : []) {
      const { who } = session;
      if (isOutdated(this.#loginOf(who), this.#access, isNew ? cutoff?.uptimeMs : undefined)) door.closeNow(session);
      else if (areUsersConfirmed && who.login !== undefined) who.login.isProvisional = false;
    }
    this.#areUsersConfirmed = areUsersConfirmed;
    this.#cutoff = cutoff;
  }

  #loginOf({ login, authenticated, relayed, account }: Identity): Login | undefined {
    if (login === undefined || !authenticated) return undefined;
    // RESET makes a client the default user without a login.
    const wasReset = account === this.#access.defaultUser && account.name !== login.user && relayed === undefined;
    return wasReset ? { ...login, user: account.name, proof: 'none' } : login;
  }
}

/** Whether a login is provisional or later than the cutoff, and the users in force refuse it. */
export function isOutdated(login: Login | undefined, access: AccessControl, cutoffMs: number = Infinity): boolean {
  if (login === undefined || (!login.isProvisional && login.uptimeMs <= cutoffMs)) return false;
  const [user, { proof }] = [access.find(login.user), login];
  return !(user?.isOn === true && (user.needsNoPassword || proof === 'certificate' || user.passwords.has(proof)));
}
