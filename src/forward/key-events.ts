/**
 * Brings the keyspace events of all primaries to the subscribers of one door. The door subscribes on each primary to what its own clients do,
 * so events go only where somebody wants them. A client's SUBSCRIBE waits until the primaries have confirmed that.
 */
import { fullNames } from '../commands/table/table.ts';
import type { Session } from '../door/clients/session.ts';
import { Wait } from '../door/clients/wait.ts';
import { mayNameEvents, type Subscriber } from '../messages/broker.ts';
import { Message } from '../messages/message.ts';
import { SubscriptionKind } from '../messages/subscriptions.ts';
import { encodeRequest } from '../protocol/encode-request.ts';
import type { Request } from '../protocol/request.ts';
import type { ClusterRoutes } from './cluster-routes.ts';
import type { Link } from './link.ts';
import type { ForwarderParts } from './parts.ts';
import { contentOf, elementsOf } from './replies.ts';
import type { Peer } from './router.ts';

const kinds = [SubscriptionKind.channel, SubscriptionKind.pattern] as const;
type Kind = (typeof kinds)[number];

const commandOf = ['subscribe', 'psubscribe'] as const;
/** The kind to which each command subscribes; -1 for all others. */
const kindOf = Int8Array.from(fullNames, (name) => commandOf.indexOf(name as 'subscribe'));
const eventChannel = /^__(?:key|subkey)[a-z]+@\d+__:/;
/** The longest time for which a SUBSCRIBE waits for a primary. */
const confirmMsMax = 1000;
/** A name stays for so many seconds without a subscriber, since the one who has asked for it may still wait. */
const unusedSecondsMax = 3;

export class KeyEvents {
  readonly #parts: ForwarderParts;
  /** The channels and the patterns on the primaries, each with the seconds for which nobody here has wanted it. */
  readonly #names = [new Map<string, number>(), new Map<string, number>()] as const;
  readonly #links = new Map<string, Link>();
  readonly #message = new Message();
  #primaries: readonly Peer[] = [];
  #stopWaiting: (() => void) | undefined;

  constructor(parts: ForwarderParts) {
    this.#parts = parts;
  }

  follow(routes: ClusterRoutes): void {
    this.#primaries = routes.filter(({ isPrimary, isSelf, isUp }) => isPrimary && isUp && !isSelf);
    this.#parts.door.services.node.messages.hearsOwnEvents = routes.some(({ isSelf, isPrimary }) => isSelf && !isPrimary) ? hearsReplica : undefined;
    this.#connect();
  }

  /** Subscribes on the primaries to the events that a command asks for. Returns whether the command has to wait for that. */
  holds(session: Session, request: Request): boolean {
    const kind = kindOf[request.id] as Kind | -1;
    if (kind === -1 || !hearsCluster(session)) return false;
    const names = Array.from({ length: request.argc - 1 }, (_, i) => request.text(i + 1)).filter((name) => mayNameEvents(kind, name)).map(remoteName);
    session.modes.staysInDoor ||= names.length > 0;
    const fresh = names.filter((name) => !this.#names[kind].has(name));
    for (const name of fresh) for (const link of this.#links.values()) send(link, commandOf[kind], name);
    for (const name of names) this.#names[kind].set(name, 0);
    if (fresh.length > 0) this.#connect();
    if (fresh.length > 0 && this.#links.size > 0) this.#stopWaiting ??= this.#parts.after(confirmMsMax, () => this.#endWait());
    return names.length > 0 && this.#stopWaiting !== undefined && !session.wait.isAlone;
  }

  everySecond(): void {
    for (const kind of kinds) {
      const names = this.#names[kind];
      const wanted = new Set(names.size === 0 ? [] : Array.from(this.#parts.door.services.node.messages.names(kind), remoteName));
      for (const [name, seconds] of names) {
        names.set(name, wanted.has(name) ? 0 : seconds + 1);
        if (names.get(name)! <= unusedSecondsMax) continue;
        names.delete(name);
        for (const link of this.#links.values()) send(link, commandOf[kind].replace('sub', 'unsub'), name);
      }
    }
    this.#connect();
  }

  /** Keeps a link to each other primary while there are names, and to nobody else. */
  #connect(): void {
    const peers = this.#names.some(({ size }) => size > 0) ? this.#primaries : [];
    for (const link of this.#links.values()) if (!peers.some(({ address }) => address === link.peer.address)) link.close();
    for (const peer of peers) if (!this.#links.has(peer.address)) this.#open(peer);
  }

  #open(peer: Peer): void {
    const link = this.#parts.links.acquire(peer);
    const look = (): void => { if ([...this.#links.values()].every(({ isIdle }) => isIdle)) this.#endWait(); };
    link.owner = {
      takesArraysForMessages: true, onRead: look,
      onMessage: (frame) => this.#take(link, frame),
      onLinkEnd: () => this.#links.delete(peer.address) && look(),
    };
    this.#links.set(peer.address, link);
    for (const kind of kinds) for (const name of this.#names[kind].keys()) send(link, commandOf[kind], name);
  }

  #take(link: Link, frame: Buffer): void {
    const parts = elementsOf(frame);
    if (!contentOf(parts[0]!).toString('latin1').endsWith('message')) return link.answer();
    const message = this.#message.to(contentOf(parts.at(-2)!)).of(contentOf(parts.at(-1)!));
    const pattern = parts.length === 4 ? contentOf(parts[1]!).toString('latin1') : undefined;
    // All that is published comes over the cluster bus.
    if (!eventChannel.test(message.channelName)) return undefined;
    return this.#parts.door.services.node.messages.deliverInOrder(message, (client, own) => hearsCluster(client as Session) && (own && remoteName(own)) === pattern);
  }

  #endWait(): void {
    if (this.#stopWaiting === undefined) return;
    this.#stopWaiting();
    this.#stopWaiting = undefined;
    this.#parts.door.waiting.over(Wait.primary);
  }
}

/** Whether a client takes this node for the whole server. One that knows of the cluster subscribes on each node. */
export function hearsCluster({ modes, who }: Session): boolean {
  return !modes.redirects && !modes.readonlyMode && !who.isInternal;
}

/** A replica's events repeat those of its primary. Other nodes may still take it for a primary, and be subscribed here too. */
function hearsReplica(client: Subscriber): boolean {
  return !hearsCluster(client as Session) && !(client as Session).modes.isShared;
}

/** Stands on the primaries for patterns that match other channels too, which would have all that is published sent once more. */
const allEvents = '_[_]*';

function remoteName(name: string): string {
  return name.startsWith('__') ? name : allEvents;
}

function send(link: Link, command: string, name: string): void {
  link.ask(encodeRequest(command, Buffer.from(name, 'latin1')));
}
