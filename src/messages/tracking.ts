/**
 * Which clients may have which keys in a cache of their own, and telling them when these are not good any more.
 *
 * Shards say what a client has read and what has changed, both in the order of execution and with the replies (channel/news.ts).
 * So a client is noted as a reader when its reply leaves, and a change is told behind every reply that it makes outdated. Databases
 * do not matter, as in Redis.
 *
 * A reader's keys are kept by the door of the client who is told. If that is another door, the reader is a guest there.
 */
import { ChurnMap } from '../base/churn-map.ts';
import { countOf, type Few, hasMember, membersOf, withMember, withoutMember } from '../base/few.ts';
import { type Audience, Interest, Topic } from '../channel/audience.ts';
import type { TrackedKeys } from '../channel/tracked-keys.ts';
import type { Deliver } from './broker.ts';
import type { InOrder } from './in-order.ts';
import { InvalidationWriter } from './invalidation-writer.ts';

/** How a client wants its keys tracked. */
export interface TrackingMode<Client> {
  /** The door that keeps the client's keys. */
  readonly door: number;
  /** Who is told instead of the client itself; undefined also if that is a client of another door. */
  readonly redirect: Client | undefined;
  readonly redirectId: number;
  readonly isBroadcast: boolean;
  /** Broadcasts tell of the keys that begin with one of these; an empty one stands for all keys. */
  readonly prefixes: readonly string[];
  readonly option: 'none' | 'optin' | 'optout';
  readonly isNoLoop: boolean;
  /** Who was to be told has gone. */
  isBroken: boolean;
}

export interface TrackedClient {
  readonly id: number;
  readonly index: number;
  readonly subscriptions: object | undefined;
  readonly connection: { readonly isClosed: boolean };
  readonly modes: {
    readonly resp: 2 | 3;
    tracking: TrackingMode<TrackedClient> | undefined;
    /** Whether CLIENT CACHING makes an exception for what the client reads next. */
    isCachingSwitched: boolean;
    /** Whether the client has been named as the one who is told for others. */
    isRedirectTarget?: boolean;
  };
}

/** A client of another door that redirects to one of this door. */
export interface Guest {
  readonly id: number;
  readonly index: number;
  readonly mode: TrackingMode<never>;
}

export interface TrackingParts<Client> {
  /** The number of the door. */
  readonly door: number;
  readonly audience: Audience;
  readonly trackedKeys: TrackedKeys;
  readonly inOrder: InOrder;
  readonly deliver: Deliver<Client>;
  /** Has a guest's own door call `noteBroken`. */
  readonly onBroken: (id: number) => void;
  /** Has the door in which a client of this one is a guest call `dropGuest`. */
  readonly onLeft: (id: number) => void;
}

const noClients: readonly never[] = [];

export class Tracking<Client extends TrackedClient> {
  readonly #parts: TrackingParts<Client>;
  /** The readers whose keys this door keeps, by their ids and by their positions. */
  readonly #clients = new Map<number, Client>();
  readonly #byPosition = new Map<number, Client>();
  /** The ids of those among them that are guests, and of this door's clients that are guests elsewhere. */
  readonly #guests = new Set<number>();
  readonly #away = new Set<number>();
  /** The ids of connected clients whose keys were tracked. If they want it again, they are told of what they have read before. */
  readonly #former = new Set<number>();
  /** Maps each key to the ids of its readers. Readers that have gone stay until the key changes. */
  readonly #readers = new ChurnMap<string, Few<number>>();
  /** Maps each prefix to the clients that are told, and to the keys that have changed since the last broadcast, each with the client that has changed it. */
  readonly #prefixes = new Map<string, { readonly clients: Set<Client>; readonly changed: Map<string, Client | undefined> }>();
  readonly #writer = new InvalidationWriter();
  #maxKeys = 0;
  /** Pairs of key and reader. */
  itemCount = 0;

  constructor(parts: TrackingParts<Client>) {
    this.#parts = parts;
  }

  get door(): number {
    return this.#parts.door;
  }

  /** The number of this door's clients whose keys are tracked. */
  get clientCount(): number {
    return this.#clients.size - this.#guests.size + this.#away.size;
  }

  /** Whether changes of keys matter to anybody. */
  get isInUse(): boolean {
    return this.#clients.size > 0 || this.#former.size > 0;
  }

  get keyCount(): number {
    return this.#readers.size;
  }

  /** The number of prefixes in all doors. */
  get prefixCount(): number {
    return this.#parts.audience.nameCount(Topic.prefix);
  }

  hasRoomFor(prefixes: readonly string[]): boolean {
    return this.#parts.audience.hasRoom(Topic.prefix, prefixes);
  }

  /** Takes over this door's share of `tracking-table-max-keys`; 0 stands for no limit. Readers of keys beyond it are told to forget them. */
  limit(maxKeys: number): void {
    this.#maxKeys = maxKeys;
    if (this.#isOverLimit()) this.#parts.inOrder(() => this.#shrink());
  }

  #isOverLimit(): boolean {
    return this.#maxKeys > 0 && this.#readers.size > this.#maxKeys;
  }

  #shrink(): void {
    const told = new Map<Client, string[]>();
    while (this.#isOverLimit()) {
      const name = this.#readers.nextKey()!;
      for (const client of this.#forget(name)) {
        const names = told.get(client);
        if (names === undefined) told.set(client, [name]);
        else names.push(name);
      }
    }
    for (const [client, names] of told) this.#tell(client, names);
  }

  /**
   * Begins, or changes how it is done: prefixes are added to those before. If `mode` names another door, that has to `takeGuest` next. A
   * client whose keys move to this door is told to forget all, since the former door does not hand them over.
   */
  begin(client: Client, mode: TrackingMode<TrackedClient>): void {
    const { door, trackedKeys } = this.#parts;
    const before = client.modes.tracking;
    const prefixes = [...new Set([...before?.prefixes ?? [], ...mode.prefixes])].toSorted();
    if (before !== undefined && before.door !== mode.door) this.#stop(client);
    client.modes.tracking = { ...mode, prefixes };
    trackedKeys.doorOfReader[client.index] = mode.door;
    if (mode.door === door) this.#keep(client, before !== undefined && before.door !== door);
    else this.#away.add(client.id);
  }

  /** `hasMoved`: another door has kept the guest's keys so far. Without `redirect` the client who was to be told has gone. */
  takeGuest({ id, index, mode }: Guest, redirect: Client | undefined, hasMoved: boolean): void {
    const guest = this.#clients.get(id) ?? { id, index, connection: { isClosed: true }, modes: { resp: 3 } } as Client;
    guest.modes.tracking = { ...mode, redirect };
    this.#guests.add(id);
    this.#keep(guest, hasMoved);
  }

  dropGuest(id: number): void {
    if (this.#guests.delete(id)) this.#stop(this.#clients.get(id)!);
  }

  /** Forgets what clients have read that move to another door, and returns it by their ids. */
  takeKeys(clients: readonly Client[]): Map<number, string[]> {
    const taken = new Map(clients.filter(({ id }) => this.#clients.has(id)).map(({ id }) => [id, [] as string[]]));
    if (taken.size === 0) return taken;
    this.#readers.forEach((readers, name) => {
      for (const id of membersOf(readers)) if (taken.get(id)?.push(name) !== undefined) this.#removeReader(id, name);
    });
    return taken;
  }

  /** Goes on for a client that has come from another door with these keys. */
  adopt(client: Client, mode: TrackingMode<TrackedClient>, names: readonly string[]): void {
    const { door, trackedKeys } = this.#parts;
    this.begin(client, { ...mode, door });
    for (const name of names) {
      trackedKeys.add(door, Buffer.from(name, 'latin1'), 0, name.length);
      this.#addReader(client.index, name);
    }
    this.limit(this.#maxKeys);
  }

  /** Ends it for a client that stays connected. */
  end(client: Client): void {
    if (client.modes.tracking === undefined) return;
    if (this.#readers.size > 0) this.#former.add(client.id);
    this.#stop(client);
  }

  /** Ends it for a client that has gone. */
  leave(client: Client): void {
    const isFormer = this.#former.delete(client.id);
    if (isFormer || client.modes.tracking !== undefined) this.#stop(client);
  }

  /** Tells a client that the one to whom it redirects has gone. */
  noteBroken(client: Client): void {
    const mode = client.modes.tracking;
    if (mode === undefined) return;
    mode.isBroken = true;
    if (this.#guests.has(client.id)) this.#parts.onBroken(client.id);
    else if (client.modes.resp === 3 && mode.redirectId !== 0) this.#push(client, this.#writer.brokenRedirect(mode.redirectId));
  }

  #keep(client: Client, hasMoved: boolean): void {
    const { audience, door } = this.#parts;
    const { prefixes, redirect, isBroadcast } = client.modes.tracking!;
    for (const prefix of prefixes) {
      let watched = this.#prefixes.get(prefix);
      if (watched === undefined) this.#prefixes.set(prefix, (watched = { clients: new Set(), changed: new Map() }));
      audience.set(Topic.prefix, prefix, door, watched.clients.add(client).size);
    }
    if (redirect !== undefined) redirect.modes.isRedirectTarget = true;
    this.#clients.set(client.id, client);
    this.#byPosition.set(client.index, client);
    this.#former.delete(client.id);
    this.#noteInterest();
    if (hasMoved && !isBroadcast) this.#tell(client, undefined);
  }

  #stop(client: Client): void {
    const { audience, door, onLeft } = this.#parts;
    for (const prefix of client.modes.tracking?.prefixes ?? []) {
      const watched = this.#prefixes.get(prefix);
      if (watched?.clients.delete(client) !== true) continue;
      audience.set(Topic.prefix, prefix, door, watched.clients.size);
      if (watched.clients.size === 0) this.#prefixes.delete(prefix);
    }
    client.modes.tracking = undefined;
    client.modes.isCachingSwitched = false;
    this.#clients.delete(client.id);
    if (this.#byPosition.get(client.index) === client) this.#byPosition.delete(client.index);
    if (this.#away.delete(client.id)) onLeft(client.id);
    if (!this.isInUse) this.#forgetReaders();
    this.#noteInterest();
  }

  #noteInterest(): void {
    this.#parts.audience.setInterest(Interest.changes, this.#parts.door, this.isInUse);
  }

  /** The client at a position has been answered with what is under a key, which a shard has added to the tracked keys. */
  noteRead(position: number, name: string): void {
    this.#addReader(position, name);
    if (this.#isOverLimit()) this.#invalidate(this.#readers.nextKey()!, undefined);
  }

  #addReader(position: number, name: string): void {
    const client = this.#byPosition.get(position);
    const readers = this.#readers.get(name);
    const isTracked = client?.modes.tracking?.isBroadcast === false;
    if (!isTracked || readers !== undefined) this.#parts.trackedKeys.remove(this.#parts.door, name);
    if (!isTracked) return;
    const { id } = client;
    if (hasMember(readers, id)) return;
    this.#readers.set(name, withMember(readers, id));
    this.itemCount++;
  }

  #removeReader(id: number, name: string): void {
    const readers = this.#readers.get(name)!;
    if (countOf(readers) === 1) return void this.#forget(name);
    this.itemCount--;
    return this.#readers.set(name, withoutMember(readers, id)!);
  }

  /**
   * A key has changed while a command of the client at a position was executed. Clients with NOLOOP are still told by broadcasts
   * if that is not what the command itself has done, but a script, or the key's expiry or eviction, as in Redis.
   */
  noteChange(name: string, position: number, isCommanded: boolean): void {
    const changer = this.#byPosition.get(position);
    for (const [prefix, { changed }] of this.#prefixes) if (name.startsWith(prefix)) changed.set(name, isCommanded ? changer : undefined);
    this.#invalidate(name, changer);
  }

  /** Every key may have changed. */
  noteFlush(): void {
    this.#forgetReaders();
    for (const client of this.#clients.values()) this.#tell(client, undefined);
  }

  /** Sends broadcasts of what has changed since the last call, one for each client and prefix. */
  broadcast(): void {
    for (const { clients, changed } of this.#prefixes.values()) {
      if (changed.size === 0) continue;
      const keys = [...changed.keys()].toSorted();
      for (const client of clients) {
        const told = client.modes.tracking!.isNoLoop ? keys.filter((key) => changed.get(key) !== client) : keys;
        if (told.length > 0) this.#tell(client, told);
      }
      changed.clear();
    }
  }

  #invalidate(name: string, changer: Client | undefined): void {
    for (const client of this.#forget(name)) if (client !== changer || !client.modes.tracking!.isNoLoop) this.#tell(client, [name]);
  }

  /** Forgets who has read a key. Returns those of them who are still to be told of their keys one by one. */
  #forget(name: string): readonly Client[] {
    const readers = this.#readers.get(name);
    if (readers === undefined) return noClients;
    this.#readers.delete(name);
    this.#parts.trackedKeys.remove(this.#parts.door, name);
    const ids = membersOf(readers);
    this.itemCount -= ids.length;
    if (this.#readers.size === 0) this.#forgetFormer();
    return ids.map((id) => this.#clients.get(id)).filter((client) => client?.modes.tracking?.isBroadcast === false) as Client[];
  }

  #forgetReaders(): void {
    for (const name of this.#readers.keys()) this.#parts.trackedKeys.remove(this.#parts.door, name);
    this.#readers.clear();
    this.itemCount = 0;
    this.#forgetFormer();
  }

  #forgetFormer(): void {
    if (this.#former.size === 0) return;
    this.#former.clear();
    this.#noteInterest();
  }

  /** `keys` undefined: all. RESP2 can tell those alone who have subscribed to something, and to whom a client redirects. */
  #tell(client: Client, keys: readonly string[] | undefined): void {
    const target = (client.modes.tracking!.redirect ?? client) as Client;
    if (target.connection.isClosed) {
      this.noteBroken(client);
    } else if (target.modes.resp === 3) {
      this.#push(target, this.#writer.push(keys));
    } else if (client.modes.tracking!.redirect !== undefined && target.subscriptions !== undefined) {
      this.#push(target, this.#writer.message(keys));
    }
  }

  #push(client: Client, bytes: Uint8Array): void {
    this.#parts.deliver(client, bytes, bytes.length);
  }
}
