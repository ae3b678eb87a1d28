/**
 * Looks for commands whose CPU time grows faster than their lists (test/examples/lists.txt). Each call is sent with a
 * list of one size and of ten times that, of items that exist, that do not, and of one item throughout.
 */
import { on, once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { threadTimes } from '../../src/benchmark/processor-time.ts';
import { roundTrip } from '../../src/benchmark/exchanges.ts';
import { type ListCall, listCalls, listCommands, type Naming, namings } from '../../test/examples/list-calls.ts';
import type { Word } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import { type Contestant, withServer } from '../support/contestants.ts';
import { type Report, round, times } from '../support/report.ts';
import type { Effort } from '../support/workloads.ts';

const [sizeFactor, ratioMax] = [10, 20];
/** Below the first, garbage collections and caches decide a ratio. Above the second they do not. */
const [noiseMs, certainMs] = [5, 500];
const worstCount = 20;
const endMark = 'the end of the replies';

interface Result {
  readonly text: string;
  readonly items: string;
  readonly shortMs: number;
  readonly longMs: number;
  /** The beginning of the reply to the long call, if that is an error. */
  readonly error: string;
}

export function measureGrowth(contestant: Contestant, effort: Effort, count: number, report: Report): Promise<void> {
  return withServer(contestant, async (server, client) => {
    await client.call('CONFIG', 'SET', 'loglevel', 'nothing');
    const results: Result[] = [];
    for (const call of listCalls.filter(({ text }) => new RegExp(effort.only, 'i').test(text))) {
      for (const [items, naming] of Object.entries(namings)) {
        results.push({ text: call.text, items, ...(await compare(server, call, naming, count, effort.rounds)) });
        console.error(cellsOf(results.at(-1)!).join('  '));
      }
    }
    const worst = results.filter(({ longMs }) => longMs > noiseMs).toSorted((a, b) => ratioOf(b) - ratioOf(a));
    report.section(`The ${worstCount} calls whose CPU time grows most from ${count} to ${count * sizeFactor} items`);
    report.table(['call', 'items', 'short, ms', 'long, ms', 'ratio', 'error'], worst.slice(0, worstCount).map(cellsOf));
    const steep = worst.filter((each) => ratioOf(each) > ratioMax).length;
    report.remark(`Of ${results.length} calls, ${steep} take over ${ratioMax} times as long, and over ${noiseMs} ms.`);
  });
}

/** The least time counts, since the first calls include compilation. Only a ratio that is too high is tried again. */
async function compare(server: Server, call: ListCall, naming: Naming, count: number, rounds: number) {
  const result = { shortMs: Infinity, longMs: Infinity, error: '' };
  for (let turn = 0; turn < rounds; turn++) {
    const long = await measure(server, call, naming, count * sizeFactor);
    result.longMs = Math.min(result.longMs, long.ms);
    result.error = /^-(.{0,40})/.exec(long.reply)?.[1] ?? '';
    for (let i = 0; i < 2; i++)
      result.shortMs = Math.min(result.shortMs, (await measure(server, call, naming, count)).ms);
    if (ratioOf(result) <= ratioMax || result.longMs <= noiseMs || result.longMs > certainMs) break;
  }
  return result;
}

async function measure({ pid, address }: Server, { preparation, text }: ListCall, naming: Naming, count: number) {
  const socket = connect(address.port, '127.0.0.1');
  await once(socket, 'connect');
  await exchange(socket, [['FLUSHALL', 'SYNC'], ...listCommands(preparation, count)]);
  const commands = listCommands(text, count, naming);
  const before = new Map(threadTimes(pid).map(({ id, seconds }) => [id, seconds]));
  const reply = await exchange(socket, commands);
  // A thread's time is added up when it sleeps, which another round trip gives it time for.
  await exchange(socket, []);
  const threads = threadTimes(pid).filter(({ name }) => !name.includes('V8'));
  await exchange(socket, [['RESET']]);
  socket.destroy();
  return { reply, ms: threads.reduce((sum, { id, seconds }) => sum + seconds - (before.get(id) ?? 0), 0) * 1000 };
}

/** Resolves with the beginning of the replies. The end is told by a PING, since SUBSCRIBE has several. */
async function exchange(socket: Socket, commands: readonly Word[][]): Promise<string> {
  socket.write(roundTrip([...commands, ['PING', endMark]]).bytes);
  let [head, tail] = ['', ''];
  for await (const [chunk] of on(socket, 'data', { close: ['close'] }) as AsyncIterable<[Buffer]>) {
    head ||= chunk.toString('latin1', 0, 100);
    tail = tail.slice(-100) + chunk.toString('latin1', Math.max(0, chunk.length - 100));
    if (tail.endsWith(`${endMark}\r\n`)) return head;
  }
  throw new Error('the server has closed the connection');
}

function ratioOf({ shortMs, longMs }: Pick<Result, 'shortMs' | 'longMs'>): number {
  return longMs / shortMs;
}

function cellsOf(result: Result): string[] {
  const { text, items, shortMs, longMs, error } = result;
  return [`\`${text.replaceAll('|', '\\|')}\``, items, round(shortMs), round(longMs), times(ratioOf(result)), error];
}
