/** Who a client is: its user, what it says of itself, and what it is to this node. */
import type { User } from '../../acl/user.ts';
import type { Login } from '../../commands/call/client.ts';

export class Identity {
  readonly createdMs: number = 0;
  name = '';
  libName = '';
  libVersion = '';
  account: User;
  /** Whether the client may send more than what needs no password. */
  authenticated: boolean;
  /** Whether there is anything that the client's user may not do. */
  isRestricted = false;
  /** Whether the client is sent the stream of what changes (PSYNC). */
  isReplica = false;
  /** Whether the client is another member of this node's group, which no pause or limit holds up. */
  isMember = false;
  /** Whether the client is the source of a slot migration, whose socket the main thread serves. */
  bringsSlots = false;
  /** Whether the client executes the stream of this node's primary, whose connection CLIENT LIST shows. */
  isPrimary = false;
  /** Whether the client is within this process. Such a client is not limited, and not shown unless it stands for the primary. */
  isInternal = false;
  /** Whether what the client sends was logged by another node, or is the node's own (RequestFlag.replay). */
  isReplaying = false;
  /** Whether the client is the node itself, and may use DEBUG whatever `enable-debug-command` says. */
  mayDebug = false;
  /** The member of the group whose client the connection stands for, and that client's id and address there. */
  relayed: { readonly member: string; readonly id: number; readonly address: string } | undefined;
  /** Defined while the connection may be a member's link: the error for it if it is not, or '' if there is room for it (socket/admission.ts). */
  probation: string | undefined;
  /** The client's last login, if the node is a member of a group. */
  login: Login | undefined;

  constructor(account: User, authenticated: boolean, createdMs: number) {
    this.account = account;
    this.authenticated = authenticated;
    this.createdMs = createdMs;
  }

  get user(): string {
    return this.account.name;
  }
}
