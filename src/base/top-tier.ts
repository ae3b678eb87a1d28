/**
 * Puts off V8's top tier for a job that may be short. That compiler takes 0.3 s of CPU time for the way of a key
 * through a worker, which pays only after some hundred thousand keys. Until then the middle tier's code runs.
 *
 * The option holds for all threads. It changes nothing for code that is compiled already.
 */
import { v8 } from './lazy-modules.ts';

/** The launcher sets it (src/node-options.txt). Without the launcher, V8's options are left alone. */
const option = '--invocation-count-for-turbofan=';
const callsWhilePutOff = 200_000;

export function putOffTopTier(isPutOff: boolean): void {
  const usual = process.execArgv.find((argument) => argument.startsWith(option));
  if (usual !== undefined) v8().setFlagsFromString(isPutOff ? `${option}${callsWhilePutOff}` : usual);
}
