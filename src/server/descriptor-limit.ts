/** Limits maxclients to what the system allows in open files, and says so in Redis's words. */
import { readFileSync } from 'node:fs';
import type { Logger } from '../base/logger.ts';
import type { Config } from '../config/config.ts';
import type { ConfigValues } from '../config/options.ts';

/**
 * Files that are not clients' connections: listeners, logs, links to other nodes, and what each thread waits on, be it a shard's
 * or one for sockets.
 */
const ownFiles = 48;
const filesPerThread = 6;
/** Segments of values that are on disk. */
const coldFilesPerShard = 128;

/** Returns how many files this process may have open, as Linux tells; Infinity on other systems. */
export function openFilesMax(): number {
  try {
    return Number(/^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Infinity);
  } catch {
    return Infinity;
  }
}

/** Returns why the server cannot start, if there is no room for a single client: its threads would then wait for ever. */
export function tooFewFiles({ values }: Config, filesMax: number): string | undefined {
  const reserved = reservedFiles(values);
  if (filesMax > reserved) return undefined;
  return `Your current 'ulimit -n' of ${filesMax} is not enough for the server to start. ` +
    `Please increase your open file limit to at least ${values.maxclients + reserved}. Exiting.`;
}

/** Lowers maxclients to what fits. From then on CONFIG SET refuses more. */
export async function limitClients(config: Config, filesMax: number, logger: Logger): Promise<void> {
  const { maxclients: wanted } = config.values;
  const reserved = reservedFiles(config.values);
  const clientsMax = filesMax - reserved;
  if (clientsMax < wanted) {
    logger.warning(`You requested maxclients of ${wanted} requiring at least ${wanted + reserved} max file descriptors.`);
    logger.warning(
      `Current maximum open files is ${filesMax}. maxclients has been reduced to ${clientsMax} to compensate for low ulimit. ` +
      "If you need higher maxclients increase 'ulimit -n'.");
    await config.configSet([['maxclients', String(clientsMax)]], { isLocal: true, isLoading: false });
  }
  config.onChange(['maxclients'], ({ maxclients }) => {
    if (maxclients <= clientsMax) return;
    throw new Error(`The operating system is not able to handle the specified number of clients, try with ${clientsMax}`);
  });
}

function reservedFiles({ shards, 'io-threads': doors, 'cold-directory': coldDirectory }: ConfigValues): number {
  return ownFiles + (coldDirectory === '' ? 0 : coldFilesPerShard * shards) + filesPerThread * (shards + (doors === 1 ? 0 : doors));
}
