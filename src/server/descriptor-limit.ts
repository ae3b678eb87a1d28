/** Limits maxclients to what the system allows in open files, and says so in Redis's words. */
import { readFileSync } from 'node:fs';
import type { Logger } from '../base/logger.ts';
import type { Config } from '../config/config.ts';
import type { ConfigValues } from '../config/options.ts';
import { doorThreadCount } from './doors/door-count.ts';

/**
 * Files that are not clients' connections: listeners, logs, links to other nodes, and what each thread waits on, be it a shard's
 * or one for sockets.
 */
const ownFiles = 48;
const filesPerShard = 8;
/** A door keeps eight, and tests its driver on a pair of sockets as it starts. All doors may start at once. */
const filesPerDoor = 10;
/** Segments of values that are on disk. */
const coldFilesPerShard = 128;
/** `group` may be one name for all members. */
const usualMemberCount = 3;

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

/** Lowers maxclients to what fits, before any door has started. From then on CONFIG SET refuses more. */
export function limitClients(config: Config, filesMax: number, logger: Logger): void {
  const { maxclients: wanted } = config.values;
  const reserved = reservedFiles(config.values);
  const clientsMax = filesMax - reserved;
  if (clientsMax < wanted) {
    logger.warning(`You requested maxclients of ${wanted} requiring at least ${wanted + reserved} max file descriptors.`);
    logger.warning(
      `Current maximum open files is ${filesMax}. maxclients has been reduced to ${clientsMax} to compensate for low ulimit. ` +
      "If you need higher maxclients increase 'ulimit -n'.");
    config.adjust({ maxclients: clientsMax });
  }
  const memberFiles = reserved + config.values.maxclients * Math.max(usualMemberCount, config.values.group.length);
  if (config.values.group.length > 0 && memberFiles > filesMax) {
    logger.notice(
      `With the links for forwarded clients, a member of this group may need ${memberFiles} file descriptors. ` +
      `Increase 'ulimit -n' from ${filesMax}, or lower maxclients.`);
  }
  config.onChange(['maxclients'], ({ maxclients }) => {
    if (maxclients <= clientsMax) return;
    throw new Error(`The operating system is not able to handle the specified number of clients, try with ${clientsMax}`);
  });
}

/** Whether further threads are sure to get their files. Links for forwarded clients may have taken those, since maxclients does not bound them. */
export function hasFilesForThreads(values: ConfigValues, filesMax: number, clientCount: number, leadsGroup: boolean): boolean {
  const forwards = values.group.length > 0 && !leadsGroup;
  return reservedFiles(values) + clientCount * (forwards ? 2 : 1) <= filesMax;
}

function reservedFiles(values: ConfigValues): number {
  const { shards, 'cold-directory': coldDirectory } = values;
  const ofShard = filesPerShard + (coldDirectory === '' ? 0 : coldFilesPerShard);
  return ownFiles + ofShard * shards + filesPerDoor * doorThreadCount(values);
}
