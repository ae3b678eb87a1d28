/** TS.READ, which returns the samples from a time on, and may wait for them. */
import type { Call } from '../../commands/call/call.ts';
import type { KeyWait } from '../../commands/call/key-waits.ts';
import { integerAt, isWord, rejectArity, seriesAt } from './arguments.ts';
import * as errors from './errors.ts';
import { reject } from './errors.ts';
import { rowWriter } from './read.ts';
import type { Series } from './series.ts';
import { seriesType } from './store.ts';

interface Options {
  blockMs?: number;
  minCount?: number;
  maxCount?: number;
}

export function readOn(call: Call): void {
  const { reply, host: { waits } } = call;
  const { blockMs, minCount = 0, maxCount = Infinity } = readOptions(call);
  const isRelative = isWord(call, 2, '+') || isWord(call, 2, '$');
  const given = isRelative || isWord(call, 2, '-') ? 0 : integerAt(call, 2);
  if (!(given >= 0)) reject(errors.invalidCursor);
  const entry = call.findForRead(1);
  const series = entry === 0 ? undefined : seriesAt(call, 1, entry);
  const from = isRelative && series !== undefined && series.chunkCount > 0 ? series.lastTime + Number(isWord(call, 2, '$')) : given;
  // A key that goes ends the wait.
  if (scan(series, from, minCount) < minCount && !(series === undefined && waits.isServing)) {
    const cursor = Buffer.from(String(from));
    const words = Array.from({ length: call.argc }, (_, i) => (i === 2 ? cursor : i));
    const kind = { name: cursor, variant: minCount * 2 + Number(series !== undefined) };
    const wait: KeyWait = { key: 1, type: seriesType, words, kind, ...(series && { wantsAnyChange: true }) };
    if (!waits.begin(blockMs!, [wait], from)) reject(errors.mayNotBlock);
  } else if (blockMs === undefined || waits.claim()) {
    const deferred = reply.arrayDeferred();
    reply.closeArray(deferred, scan(series, from, maxCount, rowWriter(reply)));
  }
}

/** Returns the number of samples that it has visited. */
function scan(series: Series | undefined, from: number, countMax: number, write?: ReturnType<typeof rowWriter>): number {
  let count = 0;
  if (countMax > 0) series?.scan(Math.max(from, series.keptFrom), Number.MAX_SAFE_INTEGER, false, ({ time, value }) => {
    write?.(time, [value]);
    return ++count < countMax;
  });
  return count;
}

function readOptions(call: Call): Options {
  const options: Options = {};
  for (let i = 3; i < call.argc;) {
    if (isWord(call, i, 'block') && options.blockMs === undefined && i + 2 < call.argc) {
      [options.blockMs, options.minCount, i] = [integerAt(call, i + 1), integerAt(call, i + 2), i + 3];
    } else if (isWord(call, i, 'max_count') && options.maxCount === undefined && i + 1 < call.argc) {
      [options.maxCount, i] = [integerAt(call, i + 1), i + 2];
    } else {
      rejectArity(call);
    }
  }
  const { blockMs = 0, minCount = 1, maxCount = Infinity } = options;
  if (!(blockMs >= 0) || Number.isNaN(minCount)) reject(errors.invalidBlockTime);
  if (minCount < 1) reject(errors.invalidMinCount);
  if (!(maxCount >= 1)) reject(errors.invalidMaxCount);
  return minCount > maxCount ? reject(errors.minAboveMaxCount) : options;
}
