/** Chooses the moment of a restore, and says what the archive lacks of it. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Catalog } from '../../archive/catalog.ts';
import { heartbeatTimeoutMs, usualLagMs } from '../../archive/heartbeat.ts';
import type { Term } from '../../archive/line.ts';
import { chooseMoment, type Moment } from '../../archive/moment.ts';
import { mainLine, timeText } from '../../archive/objects.ts';
import { type Shortfall, shortfallsOf } from '../../archive/wholeness.ts';
import { rangesOf, rangesText } from '../slot-ranges.ts';

export interface SettledMoment {
  readonly moment: Moment;
  /** What fails a restore without --partial. */
  readonly lacks: readonly string[];
  /** The last seconds that any crash loses. */
  readonly warnings: readonly string[];
}

const lookMs = 1000;

/** While a cluster runs, this waits for the heartbeats that show whether its silent shards are idle. `askedMs` is Infinity for the latest moment. */
export async function settleMoment(catalog: Catalog, askedMs: number, signal: AbortSignal): Promise<SettledMoment> {
  const startMs = performance.now();
  for (let wantedMs = Infinity; ; await delay(lookMs, undefined, { signal })) {
    const moment = await chooseMoment(await catalog.lines(), askedMs);
    // The latest moment moves on while clients write.
    wantedMs = Math.min(wantedMs, moment.atMs);
    const shortfalls = await shortfallsOf({ ...moment, atMs: wantedMs }, askedMs);
    const terms = moment.shares.map(({ line }) => line.terms.at(-1)!);
    const mayChange = terms.length > 1 && terms.some((term) => isAlive(term) && performance.now() - startMs < 2 * usualLagMs(term));
    if (mayChange && shortfalls.length > 0 && !shortfalls.some(({ isStalled }) => isStalled)) continue;
    const failing = shortfalls.filter(({ isStalled, isAlone, isCutShort }) => isStalled || isAlone || isCutShort);
    const lacks = failing.map(shortfallText);
    if (moment.missingSlots.length > 0) {
      lacks.push(`at ${timeText(moment.atMs)} the archive has no data for the slots ${rangesText(rangesOf(moment.missingSlots))}`);
    }
    return { moment, lacks, warnings: shortfalls.filter((shortfall) => !failing.includes(shortfall)).map(shortfallText) };
  }
}

export function shortfallText({ share: { line, slots }, wholeToMs }: Shortfall): string {
  const whose = line.name === mainLine ? '' : ` of the replica set ${line.name} (slots ${slots.owned || slots.importing})`;
  return `the archive${whose} is known to be whole only up to ${timeText(wholeToMs)}`;
}

function isAlive(term: Term): boolean {
  return term.heartbeat?.isEnded === false && Date.now() - term.heartbeat.atMs < heartbeatTimeoutMs(term);
}
