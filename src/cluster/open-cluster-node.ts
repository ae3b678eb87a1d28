/**
 * Begins the node's membership with the state in nodes.conf, or as a new node that is alone. The file is written once, so that it
 * certainly exists and can be written. Throws errors of the system, and NodesConfError if the file is corrupt.
 */
import { randomHexId } from '../base/random-hex.ts';
import { ClusterNode } from './cluster-node.ts';
import type { ClusterHost } from './cluster-node.ts';
import { printNodesConf } from './nodes-conf.ts';
import { NodesFile, loadNodesFile } from './nodes-file.ts';
import type { ClusterSettings } from './settings.ts';
import type { StateFile } from './state-keeper.ts';
import { newClusterState } from './state.ts';

export interface OpenedCluster {
  readonly node: ClusterNode;
  /** Whether there was a file. If not, the node has a new id. */
  readonly wasKnown: boolean;
  /** Whether a power failure had damaged the file, so that its last synced version was taken. */
  readonly wasCut: boolean;
}

/** Opens the node. `path` is that of nodes.conf, and `around` is the server. While `isDiskStalled`, the file is not touched. */
export function openClusterNode(
  path: string,
  settings: ClusterSettings,
  around: Omit<ClusterHost, 'file' | 'newId'>,
  isDiskStalled: () => boolean = () => false,
): OpenedCluster {
  const loaded = loadNodesFile(path, around.now(), randomHexId());
  const state = loaded?.state ?? newClusterState(randomHexId(), randomHexId());
  const host: ClusterHost = {
    file: unlessStalled(new NodesFile(path), isDiskStalled),
    newId: randomHexId,
    keyCount: () => around.keyCount(),
    slotKeyCount: (slot) => around.slotKeyCount(slot),
    dropKeys: () => around.dropKeys(),
    now: () => around.now(),
    uptimeMs: () => around.uptimeMs(),
    random: around.random,
    syncPort: around.syncPort,
    get replication() {
      return around.replication;
    },
  };
  const node = new ClusterNode(host, settings, state);
  host.file.write(printNodesConf(node.state));
  host.file.sync();
  return { node, wasKnown: loaded !== undefined, wasCut: loaded?.wasCut === true };
}

/** Returns a file that fails where it would block the main thread. */
function unlessStalled(file: StateFile, isDiskStalled: () => boolean): StateFile {
  const usable = (): StateFile => {
    if (isDiskStalled()) throw new Error('The disk does not answer');
    return file;
  };
  return { write: (text) => usable().write(text), sync: () => usable().sync(), syncLater: (done) => file.syncLater(done) };
}
