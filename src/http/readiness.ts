/**
 * Tells supervisors whether clients can be sent to the node. They go on reading from a replica that has lost its primary, unless the
 * question asks for the link too.
 */
import { findLag, type HealthFacts, healthOf, healthSections } from '../health/health.ts';
import { reasonToStay } from '../health/reason-to-stay.ts';
import type { HttpHost } from './http-host.ts';

/** Resolves with why the node is not ready for clients; '' if it is. */
export async function whyNotReady(host: HttpHost, needsPrimary: boolean): Promise<string> {
  const { problems } = healthOf(await healthFacts(host, healthSections));
  return problems.find(({ level, code }) => level === 'down' || (needsPrimary && code === 'primary-link-down'))?.summary ?? '';
}

/** Resolves with why the node is not ready, or lacks data that it should have; '' if the next node of a rolling restart can be stopped. */
export async function whyNotInSync(host: HttpHost): Promise<string> {
  return findLag(await healthFacts(host, healthSections))?.summary ?? '';
}

/** Resolves with why the node should not be stopped yet; '' if it may. */
export async function whyNotStop(host: HttpHost): Promise<string> {
  return reasonToStay(await healthFacts(host, ['persistence', 'replication', 'group', 'shards']));
}

/** Asks for what decides the node's health, with these sections of INFO. None of it waits for a shard. */
export async function healthFacts({ ask, config }: HttpHost, sections: readonly string[]): Promise<HealthFacts> {
  const isMember = config.values['cluster-enabled'];
  const [info, clusterInfo, nodes] = await ask(['INFO', ...sections], ...(isMember ? [['CLUSTER', 'INFO'], ['CLUSTER', 'NODES']] : []));
  // CLUSTER fails in the first moment of a start, until nodes.conf is read.
  return { info: String(info), cluster: isMember ? { info: String(clusterInfo), nodes: nodes instanceof Error ? '' : String(nodes) } : undefined };
}
