/** Encodes rounds of example calls, each with the commands that restore its values, and sends them. */
import { addressOf, type BareSocket } from '../../src/benchmark/bare-socket.ts';
import { type RoundTrip, roundTrip } from '../../src/benchmark/exchanges.ts';
import { ReplyCounter } from '../../src/benchmark/reply-counter.ts';
import type { RespClient, Word } from '../support/resp-client.ts';
import { commandsOf, type Example, keyOf } from './example-calls.ts';
import { commandsToMake, type Size, small } from './values.ts';

/** The calls in a pipeline. */
export const depth = 16;
const received = Buffer.allocUnsafeSlow(256 * 1024);
const receivedAddress = addressOf(received);

export interface Load {
  readonly example: Example;
  readonly size: Size;
  readonly payloads: ReadonlyMap<string, Uint8Array>;
}

export async function dumpValues(
  client: RespClient,
  chosen: readonly Example[],
  size: Size,
): Promise<Load['payloads']> {
  const payloads = new Map<string, Uint8Array>();
  for (const value of new Set(chosen.flatMap(({ values, dumped }) => [...values, ...dumped]))) {
    await client.pipelineRaw([['FLUSHALL'], ...commandsToMake(value, value, size)]);
    const reply = await client.callRaw('DUMP', value);
    if (!value.startsWith('new')) payloads.set(value, reply.subarray(reply.indexOf('\n') + 1, -2));
  }
  return payloads;
}

export interface Round {
  readonly preparation: readonly RoundTrip[];
  readonly calls: readonly RoundTrip[];
  readonly callCount: number;
}

/** Each call on a small value has keys of its own. Large values serve several calls, unless the first uses them up. */
export function prepareRound({ example, size, payloads }: Load, wantedCount: number): Round {
  const keySets = !example.text.includes(' @') ? 1 : size === small ? wantedCount : depth;
  const callCount = example.usesValueUp ? keySets : wantedCount;
  const preparation: Word[][] = [['FLUSHALL', 'SYNC']];
  for (let keySet = 0; keySet < keySets; keySet++) {
    const stored = example.values.filter((value) => payloads.has(value));
    preparation.push(...stored.map((value) => ['RESTORE', keyOf(value, keySet), 0, payloads.get(value)!]));
    preparation.push(...commandsOf(example.preparation, { size, keySet, callNumber: 0, payloads }));
  }
  const calls = Array.from({ length: callCount }, (_, i) =>
    commandsOf(example.text, { size, keySet: i % keySets, callNumber: Math.floor(i / keySets), payloads }),
  );
  const pipelines = Array.from({ length: callCount / depth }, (_, i) => calls.slice(i * depth, (i + 1) * depth).flat());
  return { preparation: [roundTrip(preparation)], calls: pipelines.map((each) => roundTrip(each)), callCount };
}

/** Waits for the replies to each round trip. Throws if one is an error. */
export function sendAll(socket: BareSocket, trips: readonly RoundTrip[]): void {
  const replies = new ReplyCounter();
  for (const { address, bytes, replyCount } of trips) {
    replies.owed = replyCount;
    socket.write(address, bytes.length);
    while (replies.owed > 0) replies.take(received, socket.read(receivedAddress, received.length));
  }
}
