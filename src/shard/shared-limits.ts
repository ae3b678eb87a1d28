/** The limits of compact values as the node's settings have them now, for keyspaces of this thread. */
import { Setting, type Control } from '../channel/control.ts';
import { type ValueLimits, valueLimits } from '../keyspace/value-limits.ts';
import { sharePlainBytes } from '../structures/node-fill.ts';

/** All shards' limits inherit these getters. With their own, V8 would look each up in a hash table. */
const readers: object = {};
const settingsByName = Object.keys(valueLimits).map((name, i): [string, number] => [name, Setting.valueLimits + i]);
for (const [name, setting] of [...settingsByName, ['valueCompression', Setting.valueCompression] as const]) {
  Object.defineProperty(readers, name, {
    get(this: Pick<Control, 'settings'>) {
      return this.settings[setting];
    },
  });
}

export function sharedLimits({ settings }: Control): ValueLimits {
  followPlainBytes(settings);
  return Object.assign(Object.create(readers) as ValueLimits, { settings });
}

/** This one limit is the thread's, and not a keyspace's. */
export function followPlainBytes(settings: Control['settings']): void {
  sharePlainBytes(settings.subarray(Setting.listPlainBytes, Setting.listPlainBytes + 1));
}
