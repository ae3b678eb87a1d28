/**
 * Compares the CPU time of every command with Redis's, on a small and on a large value (test/examples/calls.txt). One
 * client sends pipelines of 16 calls. Before each round of writes the values are restored, which does not count.
 */
import { readFileSync } from 'node:fs';
import { BareSocket } from '../../src/benchmark/bare-socket.ts';
import { type ThreadTime, threadTimes } from '../../src/benchmark/processor-time.ts';
import { median } from '../../src/benchmark/statistics.ts';
import { fullNames, rows } from '../../src/commands/table/table.ts';
import { isScript } from '../../src/shard/work-bound.ts';
import { dependsOnSize, examples } from '../../test/examples/example-calls.ts';
import { depth, dumpValues, type Load, prepareRound, type Round, sendAll } from '../../test/examples/rounds.ts';
import { large, small } from '../../test/examples/values.ts';
import type { Server } from '../../test/support/server.ts';
import { type Contestant, withClient, withServer, withServers } from '../support/contestants.ts';
import { geometricMean, type Report, round, times } from '../support/report.ts';
import type { Effort } from '../support/workloads.ts';

/** A round has so many calls at most, and fewer if they take longer than this. */
const [callsMax, roundUs] = [512, 2000];
const worstCount = 20;
const compileWaitMsMax = 3000;
const pause = new Int32Array(new SharedArrayBuffer(4));

interface Result extends Load {
  /** The CPU time of a call. Redis's is NaN if it refuses the call. */
  readonly ours: number;
  readonly theirs: number;
}

export function measureCommands(
  contestants: readonly Contestant[],
  { rounds, hurry, only }: Effort,
  elements: number,
  report: Report,
): Promise<void> {
  const chosen = examples.filter(({ text }) => new RegExp(only, 'i').test(text));
  const sizes = [small, { ...large, elements, named: Math.min(large.named, elements / 4) }];
  return withServers(contestants, {}, async (servers) => {
    // Nobody reads the servers' output during a load, and some commands would fill it.
    for (const server of servers)
      await withClient(server, (client) => client.call('CONFIG', 'SET', 'loglevel', 'nothing'));
    const results: Result[] = [];
    for (const size of sizes) {
      // A server would restore its own payloads in hash order, and walk through them with fewer cache misses.
      const payloads = await withServer(contestants[0]!, (_, client) => dumpValues(client, chosen, size));
      for (const example of chosen.filter((each) => size === small || dependsOnSize(each))) {
        results.push(compare({ example, size, payloads }, servers, Math.ceil(rounds / hurry)));
        console.error(cellsOf(results.at(-1)!).join('  '));
      }
    }
    show(results, contestants, report);
  });
}

/** The first three quarters of Tessera's rounds warm it up. Then the servers take turns; the median counts. */
function compare(load: Load, servers: readonly Server[], rounds: number): Result {
  const subjects = servers.map((server, i) => new Subject(server, i === 0));
  const probe = prepareRound(load, depth);
  // The first calls of a kind load and compile code, which would make the rounds too short.
  subjects[0]!.measure(probe, true);
  const [coldUs, theirUs] = subjects.map((subject) => subject.measure(probe, true));
  // Early calls take many times as long as later ones.
  const likelyUs = Math.max(1, coldUs! / 30 || 0, theirUs || 0);
  const usual = prepareRound(load, depth * Math.ceil(Math.min(callsMax, roundUs / likelyUs) / depth));
  // The scripts use no value up, and their library would be compiled anew after each preparation.
  const isRead = load.example.ids.every((id) => rows[id]!.flags.includes('readonly') || isScript(id));
  for (let turn = 0, spentUs = 0; turn < rounds * 0.75 && spentUs < rounds * roundUs * 2; turn++) {
    spentUs += subjects[0]!.measure(usual, turn === 0 || !isRead) * usual.callCount;
    subjects[0]!.awaitCompiler();
  }
  const samples = subjects.map((): number[] => []);
  for (let turn = 0; turn < rounds / 4; turn++) {
    for (const [i, subject] of subjects.entries()) samples[i]!.push(subject.measure(usual, turn === 0 || !isRead));
  }
  for (const subject of subjects) subject.close();
  const [ours, theirs = Number.NaN] = samples.map(median);
  return { ...load, ours: ours!, theirs };
}

/** A connection to one of the servers, for one load. */
class Subject {
  readonly #pid: number;
  readonly #socket: BareSocket;
  readonly #isOurs: boolean;
  #isRefused = false;

  constructor({ pid, address }: Server, isOurs: boolean) {
    this.#pid = pid;
    this.#socket = new BareSocket(address.port, false);
    this.#isOurs = isOurs;
  }

  /** Returns the CPU time of a call in microseconds, or NaN once the server has refused a command. */
  measure({ preparation, calls, callCount }: Round, prepares: boolean): number {
    if (this.#isRefused) return Number.NaN;
    try {
      if (prepares) sendAll(this.#socket, preparation);
      const before = this.#secondsByThread();
      sendAll(this.#socket, calls);
      let seconds = 0;
      for (const [id, after] of this.#secondsByThread()) seconds += after - (before.get(id) ?? 0);
      return (seconds * 1e6) / callCount;
    } catch (error) {
      if (this.#isOurs)
        console.error(`${calls[0]!.bytes.toString('latin1', 0, 40).split('\r\n')[2]}: ${String(error)}`);
      this.#isRefused = true;
      return Number.NaN;
    }
  }

  /** On a busy host V8 may be far behind with optimizing what the warm-up has made hot. */
  awaitCompiler(): void {
    const compilers = threadTimes(this.#pid).filter(({ name }) => name.includes('V8'));
    const isBusy = ({ id }: ThreadTime): boolean =>
      readFileSync(`/proc/${this.#pid}/task/${id}/stat`, 'utf8').includes(') R ');
    for (let left = compileWaitMsMax; left > 0 && compilers.some(isBusy); left--) Atomics.wait(pause, 0, 0, 1);
  }

  close(): void {
    this.#socket.close();
  }

  /** V8's compiler is left out. The system adds up a thread's time when it sleeps, for which this waits a moment. */
  #secondsByThread(): Map<string, number> {
    Atomics.wait(pause, 0, 0, 0.2);
    return new Map(
      threadTimes(this.#pid)
        .filter(({ name }) => !name.includes('V8'))
        .map(({ id, seconds }) => [id, seconds]),
    );
  }
}

function show(results: readonly Result[], [tessera, redis]: readonly Contestant[], report: Report): void {
  const refused = results.filter(({ ours }) => Number.isNaN(ours));
  if (refused.length > 0) process.exitCode = 1;
  const compared = results.filter((each) => ratioOf(each) > 0).toSorted((a, b) => ratioOf(b) - ratioOf(a));
  const alone = results.filter(({ ours, theirs }) => ours > 0 && !(theirs > 0)).toSorted((a, b) => b.ours - a.ours);
  const headings = ['call', 'value', `${tessera!.name}, µs`, `${redis?.name ?? 'Redis'}, µs`, 'ratio'];
  report.section(`The ${worstCount} calls that take the most CPU time compared with Redis`);
  report.table(headings, compared.slice(0, worstCount).map(cellsOf));
  for (const name of ['small', 'large']) {
    const ratios = compared.filter(({ size }) => size.name === name).map(ratioOf);
    const mean = geometricMean(ratios);
    const ahead = ratios.filter((ratio) => ratio < 1).length;
    report.remark(
      `On ${name} values the geometric mean of ${ratios.length} calls is ${times(mean)}, and ${ahead} are below 1.`,
    );
  }
  report.section(`The ${worstCount} slowest calls on small values that this Redis does not have`);
  report.table(
    headings,
    alone
      .filter(({ size }) => size === small)
      .slice(0, worstCount)
      .map(cellsOf),
  );
  const commandCount = new Set(results.flatMap(({ example }) => example.ids.map((id) => fullNames[id]))).size;
  report.remark(`${results.length} loads ran ${commandCount} commands.`);
  const lines = [...compared, ...alone].map((each) => cellsOf(each).join('\t').replaceAll('`', ''));
  report.files.set('commands.tsv', `${headings.join('\t')}\n${lines.join('\n')}\n`);
}

function ratioOf({ ours, theirs }: Result): number {
  return ours / theirs;
}

function cellsOf(result: Result): string[] {
  const { example, size, ours, theirs } = result;
  return [`\`${example.text}\``, size.name, round(ours), round(theirs), times(ratioOf(result))];
}
