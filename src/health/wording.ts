/** Writes the figures and names in the evidence of problems. */
import { formatBytesHuman } from '../base/memory-size.ts';
import { nameText } from '../base/name-text.ts';
import type { Caller } from './activity.ts';

export function timeText(us: number): string {
  if (us >= 1e6) return `${(us / 1e6).toFixed(1)} s`;
  return us < 1000 ? `${Math.round(us)} µs` : `${(us / 1000).toFixed(us < 10_000 ? 1 : 0)} ms`;
}

export function percentText(share: number): string {
  return share < 0.01 ? 'under 1%' : `${Math.round(100 * share)}%`;
}

export function bytesText(bytes: number): string {
  return formatBytesHuman(Math.round(bytes));
}

export function durationText(seconds: number): string {
  if (seconds >= 7200) return countText(seconds / 3600, 'hour');
  return seconds < 120 ? countText(seconds, 'second') : countText(seconds / 60, 'minute');
}

export function countText(count: number, noun: string): string {
  return `${Math.round(count)} ${noun}${Math.round(count) === 1 ? '' : 's'}`;
}

/** Takes a command's name in INFO commandstats. */
export function commandText(name: string): string {
  return name.replace('|', ' ').toUpperCase();
}

/** Joins the sentences that are there. */
export function sentences(...parts: readonly (string | false | undefined)[]): string {
  return parts.filter(Boolean).join(' ');
}

export function callerText({ address, name, user }: Caller): string {
  if (address === '') return 'a client that has gone';
  return `${address} (${name === '' ? '' : `name ${name}, `}user ${nameText(user)})`;
}
