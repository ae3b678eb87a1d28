/** Puts `cluster-forward yes` together: a forwarder for each front door, and what the main thread tells them of the cluster and the settings. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Logger } from '../base/logger.ts';
import { Random } from '../base/random.ts';
import { systemRandom } from '../base/system-random.ts';
import type { ClusterNode } from '../cluster/cluster-node.ts';
import type { ConfigValues } from '../config/options.ts';
import type { Door } from '../door/door.ts';
import { type ForwardingView, socketOptions } from '../door/threads/forwarding-view.ts';
import { BlockingCalls, type BlockingCallsParts } from '../forward/blocking-calls.ts';
import { ClusterRouter } from '../forward/cluster-router.ts';
import { clusterRoutes } from '../forward/cluster-routes.ts';
import { Forwarder } from '../forward/forwarder.ts';
import { Links } from '../forward/links.ts';
import { parseBindAddress } from '../socket/bind-address.ts';
import { connectToNode, loginWords } from '../socket/node-connection.ts';
import type { Host } from './host.ts';

const otherOptions = ['masterauth', 'masteruser', 'requirepass', 'timeout', 'cluster-node-timeout', 'bind', 'port', 'tls-port'] as const;
const idleSecondsMax = 30;
const loopbackOf = new Map([['0.0.0.0', '127.0.0.1'], ['::', '::1']]);

/** The forwarding of one front door. It does nothing before its first view. */
export class DoorForwarding {
  readonly #door: Door;
  readonly #links: Links;
  readonly #blockingCalls: BlockingCalls;
  #router: ClusterRouter | undefined;
  #view: ForwardingView | undefined;

  constructor(door: Door, soon: (callback: () => void) => void, logger: Logger, waits: BlockingCallsParts['waits'] = { begin: () => true, end() {} }) {
    this.#door = door;
    this.#blockingCalls = new BlockingCalls({ sessions: door.sessions, waits, after });
    this.#links = new Links({
      soon, logger, holds: this.#blockingCalls.holds,
      settings: () => this.#view!.settings,
      connect: ({ host, port }, onConnected) => connectToNode(this.#view!.socket, host, port, onConnected),
    });
  }

  follow(view: ForwardingView): void {
    const door = this.#door;
    if (this.#router === undefined) {
      this.#router = new ClusterRouter(door);
      const random = new Random(systemRandom(4).readUInt32LE());
      door.forwardBy(new Forwarder({ door, router: this.#router, links: this.#links, blockingCalls: this.#blockingCalls, delay, random }));
    }
    this.#view = view;
    this.#router.follow(view.routes);
    this.#links.keepOnly(view.routes);
  }

  everySecond(): void {
    this.#links.everySecond();
  }

  stop(): void {
    this.#links.keepOnly([]);
  }
}

/** Has all doors forward commands from now on. Returns the forwarding of the main thread's door. */
export function startForwarding(host: Pick<Host, 'config' | 'door' | 'doorThreads' | 'logger' | 'pool'>, cluster: ClusterNode, soon: (callback: () => void) => void): DoorForwarding {
  const { config, door, doorThreads, logger } = host;
  const own = new DoorForwarding(door, soon, logger, host.pool.control.remoteWaits);
  followView(cluster, config, (view) => {
    own.follow(view);
    doorThreads?.forwardBy(view);
  });
  return own;
}

/** Calls `follow` with what is needed to reach the other nodes: now, and whenever it changes. */
export function followView(cluster: ClusterNode, config: Host['config'], follow: (view: ForwardingView) => void): void {
  let told = '';
  const tell = (values: ConfigValues): void => {
    const view = viewOf(cluster, values);
    const text = JSON.stringify(view);
    if (text === told) return;
    told = text;
    follow(view);
  };
  tell(config.values);
  cluster.onChange(() => tell(config.values));
  config.onChange([...socketOptions, ...otherOptions], tell);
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
