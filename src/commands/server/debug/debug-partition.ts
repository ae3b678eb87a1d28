/** DEBUG PARTITION: a broken network between nodes of a cluster or members of a group, for tests. */
import * as clusterErrors from '../../../protocol/cluster-errors.ts';
import type { DoorCall } from '../../call/door-call.ts';
import type { Node } from '../../call/node.ts';
import { doorPart } from './debug-row.ts';

export const partition = doorPart('partition', [2, Infinity], (call: DoorCall) => {
  const { server, reply } = call;
  const nodes = placesByName(server);
  if (nodes === undefined) return call.fail(clusterErrors.clusterDisabled);
  const ids = Array.from({ length: call.argc - 2 }, (_, i) => call.latin1(i + 2));
  const unknown = ids.find((id) => !nodes.has(id));
  if (unknown !== undefined) return call.fail(clusterErrors.clusterUnknownNode(unknown));
  server.cutOff(ids.flatMap((id) => nodes.get(id)!));
  return reply.ok();
});

/** Returns where each node listens, by its id in a cluster and its address in a group. */
function placesByName({ cluster, group }: Node): ReadonlyMap<string, Parameters<Node['cutOff']>[0]> | undefined {
  if (group !== undefined) return new Map(group.view().members.map((member) => [member.name, [member]]));
  if (cluster === undefined) return undefined;
  return new Map(Array.from(cluster.state.nodes, ([id, { ip, port, tlsPort, busPort }]) => [id, [port, tlsPort, busPort].map((each) => ({ host: ip, port: each }))]));
}
