/** Measures what example calls on small values allocate on the JavaScript heap of a server's main thread. */
import { once } from 'node:events';
import type { HeapProfiler } from 'node:inspector';
import { BareSocket } from '../../src/benchmark/bare-socket.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import type { Example } from './example-calls.ts';
import { depth, dumpValues, prepareRound, sendAll } from './rounds.ts';
import { small } from './values.ts';

export interface Allocations {
  /** The bytes of a call's boxed numbers, and those of its other objects. */
  readonly numberBytes: number;
  readonly objectBytes: number;
  /** The functions that allocate the objects, each with its bytes. Inlined ones count for their callers. */
  readonly where: string;
}

interface Profile extends HeapProfiler.SamplingHeapProfile {
  readonly samples: readonly { readonly size: number; readonly nodeId: number }[];
}

const [callCount, sampledCount] = [512, 64];
/** V8 optimizes a function after 10,000 calls (src/node-options.txt), and again after a new kind of call. */
const [roundsBetweenSamples, samplesMax] = [24, 10];
const boxedNumberBytes = 16;
const sampling = {
  samplingInterval: 1,
  includeObjectsCollectedByMajorGC: true,
  includeObjectsCollectedByMinorGC: true,
};

export class AllocationProbe {
  readonly #server: Server;
  readonly #inspector: WebSocket;
  readonly #socket: BareSocket;

  static async start(): Promise<AllocationProbe> {
    const server = await startTessera({
      shards: 16,
      asOperatorsDo: true,
      config: { 'io-threads': '1', save: '', appendonly: 'no' },
      environment: { NODE_OPTIONS: '--inspect=127.0.0.1:0', TESSERA_ASSERT_ALL: 'no' },
    });
    const inspector = new WebSocket(server.log.match(/ws:\S+/g)!.at(-1)!);
    await once(inspector, 'open');
    return new AllocationProbe(server, inspector);
  }

  private constructor(server: Server, inspector: WebSocket) {
    this.#server = server;
    this.#inspector = inspector;
    this.#socket = new BareSocket(server.address.port, false);
  }

  /** Returns the least of several samples. It takes no further one once a call's objects take `enoughBytes` at most. */
  async measure(example: Example, enoughBytes: number): Promise<Allocations> {
    const client = await connect(this.#server);
    const payloads = await dumpValues(client, [example], small);
    client.close();
    const { preparation, calls } = prepareRound({ example, size: small, payloads }, callCount);
    let least: Allocations = { numberBytes: 0, objectBytes: Infinity, where: '' };
    for (let left = samplesMax; left > 0 && least.objectBytes > enoughBytes; left--) {
      for (let round = 0; round < roundsBetweenSamples; round++) sendAll(this.#socket, [...preparation, ...calls]);
      sendAll(this.#socket, preparation);
      await this.#ask('HeapProfiler.startSampling', sampling);
      sendAll(this.#socket, calls.slice(0, sampledCount / depth));
      const { profile } = await this.#ask<HeapProfiler.StopSamplingReturnType>('HeapProfiler.stopSampling');
      const found = summarize(profile as Profile);
      if (found.objectBytes < least.objectBytes) least = found;
    }
    return least;
  }

  async stop(): Promise<void> {
    this.#socket.close();
    this.#inspector.close();
    await this.#server.kill();
  }

  async #ask<Result>(method: string, params = {}): Promise<Result> {
    this.#inspector.send(JSON.stringify({ id: 1, method, params }));
    const [{ data }] = (await once(this.#inspector, 'message')) as [{ data: string }];
    return (JSON.parse(data) as { result: Result }).result;
  }
}

function summarize({ head, samples }: Profile): Allocations {
  const names = new Map<number, string>();
  const name = (
    { id, callFrame, children }: HeapProfiler.SamplingHeapProfileNode & { id?: number },
    caller: string,
  ): void => {
    names.set(id!, callFrame.url.includes('/src/') ? callFrame.functionName || caller : caller);
    for (const child of children) name(child, names.get(id!)!);
  };
  name(head, '');
  const byFunction = new Map<string, number>();
  let numberBytes = 0;
  for (const { size, nodeId } of samples) {
    const where = names.get(nodeId) ?? '';
    // What none of our functions has allocated belongs to the inspector.
    if (where === '') continue;
    if (size === boxedNumberBytes) numberBytes += size / sampledCount;
    else byFunction.set(where, (byFunction.get(where) ?? 0) + size / sampledCount);
  }
  const sorted = [...byFunction].toSorted(([, a], [, b]) => b - a);
  return {
    numberBytes: Math.round(numberBytes),
    objectBytes: Math.round(sorted.reduce((sum, [, bytes]) => sum + bytes, 0)),
    where: sorted.map(([where, bytes]) => `${where} ${Math.round(bytes)}`).join(', '),
  };
}
