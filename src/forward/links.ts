/**
 * The links of one front door. Clients share a link to each node if their connections are alike in what changes replies or effects, which
 * is their profile. A command that blocks, a transaction and a watch each have a private link, which is kept for the next one afterwards.
 * So has each client of a group's member (group/relay.ts).
 *
 * Replies come in order, so a command that takes long holds up those behind it. A shared link that has stalled is therefore left to them, and
 * later commands get a new one.
 */
import type { Logger } from '../base/logger.ts';
import type { Session } from '../door/clients/session.ts';
import { encodeRequest } from '../protocol/encode-request.ts';
import { Lane } from './command.ts';
import { identityGreetings } from './identity.ts';
import { type Greeting, Link, type LinkParts, noPassword } from './link.ts';
import { valueOf } from './replies.ts';
import type { Peer } from './router.ts';

export interface LinkSettings {
  /** The command with which this node logs in at others; empty if there is no password. */
  readonly login: readonly string[];
  /** The time within which a node has to answer the handshake. */
  readonly handshakeSecondsMax: number;
  /** The time after which an idle link is closed. It is shorter than the other node's `timeout`, whose close could cross with a command. */
  readonly idleSecondsMax: number;
}

export interface LinksParts extends Omit<LinkParts, 'onClose'> {
  readonly settings: () => LinkSettings;
  readonly logger: Logger;
}

/** The links to one node. */
interface PeerLinks {
  readonly shared: Map<Link['profile'], Link>;
  readonly unused: Set<Link>;
  /** The last refusal that was logged. */
  refusal: string;
}

/** What a link has in common with the clients that use it. */
type LinkUser = Pick<Session, 'who'> & { readonly modes: Pick<Session['modes'], 'resp' | 'db' | 'noTouch'> };

/** The node itself. Only the link of a script looks at `who`. */
const nodeItself = { modes: { resp: 2, db: 0, noTouch: false } } as LinkUser;

const stalledMs = 100;
const ping = encodeRequest('PING');

export class Links {
  readonly #parts: LinksParts & LinkParts;
  readonly #peers = new Map<string, PeerLinks>();
  readonly #all = new Set<Link>();

  constructor(parts: LinksParts) {
    this.#parts = { ...parts, onClose: (link, refusal) => this.#forget(link, refusal) };
  }

  /** Returns the link that a client shares with others, or the node's own questions do. On that for scripts the other node applies the client's rights. */
  shared(peer: Peer, user = nodeItself, lane: Lane = Lane.read): Link {
    const { shared } = this.#linksOf(peer);
    const profile = profileOf(user, lane === Lane.script);
    const key = typeof profile === 'string' ? profile : profile * 3 + lane;
    let link = shared.get(key);
    if (link === undefined || (link.isReady && link.silentMs > stalledMs)) {
      shared.set(key, link = this.#open(peer, profile, this.#handshake(user, lane === Lane.script)));
      link.sharedKey = key;
    }
    return link;
  }

  /** Returns a link that nobody else uses until it is released. */
  acquire(peer: Peer, user = nodeItself, isScript = false): Link {
    const profile = profileOf(user, isScript);
    const link: Link = this.#reuse(peer, profile) ?? this.#open(peer, profile, [...this.#handshake(user, isScript), {
      words: ['CLIENT', 'ID'], tolerates: /^(NOPERM|BUSY)/, onReply: (reply) => { link.clientId = String(valueOf(reply)); },
    }]);
    return link;
  }

  /** Returns a private link that has only logged in. Its owner tells the other node the rest. */
  acquireBare(peer: Peer): Link {
    return this.#reuse(peer, 'bare') ?? this.#open(peer, 'bare', []);
  }

  /** Takes back a private link. One that still waits for a reply is closed, which ends a blocked command. */
  release(link: Link, unusedCountMax = Infinity): void {
    const { unused } = this.#linksOf(link.peer);
    link.quietSeconds = 0;
    if (link.isOpen && link.isIdle && unused.size < unusedCountMax) unused.add(link);
    else link.close();
  }

  closeUnused(): void {
    for (const link of this.#all) if (this.#isUnused(link)) link.close();
  }

  /** Closes the links to all nodes but these, and to those of them that have failed. */
  keepOnly(peers: readonly Peer[]): void {
    const alive = new Set(peers.filter(({ isUp }) => isUp).map(({ address }) => address));
    for (const link of this.#all) if (!alive.has(link.peer.address)) link.close();
    for (const address of this.#peers.keys()) if (!alive.has(address)) this.#peers.delete(address);
  }

  everySecond(): void {
    if (this.#all.size === 0) return;
    const { handshakeSecondsMax, idleSecondsMax } = this.#parts.settings();
    for (const link of this.#all) {
      const seconds = ++link.quietSeconds;
      const isRetired = link.sharedKey !== undefined && this.#linksOf(link.peer).shared.get(link.sharedKey) !== link;
      const isDue = link.isIdle && (seconds > idleSecondsMax || (isRetired && seconds > 1));
      if (link.isReady ? isDue && this.#isUnused(link) : seconds > handshakeSecondsMax) link.close();
      // A watch has to outlast the other node's `timeout`.
      else if (link.isReady && isDue && link.owner === undefined) link.ask(ping);
    }
  }

  #reuse(peer: Peer, profile: Link['profile']): Link | undefined {
    const { unused } = this.#linksOf(peer);
    return unused.values().find((link) => link.profile === profile && unused.delete(link));
  }

  #isUnused(link: Link): boolean {
    return link.sharedKey !== undefined || this.#linksOf(link.peer).unused.has(link);
  }

  #linksOf({ address }: Peer): PeerLinks {
    let links = this.#peers.get(address);
    if (links === undefined) this.#peers.set(address, links = { shared: new Map(), unused: new Set(), refusal: '' });
    return links;
  }

  #open(peer: Peer, profile: Link['profile'], handshake: Greeting[]): Link {
    const { login } = this.#parts.settings();
    const link = new Link(this.#parts, peer, profile);
    this.#all.add(link);
    const logins = login.length === 0 ? [] : [{ words: login, tolerates: noPassword }];
    link.open([...logins, ...handshake, ...identityGreetings(peer)]);
    return link;
  }

  #handshake({ modes: { resp, db, noTouch }, who }: LinkUser, isScript: boolean): Greeting[] {
    const greetings: (Greeting | false)[] = [
      // The other node must not forward in its turn, nor apply one client's limits. Redis does not know the command, and never forwards.
      { words: ['CLIENT', 'CAPA', 'redirect', 'forwarding'], tolerates: /^(ERR unknown subcommand|BUSY)/i },
      { words: ['CLIENT', 'SETNAME', 'forwarding'], tolerates: /^(NOPERM|BUSY)/ },
      resp === 3 && { words: ['HELLO', '3'] },
      db !== 0 && { words: ['SELECT', String(db)] },
      noTouch && { words: ['CLIENT', 'NO-TOUCH', 'on'], tolerates: /^ERR unknown subcommand/i },
      isScript && who.isRestricted && { words: ['CLIENT', 'ACT-AS', Buffer.from(who.user, 'latin1'), Buffer.from(who.account.rights, 'latin1')] },
    ];
    return greetings.filter((greeting) => greeting !== false);
  }

  #forget(link: Link, refusal: string | undefined): void {
    const { sharedKey, peer } = link;
    const links = this.#linksOf(peer);
    this.#all.delete(link);
    if (sharedKey !== undefined && links.shared.get(sharedKey) === link) links.shared.delete(sharedKey);
    links.unused.delete(link);
    if (refusal === undefined || refusal === links.refusal) return;
    links.refusal = refusal;
    this.#parts.logger.warning(`The node at ${peer.address} refuses forwarded commands: ${refusal}`);
  }
}

/** Returns what tells links apart that clients cannot share. */
export function profileOf({ modes: { resp, db, noTouch }, who }: LinkUser, isScript: boolean): Link['profile'] {
  const modes = db * 4 + (noTouch ? 2 : 0) + resp - 2;
  return isScript && who.isRestricted ? `${modes} ${who.user} ${who.account.rights}` : modes;
}
