/** Indexes over keys: what the family that has them (families/family.ts) gets from the node and from each shard's worker, and gives them. */
import type { MessagePort } from 'node:worker_threads';
import type { Clock } from '../../base/clock.ts';
import type { Incidents } from '../../base/incidents.ts';
import type { Control } from '../../channel/control.ts';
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
  /** Hands plain data to a shard's `ShardIndexes`, behind all commands so far. Resolves with the answer. */
  ask(shard: number, question: unknown): Promise<unknown>;
  /** Executes commands as the node itself. A character is a byte. Rejects with the text of the first error reply. */
  execute(commands: readonly (readonly string[])[]): Promise<void>;
  /** Starts a thread that calls `serveQueries` with the port. Resolves when that thread has failed, which is logged. */
  runThread(port: MessagePort): Promise<void>;
}

export interface ShardIndexesParts {
  readonly keyspace: Keyspace;
  readonly control: Control;
  readonly clock: Clock;
}

/** The indexes of one shard. Only its worker uses them. */
export interface ShardIndexes {
  /** Takes a question, which a later `step` answers. */
  ask(question: unknown, answer: (result: unknown) => void): void;
  /** Works for about a millisecond, with the shard's lock. Returns whether there is more to do. */
  step(): boolean;
}

/** The part of a family's code that the server and the shards call. persistence/rdb/index-definitions.ts has the rest. */
export interface IndexCode {
  openShard(parts: ShardIndexesParts): ShardIndexes;
  serveQueries(control: Control, clock: Clock, port: MessagePort): void;
  /** Returns the fields of INFO's section. */
  infoFields(control: Control): [name: string, value: string | number][];
  /** Is called on the main thread while there are indexes. */
  everySecond(indexes: Indexes): Promise<void>;
}
