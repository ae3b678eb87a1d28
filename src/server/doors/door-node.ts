/** What every front door has of the node, be it the main thread's or not, and what doors do for each other. */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Control } from '../../channel/control.ts';
import type { ShardStats } from '../../channel/shard-stats.ts';
import type { Doors, DoorTasks } from '../../commands/call/doors.ts';
import type { ConfigValues } from '../../config/options.ts';
import type { ClientLabel } from '../../door/clients/label.ts';
import type { Door } from '../../door/door.ts';
import type { LogControl } from '../../effects/log-control.ts';
import type { TapHandle } from '../../effects/tap.ts';
import type { ForwardingView, GroupRoute } from '../../forward/view.ts';
import type { Party } from '../../door/throttle.ts';
import type { Clients } from '../../health/activity.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { StreamHandle } from '../../shard/stream-output.ts';

/** The tasks of commands, and those of the node itself (door-tasks.ts). */
export interface NodeTasks extends DoorTasks, ForwardingTasks {
  /** Whether some command that the door has taken up is not answered yet. */
  isAnswering(): boolean;
  /** Ends the commands that block on other nodes, and resolves when their outcomes have come. */
  withdrawBlocked(): Promise<void>;
  /** Closes all connections once their replies are out. */
  closeAll(): Promise<void>;
  /** Ends the waits of all blocked clients with an error. */
  stopWaits(error: string): void;
  /** Has WAIT and WAITAOF answer with their counts so far. Returns how many have yet to do so. */
  endTimedWaits(): number;
  /** Returns how many of the keys are in database 0. Only the main thread's door looks. */
  countPresent(keys: readonly Uint8Array[]): Promise<number> | number;
  showLines(lines: string): void;
  /** Tells all caching clients to forget everything. */
  flushCaches(): void;
  dropGuest(id: number): void;
  breakRedirect(id: number): void;
  /** Returns for each client that watches keys, those. */
  watchedKeys(): ReadonlySet<string>[];
  /** Returns the addresses and users that were too fast. */
  throttled(): Pick<Party, 'kind' | 'name' | 'connectionCount' | 'commandCount'>[];
  resetThrottled(): void;
  notableClients(): Clients;
  /** Returns all memory to the system that the door's thread does not use. */
  giveBack(): void;
  /** Returns the clients that count for maxmemory-clients, with or without the kernel's buffers of their sockets. */
  clientSizes(countsSockets: boolean): { readonly id: number; readonly bytes: number; readonly noEvict: boolean }[];
  /** Closes clients at once. With `resets`, what the kernel has yet to send them is dropped. */
  evictClients(ids: readonly number[], resets: boolean): void;
}

/** What doors do that pass commands on to other nodes (server/doors/forwarding.ts). */
export interface ForwardingTasks {
  followCluster(view: ForwardingView): void;
  followGroup(route: GroupRoute): void;
  /** Returns a number that changes with each command for the group's primary; NaN while some wait for one. */
  forwardedCount(): number;
  /** Whether a command that does not block is under way to the primary. */
  isForwarding(): boolean;
  /** Returns the streams at whose ends clients wait, each as its database, a blank and its key. */
  openEndedStreams(): string[];
  /** Resolves when subscribers and caching clients listen at the next primary, or are closed. */
  awaitMoved(): Promise<void>;
  stopForwarding(): void;
}

/** All front doors, as the main thread has them (door-threads.ts). */
export interface AllDoors extends Doors<NodeTasks> {
  prepareStream(stream: StreamHandle): void;
  announceTaps(taps: readonly TapHandle[]): void;
  /** Reads what other nodes have sent through the doors. */
  takeBytes(): void;
  /** Returns the label of another door's client at a position: now, or when it made the change with that number. */
  labelAt(position: number, change?: number): ClientLabel | undefined;
}

export interface DoorNode {
  readonly config: { readonly values: ConfigValues };
  readonly clock: Clock;
  readonly logger: Logger;
  readonly logControl: LogControl;
  readonly stats: ShardStats;
  readonly pool: { readonly control: Control; readonly keyspaces: readonly Keyspace[] };
  readonly door: Door;
  readonly doors: Omit<Doors<NodeTasks>, 'each'>;
  noteDefect(command: string, error: unknown, details?: object): void;
}

/** Has all doors do a task whose result nobody needs. */
export function tellDoors<Name extends keyof NodeTasks>(node: Pick<DoorNode, 'doors' | 'noteDefect'>, name: Name, ...args: Parameters<NodeTasks[Name]>): void {
  node.doors.ask(name, ...args).catch((error: unknown) => node.noteDefect(`the task ${name}`, error));
}
