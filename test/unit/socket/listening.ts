/** Listeners for a test: what they report is collected, and everything is closed afterwards. */
import { beforeEach, describe, onTestFinished } from 'vitest';
import { makeLogger } from '../../../src/base/logger.ts';
import { defaultValues } from '../../../src/config/options.ts';
import type { Connection } from '../../../src/socket/connection.ts';
import { Listeners } from '../../../src/socket/listeners.ts';
import type { ListenerHooks, ListenValues } from '../../../src/socket/listeners.ts';
import { Wire } from '../../../src/socket/wire/wire.ts';
import { echoingOwner } from './reading-owner.ts';

export interface Listening {
  readonly listeners: Listeners;
  readonly sockets: Connection[];
  readonly logLines: string[];
}

/** A thread sleeps in one wire only. */
const uring = Wire.open('io_uring');
const opened = uring instanceof Wire ? uring : Wire.open('epoll');
let wireOfTest: Wire | undefined;

/** Runs tests with Node's sockets, and again on the wire if this host has one. */
export function onBothPaths(define: (wire: Wire | undefined) => void): void {
  for (const wire of opened instanceof Wire ? [undefined, opened] : [undefined]) {
    describe(`through ${wire?.driverName ?? 'Node'}`, () => {
      beforeEach(() => { wireOfTest = wire; });
      define(wire);
    });
  }
}

/** Makes listeners that have nothing open yet. Each connection is answered with its own bytes unless `hooks` say otherwise. */
export function makeListening(hooks: Partial<ListenerHooks> = {}): Listening {
  const sockets: Connection[] = [];
  const logLines: string[] = [];
  const listeners = new Listeners({
    wire: wireOfTest,
    unixPath: () => '',
    welcome: (connection) => {
      sockets.push(connection);
      return echoingOwner(connection);
    },
    logger: makeLogger((level, message) => logLines.push(`${level}: ${message}`)),
    admit: () => true,
    isProtected: () => false,
    ...hooks,
  });
  onTestFinished(async () => {
    await listeners.close();
    for (const connection of sockets) connection.closeNow();
  });
  return { listeners, sockets, logLines };
}

/** The defaults with nothing to listen on, and `changes`. */
export function listenValues(changes: Partial<ListenValues> = {}): ListenValues {
  return { ...defaultValues(), bind: ['127.0.0.1'], port: 0, ...changes };
}
