/** Indexes over keys: what the family that has them (families/family.ts) gets from the node and from each shard's worker, and gives them. */
import type { MessagePort } from 'node:worker_threads';
import type { Clock } from '../../base/clock.ts';
import type { Incidents } from '../../base/incidents.ts';
import type { Step } from '../../base/step.ts';
import type { Control } from '../../channel/control.ts';
import type { ShardStats } from '../../channel/shard-stats.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Peers } from './peers.ts';

/** What the main thread offers. */
export interface Indexes {
  readonly control: Control;
  readonly clock: Clock;
  readonly peers: Peers;
  /** The replies that a timeout has cut. */
  readonly cutResults: Incidents;
  /** Returns the fields of INFO's section. */
  infoFields(): [name: string, value: string | number][];
  /** Hands plain data to the workers of these shards, behind all commands so far. Resolves with an answer of each worker. */
  ask(shards: readonly number[], question: unknown): Promise<unknown[]>;
  /**
   * Executes commands as the node itself. A character is a byte. Resolves with the last reply, or rejects with the
   * first error.
   */
  execute(commands: readonly (readonly string[])[], db?: number): Promise<unknown>;
  /** Starts a thread that calls `serveQueries` with the port. Resolves when that thread has failed, which is logged. */
  runThread(port: MessagePort): Promise<void>;
}

export interface ShardIndexesParts {
  readonly keyspace: Keyspace;
  readonly control: Control;
  readonly clock: Clock;
  readonly stats?: ShardStats;
}

/** The indexes of one shard, as one worker has them. */
export interface ShardIndexes {
  /** Whether work is half done, so that the shard has to stay with this worker. */
  readonly hasState: boolean;
  /** Whether questions are being answered, and whether some wait for an index to catch up. */
  readonly isReading: boolean;
  readonly isAwaited: boolean;
  /** Whether this worker has done the last step. */
  readonly isCurrent: boolean;
  /** Whether an index was complete and without documents after that step. */
  isEmpty(name: string): boolean;
  /** Takes a question, which a later `step` answers. `spent` adds up the time that the worker's shards take for it. */
  ask(question: unknown, answer: (result: unknown) => void, spent: { ms: number }): void;
  /** Keeps the indexes up for a step, and then reads for a moment, with the shard's lock. Returns whether there is more. */
  step(step: Step): boolean;
}

/** One of the shards that a question is for. */
export interface VisitedShard {
  readonly index: number;
  /** Whether it is certain that an index has no document here. */
  readonly isEmpty: (name: string) => boolean;
  /** Has `use` called with the shard's lock, behind the commands that came before the question. */
  readonly enter: (use: (indexes: ShardIndexes) => void) => void;
}

/** Takes the questions that come to one worker. */
export interface IndexVisits {
  ask(shards: readonly VisitedShard[], question: unknown, answer: (result: unknown) => void): void;
}

/** The part of a family's code that the server and the shards call. persistence/rdb/index-definitions.ts has the rest. */
export interface IndexCode {
  openShard(parts: ShardIndexesParts): ShardIndexes;
  openWorker(shardCount: number, clock: Clock): IndexVisits;
  serveQueries(control: Control, clock: Clock, port: MessagePort): void;
  /** Returns the fields of INFO's section. */
  infoFields(control: Control): [name: string, value: string | number][];
  /** Is called on the main thread while there are indexes. */
  everySecond(indexes: Indexes): Promise<void>;
}
