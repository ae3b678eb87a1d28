/**
 * State that belongs to a test file, or to the thread that runs one file after another. Variables of modules cannot hold it: a file may load
 * this package both as an ES module and as CommonJS, and again after `jest.resetModules()`.
 */
import { EventEmitter } from 'node:events';
import type { Access } from '../cli/connect.ts';

/** Returns the file's value of this name, which `make` makes at the first call. Test runners give each file a global object of its own. */
export function perFile<T>(name: string, make: () => T): T {
  return keptOn(globalThis, name, make);
}

/** Returns the thread's value of this name. All files of a thread share Node's own modules. */
export function perThread<T>(name: string, make: () => T): T {
  return keptOn(EventEmitter, name, make);
}

/** The servers that this file has started with `startServer`, `startGroup` or `startCluster`, by port. Stopped ones stay, so that their clients find nobody. */
export function startedServers(): Map<number, Access> {
  return perFile('started-servers', () => new Map());
}

/** Has `end` called when a later file of this thread takes over the shared server. */
export function onNextFile(end: () => void): void {
  endings().set(end, globalThis);
}

export function endEarlierFiles(): void {
  for (const [end, file] of endings()) {
    if (file === globalThis) continue;
    endings().delete(end);
    end();
  }
}

function endings(): Map<() => void, object> {
  return perThread('endings', () => new Map());
}

function keptOn<T>(holder: object, name: string, make: () => T): T {
  return (holder as Record<symbol, T>)[Symbol.for(`tessera.${name}`)] ??= make();
}
