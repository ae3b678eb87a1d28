/** Reads from files what the system has in memory, without ever waiting for a disk. Where Node has no `ffi`, nothing can be read so. */
import { readFileSync } from 'node:fs';
import { type Ffi, linuxFfi, openReadCalls } from '../base/ffi.ts';

/** Has preadv2 return what is in memory, and nothing if that is nothing (RWF_NOWAIT). */
const doNotWait = 8;

type Reader = (file: number, target: Uint8Array, length: number, position: number) => boolean;
let reader: Reader | undefined;

export const readAtHand: Reader = (...args) => (reader ??= makeReader())(...args);

function makeReader(): Reader {
  const ffi = linuxFfi();
  const calls = ffi && openCalls(ffi);
  if (ffi === undefined || calls === undefined) return () => false;
  /** An iovec: the address and the size of the memory to be filled. */
  const part = new BigUint64Array(new ArrayBuffer(16));
  const partAddress = ffi.getRawPointer(part);
  let filled: Uint8Array | undefined;
  /** The part of the file, and how many pages of it are in memory. */
  const range = new BigUint64Array(new ArrayBuffer(16));
  const pages = new BigUint64Array(new ArrayBuffer(40));
  const [rangeAddress, pagesAddress] = [ffi.getRawPointer(range), ffi.getRawPointer(pages)];
  const mayAsk = !hasCallFilter();
  /** Whether nothing of a part is there, as far as the system tells. Else the call below would begin to bring it from the disk, which takes long. */
  const isMissing = (file: number, length: number, position: number): boolean => {
    range[0] = BigInt(position);
    range[1] = BigInt(length);
    return calls.cachestat(file, rangeAddress, pagesAddress) === 0 && pages[0] === 0n;
  };
  return (file, target, length, position) => {
    if (mayAsk && isMissing(file, length, position)) return false;
    if (target !== filled) {
      filled = target;
      part[0] = ffi.getRawPointer(target);
    }
    part[1] = BigInt(length);
    return Number(calls.preadv2(file, partAddress, 1, BigInt(position), doNotWait)) === length;
  };
}

/**
 * Whether a seccomp filter may be in force. It can end the process for a call that it does not list, and nothing tells beforehand. That of
 * systemd's @system-service does so for cachestat.
 */
function hasCallFilter(): boolean {
  try {
    return /^Seccomp:\s*[1-9]/m.test(readFileSync('/proc/self/status', 'utf8'));
  } catch {
    return true;
  }
}

/** Some systems' libraries lack the function. */
function openCalls(ffi: Ffi): ReturnType<typeof openReadCalls> | undefined {
  try {
    return openReadCalls(ffi);
  } catch {
    return undefined;
  }
}
