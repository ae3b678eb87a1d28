/**
 * Collects what the live page shows, once a second and once for all viewers, while there are any. Each viewer is sent the parts that its
 * user may see. Nothing here waits for a shard or another node, so the page is on time when those hang.
 */
import { randomUUID } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { NodeActivity } from '../../health/activity.ts';
import { healthOf, healthSections } from '../../health/health.ts';
import { fieldsOf } from '../../health/info-fields.ts';
import { causesFirst, joinProblems } from '../../health/join-problems.ts';
import { type Member, membersOf } from '../../health/members.ts';
import type { Problem } from '../../health/problem.ts';
import { findSingleCopy } from '../../health/single-copy.ts';
import type { Login } from '../credentials.ts';
import type { HttpHost, KeyReport, Words } from '../http-host.ts';
import { healthFacts } from '../readiness.ts';
import { allowedOf } from '../rights.ts';
import { ClusterWatch, loadOf, migrationsCommand, type NodeLoad } from './cluster-watch.ts';
import { GroupWatch } from './group-watch.ts';
import { historySections, type Reading } from './history.ts';
import { type Buckets, bucketsOf, latenciesSince } from './latencies.ts';
import { migrationsOf, type Move } from './moves.ts';
import { snapshotOf } from './snapshot.ts';
import { visibleLargest } from './visible-keys.ts';

export interface Viewer {
  readonly login: Login;
  /** Takes the figures of a second as JSON. Returns false if they were dropped. */
  readonly send: (json: string) => boolean;
}

/** The viewers with one login. */
interface Audience {
  readonly login: Login;
  readonly viewers: Set<Viewer>;
  readonly watch: ClusterWatch;
}

/** The parts of the page, and the commands that a user must be allowed to execute to see them. */
const rights = {
  figures: [['INFO']],
  latencies: [['LATENCY', 'HISTOGRAM']],
  slow: [['SLOWLOG', 'GET']],
  hot: [['HOTKEYS', 'GET']],
  members: [['INFO']],
  clients: [['CLIENT', 'LIST']],
  keys: [['SCAN', '0'], ['MEMORY', 'USAGE', 'any key']],
  changes: [['ACL', 'LOG']],
  cluster: [['CLUSTER', 'NODES']],
  migrations: [migrationsCommand],
} as const;

/** The node in one second. */
interface Collected {
  readonly parts: Readonly<Record<'figures' | 'changes' | 'latencies' | 'members', unknown>>;
  readonly keys: KeyReport | null;
  /** This node, and the other members of its group. */
  readonly nodes: readonly NodeActivity[];
  readonly problems: readonly Problem[];
  readonly load: NodeLoad;
  /** Undefined outside a cluster. */
  readonly members: readonly Member[] | undefined;
  readonly migrations: readonly Move[];
}

const periodMs = 1000;
/** Rates need two readings. The first viewer waits this long for the second. */
const firstPeriodMs = 250;
/** The sections of INFO that the page needs. The CPU times of `cpu` alone would take a quarter of the time that INFO needs. */
const sections = ['server', 'commandstats', 'databases', ...healthSections, ...historySections];
const slowCommandsShown = 8;

export class Collector {
  readonly #host: HttpHost;
  readonly #process = randomUUID();
  readonly #audiences = new Map<string, Audience>();
  /** The viewers that have been sent the history. */
  readonly #upToDate = new WeakSet<Viewer>();
  #timer: NodeJS.Timeout | undefined;
  #before: { readonly reading: Reading; readonly buckets: Buckets } | undefined;
  /** When dump.rdb was written; null if there is none, and undefined until that is known. */
  #savedAtMs: number | null | undefined;
  #isReadingDisk = false;
  #group: GroupWatch | undefined;

  constructor(host: HttpHost) {
    this.#host = host;
  }

  /** Sends a viewer what is collected until the function returned is called. */
  join(viewer: Viewer): () => void {
    const { login } = viewer;
    const name = JSON.stringify(login);
    const audience = this.#audiences.get(name) ?? { login, viewers: new Set(), watch: new ClusterWatch(this.#host, login) };
    this.#audiences.set(name, audience);
    audience.viewers.add(viewer);
    // Whoever comes while others watch gets the next figures with them.
    if (this.#timer === undefined) this.#plan(0);
    return () => {
      audience.viewers.delete(viewer);
      if (audience.viewers.size > 0) return;
      audience.watch.close();
      this.#audiences.delete(name);
    };
  }

  #plan(delayMs: number): void {
    this.#timer = setTimeout(() => void this.#tick(), delayMs).unref();
  }

  async #tick(): Promise<void> {
    if (this.#audiences.size === 0) {
      this.#forget();
      return;
    }
    const isFirst = this.#before === undefined;
    try {
      void this.#findSnapshot();
      const collected = await this.#collect();
      if (!isFirst) for (const audience of this.#audiences.values()) await this.#tell(audience, collected);
    } catch (error) {
      this.#host.logger.verbose('The node\'s state could not be collected for the live page', { error });
    }
    this.#plan(isFirst ? firstPeriodMs : periodMs);
  }

  /** Begins anew with the next viewer. */
  #forget(): void {
    this.#timer = undefined;
    this.#before = undefined;
    this.#savedAtMs = undefined;
    this.#group = undefined;
  }

  /** Looks at the file itself, since INFO counts the start of the process as a snapshot. */
  async #findSnapshot(): Promise<void> {
    if (this.#isReadingDisk) return;
    const { dir, dbfilename } = this.#host.config.values;
    this.#isReadingDisk = true;
    this.#savedAtMs = await stat(resolve(dir, dbfilename)).then(({ mtimeMs }) => mtimeMs, () => null);
    this.#isReadingDisk = false;
  }

  async #collect(): Promise<Collected> {
    const { activity, ask, clock, config, door, largeKeys } = this.#host;
    const group = config.values.group.length === 0 ? undefined : this.#group ??= new GroupWatch(this.#host);
    void group?.refresh();
    const facts = await healthFacts(this.#host, sections);
    const reading = { fields: fieldsOf(facts.info), atMs: clock.uptimeMs() };
    // Outside a cluster the last one would fail, and count as an error each second.
    const [histogram, migrations] = await ask(['LATENCY', 'HISTOGRAM'], ...(facts.cluster === undefined ? [] : [migrationsCommand]));
    const now = { reading, buckets: bucketsOf(histogram) };
    const before = this.#before ?? now;
    this.#before = now;
    const snapshot = snapshotOf(reading, before.reading);
    const savedSecondsAgo = typeof this.#savedAtMs === 'number' ? (clock.now() - this.#savedAtMs) / 1000 : this.#savedAtMs;
    // A look at a witness's keys would only start a thread for its shard.
    const hasKeys = !door.loading && !config.values.witness;
    const own = [...healthOf(facts).problems, ...findSingleCopy(facts)].map((problem) => ({ ...problem, node: '' }));
    return {
      parts: {
        figures: { ...snapshot, savedSecondsAgo, events: this.#host.events.recent },
        changes: this.#host.changes.recent,
        latencies: latenciesSince(now.buckets, before.buckets),
        members: group?.loads,
      },
      keys: hasKeys ? largeKeys.look() : null,
      nodes: [{ ...group?.nodes[0], ...activity.atHand() }, ...group?.nodes.slice(1) ?? []],
      problems: joinProblems([...own, ...group?.problems ?? []]),
      load: { ...loadOf(reading.fields), commandsPerSecond: snapshot.point.commands },
      members: facts.cluster === undefined ? undefined : membersOf(facts.cluster.nodes),
      migrations: migrationsOf(migrations),
    };
  }

  /** Rights are asked for each time, since they may change. */
  async #tell({ login, viewers, watch }: Audience, { parts, keys, nodes, problems, load, members, migrations }: Collected): Promise<void> {
    const allowed = new Set<Words>(await allowedOf(this.#host, login.user, Object.values(rights).flat()));
    const may = (part: string): boolean => rights[part as keyof typeof rights].every((command) => allowed.has(command));
    if (viewers.size === 0) return;
    watch.asksMigrations = may('migrations');
    const seen = members !== undefined && may('figures') && may('cluster') ? watch.look(load, members, migrations) : undefined;
    const named = {
      ...joinedActivity(this.#host.activity.visibleTo(login.user, nodes)),
      keys: keys && { ...keys, largest: visibleLargest(keys.largest, this.#host.access.find(login.user)) },
    };
    const frame = {
      ...Object.fromEntries(Object.entries({ ...parts, ...named }).filter(([part]) => may(part))),
      ...(may('figures') ? { problems: merged(problems, seen?.problems ?? []) } : {}),
      cluster: seen?.picture,
      user: login.user,
      isRestricted: this.#host.access.find(login.user)?.isRestricted !== false,
      isWitness: this.#host.config.values.witness,
      isMember: members !== undefined,
      databaseCount: members === undefined ? this.#host.config.values.databases : 1,
      // The page reads everything anew when one of these changes.
      process: this.#process,
      isServing: !problems.some(({ level }) => level === 'down'),
    };
    const json = JSON.stringify(frame);
    for (const viewer of viewers) {
      const needsHistory = may('figures') && !this.#upToDate.has(viewer);
      const isSent = viewer.send(needsHistory ? JSON.stringify({ ...frame, history: this.#host.history.points }) : json);
      if (isSent && may('figures')) this.#upToDate.add(viewer);
      else this.#upToDate.delete(viewer);
    }
  }
}

/** Adds the problems of other nodes, without what this node says already: that a member is gone, or that the cluster is down. */
function merged(own: readonly Problem[], others: readonly Problem[]): Problem[] {
  const isKnown = ({ code, nodeId }: Problem): boolean =>
    own.some((known) => (code === 'node-silent' ? known.nodeId === nodeId : code === 'cluster-down' && known.code === code));
  return causesFirst([...own, ...others.filter((problem) => !isKnown(problem))]);
}

/** Makes one list of each kind, in which every entry names its member. Outside a group the page asks for clients by itself. */
function joinedActivity(nodes: readonly NodeActivity[]): Record<'slow' | 'hot' | 'clients', unknown> {
  const joined = <Entry>(of: (node: NodeActivity) => readonly Entry[] | undefined): (Entry & { member: string })[] =>
    nodes.flatMap((node) => (of(node) ?? []).map((entry) => ({ ...entry, member: node.address })));
  const count = nodes.reduce((sum, { clients }) => sum + (clients?.count ?? 0), 0);
  return {
    slow: joined(({ slow }) => slow).toSorted((a, b) => b.atSeconds - a.atSeconds).slice(0, slowCommandsShown)
      .map(({ atSeconds, figure, words, client, member }) => ({ atSeconds, us: figure, words, client, member })),
    hot: joined(({ hot }) => hot),
    clients: nodes[0]!.clients && { count, notable: joined(({ clients }) => clients?.notable) },
  };
}
