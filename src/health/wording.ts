/** Writes the figures and names in the evidence of problems. */
import { nameText } from '../base/name-text.ts';
import type { Caller } from './activity.ts';

export function timeText(us: number): string {
  if (us >= 1e6) return `${(us / 1e6).toFixed(1)} s`;
  return us < 1000 ? `${Math.round(us)} µs` : `${(us / 1000).toFixed(us < 10_000 ? 1 : 0)} ms`;
}

export function percentText(share: number): string {
  return share < 0.01 ? 'under 1%' : `${Math.round(100 * share)}%`;
}

export function callerText({ address, name, user }: Caller): string {
  if (address === '') return 'a client that has gone';
  return `${address} (${name === '' ? '' : `name ${name}, `}user ${nameText(user)})`;
}
