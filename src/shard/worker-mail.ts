/** What threads send to the worker of a shard beside the rings: large commands and orders. A record in the shard's queue announces each. */
import { BroadcastChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import { assert } from '../base/assert.ts';
import { Sleep, sleep } from '../base/sleep.ts';
import type { ShardOwners } from '../channel/shard-owners.ts';
import type { TapHandle } from '../effects/tap.ts';
import type { ShardMemory } from './shard-memory.ts';
import type { StreamHandle } from './stream-output.ts';

/** A question to the indexes of some shards, which comes behind the commands up to `place`. The shards are held for the worker until it answers. */
export interface IndexQuestion {
  readonly kind: 'indexes';
  readonly number: number;
  readonly shards: readonly number[];
  readonly place: number;
  readonly question: unknown;
}

export type ToWorker =
  | IndexQuestion
  | { readonly kind: 'mail'; readonly shard: number; readonly content: unknown }
  | { readonly kind: 'stream'; readonly stream: StreamHandle }
  | { readonly kind: 'taps'; readonly taps: readonly TapHandle[] }
  /** The worker returns the memory that it does not use, and answers with the same letter. */
  | { readonly kind: 'give-back' }
  /** The worker ends once it owns no shard. */
  | { readonly kind: 'leave' };

type Port = MessagePort | BroadcastChannel;

const waitMs = 10;
const sleepWord = new Int32Array(new SharedArrayBuffer(4));

/** Opens one end of the way from a door's thread to a worker. Both come and go, and find each other by its name. */
export function channelBetween({ hashSeeds }: ShardMemory, door: number, worker: number): BroadcastChannel {
  return new BroadcastChannel(`${hashSeeds[0]} ${door} ${worker}`);
}

/** The shard stays with the worker until that has read the message. `portOf` returns undefined if the worker has it already, and then this returns false. */
export function postToOwner(owners: ShardOwners, portOf: (worker: number) => Port | undefined, shard: number, content: unknown): boolean {
  const port = portOf(owners.hold(shard));
  try {
    port?.postMessage({ kind: 'mail', shard, content } satisfies ToWorker);
    return port !== undefined;
  } catch (error) {
    owners.drop(shard);
    throw error;
  } finally {
    // Another worker may have been woken for an earlier call.
    if (owners.isCalling(shard)) owners.call(shard);
  }
}

export class WorkerMail {
  readonly #owners: ShardOwners;
  readonly #ports: readonly Port[];
  readonly #onLetter: (letter: Exclude<ToWorker, { kind: 'mail' }>) => void;
  /** What has come and was not asked for, by shard and door. */
  readonly #early: unknown[][] = [];

  /** `ports` come from the doors, the main thread's first. */
  constructor(owners: ShardOwners, ports: readonly Port[], onLetter: (letter: Exclude<ToWorker, { kind: 'mail' }>) => void) {
    this.#owners = owners;
    this.#ports = ports;
    this.#onLetter = onLetter;
    // Unlike a port, a channel delivers whenever the event loop has a turn.
    for (const [door, port] of ports.entries()) if (door > 0) (port as BroadcastChannel).onmessage = ({ data }) => this.#sort(door, data as ToWorker);
  }

  /** Takes in all that a door has sent. */
  read(door: number): void {
    const port = this.#ports[door] as MessagePort;
    for (let next = receiveMessageOnPort(port); next !== undefined; next = receiveMessageOnPort(port)) this.#sort(door, next.message as ToWorker);
  }

  /** Returns a door's next message for a shard. It was posted before its record was published, so at most its delivery is awaited. */
  take(shard: number, door: number): unknown {
    const early = this.#earlyOf(shard, door);
    for (let waitedMs = 0; early.length === 0; waitedMs += waitMs) {
      assert(waitedMs < 60_000, 'a message is posted before the record that announces it');
      if (waitedMs > 0) sleep(Sleep.message, sleepWord, 0, 0, waitMs);
      this.read(door);
    }
    this.#owners.drop(shard);
    return early.shift();
  }

  #sort(door: number, letter: ToWorker): void {
    if (letter.kind === 'mail') this.#earlyOf(letter.shard, door).push(letter.content);
    else this.#onLetter(letter);
  }

  #earlyOf(shard: number, door: number): unknown[] {
    return this.#early[shard * this.#ports.length + door] ??= [];
  }
}
