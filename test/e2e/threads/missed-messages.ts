/** A roll call gives up on a door after 100 ms, and the next ones do not wait for that door until it has answered. */
const slowMs = 90;
/** Within so many rounds each door has had a listener, and so has answered. */
const excusedRounds = 4;

/** Returns in how many rounds the message was not heard, apart from slow rounds and those just behind them. */
export async function missedCountOf(roundCount: number, isHeard: (round: number) => Promise<boolean>): Promise<number> {
  let missedCount = 0;
  let slowRound = -Infinity;
  for (let round = 0; round < roundCount; round++) {
    const startMs = performance.now();
    const isMissed = !(await isHeard(round));
    if (performance.now() - startMs >= slowMs) slowRound = round;
    if (isMissed && round - slowRound > excusedRounds) missedCount++;
  }
  return missedCount;
}
