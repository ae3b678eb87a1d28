/** Writes the folder `batches`: logs of three shards with batches, as a crash leaves them. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { makeLogger } from '../../src/base/logger.ts';
import { EffectLog } from '../../src/effects/effect-log.ts';
import { EffectWriter } from '../../src/effects/effect-writer.ts';
import type { Effects } from '../../src/effects/effects.ts';
import { LogControl } from '../../src/effects/log-control.ts';
import { diskFiles as files } from '../../src/persistence/files.ts';
import { runBlocking } from '../../src/persistence/file-job.ts';
import { beginGeneration, commitGeneration, createShardLog } from '../../src/persistence/generation.ts';
import { LogWriter } from '../../src/persistence/log-writer.ts';
import { keyOf } from '../unit/persistence/batch-history.ts';
import { writeOldTransaction } from '../unit/persistence/old-transaction.ts';

const root = join(import.meta.dirname, 'batches', 'appendonlydir');
const appendFilename = 'appendonly.aof';
const all = [0, 1, 2];

rmSync(root, { recursive: true, force: true });
const generation = runBlocking(files, beginGeneration(files, root));
const control = LogControl.create('always');
control.setSecond(1_798_258_800);
const writers = all.map((shard) => {
  const target = createShardLog(files, { root, generation, shard, appendFilename }, 3, (effects) => append(effects, shard, 'base'));
  const log = EffectLog.create(1 << 16, control);
  log.switchFile(target.generation, target.sequence);
  return new EffectWriter(log);
});
runBlocking(files, commitGeneration(files, root, generation, all.length));

// A batch with a single write, a MULTI block, and an empty part.
for (const writer of writers) writer.beginBatch(10, all);
append(writers[0]!, 0, ' 10');
writers[1]!.beginTransaction();
for (const text of [' 10', '+']) append(writers[1]!, 1, text);
writers[1]!.endTransaction();
for (const writer of writers) writer.endBatch();

for (const shard of [1, 2]) writers[shard]!.beginBatch(20, [1, 2]);
transaction(21, [1, 2]);
for (const shard of [1, 2]) writers[shard]!.endBatch();
transaction(30, [0, 2]);

// Shard 0 does not come to its part of this batch, and the others go on.
writers[1]!.beginBatch(40, [0, 1]);
append(writers[1]!, 1, ' 40');
writers[1]!.endBatch();
transaction(50, [1, 2]);
append(writers[2]!, 2, ' 60');

for (const writer of writers) writer.publish();
const logs = writers.map(({ log }) => log);
new LogWriter({
  files, syncInBackground: (_, done) => done(0),
  control, logs, root, appendFilename, nowMs: () => 0, onProgress: () => {}, logger: makeLogger(() => {}),
}).round();

function transaction(id: number, shards: readonly number[]): void {
  writeOldTransaction(writers, shards, id, (writer) => { for (const shard of shards) append(writer, shard, ` ${id}`); });
}

function append(effects: Effects, shard: number, text: string): void {
  effects.command(0, 'APPEND', 2);
  effects.text(keyOf(shard, all.length));
  effects.text(text);
}
