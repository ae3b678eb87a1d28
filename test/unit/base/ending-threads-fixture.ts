/** Ends threads while V8 optimizes their calls of C functions. It needs `--allow-natives-syntax`. */
import { once } from 'node:events';
import { runInThisContext } from 'node:vm';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { ringBell } from '../../../src/base/bell.ts';
import { linuxFfi } from '../../../src/base/ffi.ts';
import { NodeLoop } from '../../../src/socket/wire/node-loop.ts';

if (isMainThread) {
  for (let waitMs = 0; waitMs < 20; waitMs++) {
    const worker = new Worker(import.meta.filename, { workerData: waitMs });
    await once(worker, 'message');
    await worker.terminate();
  }
} else {
  runInThisContext(`(loop, ringBell) => {
    const turn = () => { ${'loop.hasWork({ readAtMs: Infinity }); ringBell(-1); '.repeat(4)} };
    %PrepareFunctionForOptimization(turn);
    for (let i = 0; i < 50; i++) turn();
    %OptimizeFunctionOnNextCall(turn, 'concurrent');
    turn();
  }`)(new NodeLoop(linuxFfi()!), ringBell);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, workerData);
  parentPort!.postMessage('done');
}
