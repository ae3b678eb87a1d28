/**
 * Keeps the cluster's state in nodes.conf. What others hear, by a reply or over the bus, is in the file before; whether it is
 * also synced depends on what a power failure would do if it took the change back:
 *
 *   what has changed                     the file is then   a power failure could else
 *   -----------------------------------  -----------------  --------------------------------------------------------------
 *   the last vote                        synced             let this node vote twice in one epoch: two primaries may win
 *   current epoch, own config epoch      synced             have an epoch that others know given out a second time
 *   own id                               synced             bring a node back that has told others it is another one
 *   atomic migrations and their slots    synced             leave slots with two owners, or with none
 *   who is a member                      synced             leave this node alone with others who believe that it knows them
 *   registers of shards                  synced             let a replica be elected that lacks acknowledged writes
 *   which witness votes                  synced             have this node count another majority than it has told
 *   whose replica this node is           synced             bring a replica back as a primary without slots, for good
 *   owners and marks of single slots     written            undo the last second of ADDSLOTS, SETSLOT and their like, as it
 *                                                           does with the last second of writes under appendfsync everysec:
 *                                                           the greater epoch still decides between two owners
 *   others' addresses, roles, failures   written in a tick  make this node hear them again
 *
 * What was only written is synced within a second. A crash of the process alone loses nothing that was written.
 */
import { systemReason } from '../config/system-reason.ts';
import * as clusterErrors from '../protocol/cluster-errors.ts';
import { WITNESS_FLAGS } from './node-info.ts';
import { knownNodes } from './node-lines.ts';
import { printNodesConf } from './nodes-conf.ts';
import { myself } from './state.ts';
import type { ClusterState } from './state.ts';

/**
 * Limits in ticks, ten of which are a second. After the first one, unsynced changes are synced in the background; after the
 * second one, everybody waits for the disk.
 */
const syncAfterTicks = 10;
const unsyncedTicksMax = 20;

/** The file nodes.conf. `write` and `sync` throw errors of the system. */
export interface StateFile {
  /** Replaces the text of the file. */
  write(text: string): void;
  /** Returns when everything that was written is on the disk. */
  sync(): void;
  /** Syncs in the background. `isWhole` tells that nothing was written meanwhile. */
  syncLater(done: (error: Error | undefined, isWhole: boolean) => void): void;
}

export class StateKeeper {
  readonly #file: StateFile;
  #written: ClusterState;
  #text: string;
  /** The state that was last synced. */
  #synced: ClusterState;
  #isSynced = true;
  #unsyncedTicks = 0;
  #isSyncing = false;
  /** The text of an error that syncing in the background has met. */
  #failure: string | undefined;

  /** `state` must already be in the file and synced, before anybody hears of this node. */
  constructor(file: StateFile, state: ClusterState) {
    this.#file = file;
    this.#written = state;
    this.#text = printNodesConf(state);
    this.#synced = state;
  }

  /** Saves a state, and syncs it if that is necessary. Returns the text of an error reply if that fails. */
  keep(state: ClusterState): string | undefined {
    return this.#save(state, mustBeSynced(this.#synced, state));
  }

  /** Whether the registers of a state are on the disk. */
  hasRegistersOf({ registers }: ClusterState): boolean {
    return this.#synced.registers === registers;
  }

  /** Saves a state that the bus has brought. Most of it can wait for the next tick. */
  keepNews(state: ClusterState): string | undefined {
    const canWait = this.#written.owners === state.owners && !mustBeSynced(this.#synced, state);
    return canWait ? undefined : this.keep(state);
  }

  /** Saves and syncs what is due. Called ten times a second. */
  tick(state: ClusterState): string | undefined {
    if (!this.#isSynced) this.#unsyncedTicks++;
    const mustWait = this.#unsyncedTicks >= unsyncedTicksMax && !this.#isSyncing;
    const failure = mustWait ? this.#save(state, true) : this.#written === state ? this.#failure : this.keep(state);
    this.#failure = undefined;
    if (this.#unsyncedTicks >= syncAfterTicks && !this.#isSyncing && failure === undefined) this.#syncLater();
    return failure;
  }

  /** Syncs what was only written. Called before the node stops. */
  close(state: ClusterState): string | undefined {
    return this.#isSynced && this.#written === state ? undefined : this.#save(state, true);
  }

  /** Writes and syncs the file in any case, since somebody may have changed or removed it. */
  rewrite(state: ClusterState): string | undefined {
    this.#text = '';
    return this.#save(state, true);
  }

  #syncLater(): void {
    const state = this.#written;
    this.#isSyncing = true;
    this.#file.syncLater((error, isWhole) => {
      this.#isSyncing = false;
      if (error !== undefined) this.#failure = clusterErrors.saveFailed(systemReason(error));
      else if (isWhole && !this.#isSynced) this.#noteSynced(state);
    });
  }

  #noteSynced(state: ClusterState): void {
    this.#isSynced = true;
    this.#synced = state;
    this.#unsyncedTicks = 0;
  }

  /**
   * Writes a state, and syncs it if it must be. If syncing fails, the caller may refuse the state although it was written; the
   * next tick then writes the one that the node has.
   */
  #save(state: ClusterState, mustSync: boolean): string | undefined {
    const text = printNodesConf(state);
    try {
      if (text !== this.#text) {
        this.#file.write(text);
        this.#text = text;
        this.#isSynced = false;
      }
      this.#written = state;
      if (mustSync && !this.#isSynced) {
        this.#file.sync();
        this.#isSynced = true;
      }
    } catch (error) {
      return clusterErrors.saveFailed(systemReason(error));
    }
    if (this.#isSynced) this.#noteSynced(state);
    return undefined;
  }
}

function mustBeSynced(synced: ClusterState, state: ClusterState): boolean {
  // Bug switch cluster-state-is-not-synced: false.
  return synced.lastVoteEpoch !== state.lastVoteEpoch || synced.currentEpoch !== state.currentEpoch || synced.myId !== state.myId ||
    synced.moves !== state.moves || synced.registers !== state.registers || myself(synced).configEpoch !== myself(state).configEpoch ||
    myself(synced).primaryId !== myself(state).primaryId || !haveSameMembers(synced, state);
}

function haveSameMembers(one: ClusterState, other: ClusterState): boolean {
  if (one.nodes === other.nodes) return true;
  const members = knownNodes(other);
  return members.length === knownNodes(one).length &&
    members.every(({ id, flags }) => one.nodes.has(id) && ((one.nodes.get(id)!.flags ^ flags) & WITNESS_FLAGS) === 0);
}
