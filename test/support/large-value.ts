/** One large value of each core type under the key `large`, and the peak memory of a server that has it. Linux only. */
import { readFileSync } from 'node:fs';
import type { RespClient, Word } from './resp-client.ts';
import type { Server } from './server.ts';

export const MB = 2 ** 20;
const elementBytes = 4096;
const elementsPerMb = MB / elementBytes;

const adding = {
  list: (_: number, text: Buffer): Word[] => ['RPUSH', 'large', text],
  stream: (i: number, text: Buffer): Word[] => ['XADD', 'large', `${i + 1}-1`, 'field', text],
  hash: (i: number, text: Buffer): Word[] => ['HSET', 'large', i, text],
  set: (_: number, text: Buffer): Word[] => ['SADD', 'large', text],
  zset: (i: number, text: Buffer): Word[] => ['ZADD', 'large', i, text],
  string: (_: number, text: Buffer): Word[] => ['APPEND', 'large', text],
};

export type CoreType = keyof typeof adding;

/** Its elements shrink more than tenfold. Throws if the server refuses one. */
export async function addLargeValue(client: RespClient, type: CoreType, megabytes: number): Promise<void> {
  for (let first = 0; first < megabytes * elementsPerMb; first += elementsPerMb) {
    const commands = Array.from({ length: elementsPerMb }, (_, i) =>
      adding[type](first + i, Buffer.alloc(elementBytes, `{"order":${first + i},"status":"paid"}`)),
    );
    const refusal = (await client.pipeline(commands)).find((reply) => reply instanceof Error);
    if (refusal !== undefined) throw refusal;
  }
}

export function peakBytesOf({ pid }: Server): number {
  return Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))![1]) * 1024;
}
