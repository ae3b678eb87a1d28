/**
 * The destinations and rules that `ts-compaction-policy` gives a series which is created for a sample. Their effects are those of
 * TS.CREATERULE behind a TS.CREATE of the source, so replay never asks the directive. Only what Redis sends or logs does, as in Redis.
 */
import { Setting } from '../../channel/control.ts';
import type { Call } from '../../commands/call/call.ts';
import { emitValue } from '../../commands/emit-entry.ts';
import { beginEffect, noteChange } from '../../commands/log-change.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { defaultSettings } from './arguments.ts';
import { destinationBytesMax } from './compaction.ts';
import { installSeries, labelBytesMax, type NewSeries } from './create.ts';
import { compactionPolicy, parseCompactionPolicy } from './family.ts';
import { announceChange, expectReach, reaches } from './links.ts';
import type { RuleTerms } from './rule.ts';
import { storeOf } from './store.ts';
import { bytesOf, slotOfKey } from './texts.ts';

/** A rule, and the series that is to be its destination. */
export interface DefaultRule extends RuleTerms, NewSeries {
  readonly slot: number;
}

/**
 * Returns the rules for a new series under key argument 1, before anything changes. Rejects the command, or throws ArenaFullError, unless
 * they can be made and leave `spareBytes` for the series itself. In a cluster, a destination in another slot is left out.
 */
export function planDefaultRules(call: Call, { labels }: NewSeries, spareBytes: number): DefaultRule[] {
  const policy = call.control.texts.value[compactionPolicy] ?? '';
  if (policy === '') return [];
  const isCluster = call.control.settings[Setting.clusterEnabled] === 1;
  const rules: DefaultRule[] = [];
  for (const { aggregator, duration, retention, alignment } of parseCompactionPolicy(policy)) {
    const name = aggregator.toUpperCase();
    const destination = `${call.latin1(1)}_${name}_${duration}${alignment === 0 ? '' : `_${alignment}`}`;
    const slot = slotOfKey(destination);
    if (isCluster && slot !== call.slotOf(1)) continue;
    expectReach(call, slot, destination);
    if (!reaches(call, slot)) continue;
    rules.push({
      destination, slot, aggregator, duration, alignment, labels: [...labels, 'aggregation', name, 'time_bucket', String(duration)],
      settings: { ...defaultSettings(call), retention, ignoredTime: 0, ignoredValue: 0 },
    });
  }
  // Both keys of a rule are stored twice, and a block may be larger than what it holds.
  const bytes = spareBytes + destinationBytesMax + rules.length * (call.spanBytes * 8 + (call.argc + 8) * labelBytesMax);
  for (const slot of new Set(rules.flatMap((rule) => [rule.slot, call.slotOf(1)]))) call.keyspaceOfSlot(slot).assureRoom(bytes);
  return rules;
}

/** Gives the new series in `entry` a rule. As in Redis, there is none if the key of the destination exists. */
export function addDefaultRule(call: Call, entry: number, rule: DefaultRule): void {
  const { slot, destination, aggregator, duration, alignment } = rule;
  const [keyspace, key] = [call.keyspaceOfSlot(slot), bytesOf(destination)];
  const old = keyspace.find(call.db, slot, key, 0, key.length);
  if (old !== 0 && !call.isExpired(keyspace, old)) return;
  if (old !== 0) call.expire(keyspace, slot, old);
  const store = storeOf(call.keyspaceOf(1));
  const source = store.of(entry);
  announceChange(call, { slot, key }, KeyEvent.unnamed);
  const created = installSeries(call, slot, key, rule);
  storeOf(keyspace).of(created).source = source.key;
  if (call.effects.enabled) emitValue(call.effects, call.db, keyspace, created);
  source.addRule(rule);
  noteChange(call, 1, KeyEvent.none);
  beginEffect(call, 1, 'TS.CREATERULE', 6);
  call.effects.bytes(key, 0, key.length);
  for (const word of ['AGGREGATION', aggregator, duration, alignment]) call.effects.text(String(word));
}
