/**
 * Bounds the memory that a command takes for cold values, which are those that are compressed or on disk. Each one
 * that a look-up brings back is a loan. A thread holds a few megabytes of loans beside the first and the last two, and
 * makes older ones cold again while the command goes on.
 *
 * - A read keeps the cold entry, so ending its loan costs nothing. The value stays plain only if it fits, and is from
 *   the disk or is read again and again.
 * - A write may have changed the value, so that is compressed or stored anew. Its last loans stay plain.
 *
 * Between `begin` and `end` the shards stay locked, and nothing compacts them or frees memory for a limit.
 */
import { assert } from '../base/assert.ts';
import { freedBlocksPerStep, lentBytesMax } from '../base/capacities.ts';
import { keptBytes } from '../base/scratch-buffer.ts';
import { type Control, Setting } from '../channel/control.ts';
import { Pressure } from '../channel/process-memory.ts';
import { changeMark } from '../keyspace/change-mark.ts';
import { readsOfUse } from '../keyspace/compressed-values.ts';
import { isCold, isCompressed, keyLength, keyOffset, wasReadFlag } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { type Lender, lending } from '../keyspace/lending.ts';
import { ArenaFullError } from '../memory/arena.ts';
import { allowance } from '../memory/growth.ts';
import { returnFreePages } from '../memory/page-return.ts';
import { bringBack, goCold, mayGoCold, unnoticed } from '../persistence/cold-values.ts';
import { compressValue, mayCompress } from '../persistence/compress-value.ts';
import { compressionModeOf } from './compression-mode.ts';
import type { Limits } from './limits.ts';

interface Loan {
  readonly keyspace: Keyspace;
  readonly db: number;
  readonly slot: number;
  /** The plain entry as it came back, the hash of its key, and its memory. */
  readonly plain: number;
  readonly hash: number;
  readonly bytes: number;
  /** For a read, the cold entry, which is in no table. For a write it is 0. */
  readonly original: number;
  readonly wasCompressed: boolean;
}

/** The bits of a command's state. Each command inside a script or a transaction has its own. */
const State = { isOpen: 1, isRead: 2, holdsAll: 4 } as const;
/** A command may still use so many of its latest loans when it looks up a further key. */
const latestKept = 2;
/** While the process is short of memory, a shard keeps so many free pages for the next loans. */
const keptPagesMax = 16;

export class ColdLoans implements Lender {
  readonly #limits: Limits;
  readonly #control: Control;
  readonly #loans: Loan[] = [];
  #lentBytes = 0;
  #state = 0;

  constructor(limits: Limits, control: Control) {
    this.#limits = limits;
    this.#control = control;
  }

  /** Begins a command, which may be inside another one. Returns what `end` takes. */
  begin(isRead: boolean): number {
    const outer = this.#state;
    this.#state = isRead ? State.isOpen | State.isRead : State.isOpen;
    // Rare: the loans of an outer command, such as those for the conditions of EXEC.
    if (this.#loans.length > 0) this.#settle();
    lending.lender = this;
    return outer;
  }

  end(outer: number): void {
    if (this.#loans.length > 0) this.#settle();
    this.#state = outer;
    if (outer === 0) lending.lender = undefined;
  }

  holdAll(): void {
    this.#state |= State.holdsAll;
  }

  lend(keyspace: Keyspace, db: number, slot: number, entry: number): number {
    if (this.#lentBytes > lentBytesMax || this.#control.settings[Setting.allCold] === 1) this.#makeRoom();
    const wasCompressed = isCompressed(keyspace.arena, entry);
    const original = (this.#state & State.isRead) === 0 ? 0 : entry;
    let plain: number;
    keyspace.unlinked.keptEntry = original;
    try {
      plain = bringBack(keyspace, db, slot, entry);
    } finally {
      keyspace.unlinked.keptEntry = 0;
    }
    const [hash, bytes] = [keyspace.hashOfEntry(plain), keyspace.entryBytes(plain)];
    this.#loans.push({ keyspace, db, slot, plain, hash, bytes, original, wasCompressed });
    this.#lentBytes += bytes;
    // Such a value passes through buffers of its own, which leave several times its size as garbage.
    if (bytes > keptBytes) this.#control.memory.process.noteOldGarbage(bytes);
    return plain;
  }

  #settle(): void {
    const loans = this.#loans;
    for (let i = 0; i < loans.length; i++) {
      const staysPlain = loans[i]!.original === 0 && (i === 0 || this.#lentBytes <= lentBytesMax);
      if (!staysPlain) this.#endLoan(loans[i]!);
    }
    loans.length = this.#lentBytes = 0;
  }

  /** The first loan stays, since commands find their destination first. */
  #makeRoom(): void {
    const { commandBytes } = this.#control.memory.process;
    if ((this.#state & State.holdsAll) === 0) {
      for (const loan of this.#loans.splice(1, this.#loans.length - 1 - latestKept)) this.#endLoan(loan);
    } else if (allowance.mayRefuse && this.#lentBytes > Math.max(lentBytesMax, commandBytes || Infinity)) {
      throw new ArenaFullError(this.#lentBytes);
    }
  }

  #endLoan(loan: Loan): void {
    const { arena, unlinked } = loan.keyspace;
    const { pendingCount } = unlinked;
    const open = arena.open(0);
    this.#lentBytes -= loan.bytes;
    if (loan.original === 0) this.#makeCold(loan);
    else this.#restoreOriginal(loan);
    // A large collection has become the first of its database's unlinked values.
    while (unlinked.pendingCount > pendingCount) unlinked.freeSomeOf(loan.db, freedBlocksPerStep);
    if (open !== loan.plain) arena.open(open);
    // No background work returns pages during a long command, and each shard would keep those of its largest loans.
    const isShort = this.#control.memory.process.pressure >= Pressure.short;
    if (isShort && arena.heldFreePages > keptPagesMax) returnFreePages(arena);
  }

  /** The write may have replaced or removed the key. */
  #makeCold({ keyspace, db, slot, plain, hash, wasCompressed }: Loan): void {
    const root = keyspace.rootOf(db, slot);
    if (root === 0 || !keyspace.table.has(root, hash, plain) || isCold(keyspace.arena, plain)) return;
    if (!wasCompressed) {
      if (mayGoCold(keyspace, plain)) goCold(keyspace, db, slot, plain);
    } else if (this.#control.settings[Setting.valueCompression] === 1 && mayCompress(keyspace, plain)) {
      compressValue(keyspace, db, slot, plain, compressionModeOf(this.#control));
    }
  }

  /** If the read has changed data, as PFCOUNT may, the original is outdated. */
  #restoreOriginal({ keyspace, db, slot, original, wasCompressed, bytes }: Loan): void {
    const { arena, compressed } = keyspace;
    const isWanted = !wasCompressed || compressed.quickReads(original) >= readsOfUse;
    const exceeded = isWanted ? this.#limits.of(db).filter((limit) => !limit.hasRoomForRead()) : [];
    const plain = keyspace.find(db, slot, arena.u8, keyOffset(arena, original), keyLength(arena, original));
    if (plain === 0 || changeMark.isSet || (isWanted && exceeded.length === 0)) {
      if (plain !== 0) arena.i32[plain * 2 + 2]! |= wasReadFlag;
      return unnoticed(db, () => keyspace.discard(original));
    }
    assert(isCold(arena, original) && !isCold(arena, plain), 'a lent value is in memory until its loan ends');
    for (const limit of exceeded) limit.wantRoom(bytes);
    if (isWanted && wasCompressed) compressed.noteRead(original, false);
    if (wasCompressed) compressed.addTo('decompressions', -1);
    unnoticed(db, () => keyspace.install(db, slot, plain, original));
  }
}
