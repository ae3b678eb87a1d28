/**
 * V8 drops compiled code with the last object of a class that it handles. So a parked thread for snapshots keeps an
 * empty object of each of its hot classes.
 */
import { EffectLog } from '../../effects/effect-log.ts';
import { LogControl } from '../../effects/log-control.ts';
import { SnapshotReader } from '../../effects/snapshot-logs.ts';
import { SnapshotEncoder } from '../rdb/snapshot-encoder.ts';
import { ChunkMerger } from './chunk-merger.ts';
import { Spool } from './spool.ts';

const logBytes = 64;

export function makeEmptyParts(): readonly object[] {
  const log = EffectLog.create(logBytes, LogControl.create(), new SnapshotReader());
  const form = { isCommands: false, checksum: true, dialect: 'redis', aux: [], sizes: [] } as const;
  return [
    new ChunkMerger([log], new Spool(''), { hasRoom: false, take() {} }),
    new SnapshotEncoder(form, { pack() {} }, () => undefined),
  ];
}
