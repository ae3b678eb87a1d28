/** Turns the events of a one-door run (events.ts) into turns and their steps, without the time that recording took. */
import { median } from '../../../src/benchmark/statistics.ts';
import { EventKind, inWorker } from './events.ts';

/** Shard locks that are held together. */
export interface Hold {
  readonly kind: 'hold';
  readonly us: number;
  /** In ascending order. */
  readonly shards: readonly number[];
  readonly isShared: boolean;
  /** Whether it is that of a direct command, which reads the counter of places. */
  readonly isDirect: boolean;
  /** The part of `us` in which it takes a place, if it does. */
  readonly placeUs?: number | undefined;
}

/** All steps but a hold are made with no shard locked. */
export type Step =
  | Hold
  | { readonly kind: 'work' | 'place'; readonly us: number }
  | { readonly kind: 'write'; readonly us: number; readonly file: number };

export interface Turn {
  exchanges: number;
  readonly steps: Step[];
}

export interface Recording {
  readonly turns: readonly Turn[];
  /** For one exchange: the door's time, and the time for which any thread held the busiest shard exclusively. */
  readonly elapsedUs: number;
  readonly busiestShardUs: number;
  /** The time that it took to record an event. That is always the same work, so it tells how fast the core was. */
  readonly probeNs: number;
}

interface Event {
  readonly kind: number;
  readonly subject: number;
  readonly isDoor: boolean;
  readonly atUs: number;
}

export function readRecording(words: Uint32Array): Recording {
  const probeNs = meanProbeNs(words);
  const all = decode(words, probeNs);
  const events = all.slice(all.findIndex(isTurn), all.findLastIndex(isTurn) + 1);
  const exchanges = events.filter(({ kind }) => kind === EventKind.exchange).length;
  if (exchanges === 0) throw new Error('the recording has no whole turn');
  return {
    turns: turnsOf(events),
    elapsedUs: (events.at(-1)!.atUs - events[0]!.atUs) / exchanges,
    busiestShardUs: busiestShardUs(events) / exchanges,
    probeNs,
  };
}

function isTurn({ kind }: Event): boolean {
  return kind === EventKind.turn;
}

function gapNs(words: Uint32Array, at: number): number {
  return at === 0 ? 0 : (words[at]! - words[at - 2]!) | 0;
}

function meanProbeNs(words: Uint32Array): number {
  const gaps: number[] = [];
  for (let at = 2; at < words.length; at += 2) {
    if ((words[at + 1]! & ~inWorker) === EventKind.calibration) gaps.push(gapNs(words, at));
  }
  const interruptedNs = 3 * median(gaps);
  const usual = gaps.filter((ns) => ns > 0 && ns < interruptedNs);
  return usual.reduce((sum, ns) => sum + ns / usual.length, 0);
}

function decode(words: Uint32Array, probeNs: number): Event[] {
  const events: Event[] = [];
  for (let at = 0, ns = 0, latestNs = 0; at < words.length; at += 2) {
    const code = words[at + 1]!;
    const isDoor = (code & inWorker) === 0;
    ns += gapNs(words, at) - (isDoor && at > 0 ? probeNs : 0);
    latestNs = Math.max(latestNs, ns);
    events.push({ kind: code & (inWorker - 1), subject: code >> 8, isDoor, atUs: latestNs / 1000 });
  }
  return events;
}

function turnsOf(events: readonly Event[]): Turn[] {
  const turns: Turn[] = [];
  let turn: Turn = { exchanges: 0, steps: [] };
  let stepFromUs = events[0]!.atUs;
  let begunUs: number | undefined;
  let hold: OpenHold | undefined;
  const add = (endUs: number, step?: Step): void => {
    const workUs = endUs - stepFromUs - (step?.us ?? 0);
    if (workUs > 0) turn.steps.push({ kind: 'work', us: workUs });
    if (step !== undefined) turn.steps.push(step);
    [stepFromUs, begunUs, hold] = [endUs, undefined, undefined];
  };
  for (const event of events) {
    const { kind, subject, isDoor, atUs } = event;
    // A worker unlocks the shards that the door has handed over to it.
    if (!isDoor && kind !== EventKind.unlock) continue;
    if (kind === EventKind.exchange) turn.exchanges++;
    if (kind === EventKind.lockExclusive || kind === EventKind.lockShared) hold ??= new OpenHold();
    if (hold !== undefined) {
      hold.note(event);
      if (hold.isOver || event === events.at(-1)) add(atUs, hold.close(atUs));
    } else if (kind === EventKind.writeBegin || kind === EventKind.placeBegin) {
      begunUs = atUs;
    } else if (kind === EventKind.writeEnd && begunUs !== undefined) {
      add(atUs, { kind: 'write', us: atUs - begunUs, file: subject });
    } else if (kind === EventKind.placeEnd && begunUs !== undefined) {
      add(atUs, { kind: 'place', us: atUs - begunUs });
    }
    if (kind === EventKind.turn && hold === undefined && turn.exchanges > 0) {
      add(atUs);
      turns.push(turn);
      turn = { exchanges: 0, steps: [] };
    }
  }
  return turns;
}

/** Collects events for as long as the door has any lock. All its shards count as held for as long as the longest. */
class OpenHold {
  readonly #lockedAtUs = new Map<number, number>();
  readonly #heldUs = new Map<number, number>();
  #isShared = true;
  #isDirect = false;
  #placeFromUs: number | undefined;
  #placeUs: number | undefined;

  get isOver(): boolean {
    return this.#lockedAtUs.size === 0;
  }

  note({ kind, subject, atUs }: Event): void {
    if (kind === EventKind.lockExclusive || kind === EventKind.lockShared) this.#lockedAtUs.set(subject, atUs);
    else if (kind === EventKind.unlock) this.#unlock(subject, atUs);
    else if (kind === EventKind.placeBegin) this.#placeFromUs = atUs;
    else if (kind === EventKind.placeEnd) this.#placeUs = atUs - (this.#placeFromUs ?? atUs);
    this.#isShared &&= kind !== EventKind.lockExclusive;
    this.#isDirect ||= kind === EventKind.placeRead || kind === EventKind.placeEnd;
  }

  close(atUs: number): Hold {
    for (const shard of this.#lockedAtUs.keys()) this.#unlock(shard, atUs);
    return {
      kind: 'hold',
      us: Math.max(...this.#heldUs.values()),
      shards: [...this.#heldUs.keys()].toSorted((a, b) => a - b),
      isShared: this.#isShared,
      isDirect: this.#isDirect,
      placeUs: this.#placeUs,
    };
  }

  #unlock(shard: number, atUs: number): void {
    const fromUs = this.#lockedAtUs.get(shard);
    if (fromUs !== undefined) this.#heldUs.set(shard, (this.#heldUs.get(shard) ?? 0) + atUs - fromUs);
    this.#lockedAtUs.delete(shard);
  }
}

function busiestShardUs(events: readonly Event[]): number {
  const hold = new OpenHold();
  for (const event of events) if (event.kind !== EventKind.lockShared) hold.note(event);
  return Math.max(0, hold.close(events.at(-1)!.atUs).us);
}
