/** TS.CREATE and TS.ALTER, and the series that TS.ADD, TS.INCRBY and TS.DECRBY create. */
import type { Call } from '../../commands/call/call.ts';
import { beginEffect, logVerbatim, noteChange } from '../../commands/log-change.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { changeMark } from '../../keyspace/change-mark.ts';
import { eventNamed } from '../family-code.ts';
import { defaultSettings, readLabels, readSettings, seriesAt } from './arguments.ts';
import { keyExists, reject } from './errors.ts';
import { duplicatePolicies } from './family.ts';
import { valueText } from './replies.ts';
import type { Settings } from './series.ts';
import { seriesType, storeOf } from './store.ts';

const [created, altered] = [eventNamed('ts.create'), eventNamed('ts.alter')];
/** More than the index takes for a label. */
export const labelBytesMax = 256;

export interface NewSeries {
  readonly settings: Settings;
  readonly labels: readonly string[];
}

export function create(call: Call): void {
  const wanted = readNewSeries(call, 2);
  if (call.findForWrite(1) !== 0) reject(keyExists);
  createSeries(call, wanted, created);
  call.reply.ok();
}

export function alter(call: Call): void {
  const [labels, { isPlain: _, ...settings }] = [readLabels(call, 2), readSettings(call, 2)];
  const series = seriesAt(call, 1, call.findForWrite(1));
  const keyspace = call.keyspaceOf(1);
  keyspace.assureRoom(2 ** 18 + call.spanBytes + call.argc * labelBytesMax);
  changeMark.isSet = true;
  Object.assign(series, settings);
  if (labels !== undefined) storeOf(keyspace).index.relabel(series, labels);
  logVerbatim(call, 'TS.ALTER', altered);
  call.reply.ok();
}

/** Reads the options from argument `first` on. The directives decide what they leave open. */
export function readNewSeries(call: Call, first: number): NewSeries {
  return { labels: readLabels(call, first) ?? [], settings: { ...defaultSettings(call), ...readSettings(call, first) } };
}

/** Stores a series under a key that does not exist, and returns its entry. It leaves no effect. */
export function installSeries(call: Call, slot: number, key: Uint8Array, { settings, labels }: NewSeries): number {
  const keyspace = call.keyspaceOfSlot(slot);
  const store = storeOf(keyspace);
  const entry = keyspace.prepare(key, 0, key.length, seriesType, 'none');
  try {
    store.index.relabel(Object.assign(store.begin(entry), settings), labels);
  } catch (error) {
    keyspace.discard(entry);
    throw error;
  }
  keyspace.install(call.db, slot, 0, entry);
  call.touch(keyspace, entry);
  return entry;
}

/** Creates a series under key argument 1, and returns its entry. Its effect names every setting. */
export function createSeries(call: Call, wanted: NewSeries, event: KeyEvent = KeyEvent.unnamed): number {
  const entry = installSeries(call, call.slotOf(1), call.bytes.subarray(call.offset(1), call.offset(1) + call.length(1)), wanted);
  const { settings, labels } = wanted;
  if (!call.effects.enabled) return entry;
  const { retention, isPlain, chunkBytes, policy, ignoredTime, ignoredValue } = settings;
  const words = [
    'RETENTION', retention, 'ENCODING', isPlain ? 'UNCOMPRESSED' : 'COMPRESSED', 'CHUNK_SIZE', chunkBytes, 'DUPLICATE_POLICY', duplicatePolicies[policy - 1],
    'IGNORE', ignoredTime, valueText(ignoredValue), ...(labels.length === 0 ? [] : ['LABELS', ...labels]),
  ];
  noteChange(call, 1, event);
  beginEffect(call, 1, 'TS.CREATE', words.length + 1);
  for (const word of words) call.effects.text(String(word));
  return entry;
}
