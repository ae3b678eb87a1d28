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

/** Ten ticks are a second. */
const syncAfterTicks = 10;

/** The file nodes.conf. It does one thing at a time, in the background, and tells errors of the system to `done`. */
export interface StateFile {
  /** Replaces the text of the file. After a failure the old text stays. */
  write(text: string, done: (error?: unknown) => void): void;
  sync(done: (error?: unknown) => void): void;
  /** Whether the disk hangs, and the node is to go on without it. */
  isStalled?(): boolean;
}

/** `write` syncs only as the table above says. `rewrite` writes and syncs even an unchanged text. */
export type SaveMode = 'write' | 'sync' | 'rewrite';

/** Gets the text of an error reply if the save has failed. */
type OnSaved = (failure: string | undefined) => void;

export class StateKeeper {
  readonly #file: StateFile;
  #written: ClusterState;
  #text: string;
  /** The state that was last synced. */
  #synced: ClusterState;
  #isSynced = true;
  #unsyncedTicks = 0;
  #isBusy = false;
  readonly #requests: { readonly state: ClusterState; readonly mode: SaveMode; readonly done: OnSaved }[] = [];

  /** `state` must already be in the file and synced, before anybody hears of this node. */
  constructor(file: StateFile, state: ClusterState) {
    this.#file = file;
    this.#written = state;
    this.#text = printNodesConf(state);
    this.#synced = state;
  }

  /** Saves a state. Of the states that come while the file is busy, only the last is written. */
  save(state: ClusterState, mode: SaveMode, done: OnSaved): void {
    this.#requests.push({ state, mode, done });
    try {
      this.#saveNext();
    } catch (error) {
      // This save would never end, and all later ones would wait for it. So an internal error ends the process, even
      // if the caller is a command.
      queueMicrotask(() => {
        throw error;
      });
    }
  }

  /** Whether the registers of a state are on the disk. */
  hasRegistersOf({ registers }: ClusterState): boolean {
    return this.#synced.registers === registers;
  }

  /** Whether a state is written and synced. */
  has(state: ClusterState): boolean {
    return this.#written === state && this.#isSynced;
  }

  /** Called ten times a second, unless it `has` the state. Returns whether a save is due. */
  tick(state: ClusterState, hasFailed: boolean): boolean {
    if (!this.#isSynced) this.#unsyncedTicks++;
    return !this.#isBusy && (hasFailed || this.#written !== state || this.#unsyncedTicks >= syncAfterTicks);
  }

  #saveNext(): void {
    if (this.#isBusy || this.#requests.length === 0) return;
    const requests = this.#requests.splice(0);
    const { state } = requests.at(-1)!;
    const text = printNodesConf(state);
    const mustSync = requests.some(({ mode }) => mode !== 'write') || this.#unsyncedTicks >= syncAfterTicks ||
      mustBeSynced(this.#synced, state);
    const finish = (error?: unknown): void => {
      const failure = error === undefined ? undefined : clusterErrors.saveFailed(systemReason(error));
      for (const { done } of requests) done(failure);
      this.#isBusy = false;
      this.#saveNext();
    };
    this.#isBusy = true;
    if (text === this.#text && requests.every(({ mode }) => mode !== 'rewrite')) {
      return this.#afterWrite(state, mustSync, finish);
    }
    this.#file.write(text, (error) => {
      if (error !== undefined) return finish(error);
      [this.#text, this.#isSynced] = [text, false];
      return this.#afterWrite(state, mustSync, finish);
    });
  }

  #afterWrite(state: ClusterState, mustSync: boolean, finish: (error?: unknown) => void): void {
    this.#written = state;
    if (this.#isSynced) this.#synced = state;
    if (this.#isSynced || !mustSync) return finish();
    return this.#file.sync((error) => {
      if (error === undefined) [this.#isSynced, this.#synced, this.#unsyncedTicks] = [true, state, 0];
      finish(error);
    });
  }
}

/** Whether a change that the bus has brought has to be saved before others hear of it. Most can wait for a tick. */
export function isUrgent(former: ClusterState, state: ClusterState): boolean {
  return former.owners !== state.owners || mustBeSynced(former, state);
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
