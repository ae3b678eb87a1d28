/**
 * TS.CREATERULE and TS.DELETERULE. Each is its own effect on the source; a new destination is logged whole before. So in replay either key
 * may be out of reach or missing, and what the primary has checked is not checked again.
 */
import type { Call } from '../../commands/call/call.ts';
import { emitValue } from '../../commands/emit-entry.ts';
import { beginEffect, logVerbatim, noteChange } from '../../commands/log-change.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { changeMark } from '../../keyspace/change-mark.ts';
import { eventNamed } from '../family-code.ts';
import { integerAt, isWord, readAggregation, rejectArity, seriesAt } from './arguments.ts';
import * as errors from './errors.ts';
import { reject } from './errors.ts';
import { destinationOf, expectAllLinks, findPeer, liveRules, liveSource, reaches } from './links.ts';
import type { RuleTerms } from './rule.ts';
import type { Series } from './series.ts';
import { storeOf } from './store.ts';
import { beginEffects } from './transaction.ts';

const created = { source: eventNamed('ts.createrule:src'), destination: eventNamed('ts.createrule:dest') };
const deleted = { source: eventNamed('ts.deleterule:src'), destination: eventNamed('ts.deleterule:dest') };

export function createRule(call: Call): void {
  const terms = readTerms(call);
  const source = seriesAt(call, 1, call.findForWrite(1));
  if (call.nowMs !== 0) expectUnlinked(call, source);
  else if (reaches(call, call.slotOf(2))) call.findForWrite(2);
  for (const keyspace of call.heldKeyspaces()) keyspace.assureRoom(2 ** 18 + call.spanBytes * 2);
  beginEffects(call);
  changeMark.isSet = true;
  removeDeadRules(call, source, terms);
  const destination = findPeer(call, terms.destination);
  if (destination !== undefined) {
    destination.series.source = source.key;
    noteChange(call, 2, created.destination);
    if (call.effects.enabled) emitValue(call.effects, call.db, destination.keyspace, destination.entry);
  }
  source.addRule(terms);
  storeOf(call.keyspaceOf(1)).noteLinks(source);
  logVerbatim(call, 'TS.CREATERULE', created.source);
  call.reply.ok();
}

/** The destination goes on naming its source, which means nothing without the rule. */
export function deleteRule(call: Call): void {
  const source = seriesAt(call, 1, call.findForWrite(1));
  const rule = source.rules.find(({ destination }) => destination === call.latin1(2));
  const holds = rule !== undefined && destinationOf(call, source.key, rule) !== undefined;
  if (!holds && call.nowMs !== 0) reject(errors.noRule);
  changeMark.isSet = true;
  if (rule !== undefined) source.removeRule(rule);
  logVerbatim(call, 'TS.DELETERULE', deleted.source);
  if (holds) noteChange(call, 2, deleted.destination);
  call.reply.ok();
}

function readTerms(call: Call): RuleTerms {
  if (call.argc > 7 || !isWord(call, 3, 'aggregation')) rejectArity(call);
  const { aggregators: [aggregator, ...more], duration } = readAggregation(call, 3);
  const alignment = call.argc === 7 ? integerAt(call, 6) : 0;
  if (!(alignment >= 0)) reject(errors.unparsable('alignTimestamp'));
  if (more.length > 0) reject(errors.oneAggregatorOnly);
  const destination = call.latin1(2);
  return destination === call.latin1(1) ? reject(errors.sameKeys) : { destination, aggregator: aggregator!, duration, alignment };
}

/** A destination has one source, and rules make no chains. */
function expectUnlinked(call: Call, source: Series): void {
  expectAllLinks(call, source);
  if (liveSource(call, source) !== undefined) reject(errors.sourceIsDestination);
  const destination = seriesAt(call, 2, call.findForWrite(2));
  expectAllLinks(call, destination);
  if (liveRules(call, destination).length > 0) reject(errors.destinationIsSource);
  if (liveSource(call, destination) !== undefined) reject(errors.destinationIsTaken);
}

/** Removes the rules whose destinations are gone. Replay only removes the one that the new rule replaces, and is told of the others. */
function removeDeadRules(call: Call, source: Series, terms: RuleTerms): void {
  const live = new Set(liveRules(call, source).map(({ address }) => address));
  for (const rule of source.rules) {
    const { destination } = rule;
    if (destination !== terms.destination && (call.nowMs === 0 || live.has(rule.address))) continue;
    source.removeRule(rule);
    if (destination === terms.destination) continue;
    noteChange(call, 1, KeyEvent.none);
    beginEffect(call, 1, 'TS.DELETERULE', 2);
    call.effects.text(destination);
  }
}
