/**
 * Applies the rights of users to the clients of one door: recognises users by their certificates, notes what is refused, and
 * closes clients that a change of rules concerns.
 */
import { resolve } from 'node:path';
import { AccessControl, type AccessParts } from '../../acl/access-control.ts';
import type { NewDenial } from '../../acl/denials.ts';
import { Denial } from '../../acl/judge.ts';
import type { User } from '../../acl/user.ts';
import { Counter } from '../../channel/shard-stats.ts';
import type { Client } from '../../commands/call/client.ts';
import { clientLine } from '../../commands/connection/client-line.ts';
import type { Config } from '../../config/config.ts';
import { openUsers } from '../settings/configured-users.ts';
import type { Session } from '../../door/clients/session.ts';
import type { DoorAudit } from '../../door/door-audit.ts';
import type { DoorNode } from './door-node.ts';
import { ProvisionalLogins } from './provisional-logins.ts';

/** What is needed of the node. */
type Surroundings = Pick<DoorNode, 'config' | 'clock' | 'door' | 'logger' | 'stats'>;

export interface GuardParts {
  /** The memory from which shards read the rules. */
  readonly shared: AccessParts['shared'];
  /** Called when this door's clients go by changed rules. */
  readonly onChange?: (changed: ReadonlySet<User>, gone: ReadonlySet<User>) => void;
  /** Whether the main thread has a command of the client, which may be the one that changes the rules. */
  readonly isCalling?: (session: Session) => boolean;
  readonly onDenial: (denial: NewDenial) => void;
  /** Returns undefined while there is no audit log. */
  readonly audit: () => DoorAudit | undefined;
}

/** An entry for ACL LOG on its way to the main thread. */
export interface DenialReport {
  readonly kind: 'denial';
  readonly denial: NewDenial;
}

/** Why something is refused: the name that ACL LOG gives it, and the counter for it. */
type Reason = readonly [name: string, counter: number];

/** The reason for each Denial, in their order. */
const reasons: readonly Reason[] = [
  ['auth', Counter.refusedLogins], ['database', Counter.refusedDatabases], ['command', Counter.refusedCommands],
  ['key', Counter.refusedKeys], ['channel', Counter.refusedChannels], ['key', Counter.refusedKeys],
];
const wrongCertificate: Reason = ['tls-cert', Counter.refusedCertificates];

export class Guard {
  readonly access: AccessControl;
  readonly logins: ProvisionalLogins;
  readonly #host: Surroundings;
  readonly #parts: GuardParts;

  constructor(host: Surroundings, parts: GuardParts) {
    this.#host = host;
    this.#parts = parts;
    const { values } = host.config;
    this.access = new AccessControl({
      filePath: values.aclfile ? resolve(values.aclfile) : '',
      hasAllChannels: () => values['acl-pubsub-default'] === 'allchannels',
      onChange: (changed, gone, by) => this.#onChange(changed, gone, by),
      onRefusal: (client, denial, object, user) => {
        this.#note(client, reasons[denial]!, object, user);
        if (denial !== Denial.none) parts.audit()?.refusal(client as Session, reasons[denial]![0], object);
      },
      onLogin: (client, user, isProved, password) => {
        if (isProved) this.logins.note((client as Session).who, password);
        // A name that is no user's may be a password.
        parts.audit()?.login(client as Session, isProved ? 'login' : 'login-failed', 'password', user?.name ?? '');
      },
      log: (text) => host.logger.warning(text),
      shared: parts.shared,
    });
    this.logins = new ProvisionalLogins(host, this.access);
  }

  /** Reads the users and roles from the configuration or the ACL file. Throws StartError. */
  open(config: Config): void {
    openUsers({ config, access: this.access, logger: this.#host.logger });
  }

  /** Whether only clients on this host are served. */
  get isProtected(): boolean {
    return this.#host.config.values['protected-mode'] && this.access.defaultUser.needsNoPassword;
  }

  /** Makes a new client the first user that its certificate names and that is on. If there is none, the client stays who it is. */
  recognise(client: Client): void {
    const { who } = client as Session;
    this.logins.note(who, 'none');
    const names = client.connection.certifiedNames;
    if (names.length === 0) return;
    const user = names.map((name) => this.access.find(name)).find((known) => known?.isOn === true);
    if (user === undefined) this.#note(client, wrongCertificate, '', names.at(-1)!);
    else client.authenticate(user);
    if (user !== undefined) this.logins.note(who, 'certificate');
    this.#parts.audit()?.login(client as Session, user === undefined ? 'login-failed' : 'login', 'certificate', user?.name ?? names.at(-1)!);
  }

  /** Ends the wait of a client whose blocking command is no longer allowed. */
  #judgeBlocked(session: Session): void {
    const request = session.blockedBy;
    if (request === undefined || session.connection.isClosed || !session.who.isRestricted) return;
    const refusal = this.access.refusalOf(session, request);
    if (refusal !== '') void this.#host.door.unblock(session, refusal);
  }

  /**
   * Applies changed rules of users to their clients. They are closed if the user is gone, or may no longer hear what they have
   * subscribed to. The client `by`, which has made the change, gets its reply first.
   */
  #onChange(changed: ReadonlySet<User>, gone: ReadonlySet<User>, by: Client | undefined): void {
    const { door } = this.#host;
    const heed = (session: Session): void => {
      const { subscriptions, who: { account: user } } = session;
      if (!gone.has(user) && (subscriptions === undefined || mayHear(user, subscriptions))) session.heedRules();
      else if (session === by || this.#parts.isCalling?.(session) === true) session.closing = true;
      else door.closeNow(session);
      this.#judgeBlocked(session);
    };
    for (const session of door.sessions) {
      if (!changed.has(session.who.account) && !gone.has(session.who.account)) continue;
      try {
        heed(session);
      } catch {
        // The defect may be that of whoever changes the rules. Only a client that cannot be given its own is ended.
        try {
          heed(session);
        } catch (error) {
          door.endAfterDefect(session, error);
        }
      }
    }
    this.#parts.onChange?.(changed, gone);
  }

  #note(client: Client, [reason, counter]: Reason, object: string, user: string): void {
    const { stats, clock } = this.#host;
    stats.add(counter, 1);
    const updatedMs = Math.floor(clock.now());
    const context = client.transaction === undefined ? 'toplevel' : 'multi';
    this.#parts.onDenial({ reason, context, object, user, updatedMs, client: clientLine(client, updatedMs) });
  }
}

/** Whether a client's user may still listen to all that the client has subscribed to. */
function mayHear(user: User, { channels, shardChannels, patterns }: NonNullable<Session['subscriptions']>): boolean {
  return user.mayHear([...channels, ...shardChannels], patterns);
}
