/** The load generator of `day`. It blocks its thread, so that the events have another. */
import { openExchanges, type SharedExchanges } from '../../../src/benchmark/exchanges.ts';
import { Generator } from '../../../src/benchmark/generator.ts';

export interface LoadTask {
  readonly shared: SharedExchanges;
  readonly port: number;
  readonly nextPort?: number | undefined;
}

export interface PlayTask extends LoadTask {
  readonly overTls: boolean;
  /** The words that both threads share. */
  readonly control: Int32Array;
  /** Takes for each exchange when it was due, in milliseconds since `originMs`, and its latency. */
  readonly answers: Float32Array;
  readonly originMs: number;
}

export const Word = {
  /** The exchanges a second, and 1 once the clients are to use `nextPort`. */
  rate: 0,
  hasMoved: 1,
  /** The generator's answers: 1 once the clients are connected, and the latency of the last exchange. */
  isConnected: 2,
  latencyMs: 3,
} as const;

export const clientCount = 200;

/** Returns the exchanges a second that a server answers at most, in each of some short runs. */
export function highestRates({ shared, port, seconds }: LoadTask & { readonly seconds: number }): number[] {
  const generator = new Generator({ clientCount }, openExchanges(shared), port);
  const rates = Array.from({ length: 5 }, () => generator.run(seconds).count / seconds);
  // This has the generator's own code compiled before it counts.
  const [untilMs, rate] = [performance.now() + seconds * 1000, rates[0]! / 2];
  generator.play(
    () => (performance.now() < untilMs ? rate : 0),
    () => {},
  );
  generator.close();
  return rates;
}

/** Sends until the rate is 0. Returns the number of exchanges. */
export function play({ shared, port, nextPort, overTls, control, answers, originMs }: PlayTask): number {
  const generator = new Generator({ clientCount, nextPort, overTls }, openExchanges(shared), port);
  const shiftMs = performance.timeOrigin - originMs;
  let count = 0;
  Atomics.store(control, Word.isConnected, 1);
  try {
    generator.play(
      () => {
        if (control[Word.hasMoved] === 1) generator.moveOn();
        return Atomics.load(control, Word.rate);
      },
      (dueMs, latencyMs) => {
        if (2 * count === answers.length) throw new Error('there are too many exchanges to keep');
        answers[2 * count] = dueMs + shiftMs;
        answers[2 * count++ + 1] = latencyMs;
        control[Word.latencyMs] = latencyMs;
      },
    );
  } finally {
    generator.close();
  }
  return count;
}
