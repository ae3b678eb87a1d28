/**
 * A member without a primary may have outdated users, so the logins that it accepts are provisional. A door checks them
 * again before it takes a new route, and closes the clients that the group's users do not accept.
 */
import type { AccessControl } from '../../acl/access-control.ts';
import { crypto } from '../../base/lazy-modules.ts';
import type { Identity } from '../../door/clients/identity.ts';
import type { Door } from '../../door/door.ts';

export class ProvisionalLogins {
  readonly #host: { readonly door: Pick<Door, 'sessions' | 'closeNow'> };
  readonly #access: AccessControl;
  #areUsersConfirmed = true;

  constructor(host: { readonly door: Pick<Door, 'sessions' | 'closeNow'> }, access: AccessControl) {
    this.#host = host;
    this.#access = access;
  }

  /** Called when a client has become a user. */
  note(who: Identity, proof: Uint8Array | 'certificate' | 'none'): void {
    if (this.#areUsersConfirmed) return;
    who.provisional = { user: who.user, proof: typeof proof === 'string' ? proof : crypto().hash('sha256', proof) };
  }

  /** `areUsersConfirmed` says that the users in force here are those of the primary. */
  check(areUsersConfirmed: boolean): void {
    const { door } = this.#host;
    for (const session of this.#areUsersConfirmed ? [] : door.sessions) {
      if (!this.#isAccepted(session.who)) door.closeNow(session);
      if (areUsersConfirmed) session.who.provisional = undefined;
    }
    this.#areUsersConfirmed = areUsersConfirmed;
  }

  #isAccepted({ provisional, authenticated, relayed, account }: Identity): boolean {
    if (provisional === undefined || !authenticated) return true;
    // RESET makes a client the default user without a login.
    const wasReset = account === this.#access.defaultUser && account.name !== provisional.user && relayed === undefined;
    if (wasReset) return !this.#access.needsPassword;
    const [user, { proof }] = [this.#access.find(provisional.user), provisional];
    return user?.isOn === true && (user.needsNoPassword || proof === 'certificate' || user.passwords.includes(proof));
  }
}
