/**
 * Cuts the commands that another node sends into pieces that can be executed. A piece has whole commands, and whole transactions
 * from MULTI to EXEC, so that the count of executed bytes never lies within one. What is said to this node and is not to be
 * executed comes as a piece of its own: a primary's question how far its replica is, or what a migration's source has to say.
 *
 * The bytes are kept in shared memory, where shards can execute them.
 */
import { receivedFirstBytes, receivedKeptBytes, receivedPieceBytes } from '../base/capacities.ts';
import { copyBytes, copyUnshared } from '../base/copy-bytes.ts';
import { addPool, freeBuffer, type Pool } from '../base/spare-memory.ts';
import { shrinkRing, wantHugePages } from '../base/system-memory.ts';
import { equalsIgnoreCase, wordBytes } from '../protocol/ascii.ts';
import type { Request } from '../protocol/request.ts';
import { ParseStatus, RequestParser } from '../protocol/request-parser.ts';
import { internalRequestLimits } from '../protocol/request-limits.ts';

const multi = wordBytes('multi');
const exec = wordBytes('exec');
const select = wordBytes('select');
/** Offsets in the memory are int32. */
const memoryBytesMax = 2 ** 31 - 1;

/** The stream has a transaction that cannot be held, and would have it again after a partial resync. */
export class TooLongError extends Error {}

/** Is shown the commands of each piece while they are parsed. */
export interface Router<Routing> {
  begin(): void;
  /** Parses and takes ordinary commands from `from` on, as far as it can. Returns where it has stopped. The piece begins at `start`. */
  skim(bytes: Buffer, start: number, from: number, end: number): number;
  /** Takes the command at `offset` in the piece. Returns false to end the piece before it, or before its transaction. The first is always taken. */
  add(request: Request, offset: number): boolean;
  /** Ends the piece, which has no open transaction. */
  end(length: number): Routing | undefined;
}

export interface StreamOptions<Routing> {
  /** The name of the command that is not to be executed. */
  readonly question?: string;
  /** What is for a database beyond these ends the stream: it would be executed in the one that was selected before. */
  readonly databaseCount?: number;
  readonly router?: Router<Routing>;
  /** The most bytes that may wait for the end of their transaction. */
  readonly heldBytesMax?: number;
}

export interface Piece<Routing> {
  /** The bytes of the commands; valid until the next `push` or `rest`. */
  readonly bytes: Uint8Array;
  /** All of the memory in which they lie. A parser keeps its view of that from piece to piece. */
  readonly memory: Uint8Array;
  /** Whether the piece is a command that is said to this node. */
  readonly isQuestion: boolean;
  readonly routing: Routing | undefined;
}

export class ReceivedStream<Routing = never> implements Pool {
  readonly #parser = new RequestParser(internalRequestLimits);
  #bytes = sharedBytes(receivedFirstBytes);
  /** The bytes from `#start` to `#end` have come and are in no piece yet. Up to `#parsed` they are whole commands. */
  #start = 0;
  #parsed = 0;
  #end = 0;
  #isInTransaction = false;

  readonly #question: Uint8Array;
  readonly #databaseCount: number;
  readonly #heldBytesMax: number;
  readonly #router: Router<Routing> | undefined;

  constructor({ question = 'replconf', databaseCount = Infinity, router, heldBytesMax = memoryBytesMax - receivedKeptBytes }: StreamOptions<Routing> = {}) {
    this.#router = router;
    this.#heldBytesMax = heldBytesMax;
    this.#question = wordBytes(question);
    this.#databaseCount = databaseCount;
    this.#parser.authenticated = true;
    addPool(this);
  }

  /** Whether much waits for the end of a command or transaction. Until then `push` never throws for a small chunk. */
  get holdsMuch(): boolean {
    return this.#end - this.#start > receivedPieceBytes;
  }

  push(chunk: Uint8Array, start = 0, end = chunk.length): void {
    const length = end - start;
    const heldBytes = this.#end - this.#start;
    if (heldBytes + length > this.#heldBytesMax) throw new TooLongError('it sends a transaction of more than 2 GiB');
    // It is cheapest to begin anew while little has to be moved.
    if (this.#end + length > this.#bytes.length || this.#start > heldBytes * 8) this.#makeRoom(length);
    copyUnshared(this.#bytes, this.#end, chunk, start, length);
    this.#end += length;
  }

  /** Notes that nobody needs the pieces so far any more, so that the memory of a large one is freed. */
  rest(): void {
    this.push(this.#bytes, 0, 0);
  }

  /** Frees the memory of a stream that is over. */
  free(): void {
    freeBuffer(this.#bytes);
  }

  dropUnused(): void {
    shrinkRing(this.#bytes.subarray(this.#end));
  }

  /** Returns the next piece that has come completely. Throws if the bytes are no commands, or none that can be executed here. */
  next(): Piece<Routing> | undefined {
    const { request } = this.#parser;
    const router = this.#router;
    let wholeTo = this.#start;
    if (this.#parsed === wholeTo) router?.begin();
    while (wholeTo - this.#start < receivedPieceBytes) {
      if (router !== undefined) this.#skim(router);
      if (!this.#isInTransaction) wholeTo = this.#parsed;
      const status = this.#parser.parseNext(this.#bytes, this.#parsed, this.#end);
      if (status === ParseStatus.Incomplete) break;
      if (status === ParseStatus.Failed) throw new Error(`it sends what is no command: ${this.#parser.failure}`);
      const from = this.#parsed;
      if (status === ParseStatus.Complete) {
        if (this.#is(this.#question) && !this.#isInTransaction) {
          // The question is looked at again when everything before it has been executed.
          if (from > this.#start) return this.#take(from, false);
          this.#parsed = request.next;
          return this.#take(request.next, true);
        }
        if (this.#is(select) && this.#selected >= this.#databaseCount) {
          if (wholeTo > this.#start) break;
          const there = this.#databaseCount === 1 ? 'is only database 0' : `are only ${this.#databaseCount}`;
          throw new Error(`it uses database ${this.#selected}, and there ${there} here`);
        }
        if (router?.add(request, from - this.#start) === false) break;
        if (this.#is(multi)) this.#isInTransaction = true;
        else if (this.#is(exec)) this.#isInTransaction = false;
      }
      this.#parsed = request.next;
      if (!this.#isInTransaction) wholeTo = request.next;
    }
    return wholeTo === this.#start ? undefined : this.#take(wholeTo, false);
  }

  #skim(router: Router<Routing>): void {
    const end = this.#isInTransaction ? this.#end : Math.min(this.#end, this.#start + receivedPieceBytes);
    const to = router.skim(this.#bytes, this.#start, this.#parsed, end);
    if (to > this.#parsed) this.#parser.reset();
    this.#parsed = to;
  }

  /** The database that the command in hand selects. */
  get #selected(): number {
    const { request } = this.#parser;
    return Number(request.text(1));
  }

  #is(word: Uint8Array): boolean {
    const { request } = this.#parser;
    return request.length(0) === word.length && equalsIgnoreCase(request.bytes, request.offset(0), word.length, word);
  }

  #take(end: number, isQuestion: boolean): Piece<Routing> {
    const bytes = this.#bytes.subarray(this.#start, end);
    // A transaction that has begun is parsed again, as the first thing of the next piece.
    if (this.#parsed > end) this.#parser.reset();
    this.#isInTransaction = false;
    this.#start = this.#parsed = end;
    const routing = isQuestion ? undefined : this.#router?.end(bytes.length);
    return { bytes, memory: this.#bytes, isQuestion, routing };
  }

  #makeRoom(length: number): void {
    const old = this.#bytes;
    const kept = this.#end - this.#start;
    // A large value gets all its memory at once, so that it is never copied.
    const needed = Math.max(kept + length, Math.min(this.#heldBytesMax, this.#parsed - this.#start + this.#parser.neededBytes));
    const isWasteful = old.length > receivedKeptBytes && needed <= receivedKeptBytes / 2;
    if (needed > old.length || isWasteful) {
      this.#bytes = sharedBytes(isWasteful ? receivedKeptBytes : Math.min(memoryBytesMax, Math.max(needed + Math.min(needed, receivedKeptBytes / 2), old.length * 2)));
      copyBytes(this.#bytes, 0, old, this.#start, kept);
      freeBuffer(old);
    } else if (kept > 0) {
      old.copyWithin(0, this.#start, this.#end);
    }
    this.#parsed -= this.#start;
    this.#start = 0;
    this.#end = kept;
  }
}

function sharedBytes(length: number): Buffer {
  if (length <= receivedKeptBytes) return Buffer.from(new SharedArrayBuffer(length));
  // Only memory that can grow begins at a page, and so takes advice.
  const memory = new SharedArrayBuffer(length, { maxByteLength: length });
  wantHugePages(memory, 0);
  return Buffer.from(memory, 0, length);
}
