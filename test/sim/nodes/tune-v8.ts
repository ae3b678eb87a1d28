/**
 * Sets V8 up for a process that plays seeds.
 *
 * `npm run sim` also sets MALLOC_MMAP_THRESHOLD_. Otherwise glibc soon takes the nodes' rings from used memory and
 * clears them, so that they are resident although hardly used, and scratch objects in the realms keep those of many
 * earlier seeds.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** Returns a function that collects all garbage. */
export function tuneV8(): () => void {
  // Between two seeds most functions and shapes of objects are unused, and V8 would drop them.
  setFlagsFromString('--no-flush-bytecode');
  setFlagsFromString('--retain-maps-for-n-gc=1000');
  // The nodes' buffers would have V8 collect its whole heap about every second seed, which takes a fifth of the time.
  setFlagsFromString('--external-memory-accounted-in-global-limit');
  setFlagsFromString('--external-memory-max-growing-factor=3');
  setFlagsFromString('--heap-growing-percent=200');
  // Each realm has its own copy of a function, which gets only a share of the calls.
  setFlagsFromString('--invocation-count-for-maglev=200');
  setFlagsFromString('--minimum-invocations-after-ic-update=100');
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc') as () => void;
  // The nodes would call it too, if their realms had it.
  setFlagsFromString('--no-expose-gc');
  return collectGarbage;
}
