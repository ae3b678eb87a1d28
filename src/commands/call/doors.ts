/** What commands have done in every door, since each keeps its own clients. Arguments and results are plain data. */
import type { SubscriptionKind } from '../../messages/subscriptions.ts';
import type { Guest } from '../../messages/tracking.ts';
import type { Login } from './client.ts';

/** The conditions of CLIENT LIST or CLIENT KILL, all of which have to hold. `ids` are in the order in which they were named. */
export interface ClientFilter {
  ids: number[] | undefined;
  skipsMe: boolean | undefined;
  readonly tests: { readonly name: string; readonly value: string; readonly excludes: boolean }[];
}

/** A client by its id here, or by the id that it has at a member of the group. */
export interface ClientName {
  readonly id: number;
  readonly member: string | undefined;
  /** Whether only this node's own clients are meant. */
  readonly isOwn?: boolean;
}

export interface DoorTasks {
  /** Does nothing. A door that has answered has read all that it was sent before. */
  confirm(): void;
  /** Returns the id and the line of each client that matches. */
  listClients(filter: ClientFilter): (readonly [id: number, line: string])[];
  /** Closes the clients that match, and resolves with their number. The one that asks gets its reply first. */
  killClients(filter: ClientFilter, askingId: number): Promise<number>;
  /** Resolves when the clients that were closed can take nothing from other nodes any more. */
  awaitClosed(): Promise<void>;
  /** Ends a client's wait for keys or for replicas, as if its time were over or with an error. Returns whether it has waited. */
  unblock(id: number, error: string | undefined): boolean | Promise<boolean>;
  channels(kind: SubscriptionKind): string[];
  /** Keeps a client in its door, as the target of invalidations. Returns the number of the door; -1 if it has no such client. */
  claimTarget(name: ClientName): number;
  /** Has the door that `guest.mode` names keep the keys of another door's client (messages/tracking.ts). */
  takeGuest(guest: Guest, target: ClientName, hasMoved: boolean): Promise<void>;
  /** Has the other members of the group, or the one at an address, execute a command. Only the main thread's door does, and resolves with the replies as Latin-1 texts. */
  askMembers(words: readonly Uint8Array[], address?: string, login?: Login): Promise<string[]>;
  /** Makes a client known to the group's primary, as the target of invalidations. Resolves with whether this door has such a client. */
  bindClient(id: number): Promise<boolean>;
}

type Task = (...args: never[]) => unknown;

/** Results come from the doors that run, the main thread's first. */
export interface Doors<Tasks extends Record<keyof Tasks, Task> = DoorTasks> {
  readonly count: number;
  /** Has all doors do a task. Nobody waits but the caller. */
  ask<Name extends keyof Tasks>(name: Name, ...args: Parameters<Tasks[Name]>): Promise<Awaited<ReturnType<Tasks[Name]>>[]>;
  /** Does the same and blocks until all have, which only the main thread may. A door has then queued all commands that it had taken up. */
  each<Name extends keyof Tasks>(name: Name, ...args: Parameters<Tasks[Name]>): ReturnType<Tasks[Name]>[];
}
