/**
 * Returns advice about settings of the system that are bad for this server, each with the command that changes it. Only Linux
 * tells its settings.
 */
import { readFileSync } from 'node:fs';

/** Reads a setting. Returns undefined if the system does not have it. */
export type ReadSetting = (path: string) => string | undefined;

const backlogPath = '/proc/sys/net/core/somaxconn';
const overcommitPath = '/proc/sys/vm/overcommit_memory';
const hugePagesPath = '/sys/kernel/mm/transparent_hugepage/enabled';

export function systemAdvice(backlog: number, read: ReadSetting = readSetting): string[] {
  const longest = Number(read(backlogPath) ?? Infinity);
  return [
    ...(longest < backlog ? [
      `At most ${longest} connections can wait to be accepted, not the ${backlog} of tcp-backlog: in a burst the others are refused or delayed. ` +
      `To change it: sysctl -w net.core.somaxconn=${backlog}`,
    ] : []),
    ...(read(overcommitPath) === '2' ? [
      'The system refuses memory before it is used up (vm.overcommit_memory is 2), which ends a server that grows. To change it: sysctl -w vm.overcommit_memory=0',
    ] : []),
    ...(read(hugePagesPath)?.includes('[always]') === true ? [
      'The system uses huge pages for all memory, so less of what was freed goes back to it. To change it: ' +
      `echo madvise > ${hugePagesPath}`,
    ] : []),
  ];
}

function readSetting(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8').trim();
  } catch {
    return undefined;
  }
}
