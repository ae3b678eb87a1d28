/**
 * Loads whose clients wait for what others send: workers of a queue, subscribers and caching clients. In each step
 * every sender makes one numbered item, and the step ends when all copies of these have arrived.
 */
import assert from 'node:assert/strict';
import { addressOf, BareSocket, Readiness } from '../../src/benchmark/bare-socket.ts';
import { encodeCommand } from '../../src/benchmark/exchanges.ts';
import { type Contestant, withClient, withServers } from '../support/contestants.ts';
import { grouped, type Report, round, spread, times } from '../support/report.ts';
import { inShortTurns, pinToCores } from '../support/short-turns.ts';
import { type Compared, cpuRatio } from '../support/workloads.ts';

export interface ListenerEffort {
  readonly only: string;
  readonly turnCount: number;
  /** Tessera's warm-up for each load. That of a peer is a tenth as long. */
  readonly warmUpSeconds: number;
}

/** The words of a command are separated by spaces. */
interface Load {
  readonly name: string;
  readonly listenerCount: number;
  readonly senderCount: number;
  /** The number of listeners that get each item. */
  readonly copyCount: number;
  readonly greeting?: (listener: number) => string[];
  readonly send: (item: string) => string;
  /** What a worker sends to get an item. It first acknowledges the last one, if that had an id. */
  readonly take?: (listener: number) => string;
  /** Whether each listener sends a pipeline of GETs in each step. The load then counts those, and not items. */
  readonly reads?: boolean;
}

interface Client {
  readonly socket: BareSocket;
  /** The beginning of a line that has not ended yet. */
  rest: string;
  entryId?: string;
  /** The number of the last item from each sender. */
  readonly lastItems: number[];
}

const value = 'v'.repeat(64);
const [depth, pipelineCount] = [16, 256];
const keys = Array.from({ length: depth * pipelineCount }, (_, i) => `key:${i}`);
const pipelines = Array.from({ length: pipelineCount }, (_, i) =>
  encode(keys.slice(i * depth, (i + 1) * depth).map((key) => `GET ${key}`)),
);
const fill = ['XGROUP CREATE events all $ MKSTREAM', ...keys.map((key) => `SET ${key} ${value}`)];

const workers = { listenerCount: 100, senderCount: 10, copyCount: 1 };
const crowd = { listenerCount: 1000, senderCount: 10, copyCount: 1000 };
const readers = { listenerCount: 50, senderCount: 1, copyCount: 1, reads: true };
const loads: readonly Load[] = [
  { name: 'blocked workers', ...workers, send: (item) => `LPUSH jobs ${item}`, take: () => 'BRPOP jobs 600' },
  {
    name: 'blocked consumers',
    ...workers,
    send: (item) => `XADD events MAXLEN ~ 10000 * job ${item}`,
    take: (listener) => `XREADGROUP GROUP all consumer-${listener} COUNT 1 BLOCK 600000 STREAMS events >`,
  },
  { name: 'subscribers', ...crowd, greeting: () => ['SUBSCRIBE news'], send: (item) => `PUBLISH news ${item}` },
  {
    name: 'caching clients with BCAST',
    ...crowd,
    greeting: () => ['HELLO 3', 'CLIENT TRACKING ON BCAST PREFIX item:'],
    send: (item) => `SET ${item} ${value}`,
  },
  {
    name: 'pipelines of caching clients',
    ...readers,
    greeting: () => ['HELLO 3', 'CLIENT TRACKING ON'],
    send: (item) => `SET ${item} ${value}`,
  },
  {
    name: 'pipelines of RESP3 subscribers',
    ...readers,
    greeting: (listener) => ['HELLO 3', `SUBSCRIBE inbox:${listener}`],
    send: (item) => `PUBLISH inbox:0 ${item}`,
  },
];

/** The lines of replies that matter: an error, a value, the id of a stream's entry, and an item. */
const telling = new RegExp(String.raw`^(?:(-.*)|(${value})|(\d+-\d+)|item:(\d+))\r\n`, 'gm');
const input = Buffer.alloc(64 * 1024);
const inputAddress = addressOf(input);
const silenceMs = 30_000;

export async function measureListeners(
  contestants: readonly Contestant[],
  effort: ListenerEffort,
  report: Report,
): Promise<void> {
  const ours = [...contestants.keys()].filter((i) => contestants[i]!.kind === 'tessera');
  const rows: string[][] = [];
  for (const load of loads.filter(({ name }) => name.includes(effort.only))) {
    console.log(`${load.name} …`);
    const compared = await compareOn(load, contestants, effort);
    const ratios = ours.map((i) => cpuRatio(contestants, compared, i));
    const costs = compared.runs.map((halves) => spread(halves.map(({ cpuUs }) => cpuUs)));
    const unit = load.reads ? `GET, in pipelines of ${depth}` : 'item';
    rows.push([load.name, grouped(load.listenerCount), unit, ...costs, ratios.map(times).join(', ')]);
    report.figure(load.name, round(ratios[0]!));
  }
  report.section(`Clients that wait: ${effort.turnCount} turns after a warm-up of ${effort.warmUpSeconds} s`);
  report.table(['load', 'clients', 'CPU µs per', ...contestants.map(({ name }) => name), 'Tessera ÷ best peer'], rows);
}

async function compareOn(load: Load, contestants: readonly Contestant[], effort: ListenerEffort): Promise<Compared> {
  const commands = fill.map((command) => command.split(' '));
  return await withServers(contestants, {}, async (servers) => {
    using endings = new DisposableStack();
    for (const server of servers) await withClient(server, (client) => client.pipelineRaw(commands));
    const subjects = servers.map((server, i) => {
      const clients = endings.use(new Clients(load, server.address.port));
      clients.run(effort.warmUpSeconds / (contestants[i]!.kind === 'tessera' ? 1 : 10));
      return { servers: [server], clients };
    });
    endings.use(pinToCores(servers.map((server) => [server])));
    return { name: load.name, runs: await inShortTurns(subjects, effort.turnCount) };
  });
}

/** The listeners of a load, and then its senders. Throws if an item is lost or comes twice. */
class Clients {
  readonly #load: Load;
  readonly #clients: Client[];
  readonly #readiness = new Readiness();
  /** The number of copies that have yet to come, by item. */
  readonly #owedCopies = new Map<number, number>();
  #owedValues = 0;
  #itemCount = 0;

  constructor(load: Load, port: number) {
    const { listenerCount, senderCount, greeting, take } = load;
    this.#load = load;
    this.#clients = Array.from({ length: listenerCount + senderCount }, (_, i) => {
      const socket = new BareSocket(port, false);
      this.#readiness.watch(socket, i);
      return { socket, rest: '', lastItems: [] };
    });
    for (let i = 0; i < listenerCount; i++) {
      this.#write(i, encode([...(greeting?.(i) ?? []), `PING ${value}`, ...(take ? [take(i)] : [])]));
    }
    this.#owedValues = listenerCount;
    this.#settle();
  }

  run(seconds: number): { count: number } {
    const { listenerCount, senderCount, reads } = this.#load;
    let stepCount = 0;
    for (const endMs = performance.now() + seconds * 1000; performance.now() < endMs; stepCount++) this.#step();
    return { count: stepCount * (reads ? listenerCount * depth : senderCount) };
  }

  [Symbol.dispose](): void {
    for (const { socket } of this.#clients) socket.close();
    this.#readiness.close();
  }

  #step(): void {
    const { listenerCount, senderCount, copyCount, send, reads } = this.#load;
    if (reads) {
      // A caching client is told only of keys that it has read.
      this.#write(0, encode([`GET ${itemName(this.#itemCount)}`]));
      for (let i = 0; i < listenerCount; i++) this.#write(i, pipelines[(this.#itemCount + i) % pipelineCount]!);
      this.#owedValues = listenerCount * depth;
      this.#settle();
    }
    for (let i = 0; i < senderCount; i++) {
      this.#owedCopies.set(this.#itemCount, copyCount);
      this.#write(listenerCount + i, encode([send(itemName(this.#itemCount++))]));
    }
    this.#settle();
  }

  #settle(): void {
    const endMs = performance.now() + silenceMs;
    while (this.#owedValues !== 0 || this.#owedCopies.size > 0) {
      assert(performance.now() < endMs, 'items or replies are missing');
      const count = this.#readiness.wait(500);
      for (let i = 0; i < count; i++) this.#read(this.#readiness.numberAt(i));
    }
  }

  #read(index: number): void {
    const client = this.#clients[index]!;
    const text = client.rest + input.toString('latin1', 0, client.socket.read(inputAddress, input.length));
    client.rest = text.slice(text.lastIndexOf('\n') + 1);
    for (let match = telling.exec(text); match !== null; match = telling.exec(text)) {
      const [, error, found, entryId, item] = match;
      if (error !== undefined) throw new Error(`the server has answered ${error}`);
      if (found !== undefined) this.#owedValues--;
      if (entryId !== undefined) client.entryId = entryId;
      if (item !== undefined) this.#receive(index, Number(item));
    }
  }

  #receive(index: number, item: number): void {
    const { senderCount, take } = this.#load;
    const { lastItems, entryId } = this.#clients[index]!;
    const owed = this.#owedCopies.get(item);
    assert(owed !== undefined && item > (lastItems[item % senderCount] ?? -1), 'an item has come twice');
    lastItems[item % senderCount] = item;
    if (owed > 1) this.#owedCopies.set(item, owed - 1);
    else this.#owedCopies.delete(item);
    if (take) this.#write(index, encode([...(entryId ? [`XACK events all ${entryId}`] : []), take(index)]));
  }

  #write(index: number, bytes: Buffer): void {
    this.#clients[index]!.socket.write(addressOf(bytes), bytes.length);
  }
}

function itemName(item: number): string {
  return `item:${String(item).padStart(9, '0')}`;
}

function encode(commands: readonly string[]): Buffer {
  return Buffer.concat(commands.map((command) => encodeCommand(command.split(' '))));
}
