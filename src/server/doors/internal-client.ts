/**
 * A client of the door within the process, without a connection. It is for work that has to take its place among the clients'
 * commands, over any number of shards.
 */
import type { Socket } from 'node:net';
import { Wait } from '../../door/clients/wait.ts';
import type { Door } from '../../door/door.ts';
import { encodeRequest } from '../../protocol/encode-request.ts';
import { ReplySink } from './reply-sink.ts';

interface InternalClientOptions {
  /** Whether nothing expires while this client's commands execute, and they see keys that are hidden from clients. */
  readonly isReplaying?: boolean;
  readonly db?: number;
  /** Whether `executeAll` returns error replies among the others, instead of throwing the first. */
  readonly keepsErrors?: boolean;
  readonly mayDebug?: boolean;
}

export class InternalClient {
  #replies: unknown[] = [];
  readonly #socket: ReplySink;
  readonly #receive: (bytes: Uint8Array) => void;
  readonly #isSettled: () => boolean;
  readonly #isReplaying: boolean;

  constructor(door: Door, options: InternalClientOptions = {}) {
    const { isReplaying = false, db = 0, keepsErrors = false, mayDebug = false } = options;
    const keep = (reply: unknown): void => { this.#replies.push(reply); };
    this.#socket = new ReplySink(keep, keepsErrors ? keep : undefined);
    const { session, receive } = door.acceptInternal(this.#socket as unknown as Socket);
    session.who.isReplaying = this.#isReplaying = isReplaying;
    session.who.mayDebug = mayDebug;
    session.modes.db = db;
    this.#receive = receive;
    this.#isSettled = () => session.replies.isSettled && session.wait.reason === Wait.nothing && session.connection.input.length === 0 && session.connection.output.isEmpty;
  }

  /** Executes commands given as RESP. Resolves with the last reply, RESP2. Rejects with the text of the first error reply. */
  async execute(requests: Uint8Array): Promise<unknown> {
    return (await this.executeAll(requests)).at(-1);
  }

  /** Executes commands given as RESP, and resolves with all replies. */
  async executeAll(requests: Uint8Array): Promise<unknown[]> {
    this.#replies = [];
    this.#receive(requests);
    // Replayed commands may be executed at once, and their callers' loops have to let the event loop run.
    if (this.#isReplaying && this.#isSettled()) await new Promise((resolve) => { setImmediate(resolve); });
    while (!this.#isSettled() && !this.#socket.destroyed) await new Promise<void>((resolve) => { this.#socket.onWrite = resolve; });
    if (this.#socket.failure !== '') throw new Error(this.#socket.failure);
    if (this.#socket.destroyed) throw new Error('the node has closed the connection');
    return this.#replies;
  }

  /** Executes commands given as RESP, and hands the bytes of their replies to `take` as they come. */
  async executeInto(requests: Uint8Array, take: (chunk: Buffer) => void): Promise<void> {
    this.#socket.onBytes = take;
    try {
      await this.executeAll(requests);
    } finally {
      this.#socket.onBytes = undefined;
    }
  }

  close(): void {
    this.#socket.destroy();
  }
}

/** Executes one command. Resolves with its reply, or rejects with the text of its error. */
export async function runInternally(door: Door, ...words: readonly (string | Uint8Array)[]): Promise<unknown> {
  const client = new InternalClient(door);
  try {
    return await client.execute(encodeRequest(...words));
  } finally {
    client.close();
  }
}
