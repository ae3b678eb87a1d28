/**
 * Something that is wrong with a node, or its cluster or group.
 *
 *   down      the node serves no data
 *   error     some commands fail or read old data, or backups have stopped until an operator acts
 *   slow      commands succeed, and clients wait too long for them
 *   warning   clients notice nothing yet, but something has to be repaired
 *   advice    the node works, and is near a limit
 */
export const levels = ['down', 'error', 'slow', 'warning', 'advice'] as const;
export type Level = (typeof levels)[number];

export interface Problem {
  /** A name for programs, such as `cluster-down`. */
  readonly code: string;
  readonly level: Level;
  /** Whether it is about the node that was asked, or about the cluster or group as that node sees it. */
  readonly scope: 'node' | 'cluster' | 'group';
  /** What is wrong, as a clause in lower case: `the cluster is down`. */
  readonly summary: string;
  /** The figures that show it, in sentences. */
  readonly evidence?: string;
  /** What follows from it or what helps, in sentences; may be empty. */
  readonly detail: string;
  /** The member that it is about, if that is a single one: its id in a cluster, its address in a group. */
  readonly nodeId?: string;
}

/** The code of a warning that fails nothing: files differ during every rollout, and a restart is one way to apply them. */
export const filesDiffer = 'files-differ';
/** This warning fails nothing either: files are half written during a renewal, and the certificates in use stay. */
export const tlsFilesUnusable = 'tls-files-unusable';

/** Whether a problem fails the `status` commands, and holds up a rolling restart. Slowness does not: a restart may be its remedy. */
export function needsRepair(level: Level, code = ''): boolean {
  return level !== 'slow' && level !== 'advice' && code !== filesDiffer && code !== tlsFilesUnusable;
}
