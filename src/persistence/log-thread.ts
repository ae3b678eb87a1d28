/** The log thread from start to end: joins its work (log-writer.ts) with the clock, the disk and the door. */
import { fdatasync, write } from 'node:fs';
import type { MessagePort } from 'node:worker_threads';
import { threadLogger } from '../base/logger.ts';
import { Control } from '../channel/control.ts';
import { EffectLog, type EffectLogHandle } from '../effects/effect-log.ts';
import { LogControl } from '../effects/log-control.ts';
import { diskFiles } from './files.ts';
import { LogWriter } from './log-writer.ts';

/** Everything the log thread needs; plain data and shared memory. */
export interface LogTask {
  /** The node's control block, for waking the door. */
  readonly control: SharedArrayBuffer;
  readonly logControl: SharedArrayBuffer;
  /** The logs of all shards, in order. */
  readonly effectLogs: readonly EffectLogHandle[];
  /** `<dir>/<appenddirname>`, absolute. */
  readonly root: string;
  readonly appendFilename: string;
  readonly loggerPort: MessagePort;
}

/** Runs the log thread. Resolves when the log control block says stop and all is written, or cannot be. */
export async function runLogThread(task: LogTask): Promise<void> {
  const control = Control.attach(task.control, task.effectLogs.length);
  const logControl = new LogControl(task.logControl);
  const writer = new LogWriter({
    files: diskFiles,
    syncInBackground: (file, done) => fdatasync(file, (error) => done(error === null ? 0 : Math.abs(error.errno!))),
    writeInBackground: (file, bytes, offset, done) =>
      write(file, bytes, 0, bytes.length, offset, (error, count) => done(error === null ? count : 0)),
    control: logControl,
    logs: task.effectLogs.map((handle) => EffectLog.attach(handle)),
    root: task.root,
    appendFilename: task.appendFilename,
    nowMs: () => performance.now(),
    onProgress: () => {
      if (!logControl.isStreamPolled || logControl.error !== 0) control.wakeDoor();
      control.wakeGatedDoors();
    },
    logger: threadLogger(task.loggerPort),
  });
  for (writer.round(); !logControl.ended; writer.round()) {
    const timer = setTimeout(() => logControl.interrupt(), writer.sleepMs);
    await logControl.sleep(() => writer.hasWork);
    clearTimeout(timer);
  }
}
