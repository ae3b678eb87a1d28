/**
 * A switch for our tests: with TESSERA_LATE_WAKES=yes a door often hears late of what other threads have done, while it goes on serving its
 * sockets. Races whose windows last microseconds then show in ordinary tests.
 */
const isSwitchedOn = process.env['TESSERA_LATE_WAKES'] === 'yes';

const lateChance = 0.5;
const [delayMsMin, delayMsMax] = [3, 25];
/** Beyond a first burst, delays take this share of the time at most, so that tests with many round trips stay short. */
const lateShare = 0.3;
const burstMs = 500;

/** Returns `wake` itself, or with the switch a function that calls it late at random, in the order of its own calls. */
export function wakingLate<Item = void>(wake: (item: Item) => void, isOn = isSwitchedOn): (item: Item) => void {
  if (!isOn) return wake;
  const waiting: Item[] = [];
  let paidOffMs = 0;
  const wakeAll = (): void => { for (const item of waiting.splice(0)) wake(item); };
  return (item) => {
    if (waiting.push(item) > 1) return undefined;
    const nowMs = performance.now();
    if (Math.random() > lateChance || paidOffMs > nowMs + burstMs) return wakeAll();
    const delayMs = delayMsMin + Math.random() * (delayMsMax - delayMsMin);
    paidOffMs = Math.max(paidOffMs, nowMs) + delayMs / lateShare;
    return void setTimeout(wakeAll, delayMs);
  };
}
