/** Predicts the rate of a node with a door on each core. docs/internals/cores-model.md explains the method. */
import { median } from '../../../src/benchmark/statistics.ts';
import type { Run } from './inside-server.ts';
import { readRecording, type Recording } from './recording.ts';
import { replay } from './replay.ts';

/** These are assumptions, and the same for all loads. */
export const assumed = {
  /** A contended cache line, between two cores of one socket. */
  lineUs: 0.1,
  /** A writer changes a shard's statistics, its place, its log and an entry. */
  dataLines: 4,
} as const;

/** Events of a one-door server, by round. */
export interface Recordings {
  readonly allClients: readonly Uint32Array[];
  /** Each of two doors has half of the clients, so its turns are shorter, and it writes the AOF more often. */
  readonly halfOfClients: readonly Uint32Array[];
  /** The same without direct execution, for a server whose doors give up on a lock. */
  readonly queued?: { readonly afterUs: number; readonly events: Uint32Array };
}

/** Returns the microseconds that a node takes for an exchange. */
export type Model = (cores: number) => number;

type Scaled = Recording & { readonly scale: number };

/** `oneDoor` is a run without probes. `mainUs` is the main thread's time for an exchange when it is not a door. */
export function modelOf({ allClients, halfOfClients, queued }: Recordings, oneDoor: Run, mainUs: number): Model {
  // The speed of a shared host's core changes from one recording to the next, so times are compared in probes.
  const usPerProbeNs = median(allClients.map(readRecording).map(({ elapsedUs, probeNs }) => elapsedUs / probeNs));
  const scaled = (events: Uint32Array): Scaled => {
    const recording = readRecording(events);
    return { ...recording, scale: oneDoor.elapsedUs / (usPerProbeNs * recording.probeNs) };
  };
  const rounds = halfOfClients.map(scaled);
  const giveUp = queued && { afterUs: queued.afterUs, ...scaled(queued.events) };
  // Beside one door, the other threads have a spare core. Here they take their time from the doors.
  const otherThreadsUs = Math.max(0, oneDoor.cpuUs - oneDoor.elapsedUs) + mainUs;
  // A very short recording has no calibration.
  if (!rounds.every(({ scale }) => scale > 0 && scale < Infinity)) return () => Number.NaN;
  const timeOf = ({ turns, busiestShardUs, scale }: Scaled, cores: number): number => {
    const doorsUs = replay(turns, { ...assumed, doors: cores, scale, giveUp });
    return Math.max(doorsUs + otherThreadsUs / cores, busiestShardUs * scale, mainUs);
  };
  return (cores) => median(rounds.map((round) => timeOf(round, cores)));
}
