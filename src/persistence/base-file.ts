/**
 * Writes a file of effects from its beginning, synced: the base of a shard's log. Effects take the
 * same way as into a running log, through a small ring that is emptied into the file when it is full.
 */
import { baseRingBytes } from '../base/capacities.ts';
import { EffectLog } from '../effects/effect-log.ts';
import { EffectWriter } from '../effects/effect-writer.ts';
import type { Effects } from '../effects/effects.ts';
import { writeOut } from '../effects/file-output.ts';
import { LogControl } from '../effects/log-control.ts';
import type { Files } from './files.ts';
import { writeSome } from './write-fully.ts';

/** Writes the effects that `emit` gives to a new file at `path`. Throws what the file system throws; the file is then incomplete. */
export function writeBaseFile(files: Files, path: string, emit: (effects: Effects) => void): void {
  const file = files.open(path, 'create');
  try {
    const log = EffectLog.create(baseRingBytes, LogControl.create('no'), {
      published: () => writeOut(log, (_, ring, offset, length, position) => writeSome(files, file, ring.subarray(offset, offset + length), position)),
      interrupt: () => undefined,
    });
    log.setFile(file);
    log.switchFile(1, 1);
    log.setSwitched();
    const writer = new EffectWriter(log);
    emit(writer);
    writer.publish();
    files.sync(file);
  } finally {
    files.close(file);
  }
}
