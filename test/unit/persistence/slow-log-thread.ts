/** A log thread on a disk whose every sync takes `syncMs`. */
import { workerData } from 'node:worker_threads';
import { makeLogger } from '../../../src/base/logger.ts';
import { runLoop } from '../../../src/base/loop.ts';
import { EffectLog, type EffectLogHandle } from '../../../src/effects/effect-log.ts';
import { diskFiles } from '../../../src/persistence/files.ts';
import { LogWriter } from '../../../src/persistence/log-writer.ts';

const { handle, root, appendFilename, syncMs } = workerData as { handle: EffectLogHandle; root: string; appendFilename: string; syncMs: number };
const log = EffectLog.attach(handle);
const sleeper = new Int32Array(new SharedArrayBuffer(4));
await runLoop(new LogWriter({
  files: {
    ...diskFiles,
    sync: (file) => {
      Atomics.wait(sleeper, 0, 0, syncMs);
      diskFiles.sync(file);
    },
  },
  control: log.control,
  logs: [log],
  root,
  appendFilename,
  nowMs: () => performance.now(),
  onProgress: () => undefined,
  logger: makeLogger(() => undefined),
}));
