/** The exports of the package `tessera-server`: real servers, groups and clusters for tests. */
import type { Directives } from './directives.ts';
import { TestCluster } from './test-cluster.ts';
import type { ClusterOptions } from './test-cluster.ts';
import { TestGroup } from './test-group.ts';
import type { GroupOptions } from './test-group.ts';
import type { Nodes } from './test-nodes.ts';
import { TestServer } from './test-server.ts';

export { sharedServer } from './shared-server.ts';
export type { SharedServer } from './shared-server.ts';
export type { ClusterOptions, Directives, GroupOptions, Nodes, TestCluster, TestGroup, TestServer };
export type { Duration } from './duration.ts';

/** Starts a server on a free port of 127.0.0.1. Directives are those of cluster.conf. */
export async function startServer(directives?: Directives): Promise<TestServer> {
  return await TestServer.start(directives);
}

/** Starts servers that are one group, with a primary and its replicas in sync. */
export async function startGroup(options?: GroupOptions): Promise<TestGroup> {
  return await TestGroup.start(options);
}

/** Starts nodes that are one cluster, ready for writes to all slots. */
export async function startCluster(options?: ClusterOptions): Promise<TestCluster> {
  return await TestCluster.start(options);
}
