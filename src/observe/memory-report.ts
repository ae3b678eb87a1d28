/** Describes what MEMORY DOCTOR finds in the figures. */
import { formatBytesHuman } from '../base/memory-size.ts';
import type { Fullness } from './fullness.ts';
import type { MemoryFigures } from './memory-figures.ts';

const littleBytes = 5 * 2 ** 20;
const nearlyFull = 0.9;
const gapsRatio = 1.4;
const gapsBytes = 10 * 2 ** 20;

/** Returns the findings. `fullness` is absent if a full node evicts keys instead of refusing writes. */
export function memoryReport(figures: MemoryFigures, fullness?: Fullness): string {
  const { usedBytes, startupBytes, reservedBytes, heldBytes, fragmentationRatio } = figures;
  if (usedBytes - startupBytes < littleBytes) return 'There is too little data for findings: less than 5 MB.\n';
  const findings = [
    fullness !== undefined && fullness.share >= nearlyFull &&
      `The data takes ${formatBytesHuman(usedBytes)} of ${formatBytesHuman(fullness.limitBytes)} that ` +
      'maxmemory and the limit of the process allow: writes will be refused soon.',
    fragmentationRatio < 1 &&
      'The process holds less memory than its data takes: a part was swapped out, and commands that need it are slow.',
    isMuch(heldBytes, reservedBytes) &&
      `${formatBytesHuman(heldBytes - reservedBytes)} of free pages have not gone back to the system. That takes a few seconds after keys were removed.`,
    isMuch(reservedBytes, usedBytes) &&
      `${formatBytesHuman(reservedBytes - usedBytes)} of the arenas' pages are free room between keys, left by keys that were removed; ` +
      'new keys of similar size fill it, and activedefrag gives it back unless indexes or the types of modules hold those pages.',
  ].filter((finding) => finding !== false);
  if (findings.length === 0) return 'Nothing found: memory is in good order.\n';
  return `Findings:\n\n${findings.map((finding) => ` * ${finding}\n`).join('')}`;
}

function isMuch(bytes: number, neededBytes: number): boolean {
  return bytes > neededBytes * gapsRatio && bytes - neededBytes > gapsBytes;
}
