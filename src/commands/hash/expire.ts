/** HEXPIRE, HPEXPIRE, HEXPIREAT, HPEXPIREAT and HPERSIST. Fields whose new time has come are removed. */
import * as errors from '../../protocol/errors.ts';
import { AddressList } from '../../structures/address-list.ts';
import type { Call } from '../call/call.ts';
import { wrongTypeEntry } from '../call/collection.ts';
import { CommandOptions } from '../call/options.ts';
import type { ShardCommand } from '../table/command.ts';
import { hasField, inBatch, removeField, setFieldExpiry } from './field.ts';
import { FieldBlock } from './field-block.ts';
import { readFieldTime } from './field-time.ts';
import { assureRoomForFields, findHashForRemoval, settle } from './key.ts';
import { logExpiries, logPersisted, logRemoved } from './log-fields.ts';
import { shardRow } from './family.ts';

const Condition = { none: 0, nx: 1, xx: 2, gt: 4, lt: 8 } as const;
const noField = -2;
const noExpiry = -1;
const notMet = 0;
const isSet = 1;
const isRemoved = 2;

/** What a command is to do to the expiry of fields, or of members of a set, and what it has done. */
export class ExpiryChange {
  readonly block: FieldBlock;
  /** The new time in milliseconds since 1970; -1 for none. */
  atMs = -1;
  /** Bits of Condition. */
  conditions: number = Condition.none;
  /** Arguments that name fields which have changed. */
  readonly changed = new AddressList();
  readonly #options = new CommandOptions<ExpiryChange>({ unknown: (call, i) => errors.unknownArgument(call.latin1(i)) });
  readonly #absent: string;

  /** The block begins with `word`, and `absent` is what the command says without one. */
  constructor(block: FieldBlock, word: string, absent: string) {
    this.block = block;
    this.#absent = absent;
    this.#options
      .on(word, 0, (change, call, i) => change.block.read(call, i))
      .on('nx', 0, (change) => { change.conditions |= Condition.nx; })
      .on('xx', 0, (change) => { change.conditions |= Condition.xx; })
      .on('gt', 0, (change) => { change.conditions |= Condition.gt; })
      .on('lt', 0, (change) => { change.conditions |= Condition.lt; });
  }

  /** Reads the conditions and the block; false after an error reply. */
  read(call: Call): boolean {
    this.block.first = 0;
    this.conditions = Condition.none;
    if (!this.#options.read(call, 3, this)) return false;
    if (this.block.first === 0) call.fail(this.#absent);
    else if ((this.conditions & (this.conditions - 1)) !== 0) call.fail(errors.conditionsConflict);
    return !call.failed;
  }

  /** Whether the new time may take the place of `before`, which is 0 for what does not expire: that counts as what expires last. */
  mayReplace(before: number): boolean {
    switch (this.conditions) {
      case Condition.nx: return before === 0;
      case Condition.xx: return before !== 0;
      case Condition.gt: return before !== 0 && this.atMs > before;
      case Condition.lt: return before === 0 || this.atMs < before;
      default: return true;
    }
  }
}

const inHand = new ExpiryChange(new FieldBlock(1, errors.numFieldsNotPositive), 'fields', errors.fieldsAbsent);

export const hexpire = expireRow('hexpire', 'seconds from now', 'seconds', 1000, true);
export const hpexpire = expireRow('hpexpire', 'milliseconds from now', 'milliseconds', 1, true);
export const hexpireat = expireRow('hexpireat', 'a time in seconds', 'unix-time-seconds', 1000, false);
export const hpexpireat = expireRow('hpexpireat', 'a time in milliseconds', 'unix-time-milliseconds', 1, false);

export const hpersist = shardRow('hpersist', {
  arity: -5, flags: ['write', 'fast'], keys: 'RW update',
  since: '7.4.0', summary: 'Removes the expiry of fields.', syntax: 'HPERSIST key FIELDS numfields field [field ...]',
  complexity: 'O(N) with N fields',
  execute(call) {
    const entry = findHashForRemoval(call);
    if (entry === wrongTypeEntry || !inHand.block.readLast(call, 2)) return;
    inHand.atMs = -1;
    changeEach(call, entry, inHand, persistFields);
  },
});

function expireRow(name: string, what: string, unit: string, unitMs: number, isRelative: boolean): ShardCommand {
  return shardRow(name, {
    arity: -6, flags: ['write', 'fast'], keys: 'RW update',
    since: '7.4.0', summary: `Sets the expiry of fields to ${what}.`,
    syntax: `${name.toUpperCase()} key ${unit} [NX | XX | GT | LT] FIELDS numfields field [field ...]`, complexity: 'O(N) with N fields',
    execute(call) {
      const entry = findHashForRemoval(call);
      if (entry === wrongTypeEntry) return;
      inHand.atMs = readFieldTime(call, 2, unitMs, isRelative ? call.countedFromMs : 0, name);
      if (!call.failed && inHand.read(call)) changeEach(call, entry, inHand, expireFields);
    },
  });
}

/** Has `changeAll` change the fields of the block and answer, unless memory would run out, and leaves the effect. */
function changeEach(call: Call, entry: number, change: ExpiryChange, changeAll: typeof expireFields): void {
  const { count } = change.block;
  if (count > 1) assureRoomForFields(call, entry);
  change.changed.clear();
  call.reply.array(count);
  inBatch(call, entry, count, changeAll, change);
  if (change.changed.length > 0) logExpiryChanges(call, entry, change.changed, change.atMs);
}

function expireFields(call: Call, entry: number, change: ExpiryChange): void {
  const { first, end } = change.block;
  for (let i = first; i < end; i++) call.reply.integer(expireField(call, entry, i, change));
}

function persistFields(call: Call, entry: number, change: ExpiryChange): void {
  const { first, end } = change.block;
  for (let i = first; i < end; i++) call.reply.integer(persistField(call, entry, i, change));
}

/** Gives the field that argument `i` names the new expiry, or removes it if that time has come. Returns what the client is told. */
function expireField(call: Call, entry: number, i: number, change: ExpiryChange): number {
  if (!hasField(call, entry, i)) return noField;
  if (!change.mayReplace(call.keyspaceOf(1).hashes.expiryMs)) return notMet;
  change.changed.push(i);
  return expireFoundField(call, entry, i, change.atMs) ? isRemoved : isSet;
}

/** Gives a field that there is its expiry, or removes it (true) if that time has come. */
export function expireFoundField(call: Call, entry: number, i: number, atMs: number): boolean {
  if (atMs <= call.nowMs) return removeField(call, entry, i);
  setFieldExpiry(call, entry, i, atMs);
  return false;
}

function persistField(call: Call, entry: number, i: number, { changed }: ExpiryChange): number {
  if (!hasField(call, entry, i)) return noField;
  if (call.keyspaceOf(1).hashes.expiryMs === 0) return noExpiry;
  setFieldExpiry(call, entry, i, 0);
  changed.push(i);
  return isSet;
}

/** Leaves the effect of fields having been given a time, -1 for none, or removed if it has come, and settles the key. */
export function logExpiryChanges(call: Call, entry: number, fields: AddressList, atMs: number): void {
  if (atMs < 0) logPersisted(call, fields);
  else if (atMs <= call.nowMs) logRemoved(call, fields);
  else logExpiries(call, fields, atMs);
  settle(call, entry);
  call.changes += fields.length;
}
