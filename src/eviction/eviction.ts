/** All limits of memory as one shard heeds them: those of databases, and maxmemory for their sum. limit-keeper.ts says how one is kept. */
import type { Clock } from '../base/clock.ts';
import { type Control, Setting } from '../channel/control.ts';
import type { Call } from '../commands/call/call.ts';
import { select } from '../commands/connection/connection-state.ts';
import { CommandFlag, type ShardCommand } from '../commands/table/command.ts';
import { execId, flagsOf, rows } from '../commands/table/table.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { Freeing } from './freeing.ts';
import { IdleCompression } from './idle-compression.ts';
import type { EvictionHost } from './key-evictor.ts';
import { type KeeperParts, LimitKeeper } from './limit-keeper.ts';
import { type Peers, wholeNode } from './ranking.ts';

/** This is 1 for the commands that put a key into a database which an argument names. */
const namesTarget = Uint8Array.from(rows, (row) => Number((row as ShardCommand).changesOtherDatabases === true));
const selectId = rows.indexOf(select);

export function hasLimit({ settings, databaseLimits }: Control): boolean {
  return settings[Setting.maxmemory] !== 0 || databaseLimits.end !== 0;
}

export class Eviction {
  readonly #control: Control;
  readonly #parts: KeeperParts;
  readonly #node: LimitKeeper;
  readonly #databases: LimitKeeper[] = [];
  #selectedDb = -1;
  #fullDb = -1;

  /** Keys of `own` are evicted. */
  constructor(host: EvictionHost, peers: Peers, own: Keyspace, clock: Clock) {
    this.#control = host.control;
    this.#parts = { control: host.control, peers, own, clock, random: host.random, freeing: new Freeing(host, own, peers, clock) };
    this.#node = new LimitKeeper(this.#parts, wholeNode);
  }

  /** Whether maxmemory lets commands that need memory be executed: there is some, or there will be. */
  get hasRoom(): boolean {
    return this.#node.hasRoom;
  }

  /** Returns the database that the command in hand would add to though that is full, or -1. */
  fullDatabase(call: Call): number {
    if (call.id === execId) return this.#fullDatabaseOfParts(call);
    const db = namesTarget[call.id] === 1 ? targetOf(call) : (flagsOf[call.id]! & CommandFlag.denyoom) === 0 ? -1 : call.db;
    return db >= 0 && db < this.#control.databaseLimits.end && !this.#keeperOf(db).hasRoom ? db : -1;
  }

  /** Frees memory for a moment wherever more is in use than allowed; false if there was nothing to do. */
  free(isBeforeCommand = false): boolean {
    let hasFreed = false;
    for (let db = 0; db < this.#control.databaseLimits.end; db++) if (this.#keeperOf(db).free(isBeforeCommand)) hasFreed = true;
    return this.#freeForNode(isBeforeCommand) || hasFreed;
  }

  /** Does so before a command. Only scripts, transactions and the like concern other databases than their client's. */
  freeBefore(call: Call): void {
    const { id, db } = call;
    if (call.participants.length > 1 && this.#parts.freeing.movesValues()) this.#repayOthers(call.heldKeyspaces());
    if ((flagsOf[id]! & (CommandFlag.write | CommandFlag.readonly)) === 0 || namesTarget[id] === 1) {
      this.free(true);
      return;
    }
    if (db < this.#control.databaseLimits.end) this.#keeperOf(db).free(true);
    this.#freeForNode(true);
  }

  /** Whether more memory is in use anywhere than allowed, or nearly so. */
  isNeeded(): boolean {
    for (let db = 0; db < this.#control.databaseLimits.end; db++) if (this.#keeperOf(db).isNeeded()) return true;
    return this.#node.isNeeded();
  }

  /** Tells other shards how much this one uses. It has to be called before anybody learns of a change. */
  noteUse(): void {
    for (let db = 0; db < this.#control.databaseLimits.end; db++) this.#keeperOf(db).noteUse();
    this.#node.noteUse();
  }

  /** Goes on with what leaves gaps on disk (ColdShift); false if there is nothing to do. */
  tidy(): boolean {
    return this.#parts.freeing.cold?.tidy() === true;
  }

  /** A transaction is judged before the door has executed its SELECTs, so they are followed here. */
  #fullDatabaseOfParts(exec: Call): number {
    this.#selectedDb = this.#fullDb = -1;
    exec.sumOverParts(this.#judgePart);
    return this.#fullDb;
  }

  readonly #judgePart = (call: Call): number => {
    if (call.id === selectId && call.int(1) >= 0 && call.int(1) < this.#parts.own.databaseCount) this.#selectedDb = call.int(1);
    if (this.#selectedDb >= 0) call.db = this.#selectedDb;
    this.#fullDb = Math.max(this.#fullDb, this.fullDatabase(call));
    return 0;
  };

  /** The first of `keyspaces` is the own one. */
  #repayOthers(keyspaces: readonly Keyspace[]): void {
    for (let i = 1; i < keyspaces.length; i++) {
      for (let db = 0; db < this.#control.databaseLimits.end; db++) this.#keeperOf(db).repay(keyspaces[i]!);
      this.#node.repay(keyspaces[i]!);
    }
  }

  #freeForNode(isBeforeCommand: boolean): boolean {
    if (this.#control.settings[Setting.allCold] === 1) this.#makeAllCold();
    return this.#node.free(isBeforeCommand);
  }

  #makeAllCold(): void {
    const { control, own, clock, freeing } = this.#parts;
    if (control.settings[Setting.valueCompression] === 1) new IdleCompression(own, control, clock).walkAll();
    freeing.cold?.moveAll();
  }

  #keeperOf(db: number): LimitKeeper {
    while (this.#databases.length <= db) this.#databases.push(new LimitKeeper(this.#parts, this.#databases.length));
    return this.#databases[db]!;
  }
}

/** Returns the database into which COPY or MOVE puts its key; NaN if the argument is no number. */
function targetOf(call: Call): number {
  const { databases } = rows[call.id] as ShardCommand;
  if (Array.isArray(databases)) return call.int(databases[0] as number);
  const { option } = databases as { readonly option: string };
  for (let i = call.argc - 2; i > 2; i--) if (call.latin1(i).toLowerCase() === option) return call.int(i + 1);
  return call.db;
}
