/**
 * Something that is wrong with a node, or its cluster or group.
 *
 *   down      the node serves no data
 *   error     some commands fail, or read old data
 *   warning   clients notice nothing yet, but something has to be repaired
 *   advice    the node works, and is near a limit
 */
export const levels = ['down', 'error', 'warning', 'advice'] as const;
export type Level = (typeof levels)[number];

export interface Problem {
  /** A name for programs, such as `cluster-down`. */
  readonly code: string;
  readonly level: Level;
  /** Whether it is about the node that was asked, or about the cluster or group as that node sees it. */
  readonly scope: 'node' | 'cluster' | 'group';
  /** What is wrong, as a clause in lower case: `the cluster is down`. */
  readonly summary: string;
  /** What follows from it or what helps, in sentences; may be empty. */
  readonly detail: string;
  /** The member that it is about, if that is a single one: its id in a cluster, its address in a group. */
  readonly nodeId?: string;
}
