/** The limits of compact values as the node's settings have them now, for keyspaces of this thread. */
import { Setting, type Control } from '../channel/control.ts';
import { type ValueLimits, valueLimits } from '../keyspace/value-limits.ts';
import { sharePlainBytes } from '../structures/node-fill.ts';

export function sharedLimits({ settings }: Control): ValueLimits {
  const limits = {};
  followPlainBytes(settings);
  for (const [i, name] of Object.keys(valueLimits).entries()) {
    Object.defineProperty(limits, name, { get: () => settings[Setting.valueLimits + i]! });
  }
  return limits as ValueLimits;
}

/** This one limit is the thread's, and not a keyspace's. */
export function followPlainBytes(settings: Control['settings']): void {
  sharePlainBytes(settings.subarray(Setting.listPlainBytes, Setting.listPlainBytes + 1));
}
