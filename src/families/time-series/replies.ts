/** Samples and labels in replies, and values in effects. */
import { formatDouble } from '../../base/format-double.ts';
import type { ReplyWriter } from '../../protocol/reply-writer.ts';
import type { Sample } from './chunk.ts';

/** Writes a sample, or an empty array for none. */
export function replySample(reply: ReplyWriter, sample: Sample | undefined): void {
  reply.array(sample === undefined ? 0 : 2);
  if (sample === undefined) return;
  reply.integer(sample.time);
  replyValue(reply, sample.value);
}

/** In RESP2 a value is a simple string with the shortest digits, and with an exponent unless it is from 1 to below 10^16. */
export function replyValue(reply: ReplyWriter, value: number): void {
  if (reply.resp === 3) return Number.isNaN(value) ? reply.doubleText('nan') : reply.double(value);
  const size = Math.abs(value);
  if (size === 0) return reply.simple(Object.is(value, 0) ? '0' : '-0');
  return reply.simple(size >= 1 && size < 1e16 ? String(value) : value.toExponential().replace(/e\+?/, 'E'));
}

/** Returns a text that TS.ADD reads as the same value. */
export function valueText(value: number): string {
  return Number.isNaN(value) ? 'nan' : Object.is(value, -0) ? '-0' : Number.isFinite(value) ? String(value) : formatDouble(value);
}

/** Writes names and values, which stand by turns in `labels`, as a map, or in RESP2 as pairs. */
export function replyLabels(reply: ReplyWriter, labels: readonly (string | undefined)[]): void {
  replyRows(reply, labels.length / 2);
  for (const [i, text] of labels.entries()) {
    if (reply.resp === 2 && i % 2 === 0) reply.array(2);
    if (text === undefined) reply.nil();
    else reply.bulkLatin1(text);
  }
}

/** Begins a map, or in RESP2 an array of rows that each begin with their name. */
export function replyRows(reply: ReplyWriter, count: number): void {
  if (reply.resp === 3) reply.map(count);
  else reply.array(count);
}

/** Begins one of those rows, whose `length` fields follow. */
export function replyRow(reply: ReplyWriter, name: string, length: number): void {
  if (reply.resp === 2) reply.array(length + 1);
  reply.bulkLatin1(name);
  if (reply.resp === 3) reply.array(length);
}
