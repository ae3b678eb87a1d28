/**
 * Routes commands in a cluster. A command is forwarded where the door would answer MOVED, or might answer ASK (door/slot-decision.ts). What
 * the door refuses for other reasons, or holds back, stays here.
 */
import { keySlot, SLOT_COUNT } from '../base/crc16.ts';
import type { Random } from '../base/random.ts';
import { HOLDS } from '../cluster/slot-table.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { execId, flagsOf, fullNames, Place, placeOf, rows, singleKeyOf } from '../commands/table/table.ts';
import type { Session } from '../door/clients/session.ts';
import { Wait } from '../door/clients/wait.ts';
import type { Door } from '../door/door.ts';
import { KeyHomes } from '../door/judge/key-homes.ts';
import { flagsOfCall } from '../door/requests.ts';
import { decideSlot, isHeldBack, SlotAnswer, SlotInput } from '../door/slot-decision.ts';
import { isForDoor } from '../door/transactions/transaction.ts';
import { crossSlot, handingOver, tryAgain } from '../protocol/cluster-errors.ts';
import { encodeWords } from '../protocol/encode-request.ts';
import type { Request } from '../protocol/request.ts';
import type { ClusterRoutes, RouteNode } from './cluster-routes.ts';
import { isWrite } from './command.ts';
import type { Exchange } from './exchange.ts';
import { fanOutOf, isForAllNodes } from './fan-out.ts';
import { hearsCluster, type KeyEvents } from './key-events.ts';
import type { Links } from './links.ts';
import { type Peer, type Redirect, Route, type Router } from './router.ts';
import { split, splitOf } from './split.ts';
import type { Watch } from './transactions.ts';

export interface ClusterParts {
  readonly door: Pick<Door, 'situations' | 'slotInput' | 'scripts'>;
  readonly links: Links;
  readonly events: Pick<KeyEvents, 'holds'>;
  readonly random: Random;
}

/** Holds 1 for each command that goes by the slot of its keys, and needs nothing else of this node or of the client's connection. */
const goesBySlot = Uint8Array.from(rows, (row, id) => {
  if ((flagsOf[id]! & (CommandFlag.asking | CommandFlag.no_multi)) !== 0 || 'sessionArgument' in row) return 0;
  return (placeOf[id] === Place.shard || 'isCarried' in row) && (row.keys.length > 0 || id === execId) ? 1 : 0;
});

/** The argument that is each command's only key, or its sharded channel; else 0. */
const slotArgumentOf = Uint8Array.from(rows, (row, id) => ('isCarried' in row ? 1 : singleKeyOf[id]!));

/** Holds 1 for each command that has the same effect in a transaction on another node, and leaves the link as it is. */
const mayBeCarried = Uint8Array.from(fullNames, (name, id) => Number(isForDoor[id] === 0 || ['ping', 'echo', 'time', 'unwatch'].includes(name)));

const publishId = fullNames.indexOf('publish');
const later: Redirect = { peer: undefined, isAsking: false };

export class ClusterRouter implements Router {
  readonly takesAllData = false;
  /** The primaries, in an order that lasts as long as their slots stay, and those of them that have slots. */
  primaries: readonly Peer[] = [];
  owners: readonly Peer[] = [];
  /** All nodes that are not known or suspected to have failed, and this one among them. */
  nodes: readonly Peer[] = [];
  self: Peer | undefined;
  readonly parts: ClusterParts;
  readonly #homes = new KeyHomes();
  readonly #ownerOfSlot = Array.from<RouteNode | undefined>({ length: SLOT_COUNT });
  /** The members by their endpoints; undefined for an endpoint that several have. */
  readonly #named = new Map<string, Peer | undefined>();
  #hasOtherPrimaries = false;

  constructor(parts: ClusterParts) {
    this.parts = parts;
  }

  follow(routes: ClusterRoutes): void {
    this.#ownerOfSlot.fill(undefined);
    this.#named.clear();
    for (const node of routes) {
      for (const { start, end } of node.ranges) this.#ownerOfSlot.fill(node, start, end + 1);
      for (const endpoint of node.endpoints) this.#named.set(endpoint, this.#named.has(endpoint) ? undefined : node);
    }
    this.primaries = routes.filter(({ isPrimary }) => isPrimary);
    this.owners = routes.filter(({ ranges }) => ranges.length > 0);
    this.nodes = routes.filter(({ isUp }) => isUp);
    this.self = routes.find(({ isSelf }) => isSelf);
    this.#hasOtherPrimaries = this.owners.length > 0 && routes.some(({ isPrimary, isSelf }) => isPrimary && !isSelf);
  }

  route(session: Session, request: Request): Route {
    if (request.id === execId) return session.remoteWatch !== undefined || this.queues(session, session.transaction!.whole().request) ? Route.owner : Route.here;
    return this.parts.events.holds(session, request) ? Route.later : this.#routeOf(session, request);
  }

  queues(session: Session, request: Request): boolean {
    return this.#routeOf(session, request) === Route.owner;
  }

  carries(command: Request): boolean {
    return mayBeCarried[command.id] === 1 || (fullNames[command.id] === 'select' && command.text(1) === '0');
  }

  /** All keys of a transaction and the watched ones have to be of one slot, which becomes that of the EXEC. */
  obstacleOf({ transaction, remoteWatch, watchedKeys }: Session, request: Request): Wait | string {
    if (request.id !== execId) return Wait.nothing;
    const homes = this.#homes;
    homes.find(transaction!.whole().request, 1);
    const slots = [...watchedKeys].map((named) => Buffer.from(named.slice(named.indexOf(' ') + 1), 'latin1')).map((key) => keySlot(key, 0, key.length));
    const watched = (remoteWatch as Watch | undefined)?.slot ?? homes.slot;
    request.slot = watched;
    return homes.isCrossed || (homes.keys.length > 0 && homes.slot !== watched) || slots.some((slot) => slot !== watched) ? crossSlot : Wait.nothing;
  }

  ownerOf(slot: number): Peer | undefined {
    return this.#ownerOfSlot[slot];
  }

  replicates(id: number, slot: number): boolean {
    return isWrite(id) && this.#ownerOfSlot[slot]?.isOwnPrimary === true;
  }

  /** A redirect leads only to members, so the node's password is never sent to an address that a reply names. */
  redirectOf(error: string, slot: number): Redirect | undefined {
    if (error === tryAgain || error === handingOver) return later;
    const [, kind, named, endpoint] = /^(MOVED|ASK) (\d+) (\S*:\d+)$/.exec(error) ?? [];
    if (Number(named) !== slot) return undefined;
    const peer = this.#named.get(endpoint!);
    return peer === undefined ? later : { peer, isAsking: kind === 'ASK' };
  }

  spread(exchange: Exchange, request: Request): void {
    (fanOutOf[request.id] ?? split)(exchange, request, this);
  }

  ask(peer: Peer, words: readonly string[]): Promise<Buffer | undefined> {
    return this.parts.links.shared(peer).replyTo(encodeWords(words));
  }

  #routeOf(session: Session, request: Request): Route {
    const { id } = request;
    const { modes, who, wait } = session;
    // A client that has said CLIENT CAPA redirect wants redirects. One that caches keys would never hear of changes on other nodes.
    if (modes.redirects || modes.tracking !== undefined || modes.asking || who.isInternal || wait.isAlone || this.parts.door.situations === undefined) return Route.here;
    if (goesBySlot[id] === 0) return this.#withoutSlot(session, request);
    const key = slotArgumentOf[id]!;
    if (key !== 0) {
      request.slot = keySlot(request.bytes, request.offset(key), request.length(key));
      return this.#ofSlot(session, request);
    }
    const homes = this.#homes;
    homes.find(request, 1);
    request.slot = homes.slot;
    if (homes.keys.length === 0 || homes.keys.isUnsound) return Route.here;
    if (homes.isCrossed) return splitOf[id] === undefined ? Route.here : Route.slots;
    return this.#ofSlot(session, request);
  }

  #withoutSlot(session: Session, request: Request): Route {
    const { id } = request;
    if (fanOutOf[id] === undefined) return Route.here;
    const isForNodes = id === publishId ? !session.modes.isSilent : isForAllNodes(request);
    if (isForNodes === undefined) return this.#hasOtherPrimaries ? Route.primaries : Route.here;
    if (!isForNodes || this.nodes.length < 2 || !hearsCluster(session)) return Route.here;
    return id === publishId ? Route.subscribers : Route.primaries;
  }

  #ofSlot(session: Session, request: Request): Route {
    const { slot } = request;
    const situation = this.parts.door.situations![slot]!;
    if (situation === 0) return Route.ownSlot;
    const flags = flagsOfCall(request, this.parts.door.scripts);
    if ((situation & HOLDS) !== 0 && isHeldBack(situation, flags)) return Route.here;
    const answer = decideSlot(SlotInput.oneKey | this.parts.door.slotInput(session, flags, slot));
    // For a slot that is leaving key by key this node is sent the command like any owner, so that its ASK is followed.
    return answer === SlotAnswer.moved || answer === SlotAnswer.askShard ? Route.owner : Route.here;
  }
}
