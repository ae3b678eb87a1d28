/**
 * Keeps the destinations of a series's rules up to date. A rule aggregates its open bucket as samples come, and writes it when one of a later
 * bucket does. Late samples and deletions have their buckets computed again from the source.
 *
 * What is written to a destination is an effect of that key, so that each shard's AOF replays alone. A replica also derives it from the
 * source's effect, since that is all that Redis sends; to write a bucket twice changes nothing.
 */
import type { Call } from '../../commands/call/call.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { eventNamed } from '../family-code.ts';
import { Aggregate, State } from './aggregate.ts';
import { Sample } from './chunk.ts';
import { announceChange, destinationOf, expectReach, type Peer, reaches } from './links.ts';
import { valueText } from './replies.ts';
import { Rule } from './rule.ts';
import type { Series } from './series.ts';
import { beginEffects } from './transaction.ts';

const addedToDestination = eventNamed('ts.add:dest');
/** More than a write into a destination of any chunk size takes. */
export const destinationBytesMax = 2 ** 23;
const views = new WeakMap<Series, Rule>();

/** Rejects the command, or throws ArenaFullError, unless the destinations can take what a change at this time does to them. */
export function expectDestinations(call: Call, series: Series, time: number): void {
  for (const rule = firstRuleOf(series); rule.address !== 0; rule.address = rule.next) {
    if (rule.startOf(time) === rule.openStart) continue;
    expectReach(call, rule.slot, rule);
    if (reaches(call, rule.slot)) call.keyspaceOfSlot(rule.slot).assureRoom(destinationBytesMax);
  }
}

/** Rejects the command unless all destinations can be reached, whatever it is going to change. */
export function expectAllDestinations(call: Call, series: Series): void {
  for (const rule = firstRuleOf(series); rule.address !== 0; rule.address = rule.next) expectReach(call, rule.slot, rule);
}

/** Follows a sample that has been stored. `isNewest` says that it was appended. */
export function compactSample(call: Call, series: Series, sample: Sample, isNewest: boolean): void {
  for (const rule = firstRuleOf(series); rule.address !== 0; rule.address = rule.next) {
    const start = rule.startOf(sample.time);
    if (isNewest && start >= rule.openStart) {
      if (start > rule.openStart) openNextBucket(call, series, rule, sample);
      rule.open.add(sample, start);
    } else {
      recompute(call, series, rule, start);
    }
  }
}

/** Follows the removal of the samples between two times. */
export function compactRemoval(call: Call, series: Series, from: number, to: number): void {
  for (const rule of series.rules) {
    const [first, last] = [rule.startOf(from), rule.startOf(to)];
    recompute(call, series, rule, first);
    if (last === first) continue;
    removeBuckets(call, destinationOf(call, series.key, rule), first + 1, last - 1);
    recompute(call, series, rule, last);
    if (rule.openStart > first && rule.openStart < last) rule.open.reset();
  }
}

/** Returns a view that belongs to that of the series, so that a sample within the open bucket allocates nothing. */
export function firstRuleOf(series: Series): Rule {
  if (!views.has(series)) views.set(series, new Rule(series.arena, 0));
  const rule = views.get(series)!;
  rule.address = series.firstRule;
  return rule;
}

function openNextBucket(call: Call, series: Series, rule: Rule, next: Sample): void {
  const { open, openStart } = rule;
  const { isEmpty } = open;
  const last = new Sample().set(open.state[open.at + State.time]!, open.state[open.at + State.b]!);
  open.close(next, rule.endOf(openStart));
  const closed = new Sample().set(openStart, open.result());
  open.reset();
  if (!isEmpty) open.follow(last);
  rule.openStart = rule.startOf(next.time);
  if (!isEmpty) writeBucket(call, destinationOf(call, series.key, rule), closed, addedToDestination);
}

function recompute(call: Call, series: Series, rule: Rule, start: number): void {
  const isOpen = start >= Math.max(rule.openStart, rule.startOf(Math.max(0, series.lastTime)));
  if (isOpen && start > Math.max(rule.openStart, series.lastTime)) return;
  const aggregate = isOpen ? rule.open : new Aggregate(rule.aggregator);
  const end = rule.endOf(start);
  const neighbour = (from: number, to: number, isReverse: boolean): Sample | undefined =>
    (rule.aggregator === 'twa' ? series.firstNumber(from, to, isReverse) : undefined);
  aggregate.reset();
  const before = neighbour(0, start - 1, true);
  if (before !== undefined) aggregate.follow(before);
  series.scan(start, end - 1, false, (sample) => {
    aggregate.add(sample, start);
    return true;
  });
  if (isOpen) {
    rule.openStart = start;
    return;
  }
  const behind = neighbour(end, Infinity, false);
  if (behind !== undefined) aggregate.close(behind, end);
  const destination = destinationOf(call, series.key, rule);
  if (aggregate.isEmpty) removeBuckets(call, destination, start, start);
  else writeBucket(call, destination, new Sample().set(start, aggregate.result()), KeyEvent.unnamed);
}

function writeBucket(call: Call, destination: Peer | undefined, bucket: Sample, event: KeyEvent): void {
  if (destination === undefined || bucket.time < destination.series.keptFrom) return;
  const { series } = destination;
  if (series.ignores(bucket)) return;
  beginEffects(call);
  announceChange(call, destination, event);
  if (bucket.time > series.lastTime) series.addNewest(bucket);
  else series.upsert(bucket, (old) => (Number.isNaN(bucket.value) ? old : bucket.value));
  logEffect(call, destination, 'TS.ADD', [String(bucket.time), valueText(bucket.value), 'ON_DUPLICATE', 'LAST']);
}

function removeBuckets(call: Call, destination: Peer | undefined, from: number, to: number): void {
  if (destination === undefined || from > to || from > destination.series.lastTime) return;
  beginEffects(call);
  announceChange(call, destination, KeyEvent.unnamed);
  destination.series.remove(from, to);
  logEffect(call, destination, 'TS.DEL', [String(from), String(to)]);
}

function logEffect({ effects, db }: Call, { key }: Peer, name: string, words: readonly string[]): void {
  effects.command(db, name, words.length + 1);
  effects.bytes(key, 0, key.length);
  for (const word of words) effects.text(word);
}
