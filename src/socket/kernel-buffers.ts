/** The memory that Linux holds for a socket. It counts for the container, but not for the resident size. */
import { linuxFfi, openOptionCalls } from '../base/ffi.ts';
import type { Connection } from './connection.ts';

/** SOL_SOCKET, SO_LINGER and SO_MEMINFO. */
const [socketLevel, lingerOption, memoryOption] = [1, 13, 55];
/** The words of SO_MEMINFO with the received bytes, those that are reserved ahead, and those that wait to be sent. */
const [receivedWord, reservedWord, queuedWord] = [0, 4, 5];

const words = new Int32Array(queuedWord + 1);
const wordsBytes = new Uint32Array(1);
let calls: ReturnType<typeof openOptionCalls> | undefined;

/** Returns the size of a connection's send and receive buffers, or 0 where the system does not tell. */
export function kernelBytesOf({ descriptor }: Pick<Connection, 'descriptor'>): number {
  wordsBytes[0] = words.byteLength;
  if (descriptor === undefined) return 0;
  if (optionCalls()?.getsockopt(descriptor, socketLevel, memoryOption, words, wordsBytes) !== 0) return 0;
  return words[receivedWord]! + words[reservedWord]! + words[queuedWord]!;
}

/** Has the close of a connection reset it. After an orderly close, the kernel keeps unsent bytes for minutes. */
export function discardOnClose({ descriptor }: Pick<Connection, 'descriptor'>): void {
  if (descriptor === undefined) return;
  const linger = Int32Array.of(1, 0);
  optionCalls()?.setsockopt(descriptor, socketLevel, lingerOption, linger, linger.byteLength);
}

function optionCalls(): typeof calls {
  const ffi = linuxFfi();
  return (calls ??= ffi && openOptionCalls(ffi));
}
