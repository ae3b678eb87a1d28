/** Three hosts that keep one primary available: a group of Tesseras, or redis-servers with Sentinels. Loopback addresses stand for the hosts. */
import { RespClient, type Word } from '../../support/resp-client.ts';
import type { Reply } from '../../support/resp-reply.ts';
import type { Server } from '../../support/server.ts';

export interface Setup {
  /** Whether the third host only votes. */
  readonly hasWitness: boolean;
  readonly appendonly: 'yes' | 'no';
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface Host extends Address {
  /** Every process that has run here. */
  readonly servers: Server[];
  /** Starts the host's processes, with the files that they have left. */
  start(): Promise<readonly Server[]>;
}

export interface Deployment {
  readonly hosts: readonly Host[];
  /** Where a client connects. It counts `attempt` up after each failure. */
  addressFor(attempt: number): Promise<Address>;
  /** Resolves with the primary's host if all agree on it and the next failure could be survived. */
  healthyPrimary(): Promise<Host | undefined>;
}

export type Deploy = (setup: Setup, addresses: readonly string[]) => Promise<Deployment>;

/** After this silence a server counts as failed: the default of `group-timeout`, and Sentinel's `down-after-milliseconds` here. */
export const failureTimeoutMs = 1000;

/** The directives of a server on a host. */
export function hostDirectives(host: string): Record<string, string> {
  return { 'bind': host, 'bind-source-addr': host, 'protected-mode': 'no' };
}

/** Sends a command over a connection of its own. */
export async function ask({ host, port }: Address, words: readonly Word[], replyTimeoutMs = failureTimeoutMs): Promise<Reply> {
  const client = await RespClient.connect({ host, port }, { replyTimeoutMs });
  try {
    return await client.call(...words);
  } finally {
    client.close();
  }
}
