/** The files on disk for values of a shard, as a thread of the node uses them, and what it says of them to the log. */
import { type Control, Setting } from '../channel/control.ts';
import { ColdFiles } from '../cold/cold-files.ts';
import { ColdRoom } from '../cold/cold-room.ts';
import { ReadQueue } from '../cold/read-queue.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { latin1 } from '../protocol/ascii.ts';
import type { ScriptLine } from './shard-scripts.ts';

/** Where values of all shards lie that are not in memory; plain data and shared memory. */
export interface ColdPlaces {
  readonly directory: string;
  /** What ColdFiles and ReadQueue keep in shared memory, for each shard. */
  readonly shards: readonly { readonly files: SharedArrayBuffer; readonly reads: SharedArrayBuffer }[];
}

export function makeColdPlaces(directory: string, shardCount: number): ColdPlaces {
  return {
    directory,
    shards: Array.from({ length: shardCount }, () => ({ files: ColdFiles.memory(), reads: ReadQueue.memory() })),
  };
}

/** The most keys that are remembered because their values could not be read. */
const toldMax = 1000;

export function sharedCold(places: ColdPlaces | undefined, shard: number, control: Control, clock: { now(): number }): ColdFiles | undefined {
  if (places === undefined) return undefined;
  control.settings[Setting.mayHaveCold] = 1;
  const { files, reads } = places.shards[shard]!;
  return new ColdFiles({
    shard, directory: places.directory, buffer: files, ahead: new ReadQueue(reads, () => control.wakeDoor()), clock,
    room: new ColdRoom(places.shards.map((each) => each.files), () => control.settings[Setting.coldBytes]!),
  });
}

/** Has `log` told once of each key whose value cannot be read. */
export function tellOfUnreadable(keyspaces: readonly Keyspace[], log: (line: ScriptLine) => void): void {
  const told = new Set<string>();
  for (const keyspace of keyspaces) {
    keyspace.onUnreadable = (bytes, reason) => {
      const key = latin1(bytes, 0, bytes.length);
      if (told.has(key) || told.size === toldMax) return;
      told.add(key);
      log({
        kind: 'script-line', level: 'warning',
        text: `The value of the key ${JSON.stringify(key)} cannot be read from cold-directory: ${reason}. Commands that need it fail until the key is set again or deleted.`,
      });
    };
  }
}
