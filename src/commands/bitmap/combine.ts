/** BITOP: a bitwise operation over strings, whose keys may live on several shards, stored under another key. */
import { empty } from '../../base/empty.ts';
import { StringEncoding, ValueType, valueLength, valueOffset } from '../../keyspace/entry.ts';
import { holdAllValues } from '../../keyspace/lending.ts';
import type { Arena } from '../../memory/arena.ts';
import * as errors from '../../protocol/errors.ts';
import { AddressList } from '../../structures/address-list.ts';
import { type BitOperation, type BitSources, combineBits } from '../../structures/bit-operation.ts';
import { removeTarget } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import { WordChoice } from '../call/word-choice.ts';
import { allKeys, oneKey } from '../table/key-specs.ts';
import { logSet, stringUnder } from '../string/write-string.ts';
import { Extent } from '../call/extent-kinds.ts';
import { shardRow } from './family.ts';

const operations = new WordChoice('and', 'or', 'xor', 'not', 'diff', 'diff1', 'andor', 'one');
const firstSource = 3;

/** The strings of the call in hand. Their entries stay where they are when the result is allocated. */
class Sources implements BitSources {
  longestBytes = 0;
  readonly #arenas: Arena[] = [];
  /** An absent key has 0. */
  readonly #entries = new AddressList();

  get count(): number {
    return this.#entries.length;
  }

  /** Returns false after an error reply. */
  find(call: Call): boolean {
    this.#entries.clear();
    this.longestBytes = 0;
    holdAllValues();
    for (let source = 0; source < call.argc - firstSource; source++) {
      const entry = call.findForRead(firstSource + source);
      const keyspace = call.keyspaceOf(firstSource + source);
      if (entry !== 0 && !call.hasType(keyspace, entry, ValueType.string)) return false;
      this.#arenas[source] = keyspace.arena;
      this.#entries.push(entry);
      this.longestBytes = Math.max(this.longestBytes, this.lengthOf(source));
    }
    return true;
  }

  arenaOf(source: number): Arena {
    return this.#arenas[source]!;
  }

  offsetOf(source: number): number {
    const entry = this.#entries.at(source);
    return entry === 0 ? 0 : valueOffset(this.arenaOf(source), entry);
  }

  lengthOf(source: number): number {
    const entry = this.#entries.at(source);
    return entry === 0 ? 0 : valueLength(this.arenaOf(source), entry);
  }

  /** Lets go of the arenas, which may be those of a rehearsal. */
  release(): void {
    empty(this.#arenas);
  }
}

const sources = new Sources();

export const bitop = shardRow('bitop', {
  arity: -4, flags: ['write', 'denyoom'], keys: [...oneKey('OW update', 2), ...allKeys('RO access', 1, firstSource)], extent: Extent.all,
  since: '2.6.0', summary: 'Stores the result of a bitwise operation over string values.',
  syntax: 'BITOP <AND | OR | XOR | NOT | DIFF | DIFF1 | ANDOR | ONE> destkey key [key ...]', complexity: 'O(N)',
  execute(call) {
    const operation = operations.at(call, 1);
    if (operation === undefined) return call.fail(errors.syntax);
    const sourceCount = call.argc - firstSource;
    if (operation === 'not' && sourceCount !== 1) return call.fail(errors.bitOpNotSources);
    if (needsTwo(operation) && sourceCount < 2) return call.fail(errors.bitOpSources(operation.toUpperCase()));
    if (sources.find(call)) storeResult(call, operation, sources.longestBytes);
    sources.release();
  },
});

function needsTwo(operation: BitOperation): boolean {
  return operation === 'diff' || operation === 'diff1' || operation === 'andor';
}

/** Stores the result. It is complete before it takes the place of what was there, since the target may be one of the sources. */
function storeResult(call: Call, operation: BitOperation, bytes: number): void {
  if (bytes === 0) {
    removeTarget(call, 2);
    return call.reply.integer(0);
  }
  const keyspace = call.keyspaceOf(2);
  const { arena } = keyspace;
  const fresh = keyspace.strings.prepare(call.bytes, call.offset(2), call.length(2), bytes, StringEncoding.raw);
  const start = valueOffset(arena, fresh);
  combineBits(operation, sources, arena.u8, start, bytes);
  keyspace.install(call.db, call.slotOf(2), call.peek(2), fresh);
  call.touch(keyspace, fresh);
  call.changes++;
  logSet(call, 2, stringUnder(call, 2, fresh).of(arena.u8, start, bytes, StringEncoding.raw));
  call.reply.integer(bytes);
}
