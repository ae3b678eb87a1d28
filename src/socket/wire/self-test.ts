/**
 * Tries on a pair of sockets what the wire relies on, since kernels differ: a send that takes everything says nothing, one that does
 * not tells how much it took, and what arrives comes in a buffer of the driver.
 */
import { type Ffi, openAcceptCalls, openSocketCalls } from '../../base/ffi.ts';
import { ChunkPool } from '../chunk-pool.ts';
import { cancelled, type Completion, Purpose, type SocketDriver } from './socket-driver.ts';

const unixFamily = 1;
const streamThatDoesNotBlock = 0o4001;
const [socketLevel, sendBufferOption] = [1, 7];
/** Replaces net.core.wmem_default, which may have any size. */
const sendBufferBytes = 64 * 1024;
/** More than a pair of sockets takes at once. */
const longBytes = 8 * 1024 * 1024;
const text = Buffer.from('PING');
/** What takes longer has failed. */
const patienceMs = 1000;
/** The positions of the two sockets. */
const [sender, receiver] = [0, 1];

/** Throws if the kernel does not do as expected. */
export function testSockets(ffi: Ffi, driver: SocketDriver): void {
  const calls = openSocketCalls(ffi);
  const pair = Buffer.alloc(8);
  if (calls.socketpair(unixFamily, streamThatDoesNotBlock, 0, pair) !== 0) throw new Error('the system gives no sockets');
  const [here, there] = [pair.readInt32LE(0), pair.readInt32LE(4)];
  openAcceptCalls(ffi).setsockopt(here, socketLevel, sendBufferOption, Int32Array.of(sendBufferBytes), 4);
  const chunk = new ChunkPool((bytes) => ffi.getRawPointer(bytes)).take(longBytes);
  chunk.bytes.set(text);
  const { addressLow, addressHigh } = chunk;
  const { buffers } = driver;
  try {
    driver.wakeAfter(patienceMs);
    driver.receive(receiver, there);
    driver.send(sender, here, { addressLow, addressHigh, length: text.length, isPatient: false });
    const received = nextNews(driver);
    const start = received.buffer * buffers.bufferBytes;
    const isSame = isLike(received, text.length, true) && text.equals(buffers.bytes.subarray(start, start + received.result));
    if (!isSame || driver.next() !== undefined) throw new Error('sockets do not receive as from Linux 6.1 on');
    buffers.giveBack(received.buffer);
    driver.stopReceiving(receiver, there);
    if (!isLike(nextNews(driver), cancelled, false)) throw new Error('sockets do not stop to receive as from Linux 6.1 on');
    while (driver.next() !== undefined);
    driver.send(sender, here, { addressLow, addressHigh, length: longBytes, isPatient: false });
    driver.enter(false);
    let takenBytes = 0;
    driver.takeShort((_, result) => { takenBytes = result; });
    if (takenBytes <= 0 || takenBytes >= longBytes) throw new Error('sockets do not send as from Linux 6.1 on');
    while (driver.next() !== undefined);
  } finally {
    for (const socket of [here, there]) {
      driver.forget?.(socket);
      openSocketCalls(ffi).close(socket);
    }
    buffers.publish();
  }
}

/** Waits for the next completion that says something. */
function nextNews(driver: SocketDriver): Completion {
  for (;;) {
    driver.enter(true);
    for (let completion = driver.next(); completion !== undefined; completion = driver.next()) {
      if (completion.purpose !== Purpose.nothing) return completion;
    }
  }
}

function isLike({ purpose, position, result, hasMore }: Completion, expected: number, goesOn: boolean): boolean {
  return purpose === Purpose.receive && position === receiver && result === expected && hasMore === goesOn;
}
