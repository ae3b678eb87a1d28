/**
 * What commands that the door executes may touch of the node. The server is this, and more; tests need no more than what the
 * command in question uses.
 */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { NewsReader } from '../../channel/news.ts';
import type { ScriptStore } from '../../channel/script-store.ts';
import type { ShardStats, SlotCounts } from '../../channel/shard-stats.ts';
import type { Control } from '../../channel/control.ts';
import type { ClusterNode } from '../../cluster/cluster-node.ts';
import type { Config } from '../../config/config.ts';
import type { SlotMetricName } from '../../config/list-kinds.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Observer } from '../../observe/observer.ts';
import type { CommandLog, CommandLogName } from '../../observe/command-log.ts';
import type { Access } from '../acl/access.ts';
import type { ListedCommands } from '../server/listed-command.ts';
import type { Broker } from '../../messages/broker.ts';
import type { Tracking } from '../../messages/tracking.ts';
import type { Backups } from './backups.ts';
import type { Client, Login } from './client.ts';
import type { ClientName, Doors } from './doors.ts';
import type { Group, GroupObserver } from './group.ts';
import type { HotKeySession, KeyWindows } from './hot-keys.ts';
import type { Indexes } from './indexes.ts';
import type { KeySurveys } from './key-surveys.ts';
import type { Goal, Outcome } from './patience.ts';
import type { Replication } from './replication.ts';
import type { Compaction, Saves } from './saves.ts';
import type { KeyMigrations, SlotMigrations } from './moves.ts';

/** What every door has of the node. */
export interface AnyDoorNode {
  readonly version: string;
  readonly config: Pick<Config, 'values'>;
  readonly clock: Clock;
  /** The door of the client, and all doors. */
  readonly door: Omit<Clients, 'loading' | 'pause' | 'locks'>;
  readonly doors: Omit<Doors, 'each'>;
  /** Users, and what they may do. */
  readonly access: Access;
  /** Counters of what the door executes and refuses. */
  readonly stats: ShardStats;
  readonly replication: Pick<Replication, 'isReplica'>;
  readonly pool: { readonly control: Pick<Control, 'importGuards'> };

  /** Notes that a command has met a defect of ours. It was answered with an error and has changed nothing. `details` help to find the defect. */
  noteDefect(command: string, error: unknown, details?: object): void;

  /** Passes on to clients what shards have to tell them. */
  tell(news: NewsReader): void;
  /** Channels and their subscribers. */
  readonly messages: Broker<Client>;
  /** Keys that clients have in caches of their own. */
  readonly tracking: Tracking<Client>;
}

/** The whole node, which only the main thread has. */
export interface Node extends AnyDoorNode {
  /** Tells this process from all others. */
  readonly runId: string;
  readonly config: Config;
  readonly logger: Logger;
  readonly door: Clients;
  readonly doors: Doors;
  readonly commandIndex: ListedCommands;
  readonly observer: Observer;
  /** `report` resolves with the JSON of ACTIVITY, as far as the user may see it. */
  readonly activity: { report(user: string, asksOthers: boolean, login?: Login): Promise<string> };
  readonly commandLogs: Readonly<Record<CommandLogName, CommandLog>>;
  /** The shards' keyspaces, whose counts may be read at any time. */
  readonly pool: {
    readonly keyspaces: readonly Keyspace[];
    readonly control: Pick<Control, 'importGuards' | 'locks' | 'settings' | 'shardCount'>;
  };
  /** Takes in what shards have reported so far. */
  takeReports(): void;

  readonly persistence: LogFiles;
  /** Sets what shards go by (control.ts). */
  setting(setting: number, value: number): void;
  /** Stops the node in order; false if it goes on, because what was written cannot be saved and the stop was not forced. */
  requestStop(isForced: boolean): Promise<boolean>;

  readonly replication: Replication;
  readonly cluster: ClusterNode | undefined;
  /** Undefined outside a group. CONFIG SET can make a running server a member. */
  readonly group?: Group | undefined;
  /** Is there before `group`, while the data is loaded. */
  readonly groupObserver?: GroupObserver | undefined;
  /** Whether a group keeps the value of a directive for all its members. */
  isGroupWide(name: string): boolean;
  readonly migrations: SlotMigrations | undefined;
  readonly keyMigrations: KeyMigrations;
  readonly slotStatistics: SlotStatistics;
  readonly indexes: Indexes;
  readonly hotKeys: HotKeySession;
  readonly keyWindows: KeyWindows;
  readonly keySurveys: KeySurveys;
  readonly threads: {
    /** Has so many doors and workers run for now, and moves clients between the doors. Only tests need it. */
    force(doorCount: number, workerCount: number): Promise<number>;
    /** Has all threads return the memory to the system that they do not use. */
    giveBack(): Promise<void>;
  };
  /** Cuts the connections that the node opens to these places, and heals all others. Only tests need it. */
  cutOff(places: readonly { readonly host: string; readonly port: number }[]): void;
  /** Waits until what was written to the slots is in their counts, with no more coming until the function given is called. */
  settleWrites(slots: readonly number[]): Promise<() => void>;
}

/** A door: its clients, and what they have to wait for. */
export interface Clients {
  /** Whether data is being loaded. Only commands that allow it are served then. */
  loading: boolean;
  readonly sessions: {
    byName(name: ClientName): Client | undefined;
    byId(id: number): Client | undefined;
    /** Returns those of the door's clients that pass a test. */
    clients(test: (client: Client) => boolean): Client[];
  };
  /** The clients that see what all others execute. */
  readonly monitors: { add(client: Client): void; remove(client: Client): void };
  /** Whether the node is the primary of a group. */
  readonly leadsGroup: boolean;
  /** The ids of the group's members that have missed a change of the settings. */
  readonly outdatedMembers: readonly string[];
  /** The revision of the settings that a member needs for forwarding new clients while it loads. */
  readonly requiredRevision: number;
  /** Whether it has just been handed that role, and holds writes back until the members' subscribers listen here. */
  readonly awaitsListeners: boolean;
  /** Returns why the sharded channels of a slot, or of several of which that is the first, are not served here; undefined if they are. */
  refusalOfChannels(client: Client, slot: number, isCrossed: boolean): string | undefined;
  readonly pause: { begin(reason: 'client', untilMs: number, holdsAll: boolean): void; end(reason: 'client'): void };
  /** Locks keys. The promise resolves with a function that releases them. */
  readonly locks: { lockKeys(keys: readonly Uint8Array[]): Promise<() => void> };
  /** What shards that run scripts are doing. */
  readonly scripts: Pick<ScriptStore, 'kill'>;
  readonly local: {
    readonly patience: {
      /** Resolves when the goal is met, when the time is over, or when `end` is called. With 0 the time is never over. */
      wait(client: Client, timeoutMs: number, goal: Goal): Promise<Outcome>;
    };
  };
  readonly shardCount: number;
  closeNow(client: Client): void;
  /** `push` sends a listener something that is no reply to a command. */
  readonly deliveries: { push(client: Client, bytes: Uint8Array): void };
  /** Changes what a client listens to at its place among messages, for a command that has awaited something. */
  changeListening<Result>(change: () => Result): Promise<Result>;
  discardTransaction(client: Client): void;
  /** Ends all watches of a client. */
  unwatch(client: Client): void;
}

export interface DumpReload {
  /** Whether the file is written before it is read. */
  readonly isSaved: boolean;
  /** Whether what is in memory stays, but for keys that the file has too. */
  readonly isMerged: boolean;
}

/** Snapshots on disk and the append-only files. */
export interface LogFiles {
  /** `loss` is '' while the files are where a start would find them. */
  readonly directory: { readonly loss: string };
  readonly saves: Saves;
  readonly compaction: Compaction;
  readonly backup: Backups;
  /** Whether append-only files are in force, so that a start would find what is synced. */
  readonly isLogging: boolean;
  /** Resolves once everything written so far is synced; rejects if it cannot be. */
  sync(): Promise<void>;
  /** Reads the files again, in place of what is in memory. Rejects if that cannot be done; then the data is as before. */
  reload(): Promise<void>;
  /**
   * Reads dbfilename in place of what is in memory, or into it. Rejects if that cannot be done; then the data is as before, but for keys that
   * were already read into it.
   */
  reloadDump(options: DumpReload): Promise<void>;
  /** Begins the files anew with what is in memory, which came from no command; nothing where none are written. */
  rebase(): Promise<void>;
}

/** What CLUSTER SLOT-STATS tells. */
export interface SlotStatistics {
  /** What is counted beside keys. */
  readonly metrics: readonly SlotMetricName[];
  /** The slots of this node, or of its primary. */
  ownSlots(): number[];
  keyCount(slot: number): number;
  counts(slot: number): SlotCounts;
  /** Bytes that the slots take; slots without keys take none. */
  usedBytes(slots: readonly number[], isRestricted: boolean): Promise<Map<number, number>>;
}
