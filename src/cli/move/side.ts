/**
 * One side of a move: a server, a group or a cluster. It knows which nodes have the data, keeps a link to each of their databases, and tries
 * again when a link breaks.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { keySlot, SLOT_COUNT } from '../../base/crc16.ts';
import { groupStateOf } from '../../health/group-state.ts';
import { type Fields, fieldsOf, pairsOf } from '../../health/info-fields.ts';
import { parseAddress } from '../arguments.ts';
import { addressText, noAddress } from '../cluster/cluster-view.ts';
import { type Access, type Address, type Endpoint, memberAccess } from '../connect.ts';
import { type Identity, inCluster, inGroup, type SlotRow } from '../identity.ts';
import { firstContact, firstContactReason } from '../reason.ts';
import { refuseSentinel } from '../refuse-sentinel.ts';
import { CommandError } from '../usage.ts';
import { LinkError, Refusal, WrongNode } from '../link-errors.ts';
import { Link, redirectOf } from './link.ts';
import { commandText, type ErrorReply, type Sink, type Value } from './resp-reader.ts';

/** What has been done so far cannot be built on. The message says why. */
export class StartOver extends Error {}

/** A group has no primary, or names one that does not answer, as during a failover. */
class NoPrimary extends LinkError {}

export interface Node {
  address: Address;
  access: Access;
  /** INFO, as it was when the side was opened. */
  readonly info: Fields;
  /** In a cluster, the first and the last slot of each of its ranges. */
  readonly slots: readonly (readonly [number, number])[];
}

export type Route = Omit<Node, 'info'>;

interface Layout {
  readonly kind: 'server' | 'group' | 'cluster';
  readonly nodes: readonly Node[];
  /** The other addresses at which the side can be asked. */
  readonly members: readonly Address[];
  /** What any member of the group or cluster can prove. */
  readonly identity?: Identity | undefined;
}

export interface SideOptions {
  /** How long the side may be out of reach. */
  readonly patienceMs: number;
  /** How long a group may be without a primary when the side is opened. */
  readonly electionMs?: number;
  /** Whether another member of a group may take the place of its primary. Cursors and offsets do not outlive that. */
  readonly followsFailover?: boolean;
  /** For an import whose writes the side guards (import-guard.ts). `follow` has to accept a group's new primary. */
  readonly guard?: { follow(primaries: readonly Node[]): Promise<void> } | undefined;
  /** Whether `ask` follows slots that move. Otherwise they make a command wait, and then throw StartOver. */
  readonly followsRedirects?: boolean;
  /** The nodes to use, in the place of those that the endpoint names. */
  readonly routes?: readonly Route[];
  /** Ends the wait for a side that is out of reach. */
  readonly signal?: AbortSignal;
  readonly openSink?: (byteLength: number) => Sink;
  readonly onBreak?: (text: string) => void;
}

export interface KeyCounts {
  readonly keys: number;
  readonly expires: number;
}

const retryMs = 200;
const redirectsMax = 5;

export class Side {
  readonly name: string;
  readonly kind: Layout['kind'];
  readonly nodes: readonly Node[];
  readonly #endpoint: Endpoint;
  readonly #options: SideOptions;
  readonly #members: readonly Address[];
  readonly #identity: Identity | undefined;
  readonly #owners = new Uint16Array(SLOT_COUNT);
  readonly #links = new Map<Node, Map<number, Promise<Link>>>();
  #isClosed = false;

  private constructor(endpoint: Endpoint, options: SideOptions, { kind, nodes, members, identity }: Layout) {
    this.name = endpoint.name;
    this.kind = kind;
    this.nodes = nodes;
    this.#endpoint = endpoint;
    this.#options = options;
    this.#members = members;
    this.#identity = identity;
    for (const [index, node] of nodes.entries()) {
      this.#links.set(node, new Map());
      for (const [first, last] of node.slots) this.#owners.fill(index, first, last + 1);
    }
  }

  /** Throws CommandError. */
  static async open(endpoint: Endpoint, options: SideOptions): Promise<Side> {
    try {
      const { routes, electionMs = 0 } = options;
      return new Side(endpoint, options, await firstContact(() => (routes === undefined ? firstLayout(endpoint, electionMs) : layoutOf(routes))));
    } catch (error) {
      if (!(error instanceof LinkError || error instanceof Refusal)) throw error;
      throw new CommandError(`cannot use ${endpoint.name}: ${adviceOn(error, endpoint)}`, { cause: error });
    }
  }

  /** Closes this side, and resolves with one that has its nodes as they are now. */
  async reopen(): Promise<Side> {
    this.close();
    return new Side(this.#endpoint, this.#options, await this.#patiently(() => this.#layout(), () => Promise.resolve()));
  }

  /** Returns the same side with links of its own, whose long strings go to other sinks. */
  withSink(openSink: (byteLength: number) => Sink): Side {
    const layout = { kind: this.kind, nodes: this.nodes, members: this.#members, identity: this.#identity };
    return new Side(this.#endpoint, { ...this.#options, openSink }, layout);
  }

  /** The nodes, and the others to which redirects have led. */
  get usedNodes(): Node[] {
    return [...this.#links.keys()];
  }

  /** The INFO of the first node. */
  get info(): Fields {
    return this.nodes[0]!.info;
  }

  get majorVersion(): number {
    return Number.parseInt(this.info.get('redis_version') ?? '', 10);
  }

  /** Such as `Valkey 9.0.1, a cluster with 3 primaries`. */
  get description(): string {
    const { info } = this;
    const product = ['Tessera', 'Valkey', 'Redis'].find((name) => info.has(`${name.toLowerCase()}_version`)) ?? 'Redis';
    const kind = { server: '', group: ', a group', cluster: `, a cluster with ${this.nodes.length} ${this.nodes.length === 1 ? 'primary' : 'primaries'}` }[this.kind];
    return `${product} ${info.get(`${product.toLowerCase()}_version`) ?? 'of an unknown version'}${kind}`;
  }

  /** The keys of each database that had some when the side was opened. */
  get databases(): Map<number, KeyCounts> {
    return keyCountsOf(this.nodes.map(({ info }) => info));
  }

  /** Resolves with the members of a group that answer, without the primary. */
  async otherMembers(): Promise<Node[]> {
    const access = memberAccess(this.#endpoint.access, this.#identity);
    const addresses = this.kind === 'group' ? this.#members : [];
    const outcomes = await Promise.allSettled(addresses.map((address) => nodeAt({ address, access, slots: [] })));
    const nodes = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : []));
    return nodes.filter(({ info }) => info.get('run_id') !== this.info.get('run_id'));
  }

  /** Whether both sides have a process in common. */
  overlaps(other: Side): boolean {
    return this.nodes.some(({ info }) => other.nodes.some((node) => node.info.get('run_id') === info.get('run_id')));
  }

  /** Throws CommandError if a database cannot be selected. */
  async expectDatabase(db: number): Promise<void> {
    if (db === 0) return;
    const [reply] = await this.use(this.nodes[0]!, 0, (link) => link.ask([['SELECT', String(db)], ['SELECT', '0']]));
    if (reply !== 'OK') throw new CommandError(`${this.name} has no database ${db}, or this user may not use it`);
  }

  nodeOfSlot(slot: number): Node {
    return this.nodes[this.#owners[slot]!]!;
  }

  nodeOf(key: string): Node {
    return this.nodes.length === 1 ? this.nodes[0]! : this.nodeOfSlot(keySlot(Buffer.from(key, 'latin1'), 0, key.length));
  }

  /** Returns a key of a node with which commands can be tried. */
  unusedKeyOf(node: Node): string {
    for (;;) {
      const key = `tessera:${randomUUID()}`;
      if (this.nodeOf(key) === node) return key;
    }
  }

  /** Resolves with what `work` does, which is called again with a new link for as long as links break. Throws CommandError or StartOver. */
  use<T>(node: Node, db: number, work: (link: Link) => Promise<T>): Promise<T> {
    return this.retrying(async () => await work(await this.#link(node, db)));
  }

  /** Calls `work` again for as long as it rejects with LinkError. */
  retrying<T>(work: () => Promise<T>): Promise<T> {
    return this.#patiently(work, () => this.#compareLayout());
  }

  call(node: Node, db: number, ...words: readonly string[]): Promise<Value> {
    return this.use(node, db, (link) => link.call(...words));
  }

  /** Resolves with undefined in the place of an error reply. */
  tryCall(node: Node, db: number, ...words: readonly string[]): Promise<Value | undefined> {
    return this.use(node, db, (link) => link.tryCall(...words));
  }

  /** Resolves with the reply, which may be an error. */
  async ask(node: Node, db: number, words: readonly string[]): Promise<Value> {
    const [reply] = await this.use(node, db, (link) => link.ask([words]));
    return await this.redirected(words, reply!);
  }

  /** Resolves with a command's reply as it is, or with that of the node to which it redirects. */
  async redirected(words: readonly string[], reply: Value, count = 0): Promise<Value> {
    const address = redirectOf(reply);
    if (address === undefined || count === redirectsMax) return reply;
    const commands = (reply as ErrorReply).text.startsWith('ASK') ? [['ASKING'], words] : [words];
    const replies = await this.use(this.#nodeNamed(address), 0, (link) => link.ask(commands));
    return await this.redirected(words, replies.at(-1)!, count + 1);
  }

  /** Sends a command with each key to its node. Resolves with the replies in the order of the keys, errors among them. */
  async askEach(db: number, command: string, keys: readonly string[], options: readonly string[] = []): Promise<Value[]> {
    const words = command.split(' ');
    const ask = (node: Node, some: readonly string[]): Promise<Value[]> =>
      this.use(node, db, (link) =>
        link.send(some.map((key) => commandText([...words, key, ...options])).join(''), some.length));
    if (this.nodes.length === 1) return await ask(this.nodes[0]!, keys);
    const replies = Array.from<Value>({ length: keys.length });
    await Promise.all([...Map.groupBy(keys.keys(), (at) => this.nodeOf(keys[at]!))].map(async ([node, places]) => {
      for (const [i, reply] of (await ask(node, places.map((at) => keys[at]!))).entries()) replies[places[i]!] = reply;
    }));
    return replies;
  }

  /** Resolves with the INFO of each node. */
  infos(...sections: readonly string[]): Promise<Fields[]> {
    return Promise.all(this.nodes.map((node) => this.infoOf(node, ...sections)));
  }

  async infoOf(node: Node, ...sections: readonly string[]): Promise<Fields> {
    // Redis 6 takes one section at a time.
    return fieldsOf((await Promise.all(sections.map((section) => this.call(node, 0, 'INFO', section) as Promise<string>))).join(''));
  }

  /** Yields all keys of a database, some of them twice. The next ones are fetched meanwhile. */
  async *scan(db: number, count = 1000): AsyncGenerator<string[]> {
    for (const node of this.nodes) {
      const from = (cursor: string): Promise<Value> => watched(this.call(node, db, 'SCAN', cursor, 'COUNT', String(count)));
      for (let next: Promise<Value> | undefined = from('0'); next !== undefined;) {
        const [cursor, keys] = await next as [string, string[]];
        next = cursor === '0' ? undefined : from(cursor);
        if (keys.some((key) => typeof key !== 'string')) throw new CommandError(`${this.name} has a key whose name is longer than 4 MB`);
        if (keys.length > 0) yield keys;
      }
    }
  }

  /** Throws StartOver if the data is no longer with the same processes. */
  async checkLayout(): Promise<void> {
    await this.retrying(async () => {
      if (this.kind === 'cluster') await this.#compareLayout();
      else await (await this.#link(this.nodes[0]!, 0)).tryCall('PING');
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const links of this.#links.values()) for (const link of links.values()) link.then((open) => open.close(), () => undefined);
  }

  #nodeNamed(name: string): Node {
    const { address: first, access } = this.#endpoint;
    // A node that does not know its address is on the host of the one that was asked.
    const address = parseAddress(name.startsWith(':') && 'host' in first ? addressText(first.host, Number(name.slice(1))) : name);
    const known = this.usedNodes.find((node) => isDeepStrictEqual(node.address, address));
    if (known !== undefined) return known;
    const node = { address, access: memberAccess(access, this.#identity), info: new Map(), slots: [] };
    this.#links.set(node, new Map());
    return node;
  }

  async #link(node: Node, db: number): Promise<Link> {
    const links = this.#links.get(node)!;
    for (;;) {
      if (this.#isClosed) throw new CommandError(`the links to ${this.name} are closed`);
      const known = links.get(db);
      if (known === undefined) {
        const fresh = this.#openLink(node, db);
        links.set(db, fresh);
        return await fresh;
      }
      const link = await known.catch(() => undefined);
      if (link?.isOpen === true) return link;
      // A link that has broken while it was idle may stand for a restart too.
      if (links.get(db) === known) await this.#compareLayout();
      if (links.get(db) === known) links.delete(db);
    }
  }

  async #openLink({ address, access }: Node, db: number): Promise<Link> {
    const { openSink, followsRedirects = false, guard } = this.#options;
    const link = await Link.open(address, access, db, openSink);
    link.givesRedirects = followsRedirects;
    if (guard !== undefined) await link.tryCall('CLIENT', 'IMPORT-GUARD', 'ON');
    return link;
  }

  async #patiently<T>(work: () => Promise<T>, beforeRetry: () => Promise<void>): Promise<T> {
    for (let endMs: number | undefined; ; await sleep(retryMs)) {
      try {
        if (endMs !== undefined) await beforeRetry();
        return await work();
      } catch (error) {
        if (error instanceof Refusal) throw new CommandError(`${this.name} says: ${error.message}`, { cause: error });
        if (!(error instanceof LinkError) || (this.#isClosed && error.message === 'closed')) throw error;
        this.#options.signal?.throwIfAborted();
        if (endMs === undefined) this.#options.onBreak?.(`${this.name}: ${error.message}; trying again`);
        endMs ??= performance.now() + this.#options.patienceMs;
        if (performance.now() > endMs) throw new CommandError(`${this.name} has not served for ${this.#options.patienceMs / 1000} s: ${error.message}`, { cause: error });
      }
    }
  }

  async #compareLayout(): Promise<void> {
    const { nodes } = await this.#layout();
    await this.#options.guard?.follow(nodes);
    if (this.kind === 'group' && this.#options.followsFailover === true) Object.assign(this.nodes[0]!, { address: nodes[0]!.address, access: nodes[0]!.access });
    else if (signatureOf(nodes) !== signatureOf(this.nodes)) throw new StartOver(`${this.name} has restarted, failed over or moved slots`);
  }

  async #layout(): Promise<Layout> {
    if (this.#options.routes !== undefined) return await layoutOf(this.#options.routes);
    const { address, access } = this.#endpoint;
    const identity = this.#identity;
    let attempt = layoutAt(address, { ...access, identity });
    for (const member of this.#members) attempt = attempt.catch(() => layoutAt(member, memberAccess(access, identity)));
    return await attempt;
  }
}

/** Returns a promise that may be awaited much later, or never, without its failure ending the process. */
export function watched<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => undefined);
  return promise;
}

/** Adds up the lines such as `db0:keys=1,expires=0` of some nodes. */
export function keyCountsOf(infos: readonly Fields[]): Map<number, KeyCounts> {
  const counts = new Map<number, KeyCounts>();
  for (const [name, line] of infos.flatMap((info) => [...info]).filter(([field]) => /^db\d+$/.test(field))) {
    const [db, row] = [Number(name.slice(2)), pairsOf(line)];
    const { keys = 0, expires = 0 } = counts.get(db) ?? {};
    if (Number(row.get('keys')) > 0) counts.set(db, { keys: keys + Number(row.get('keys')), expires: expires + Number(row.get('expires')) });
  }
  return counts;
}

async function layoutOf(routes: readonly Route[]): Promise<Layout> {
  const nodes = await Promise.all(routes.map(nodeAt));
  const { address, access, info } = nodes[0]!;
  // Redirects may lead to further nodes of a cluster.
  const look = info.get('cluster_enabled') === '1' ? await lookAt(address, access).catch(() => undefined) : undefined;
  const identity = look?.ranges && inCluster(look.ranges);
  return { kind: routes[0]!.slots.length > 0 ? 'cluster' : 'server', nodes, members: [], identity };
}

async function firstLayout({ name, address, access }: Endpoint, electionMs: number): Promise<Layout> {
  for (const endMs = performance.now() + electionMs; ; await sleep(retryMs)) {
    try {
      const layout = await layoutAt(address, access);
      refuseSentinel(name, layout.nodes[0]!.info);
      return layout;
    } catch (error) {
      if (!(error instanceof NoPrimary) || performance.now() >= endMs) throw error;
    }
  }
}

async function layoutAt(address: Address, access: Access): Promise<Layout> {
  const { info, ranges } = await lookAt(address, access);
  const primaryAt = (name: string, identity: Identity, slots: Node['slots'], Failure = LinkError): Promise<Node> =>
    nodeAt({ address: parseAddress(name), access: memberAccess(access, identity), slots }).catch((cause: unknown) => {
      throw cause instanceof LinkError ? new Failure(`its primary ${name}: ${cause.message}`, { cause }) : cause;
    });
  const named = nodeOf({ address, access, slots: [] }, info);
  const group = groupStateOf(info);
  if (group !== undefined) {
    if (group.primary === null) throw new NoPrimary('the group has no primary');
    const primary = group.primary === group.myself
      ? named
      : await primaryAt(group.primary, inGroup(group.members, group.primary), [], NoPrimary);
    const members = group.members.map((member) => parseAddress(member.address));
    return { kind: 'group', nodes: [primary], members, identity: inGroup(group.members) };
  }
  if (ranges === undefined) return { kind: 'server', nodes: [named], members: [] };
  if (ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0) !== SLOT_COUNT) throw new LinkError('some slots of the cluster have no owner');
  // A node that does not know its own address leaves it out.
  const hostOf = (host: string | null): string => host || ('host' in address ? address.host : '127.0.0.1');
  const byOwner = Map.groupBy(ranges.toSorted(([a], [b]) => a - b), ([, , owner]) => owner.slice(0, 3).join());
  const nodes = await Promise.all([...byOwner.values()].map(async (own) => {
    const [, , [host, port, id]] = own[0]!;
    if (port === 0) throw new LinkError(`its primary ${id.slice(0, 8)}: ${noAddress}`, { cause: new WrongNode() });
    const slots = own.map(([first, last]) => [first, last] as const);
    return await primaryAt(addressText(hostOf(host), port), { is: 'node', id }, slots);
  }));
  return { kind: 'cluster', nodes, members: nodes.map((node) => node.address), identity: inCluster(ranges) };
}

async function nodeAt(route: Route): Promise<Node> {
  return nodeOf(route, (await lookAt(route.address, route.access, false)).info);
}

/**
 * Later links have to reach the process that has given `info`. An address of a group or of a whole cluster may be a
 * load balancer's, and any member there passes commands on or redirects them.
 */
function nodeOf(route: Route, info: Fields): Node {
  const [group, runId] = [groupStateOf(info), info.get('run_id')];
  const isAnyNode = info.get('cluster_enabled') === '1' && route.slots.length === 0;
  const run = runId === undefined || isAnyNode ? route.access.identity : { is: 'process', runId } as const;
  return { ...route, info, access: { ...route.access, identity: group ? inGroup(group.members) : run } };
}

async function lookAt(address: Address, access: Access, asksForSlots = true): Promise<{ info: Fields; ranges: readonly SlotRow[] | undefined }> {
  const link = await Link.open(address, access, 0);
  try {
    const info = fieldsOf(await link.call('INFO') as string);
    if (info.get('loading') === '1') throw new LinkError('it is loading its data');
    return { info, ranges: asksForSlots && info.get('cluster_enabled') === '1' ? await link.call('CLUSTER', 'SLOTS') as readonly SlotRow[] : undefined };
  } finally {
    link.close();
  }
}

function signatureOf(nodes: readonly Node[]): string {
  return nodes.map(({ info, slots }) => `${info.get('run_id')} ${slots.join()}`).join();
}

function adviceOn(error: Error, { access }: Endpoint): string {
  if (error.message.startsWith('NOAUTH')) return 'it wants a password: redis://:PASSWORD@HOST:PORT, or redis://USER:PASSWORD@HOST:PORT';
  return firstContactReason(error, access.tls !== undefined);
}
