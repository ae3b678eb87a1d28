/**
 * What a migration's source sends: the function libraries, and what the shards write into their taps. It counts how
 * much of that the destination has yet to apply.
 *
 * Shards never wait for the destination, even when they write a large key at once. So what it is too far behind for
 * waits in a file.
 */
import { join } from 'node:path';
import { migrationPieceBytes, migrationWindowBytes } from '../../../base/capacities.ts';
import { noteDroppedRings, shrinkRing } from '../../../base/system-memory.ts';
import { Brake } from '../../../cluster/migration/brake.ts';
import { Flight } from '../../../cluster/migration/flight.ts';
import { bytesOfLogs, type EffectLog } from '../../../effects/effect-log.ts';
import {
  changeBytesOf,
  emptyTap,
  hasRoomToWalk,
  isWalkOver,
  isWorthReading,
  isWritingKeys,
  takeFromTap,
  TapLoss,
  unreadBytesOf,
} from '../../../effects/tap.ts';
import { Spool, type Spooled } from '../../../persistence/snapshot/spool.ts';
import { giveMemoryBack, takeMemory } from '../../../socket/input-memory.ts';
import type { JobHost } from './job.ts';
import { libraryCommand, libraryLane } from './libraries.ts';
import type { TaskLink } from './task-link.ts';

interface Piece {
  readonly shard: number;
  readonly bytes: Uint8Array;
  /** Called when the bytes are no longer needed. */
  readonly release?: () => void;
}

/** Further pieces stay in their taps, since new memory for them would soon have V8 collect its whole heap. */
const heldPiecesMax = 8;
/** When so many bytes are not applied yet, which is more than the window, further pieces go into the spool. */
const spoolingBytes = 24 * 2 ** 20;

export class ExportStream {
  readonly brake = new Brake();
  readonly #host: JobHost;
  readonly #taps: readonly EffectLog[];
  readonly #onRoom: () => void;
  readonly #flight = new Flight();
  /** What has been taken from the taps and is not sent yet. It counts as unapplied. */
  readonly #taken: Piece[] = [];
  /** What comes after those, and counts likewise. */
  readonly #spooled: { readonly shard: number; readonly piece: Spooled }[] = [];
  readonly #spool: Spool;
  #spooledBytes = 0;
  #unappliedBytes = 0;
  /** The number of pieces that the system has not taken yet. */
  #heldCount = 0;
  /** How many of these make large keys that a shard had to write at once. They are no changes. */
  #keyBytes = 0;
  /** The sum of the taps' counts of changes when the brake was last told. It wraps. */
  #changeBytes = 0;
  /** The generation of the function store up to which libraries are sent. */
  #generation: number | undefined;
  readonly #sentLibraries = new Map<string, string>();

  /** `onRoom` is called when the link can take more. */
  constructor(host: JobHost, taps: readonly EffectLog[], onRoom: () => void) {
    this.#onRoom = onRoom;
    this.#host = host;
    this.#taps = taps;
    this.#spool = new Spool(join(host.server.config.values.dir, `temp-${process.pid}.export`), 0);
  }

  get isCopied(): boolean {
    return this.#taps.every(isWalkOver);
  }

  /** Why a tap lacks changes, if one does. That is never for lack of room, since shards wait for it. */
  get loss(): string | undefined {
    if (!this.#taps.some((tap) => tap.isLost)) return undefined;
    const causes = this.#taps.map((tap) => tap.lossCause);
    if (causes.includes(TapLoss.databasesChanged)) return 'a database was flushed';
    if (causes.includes(TapLoss.unreadableValue)) return 'a value cannot be read from disk';
    return 'a large key changed while it was being sent';
  }

  /** The bytes that the shards have written and the destination has not applied. */
  get lagBytes(): number {
    return this.#taps.reduce((sum, tap) => sum + unreadBytesOf(tap), this.#unappliedBytes);
  }

  /** Those of them that count against the output limit. */
  get limitedBytes(): number {
    return this.lagBytes - this.#keyBytes;
  }

  /** Those of them that are sent. */
  get unappliedBytes(): number {
    return this.#unappliedBytes;
  }

  /** The output limit, and the share of it that may be under way before the walks wait. */
  get hardBytes(): number {
    return this.#host.server.config.values['client-output-buffer-limit'].replica.hardBytes || Infinity;
  }

  get windowBytes(): number {
    // Bug switch migration-window-suits-no-distance: 131072.
    return Math.min(migrationWindowBytes, this.hardBytes / 8);
  }

  travellingBytes(nowMs: number): number {
    return this.#flight.travellingBytes(nowMs);
  }

  /**
   * Sends what the window allows, and returns whether there was anything. A piece costs both nodes about as much
   * whatever its size, so small ones leave only with `sendsAll`.
   */
  send(link: TaskLink, sendsAll: boolean): boolean {
    const { control } = this.#host.server.pool;
    this.#takeLibraries();
    for (const [shard, tap] of this.#taps.entries()) {
      let hasTaken = false;
      while (this.#mayTake(tap, sendsAll) && this.#take(shard, tap)) hasTaken = true;
      if ((hasTaken || sendsAll) && !isWalkOver(tap) && hasRoomToWalk(tap)) control.wakeShard(shard);
    }
    this.#takeSpooled();
    const pieces = this.#taken.splice(0);
    for (const { shard, bytes, release } of pieces) {
      this.#flight.noteSent(this.#host.now(), bytes.length);
      link.sendData(shard, bytes, release);
    }
    const changeBytes = this.#taps.reduce((sum, tap) => (sum + changeBytesOf(tap)) | 0, 0);
    this.brake.noteWritten((changeBytes - this.#changeBytes) | 0);
    this.#changeBytes = changeBytes;
    return pieces.length > 0;
  }

  noteApplied(byteCount: number): void {
    this.#unappliedBytes -= byteCount;
    this.#keyBytes = Math.min(this.#keyBytes, this.#unappliedBytes);
    this.#flight.noteAnswered(this.#host.now());
    this.brake.noteApplied(byteCount);
  }

  /** Is called in the middle of a command or a sleep of the main thread, so it only takes what `send` will send. */
  makeRoom(): void {
    for (const [shard, tap] of this.#taps.entries()) while (isCrowded(tap) && this.#take(shard, tap));
  }

  /** Drops all that waits, so that no shard waits for room. */
  discard(): void {
    this.#taps.forEach(emptyTap);
    this.#taken.length = this.#spooled.length = 0;
  }

  /** Gives back the memory of taps that are closed. The logs last until every thread has collected its garbage. */
  free(): void {
    this.#spooled.length = 0;
    this.#spool.close();
    for (const { ring } of this.#taps) shrinkRing(ring, 0);
    noteDroppedRings(bytesOfLogs(this.#taps.map(({ handle }) => handle)));
  }

  #mayTake(tap: EffectLog, sendsAll: boolean): boolean {
    if (isCrowded(tap)) return true;
    if (this.#unappliedBytes >= this.windowBytes) return false;
    return isWorthReading(tap) ? this.#heldCount < heldPiecesMax : sendsAll && unreadBytesOf(tap) > 0;
  }

  /** Returns false if the tap is lost. */
  #take(shard: number, tap: EffectLog): boolean {
    const memory = takeMemory(Math.min(unreadBytesOf(tap), migrationPieceBytes));
    const bytes = takeFromTap(tap, memory.subarray(0, migrationPieceBytes));
    if (bytes === undefined) return false;
    if (isWritingKeys(tap)) this.#keyBytes += bytes.length;
    this.#unappliedBytes += bytes.length;
    if (this.#spooled.length === 0 && this.#unappliedBytes <= spoolingBytes) {
      this.#hold(shard, memory, bytes);
    } else {
      this.#spooled.push({ shard, piece: this.#spool.put(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)) });
      this.#spooledBytes += bytes.length;
      giveMemoryBack(memory);
    }
    return true;
  }

  /** Takes pieces out of the spool as far as the window allows. */
  #takeSpooled(): void {
    const hasRoom = (): boolean =>
      this.#heldCount < heldPiecesMax && this.#unappliedBytes - this.#spooledBytes < this.windowBytes;
    while (this.#spooled.length > 0 && hasRoom()) {
      const { shard, piece } = this.#spooled.shift()!;
      const memory = takeMemory(piece.length);
      memory.set(this.#spool.take(piece));
      this.#spooledBytes -= piece.length;
      this.#hold(shard, memory, memory.subarray(0, piece.length));
    }
  }

  /** Has `bytes` sent next, which lie in pooled `memory`. */
  #hold(shard: number, memory: Uint8Array, bytes: Uint8Array): void {
    this.#heldCount++;
    const release = (): void => {
      giveMemoryBack(memory);
      if (--this.#heldCount === heldPiecesMax / 2) queueMicrotask(this.#onRoom);
    };
    this.#taken.push({ shard, bytes, release });
  }

  /** Libraries that are deleted meanwhile stay at the destination. */
  #takeLibraries(): void {
    const { functions } = this.#host.server.pool.control.scripts;
    if (functions.generation === this.#generation) return;
    this.#generation = functions.generation;
    for (const { name, source } of functions.libraries) {
      if (this.#sentLibraries.get(name) === source) continue;
      this.#sentLibraries.set(name, source);
      const bytes = libraryCommand(Buffer.from(source, 'latin1'));
      this.#unappliedBytes += bytes.length;
      this.#taken.push({ shard: libraryLane, bytes });
    }
  }
}

/** Whether a tap has to be read even though the destination is behind. */
function isCrowded(tap: EffectLog): boolean {
  return unreadBytesOf(tap) > 0 && tap.freeBytes < (tap.capacityBytes / 8) * 5;
}
