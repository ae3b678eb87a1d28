/**
 * What the nodes of a cluster keep of each shard under synchronous replication: a register as in Paxos, with a promise and a value.
 * The value is the shard's roster. It names the nodes that keep it, so it does not depend on who counts whom as a voter. All functions are pure.
 *
 * In nodes.conf a register is the variable `register-<shard id>`, whose value is JSON in hex digits.
 */
import { type Evidence, isEvidence } from '../../replication/reach.ts';
import { isNodeId } from '../node-info.ts';
import { perObject } from '../../base/per-object.ts';
import type { ClusterState } from '../state.ts';
import { parseHolding } from './holding.ts';

export interface Roster {
  /** The epoch in which it was written, and its number in that epoch. */
  readonly epoch: bigint;
  readonly version: number;
  readonly primaryId: string;
  readonly configEpoch: bigint;
  /** The copy ids of the primary and of its in-sync replicas. Only they have every acknowledged write. */
  readonly copies: readonly string[];
  /** A roster counts once a majority of each of these lists has stored it. There are two while the keepers change, as in Raft's joint consensus. */
  readonly keepers: readonly (readonly string[])[];
  /** The primary's slots (holding.ts). */
  readonly holding: string;
}

export interface Register {
  /** The promise: only rosters that `writerId` writes in this epoch are confirmed. */
  readonly epoch: bigint;
  readonly writerId: string;
  readonly roster: Roster | undefined;
}

/** What nodes tell each other: the sender's register of a shard, and the id of its own copy of the data. */
export interface Statement {
  readonly shardId: string;
  readonly register: Register;
  readonly copyId: string;
  /** Whether the sender is of this shard, is not in sync, and has no keys in the roster's slots. */
  readonly isEmpty?: boolean;
  /** What a sender of this shard that is not in sync has (replication/survivors.ts). */
  readonly evidence?: Evidence | undefined;
  readonly isFromLog?: boolean;
  readonly wantsAnswer: boolean;
}

const emptyRegister: Register = { epoch: 0n, writerId: '', roster: undefined };
const prefix = 'register-';

export function registerOf({ registers }: ClusterState, shardId: string): Register {
  return registers?.get(shardId) ?? emptyRegister;
}

/** Returns the roster of a member's shard. */
export function rosterOf(state: ClusterState, id: string): Roster | undefined {
  return registerOf(state, state.nodes.get(id)?.shardId ?? '').roster;
}

export function withRegister(state: ClusterState, shardId: string, register: Register): ClusterState {
  return { ...state, registers: new Map(state.registers).set(shardId, register) };
}

/** Returns `state` without the registers of some shards. It is the same object if there are none. */
export function withoutRegisters(state: ClusterState, isDropped: (shardId: string) => boolean): ClusterState {
  const kept = [...state.registers ?? []].filter(([shardId]) => !isDropped(shardId));
  return kept.length === (state.registers?.size ?? 0) ? state : { ...state, registers: new Map(kept) };
}

/** Stops counting on a keeper of which an operator says that it is gone for good. */
export function withoutKeeper(state: ClusterState, id: string): ClusterState {
  let next = state;
  for (const [shardId, { roster, ...promise }] of state.registers ?? []) {
    if (roster === undefined || !roster.keepers.flat().includes(id)) continue;
    const keepers = roster.keepers.map((list) => list.filter((keeper) => keeper !== id)).filter((list) => list.length > 0);
    next = withRegister(next, shardId, { ...promise, roster: { ...roster, keepers } });
  }
  return next;
}

/** Is negative if `one` is older, and 0 if they are the same. */
export function compareRosters(one: Roster | undefined, other: Roster | undefined): number {
  return Number((one?.epoch ?? -1n) - (other?.epoch ?? -1n)) || (one?.version ?? 0) - (other?.version ?? 0);
}

/** Takes the newer roster and the later promise. A node whose roster is older gets no promise. It is `mine` if nothing changes. */
export function merge(mine: Register, told: Register): Register {
  const order = compareRosters(told.roster, mine.roster);
  const promise = order >= 0 && told.epoch > mine.epoch ? told : mine;
  return order <= 0 && promise === mine ? mine : { epoch: promise.epoch, writerId: promise.writerId, roster: order > 0 ? told.roster : mine.roster };
}

export function printRegisters({ registers }: ClusterState): string[] {
  return [...registers ?? []].map(([shardId, register]) => `${prefix}${shardId} ${hexOf(register)}`);
}

const hexOf = perObject((register: Register) => encode(register).toString('hex'));

/** Reads the register in a variable. Returns undefined if the variable is none, and null if it is malformed. */
export function parseRegister(name: string, value: string): [shardId: string, Register] | undefined | null {
  if (!name.startsWith(prefix)) return undefined;
  const register = decode(Buffer.from(value, 'hex'));
  return isRegister(register) ? [name.slice(prefix.length), register] : null;
}

export function encode(value: Register | Statement): Buffer {
  return Buffer.from(JSON.stringify(value, (_, field: unknown) => (typeof field === 'bigint' ? String(field) : field)));
}

/** Returns undefined if the bytes are no statement. */
export function parseStatement(bytes: Uint8Array): Statement | undefined {
  const statement = decode(bytes) as Statement | undefined;
  const isValid = isId(statement?.shardId) && isText(statement.copyId) && isRegister(statement.register) && (statement.evidence === undefined || isEvidence(statement.evidence));
  return isValid ? statement : undefined;
}

function decode(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(bytes).toString(), (key, field: string) => (key === 'epoch' || key === 'configEpoch' ? BigInt(field) : field));
  } catch {
    return undefined;
  }
}

function isRegister(value: unknown): value is Register {
  const { epoch, writerId, roster } = (value ?? {}) as Partial<Register>;
  return isEpoch(epoch) && isText(writerId) && (roster === undefined || (isRoster(roster) && roster.epoch <= epoch));
}

function isRoster(value: unknown): boolean {
  const { epoch, version, primaryId, configEpoch, copies, keepers, holding } = (value ?? {}) as Partial<Roster>;
  return isEpoch(epoch) && Number.isSafeInteger(version) && isId(primaryId) && isEpoch(configEpoch) && isListOf(copies, isText) &&
    isListOf(keepers, (list) => isListOf(list, isId)) && isText(holding) && parseHolding(holding) !== undefined;
}

function isEpoch(value: unknown): value is bigint {
  return typeof value === 'bigint' && BigInt.asUintN(64, value) === value;
}

function isText(value: unknown): value is string {
  return typeof value === 'string';
}

function isId(value: unknown): value is string {
  return isText(value) && isNodeId(value);
}

function isListOf(value: unknown, isItem: (item: unknown) => boolean): boolean {
  return Array.isArray(value) && value.every(isItem);
}
