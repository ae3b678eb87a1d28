/** How long a client may have to wait, as commands are told it. */
import { INT64_MAX } from '../../base/int64.ts';
import { parseLongDouble } from '../../base/long-double.ts';
import { parseDouble } from '../../base/parse-double.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from './call.ts';

const timeMsMax = Number(INT64_MAX);

/** Reads a time in seconds and returns it in milliseconds, where 0 is for ever. Returns undefined after an error reply. */
export function readTimeout(call: Call, i: number): number | undefined {
  const seconds = parseDouble(call.bytes, call.offset(i), call.length(i));
  if (!Number.isNaN(seconds)) return judge(call, Math.ceil(seconds * 1000));
  const beyondDoubles = parseLongDouble(call.bytes, call.offset(i), call.length(i));
  if (beyondDoubles === undefined) return refuse(call, errors.timeoutNotFloat);
  return judge(call, beyondDoubles.negative ? -Infinity : beyondDoubles.exponent > 0 ? Infinity : 1);
}

/** Reads an integer of milliseconds, where readTimeout reads seconds. */
export function readTimeoutMs(call: Call, i: number): number | undefined {
  const usualMs = call.int(i);
  if (Number.isFinite(usualMs)) return judge(call, usualMs);
  const timeoutMs = call.int64(i);
  return timeoutMs === undefined ? refuse(call, errors.timeoutNotInteger) : judge(call, Number(timeoutMs));
}

function judge(call: Call, timeoutMs: number): number | undefined {
  if (timeoutMs < 0) return refuse(call, errors.timeoutNegative);
  // Nobody lives to see the end of a time that a number cannot hold exactly.
  return timeoutMs > timeMsMax - call.nowMs ? refuse(call, errors.timeoutOutOfRange) : Math.min(timeoutMs, Number.MAX_SAFE_INTEGER);
}

function refuse(call: Call, error: string): undefined {
  call.fail(error);
  return undefined;
}
