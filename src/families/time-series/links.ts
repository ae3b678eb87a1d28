/**
 * How the two keys of a rule find each other. The source names the destination and the destination the source, and the rule holds only
 * while both do. So DEL, expiry, eviction and COPY of either key need not know of rules.
 *
 * The other key may be on another shard. Once a node has a rule across slots, doors lock all shards for the commands that may follow one
 * (`linkedKeys` of their rows).
 */
import { SlotAccess } from '../../channel/control.ts';
import type { Call } from '../../commands/call/call.ts';
import { emitValue } from '../../commands/emit-entry.ts';
import { Place, placeOf } from '../../commands/table/table.ts';
import { ChangedKey } from '../../effects/changed-key.ts';
import { emitByDestination } from '../../effects/effects.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { changeMark } from '../../keyspace/change-mark.ts';
import { typeOf } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { Sample } from './chunk.ts';
import { linkedKeyMoving, linkedKeyNotLocked, reject } from './errors.ts';
import type { Rule } from './rule.ts';
import type { Series } from './series.ts';
import { seriesType, storeOf } from './store.ts';
import { bytesOf, slotOfKey } from './texts.ts';

/** A series whose key is no argument. */
export interface Peer {
  readonly series: Series;
  readonly keyspace: Keyspace;
  readonly entry: number;
  readonly slot: number;
  readonly key: Uint8Array;
}

const changed = new ChangedKey({ isToldBefore: true });

/** Whether a shard replays its own AOF. Other shards are at other times then, and every key has effects of its own. */
export function isLoadingOwnLog(call: Call): boolean {
  return call.nowMs === 0 && call.news === undefined;
}

/** Whether the command may use the keys of a slot. */
export function reaches(call: Call, slot: number): boolean {
  return !isLoadingOwnLog(call) && call.participants.includes(slot % call.shardCount);
}

/**
 * Rejects a client's command that cannot tell what has become of a linked key. Either it was routed before the node had a rule across
 * slots, or the key is missing while its slot moves key by key, and so may be on the other node.
 */
export function expectReach(call: Call, slot: number, link: { readonly destination: string } | string): void {
  if (call.nowMs === 0) return;
  if (!reaches(call, slot)) reject(linkedKeyNotLocked);
  const isMoving = call.control.slotAccess[slot] === SlotAccess.none && slot === call.slot && placeOf[call.id] === Place.shard;
  if (isMoving && findPeer(call, typeof link === 'string' ? link : link.destination) === undefined) reject(linkedKeyMoving);
}

export function expectAllLinks(call: Call, series: Series): void {
  for (const key of series.linkedKeys) expectReach(call, slotOfKey(key), key);
}

/** Returns the series under a key, if there is one in memory that the command may use. */
export function findPeer(call: Call, name: string): Peer | undefined {
  const [key, slot] = [bytesOf(name), slotOfKey(name)];
  if (!reaches(call, slot)) return undefined;
  const keyspace = call.keyspaceOfSlot(slot);
  const entry = keyspace.find(call.db, slot, key, 0, key.length);
  if (entry === 0 || typeOf(keyspace.arena, entry) !== seriesType || call.isExpired(keyspace, entry)) return undefined;
  return { series: storeOf(keyspace).of(entry), keyspace, entry, slot, key };
}

/** Returns the destination of a rule of the series under `sourceKey`, if the rule holds. */
export function destinationOf(call: Call, sourceKey: string, rule: Rule): Peer | undefined {
  const peer = findPeer(call, rule.destination);
  return peer?.series.source === sourceKey && peer.series.key !== sourceKey ? peer : undefined;
}

/** Returns the source of a series and its rule, if that holds. */
export function sourceOf(call: Call, { source, key }: Pick<Series, 'source' | 'key'>): { peer: Peer; rule: Rule } | undefined {
  const peer = source === undefined || source === key ? undefined : findPeer(call, source);
  const rule = peer?.series.rules.find(({ destination }) => destination === key);
  return rule === undefined ? undefined : { peer: peer!, rule };
}

/** Returns the rules that hold. Those whose destination is out of reach are taken to. */
export function liveRules(call: Call, series: Series): Rule[] {
  return series.rules.filter((rule) => !reaches(call, rule.slot) || destinationOf(call, series.key, rule) !== undefined);
}

export function liveSource(call: Call, series: Series): string | undefined {
  const { source } = series;
  return source === undefined || !reaches(call, slotOfKey(source)) || sourceOf(call, series) !== undefined ? source : undefined;
}

/** Returns what LATEST adds to a destination: the open bucket of its source. */
export function openBucketOf(call: Call, series: Series): Sample | undefined {
  const { source } = series;
  if (source !== undefined) expectReach(call, slotOfKey(source), source);
  const rule = sourceOf(call, series)?.rule;
  if (rule === undefined || rule.openStart <= series.lastTime) return undefined;
  return rule.open.isEmpty && rule.aggregator !== 'countnan' ? undefined : new Sample().set(rule.openStart, rule.open.result());
}

/** Tells of a change of a peer, which is still to be made. Its effects follow. */
export function announceChange(call: Call, { slot, key }: Pick<Peer, 'slot' | 'key'>, event: KeyEvent): void {
  changeMark.isSet = true;
  call.effects.change(event, changed.at(call.db, slot, key, 0, key.length));
}

/** Prepares RENAME of the series under argument 1 to argument 2. Returns what has to be done with its new entry. */
export function prepareRename(call: Call, entry: number): (placed: number) => void {
  const series = storeOf(call.keyspaceOf(1)).of(entry);
  const [oldKey, newKey] = [call.latin1(1), call.latin1(2)];
  expectAllLinks(call, series);
  for (const keyspace of call.heldKeyspaces()) keyspace.assureRoom((series.linkedKeys.length + 1) * (newKey.length + 2 ** 16));
  return (placed) => {
    const store = storeOf(call.keyspaceOf(2));
    const renamed = store.of(placed);
    renamed.key = newKey;
    store.noteLinks(renamed);
    const update = (peer: Peer, change: () => void): void => {
      announceChange(call, peer, KeyEvent.none);
      change();
      // Replicas get the RENAME, and follow the links themselves.
      emitByDestination(call.effects, (effects, destination) => {
        if (destination !== 'replicas') emitValue(effects, call.db, peer.keyspace, peer.entry);
      });
    };
    const source = renamed.source === newKey ? undefined : sourceOf(call, { source: renamed.source, key: oldKey });
    if (source !== undefined) {
      update(source.peer, () => {
        const { series: own } = source.peer;
        for (const rule of own.rules) if (rule.destination === newKey) own.removeRule(rule);
        source.peer.series.open();
        source.rule.destination = newKey;
      });
    }
    for (const rule of renamed.rules) {
      const peer = destinationOf(call, oldKey, rule);
      if (peer !== undefined) update(peer, () => { peer.series.source = newKey; });
    }
  };
}
