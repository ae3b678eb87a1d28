/** The effect that gives a key its mark against eviction, or takes it away. */
import type { Effects } from '../effects/effects.ts';
import { isBlessed, keyLength, keyOffset } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';

/** Leaves the effect that blesses a key if it is blessed, and else takes that back. */
export function emitBlessing(effects: Effects, db: number, { arena }: Keyspace, entry: number): void {
  effects.command(db, 'BLESS', 3);
  effects.text(isBlessed(arena, entry) ? 'SET' : 'CLEAR');
  effects.bytes(arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
  effects.text('NO-EVICT');
}
