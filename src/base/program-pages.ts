/**
 * Unmaps the pages of Node's own file, most of which only the start of threads has used. They stay in the system's page
 * cache as inactive pages, which it frees first. Those that are needed again take some microseconds each to map.
 */
import { readFileSync } from 'node:fs';
import { linuxFfi } from './ffi.ts';
import { residentFileBytes } from './system-memory.ts';

/** The numbers of MADV_COLD and MADV_DONTNEED on Linux. */
const advices = [20, 4];
const lookSeconds = 3;
/** By then V8 has compiled what the start has made hot, and has collected its garbage. */
const startSeconds = [12, 21];
/** The start of a thread, or a compilation, maps more than this. */
const growthBytesMin = 4 * 2 ** 20;

type AddressRange = readonly [start: bigint, end: bigint];

/**
 * Returns the read-only mappings of a file in /proc/self/smaps that have no changed page, as relocations leave them.
 * Only the first run of adjacent ones counts: V8 maps a part again for each thread, and unmaps it at the thread's end.
 */
export function unchangedRanges(smaps: string, path: string): AddressRange[] {
  const ranges: AddressRange[] = [];
  let lastEnd: bigint | undefined;
  for (const mapping of smaps.split(/^(?=[\da-f]+-)/m)) {
    const [, from, to, rights, offset, name] = /^(\w+)-(\w+) (\S+) (\w+) \S+ \d+ +(.*)/.exec(mapping) ?? [];
    if (name !== path) continue;
    const [start, end] = [BigInt(`0x${from}`), BigInt(`0x${to}`)];
    if (lastEnd === undefined ? Number(`0x${offset}`) !== 0 : start !== lastEnd) continue;
    lastEnd = end;
    const isUnchanged = /^Anonymous: +0 kB/m.test(mapping) && /^Swap: +0 kB/m.test(mapping);
    if (isUnchanged && !rights!.includes('w')) ranges.push([start, end]);
  }
  return ranges;
}

export class ProgramPages {
  readonly #ranges: readonly AddressRange[];
  /** The mapped bytes at the first look after each of the last two releases. Steady work needs the smaller figure. */
  #lastBytes: number | undefined;
  #formerBytes = Infinity;
  #seconds = 0;
  #upSeconds = 0;

  /** Has to be made before data is loaded, since the system looks at each resident page to describe the mappings. */
  constructor() {
    this.#ranges = unchangedRanges(readMappings(), process.execPath);
  }

  /** Steady work maps no further pages, and so causes no release. */
  everySecond(): void {
    if (startSeconds.includes(++this.#upSeconds)) return this.release();
    if (++this.#seconds % lookSeconds !== 0) return;
    const bytes = residentFileBytes() ?? 0;
    this.#lastBytes ??= bytes;
    if (bytes >= Math.min(this.#lastBytes, this.#formerBytes) + growthBytesMin) this.release();
  }

  release(): void {
    const ffi = linuxFfi();
    if (ffi === undefined) return;
    using library = ffi.dlopen(null, {
      madvise: { arguments: ['pointer', 'uint64', 'int32', 'int32'], return: 'int32' },
    });
    for (const [start, end] of this.#ranges) {
      for (const advice of advices) library.functions.madvise(start, end - start, advice, 0);
    }
    this.#formerBytes = this.#lastBytes ?? this.#formerBytes;
    this.#lastBytes = undefined;
    this.#seconds = 0;
  }
}

function readMappings(): string {
  try {
    return readFileSync('/proc/self/smaps', 'utf8');
  } catch {
    // No descriptor is left, or /proc is not mounted.
    return '';
  }
}
