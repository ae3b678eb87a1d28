/** All memory limits as a thread sees them, and the lists of candidates that they need in each database. */
import { type Control, Setting } from '../channel/control.ts';
import { readFence } from '../channel/memory-order.ts';
import { allDatabases, Rule } from '../keyspace/candidates.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { Limit, type NodeMemory } from './limit.ts';

/** The limits under one generation of the settings. */
interface LimitSet {
  /** By database, the hidden ones included. */
  readonly rules: Uint8Array;
  /** Those of databases come first, since they free memory for maxmemory too. */
  readonly all: readonly Limit[];
  /** Holds the limit of all data, if there is one. */
  readonly ofNode: readonly Limit[];
  /** For the first databases: the own limit, if there is one, and then `ofNode`. */
  readonly byDatabase: readonly (readonly Limit[])[];
}

/** Has all threads follow a change of a limit, a policy or value-compression. */
export function applyLimits(node: NodeMemory): void {
  const { control } = node;
  const { all, rules } = readSettings(node);
  for (const limit of all) limit.reportAll(rules);
  control.memory.beginGeneration(all.length > 0);
  if (!all.some((limit) => limit.isExceeded())) return;
  for (let shard = 0; shard < control.shardCount; shard++) control.wakeShard(shard);
}

export class Limits {
  readonly #node: NodeMemory;
  #generation = 0;
  #set: LimitSet = { rules: new Uint8Array(0), all: [], ofNode: [], byDatabase: [] };

  constructor(node: NodeMemory) {
    this.#node = node;
  }

  get maxmemory(): Limit | undefined {
    return this.#current().ofNode.at(0);
  }

  /** Returns the limits for which a database counts, or with `allDatabases` all limits. */
  of(db: number): readonly Limit[] {
    const { all, ofNode, byDatabase } = this.#current();
    return db === allDatabases ? all : db < byDatabase.length ? byDatabase[db]! : ofNode;
  }

  /** Whether a limit is that of the present settings. Shards report to no other. */
  isCurrent(limit: Limit): boolean {
    return this.of(limit.db).includes(limit);
  }

  /** Whether the node or any database is close to its limit. */
  readonly isShort = (): boolean => {
    const limits = this.of(allDatabases);
    for (let i = 0; i < limits.length; i++) if (limits[i]!.liveBytes() > limits[i]!.shortBytes) return true;
    return false;
  };

  /** Whether a database's own limit refuses commands that need memory. */
  isDatabaseFull(db: number, heedsOverdraft: boolean): boolean {
    const limit = this.of(db).at(0);
    return limit?.db === db && limit.refusesWrites(heedsOverdraft);
  }

  /** Returns the memory that all queued writes may take, if one is for a database or for `allDatabases`. */
  queuedBytesMax(db: number): number {
    const limits = this.of(db);
    let bytes = Infinity;
    for (let i = 0; i < limits.length; i++) bytes = Math.min(bytes, limits[i]!.halfMarginBytes);
    return bytes;
  }

  /** Whether a shard's lists of candidates need work. This needs no lock. */
  areListsBehind(keyspace: Keyspace): boolean {
    const { isIncomplete, generation } = keyspace.candidates;
    return isIncomplete || generation !== this.#node.control.memory.generation || this.#hasUnhiddenKeys(keyspace);
  }

  /** Gives a locked shard the present rules. */
  updateRules(keyspace: Keyspace): void {
    const { candidates } = keyspace;
    const { rules } = this.#current();
    if (candidates.generation !== this.#generation) candidates.setRules(rules, this.#generation);
    if (this.#hasUnhiddenKeys(keyspace)) candidates.beginWalk();
  }

  /** Reports a locked shard in which a database, or `allDatabases`, may have changed. */
  report(keyspace: Keyspace, db: number = allDatabases): void {
    this.updateRules(keyspace);
    const limits = this.of(db);
    for (let i = 0; i < limits.length; i++) limits[i]!.report(keyspace);
  }

  #hasUnhiddenKeys({ candidates: { asideSlot } }: Keyspace): boolean {
    return asideSlot >= 0 && !this.#node.control.isHidden(asideSlot);
  }

  #current(): LimitSet {
    const { generation } = this.#node.control.memory;
    if (generation === this.#generation) return this.#set;
    readFence();
    this.#generation = generation;
    return (this.#set = readSettings(this.#node));
  }
}

/** Returns the most that all data may take, or 0 for no limit. */
export function nodeLimitBytes({ settings, memory: { process } }: Control): number {
  const maxmemory = settings[Setting.maxmemory]!;
  return Math.min(maxmemory, process.limitBytes) || maxmemory || process.limitBytes;
}

function readSettings(node: NodeMemory): LimitSet {
  const { databaseLimits } = node.control;
  const rules = Uint8Array.from({ length: 2 * node.keyspaces[0]!.databaseCount }, (_, db) => ruleOf(node, db));
  const anyRule = rules.reduce((all, rule) => all | rule);
  const maxmemory = nodeLimitBytes(node.control);
  const ofNode = maxmemory === 0 ? [] : [new Limit(node, allDatabases, maxmemory, anyRule)];
  const ofDatabases = Array.from({ length: databaseLimits.end }, (_, db) => {
    const bytes = databaseLimits.limitBytes(db);
    return bytes === 0 ? [] : [new Limit(node, db, bytes, rules[db]! & ~Rule.move)];
  });
  const byDatabase = ofDatabases.map((own) => own.concat(ofNode));
  return { rules, ofNode, byDatabase, all: ofDatabases.flat().concat(ofNode) };
}

/** A data set that arrives in the hidden databases loses no keys. Values go to disk for maxmemory alone. */
function ruleOf({ control, keyspaces }: NodeMemory, db: number): number {
  const { settings, databaseLimits } = control;
  const { cold, databaseCount } = keyspaces[0]!;
  const { order, onlyVolatile } = control.policyOf(db);
  const hasMaxmemory = nodeLimitBytes(control) !== 0;
  if (!hasMaxmemory && databaseLimits.limitBytes(db) === 0) return 0;
  let rule = settings[Setting.valueCompression] === 1 ? Rule.compress : 0;
  if (hasMaxmemory && cold !== undefined) rule |= Rule.move;
  if (order !== undefined && db < databaseCount) rule |= Rule.evict | (onlyVolatile ? Rule.onlyVolatile : 0);
  return rule;
}
