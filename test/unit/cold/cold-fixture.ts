/** Files for cold values of one thread, with a disk that can fail. */
import { ColdFiles } from '../../../src/cold/cold-files.ts';
import { type ColdDisk, coldDisk } from '../../../src/cold/cold-disk.ts';
import { ColdRoom } from '../../../src/cold/cold-room.ts';
import { ReadQueue, toClose } from '../../../src/cold/read-queue.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

export interface ColdFixture {
  readonly files: ColdFiles;
  /** The descriptors that are open, once other threads have closed what they were asked to. Their other requests are dropped. */
  readonly open: Set<number>;
  /** What the disk does in place of the real one. */
  readonly disk: { -readonly [Operation in keyof ColdDisk]: ColdDisk[Operation] };
}

export function makeColdFiles(mostBytes = Infinity): ColdFixture {
  return makeColdShards(mostBytes, 1)[0]!;
}

/** Returns the files of shards that have `mostBytes` together. */
export function makeColdShards(mostBytes: number, shardCount: number): ColdFixture[] {
  const buffers = Array.from({ length: shardCount }, () => ColdFiles.memory());
  const room = new ColdRoom(buffers, () => mostBytes);
  return buffers.map((buffer, shard) => makeFixture(shard, buffer, room));
}

function makeFixture(shard: number, buffer: SharedArrayBuffer, room: ColdRoom): ColdFixture {
  const open = new Set<number>();
  const disk = {
    ...coldDisk,
    create: (directory: string, name: string) => {
      const file = coldDisk.create(directory, name);
      open.add(file);
      return file;
    },
    close: (file: number) => {
      coldDisk.close(file);
      open.delete(file);
    },
  };
  let nowMs = 0;
  const files = new ColdFiles({
    shard, directory: makeTempDir('cold'), buffer, ahead: new ReadQueue(ReadQueue.memory(), () => undefined), room, clock: { now: () => nowMs++ },
    disk: { create: (...args) => disk.create(...args), close: (file) => disk.close(file), truncate: (...args) => disk.truncate(...args), read: (...args) => disk.read(...args), readAtHand: (...args) => disk.readAtHand(...args), write: (...args) => disk.write(...args) },
  });
  return {
    files, disk,
    get open() {
      const request = { file: 0, offset: 0, length: 0, number: 0 };
      while (files.ahead.take(request)) if (request.length === toClose) disk.close(request.file);
      return open;
    },
  };
}
