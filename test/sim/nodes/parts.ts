/** Plays a range of seeds in parts, each in a process of its own, which uses several cores and ends what realms keep of earlier seeds. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { markedStates, statePrefix } from '../platform/rare-states.ts';
import { reportPairs } from './configuration.ts';
import { seenStates } from './seen-states.ts';

/** Tells the counts of pairs of features, which only a part prints, from the others. */
export const pairPrefix = 'pair: ';
const partSeeds = 100;
const leftPrefix = 'memory limit passed, seeds left to a new process: ';

/** Whether `playInParts` has started this process. */
export const isPart = process.env['SIM_PART'] === 'yes';

/** Has a new process play the last seeds of this part. */
export function leaveSeeds(count: number): void {
  console.log(leftPrefix + count);
}

/** How often each fault has happened, and other sums over seeds. */
export class Totals {
  readonly #counts = new Map<string, number>();

  add(name: string, count: number): void {
    const former = this.#counts.get(name) ?? 0;
    this.#counts.set(name, name.endsWith('at most') ? Math.max(former, count) : former + count);
  }

  /** Adds a line that `print` has written in another process. Returns false for any other line. */
  read(line: string): boolean {
    const [, count, name] = /^ *(\d+) {2}(\S.*)/.exec(line) ?? [];
    if (name !== undefined) this.add(name, Number(count));
    return name !== undefined || /^(never reached|pairs of features|speed): /.test(line);
  }

  print(): void {
    for (const name of [...this.#counts.keys()].filter((each) => isPart || !each.startsWith(pairPrefix)).toSorted()) {
      console.log(`${Math.round(this.#counts.get(name)!).toString().padStart(9)}  ${name}`);
    }
    for (const state of [...seenStates, ...markedStates()]) if (!this.#counts.has(statePrefix + state)) console.log(`never reached: ${state}`);
    const pairLines = reportPairs((pair) => this.#counts.has(pairPrefix + pair));
    if (!this.#counts.has('seeds: steady')) console.log(pairLines.join('\n'));
    const speed = this.#counts.get('operations whose replies were checked')! / this.#counts.get('seconds of CPU time')!;
    if (speed > 0) console.log(`speed: ${speed.toFixed(0)} checked operations a CPU second`);
  }
}

export interface Range {
  /** Those that the options choose, without an end. */
  readonly seeds: Iterator<number>;
  readonly runCount: number;
  /** The number of processes at a time. */
  readonly jobCount: number;
  readonly endMs: number;
  readonly keepsGoing: boolean;
}

/** Runs this program again for each part, with the same options. Returns whether all seeds have passed. */
export async function playInParts({ seeds, runCount, jobCount, endMs, keepsGoing }: Range): Promise<boolean> {
  const totals = new Totals();
  const size = Math.min(partSeeds, Math.ceil(runCount / jobCount));
  const env = { ...process.env, SIM_PART: 'yes' };
  let [begunCount, hasPassed] = [0, true];
  const job = async (): Promise<void> => {
    let due: number[] = [];
    while ((due.length > 0 || begunCount < runCount) && performance.now() < endMs) {
      if (due.length === 0) {
        due = Array.from({ length: Math.min(size, runCount - begunCount) }, () => seeds.next().value as number);
        begunCount += due.length;
      }
      const [seed, count] = [due[0], due.length];
      const part = ['--seed', seed, '--runs', count, '--jobs', 1, '--minutes', Math.max(1, endMs - performance.now()) / 60_000].map(String);
      const child = spawn(process.execPath, [...process.execArgv, ...process.argv.slice(1), ...part], { env, stdio: ['ignore', 'pipe', 'inherit'] });
      const ended = once(child, 'close');
      let leftCount = 0;
      for await (const line of createInterface(child.stdout)) {
        if (line.startsWith(leftPrefix)) leftCount = Number(line.slice(leftPrefix.length));
        if (!totals.read(line)) console.log(line);
      }
      due = due.slice(count - leftCount);
      const [code] = await ended;
      hasPassed &&= code === 0;
      if (!hasPassed && !keepsGoing) return;
    }
  };
  await Promise.all(Array.from({ length: jobCount }, job));
  if (hasPassed || keepsGoing) totals.print();
  return hasPassed;
}
