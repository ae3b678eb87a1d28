/**
 * Begins the node's membership with the state in nodes.conf, or as a new node that is alone. The file is written once, so that it
 * certainly exists and can be written. Throws errors of the system, and NodesConfError if the file is corrupt.
 */
import { randomHexId } from '../base/random-hex.ts';
import { ClusterNode } from './cluster-node.ts';
import type { ClusterHost } from './cluster-host.ts';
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
  /** Settles when the file has been written for the first time. */
  readonly written: Promise<void>;
}

/** Watches the disk of nodes.conf. */
export interface DiskWatcher {
  track(work: Promise<void>): Promise<void>;
  /** As in StateFile. */
  isStalled(): boolean;
}

/** Opens the node. `path` is that of nodes.conf, and `around` is the server. */
export function openClusterNode(
  path: string,
  settings: ClusterSettings,
  around: Omit<ClusterHost, 'file' | 'newId'>,
  disk: DiskWatcher = { track: (work) => work, isStalled: () => false },
): OpenedCluster {
  const file = new NodesFile(path);
  const loaded = loadNodesFile(path, around.now(), randomHexId());
  const state = loaded?.state ?? newClusterState(randomHexId(), randomHexId());
  const host: ClusterHost = {
    file: watched(file, disk, () => written),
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
  const written: Promise<void> = file.write(printNodesConf(node.state)).then(() => file.sync());
  node.holdUntil(written);
  return { node, written, wasKnown: loaded !== undefined, wasCut: loaded?.wasCut === true };
}

function watched(file: NodesFile, disk: DiskWatcher, first: () => Promise<void>): StateFile {
  return {
    write: (text, onEnd) => void disk.track(first().then(() => file.write(text))).then(onEnd, onEnd),
    sync: (onEnd) => void disk.track(file.sync()).then(onEnd, onEnd),
    isStalled: () => disk.isStalled(),
  };
}
