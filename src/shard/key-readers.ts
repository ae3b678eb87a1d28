/** Readers of effects that note in a keyspace what a change of a key means for those who have an interest in it. */
import type { DefinitionStore } from '../channel/definition-store.ts';
import { KeyEvent } from '../effects/key-events.ts';
import type { EffectReader } from '../effects/shared-effects.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { WatchedKey } from '../keyspace/watches.ts';

/** What only takes away, or adds a reader, and so leaves what is there as ready as it was. */
const takes = new Set<KeyEvent>([
  KeyEvent.none, KeyEvent.lpop, KeyEvent.rpop, KeyEvent.zpopmin, KeyEvent.zpopmax, KeyEvent.zrem, KeyEvent.lrem, KeyEvent.ltrim,
  KeyEvent.xdel, KeyEvent.xtrim, KeyEvent.xgroupCreate, KeyEvent.xgroupCreateConsumer, KeyEvent.xgroupDelConsumer,
]);

/** Marks the keys that clients watch. */
export function watchReader(keyspaces: readonly Keyspace[]): EffectReader {
  const key = new WatchedKey();
  return {
    change(event, { db, slot, bytes, offset, length }): undefined {
      const keyspace = keyspaces[slot % keyspaces.length]!;
      if (event.isChange && keyspace.watches.count > 0) keyspace.watches.touch(key.at(db, keyspace.hashOf(bytes, offset, length), bytes, offset, length));
    },
    // Which keys were there is known only to the command, which has marked them.
    changeDatabases() {},
  };
}

/** Notes which keys that clients wait for may have become ready (waiters.ts). `held` returns the keyspaces in which whole databases may change. */
export function waitReader(keyspaces: readonly Keyspace[], held: () => readonly Keyspace[]): EffectReader {
  return {
    change(event, { db, slot, bytes, offset, length }): undefined {
      const keyspace = keyspaces[slot % keyspaces.length]!;
      if (keyspace.waits.count === 0 || takes.has(event)) return;
      const line = keyspace.waits.find(db, keyspace.hashOf(bytes, offset, length), bytes, offset, length);
      if (line !== 0) keyspace.waits.markReady(line);
    },
    changeDatabases() {
      for (const { waits } of held()) if (waits.count > 0) waits.markAllReady();
    },
  };
}

/** Notes the keys that indexes cover (keyspace/changed-keys.ts). `runOrder` is greater for each later run of any shard. */
export function indexReader(keyspaces: readonly Keyspace[], definitions: DefinitionStore, runOrder: () => number): EffectReader {
  // A door executes a batch shard by shard, so runs of different shards do not come in their order.
  const lastOrders = new Float64Array(keyspaces.length);
  let [lastRun, order] = [0, 0];
  return {
    change(_event, { db, slot, bytes, offset, length }): undefined {
      if (db !== 0 || !definitions.covers(bytes, offset, length)) return;
      const run = runOrder();
      const shard = slot % keyspaces.length;
      order = lastOrders[shard] = Math.max(run, Math.max(lastOrders[shard]!, run === lastRun ? order : 0) * (1 + Number.EPSILON));
      lastRun = run;
      keyspaces[shard]!.changedKeys.add(slot, bytes, offset, length, order);
    },
    // The keyspace notes that by itself, since loads change databases without effects.
    changeDatabases() {},
  };
}
