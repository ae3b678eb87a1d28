/** Gives each front door a forwarder, for `cluster-forward yes` or a group, and tells them of the cluster and the settings. */
import { Random } from '../../base/random.ts';
import { systemRandom } from '../../base/system-random.ts';
import type { ClusterNode } from '../../cluster/cluster-node.ts';
import type { DoorTasks } from '../../commands/call/doors.ts';
import type { Group } from '../../commands/call/group.ts';
import type { Config } from '../../config/config.ts';
import type { ConfigValues } from '../../config/options.ts';
import { Wait } from '../../door/clients/wait.ts';
import { type ForwardingView, type GroupRoute, socketOptions } from '../../forward/view.ts';
import { BlockingCalls } from '../../forward/blocking-calls.ts';
import { ClusterRouter } from '../../forward/cluster-router.ts';
import { clusterRoutes } from '../../forward/cluster-routes.ts';
import { Forwarder } from '../../forward/forwarder.ts';
import { GroupRouter } from '../../forward/group/group-router.ts';
import { KeyEvents } from '../../forward/key-events.ts';
import { Links, type LinkSettings } from '../../forward/links.ts';
import type { ForwarderParts } from '../../forward/parts.ts';
import { parseBindAddress } from '../../socket/bind-address.ts';
import { connectToNode, loginWords } from '../../socket/node-connection.ts';
import type { DoorNode, ForwardingTasks } from './door-node.ts';
import type { ProvisionalLogins } from './provisional-logins.ts';

const otherOptions = ['masterauth', 'masteruser', 'requirepass', 'timeout', 'cluster-node-timeout', 'bind', 'port', 'tls-port'] as const;
const idleSecondsMax = 30;
/** The time for which the link of a group's client that has gone is kept for the next one. */
const spareSecondsMax = 2;
const loopbackOf = new Map([['0.0.0.0', '127.0.0.1'], ['::', '::1']]);

/** Commands wait for a group's primary for so many times group-timeout, and at least so long. */
const waitedTimeouts = 5;
const waitMsMin = 5000;

interface ClusterParts {
  readonly router: ClusterRouter;
  readonly events: KeyEvents;
}

/** The forwarding of one front door. It does nothing before its first view. */
export class DoorForwarding {
  readonly tasks: ForwardingTasks & Pick<DoorTasks, 'askMembers' | 'bindClient'> = {
    followCluster: (view) => this.#followCluster(view),
    followGroup: (route) => this.#followGroup(route),
    stopForwarding: () => this.#stop(),
    forwardedCount: () => (this.#node.door.waiting.for(Wait.primary).size > 0 ? Number.NaN : this.#forwarder?.sentCount ?? 0),
    isForwarding: () => [...this.#node.door.sessions].some(({ replies: { forwarded } }) => forwarded !== undefined && forwarded.blocked === undefined),
    openEndedStreams: () => this.#group?.openEndedStreams() ?? [],
    awaitMoved: async () => await this.#group?.listeners.awaitMoved(),
    bindClient: async (id) => await this.#group?.bindClient(id) ?? false,
    askMembers: async (words, address, login) =>
      (await this.#node.group?.askOthers(words, address, login))?.map((reply) => reply.toString('latin1')) ?? [],
  };
  #forwarder: Forwarder | undefined;
  #group: GroupRouter | undefined;
  #route: GroupRoute | undefined;
  /** Only the main thread has the group. */
  readonly #node: DoorNode & { readonly group?: Group | undefined };
  readonly #soon: (callback: () => void) => void;
  readonly #logins: ProvisionalLogins;
  #links: Links | undefined;
  #cluster: ClusterParts | undefined;
  #view: ForwardingView | undefined;

  constructor(node: DoorNode, soon: (callback: () => void) => void, logins: ProvisionalLogins) {
    this.#node = node;
    this.#logins = logins;
    this.#soon = soon;
  }

  #followCluster(view: ForwardingView): void {
    const { router, events } = this.#cluster ??= this.#openCluster();
    this.#view = view;
    router.follow(view.routes);
    this.#links!.keepOnly(view.routes);
    events.follow(view.routes);
  }

  #followGroup(route: GroupRoute): void {
    const { door } = this.#node;
    this.#logins.check(route.users === 'confirmed', route.cutoff);
    this.#route = route;
    door.leadsGroup = route.isPrimary;
    door.outdatedMembers = route.outdatedMembers ?? [];
    door.requiredRevision = route.requiredRevision ?? 0;
    // A primary that hands its role over still has all listeners. Its successor holds while it loads scripts.
    door.awaitsListeners = route.isPrimary && (route.handover === 'moving' || (route.handover === 'holding' && route.standing.kind !== 'leading'));
    (this.#group ??= this.#openGroup()).follow(route);
  }

  everySecond(): void {
    this.#links?.everySecond();
    this.#cluster?.events.everySecond();
  }

  #stop(): void {
    if (this.#cluster === undefined) return;
    this.#links!.keepOnly([]);
    this.#cluster.events.follow([]);
  }

  #makeParts(socket: () => ForwardingView['socket'], settings: () => LinkSettings): ForwarderParts {
    const { door, logger, clock } = this.#node;
    const uptimeMs = (): number => clock.uptimeMs();
    const blockingCalls = new BlockingCalls({ door, after });
    const links = this.#links = new Links({
      settings, logger, uptimeMs, soon: this.#soon, holds: blockingCalls.holds,
      connect: ({ host, port }, onConnected) => connectToNode(socket(), host, port, onConnected),
    });
    return { door, links, blockingCalls, after, uptimeMs };
  }

  #openCluster(): ClusterParts {
    const parts = this.#makeParts(() => this.#view!.socket, () => this.#view!.settings);
    const events = new KeyEvents(parts);
    const router = new ClusterRouter({ ...parts, events, random: new Random(systemRandom(4).readUInt32LE()) });
    parts.door.judge.forwarding = this.#forwarder = new Forwarder(parts, router);
    return { router, events };
  }

  #openGroup(): GroupRouter {
    const { values } = this.#node.config;
    const parts = this.#makeParts(
      () => ({ ...values, 'tls-cluster': values['tls-replication'] }),
      // A relay has its own limit for the handshake.
      () => ({ login: this.#route!.login ?? loginWords(values), handshakeSecondsMax: Infinity, idleSecondsMax: spareSecondsMax }),
    );
    const router = new GroupRouter({ ...parts, hasData: !values.witness, waitMsMax: waitMsMaxOf(values), retiringMs: values['group-timeout'] });
    parts.door.judge.forwarding = this.#forwarder = new Forwarder(parts, router);
    return router;
  }
}

/** Calls `follow` with what is needed to reach the other nodes: now, and whenever it changes. */
export function followView(cluster: ClusterNode, config: Config, follow: (view: ForwardingView) => void): void {
  let told = '';
  const tell = (values: ConfigValues): void => {
    const view = viewOf(cluster, values);
    const text = JSON.stringify(view);
    if (text === told) return;
    told = text;
    follow(view);
  };
  tell(config.values);
  let { nodes, owners } = cluster.state;
  cluster.onChange(({ state }) => {
    if (state.nodes === nodes && state.owners === owners) return;
    ({ nodes, owners } = state);
    tell(config.values);
  });
  config.onChange([...socketOptions, ...otherOptions], tell);
}

/** Returns the longest time for which commands wait for a group's primary. */
export function waitMsMaxOf(values: ConfigValues): number {
  return Math.max(waitMsMin, waitedTimeouts * values['group-timeout']);
}

/** Calls a function later. Returns a function that cancels this. */
export function after(ms: number, callback: () => void): () => void {
  const timer = setTimeout(callback, ms);
  return () => clearTimeout(timer);
}

function viewOf({ state }: ClusterNode, values: ConfigValues): ForwardingView {
  const overTls = values['tls-cluster'];
  const { host } = parseBindAddress(values.bind.find((word) => !word.startsWith('-')) ?? values.bind[0] ?? '*');
  const port = overTls ? values['tls-port'] || values.port : values.port || values['tls-port'];
  return {
    routes: clusterRoutes(state, overTls, { host: loopbackOf.get(host) ?? host, port }),
    settings: {
      login: loginWords(values),
      handshakeSecondsMax: Math.ceil(values['cluster-node-timeout'] / 1000) || 1,
      idleSecondsMax: values.timeout === 0 ? idleSecondsMax : Math.min(idleSecondsMax, Math.floor(values.timeout / 2)),
    },
    socket: Object.fromEntries(socketOptions.map((name) => [name, values[name]])) as ForwardingView['socket'],
  };
}
