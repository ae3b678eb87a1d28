/**
 * Has parts of files read for the shards (cold/read-queue.ts), many at once. The kernel does it by itself where sockets are served through
 * io_uring; libuv's threads read long parts, and everything elsewhere.
 *
 * Nobody uses the bytes: the system then has them in memory, and the shard reads them from there. So it makes no difference what has become of
 * the value, or of its file, in the meantime, and a file that cannot be read is an error where its value is needed.
 */
import { close, readv } from 'node:fs';
import type { Control } from '../../channel/control.ts';
import { noRun, type ReadQueue, type ReadRequest, toClose } from '../../cold/read-queue.ts';

/** What one shard has to do with it. */
interface ShardReads {
  readonly cold?: { readonly ahead: ReadQueue } | undefined;
}

/** Reads without a thread of this process, as socket/wire/wire.ts does. */
export interface KernelReader {
  /** Calls `done` when a part of a file has been read, or cannot be. Returns false if this is not for the kernel. */
  readFile(file: number, offset: number, length: number, done: () => void): boolean;
  /** Has the kernel begin with what was asked for. Until then the files have to stay open. */
  submit(): void;
}

export interface ColdReadsParts {
  readonly shards: readonly ShardReads[];
  readonly control: Pick<Control, 'wakeShard' | 'pendingReads'>;
  readonly clock: { now(): number };
  readonly kernel: KernelReader | undefined;
}

const pieceBytes = 64 * 1024;

export class ColdReads {
  readonly #parts: ColdReadsParts;
  readonly #queues: readonly ReadQueue[];
  readonly #request: ReadRequest = { file: 0, offset: 0, length: 0, number: 0 };
  /** All bytes that threads read go here. */
  readonly #piece = Buffer.alloc(pieceBytes);
  /** Called with the position of a client when all values have been read that it waits for. */
  onReady: (position: number) => void = () => undefined;

  constructor(parts: ColdReadsParts) {
    this.#parts = parts;
    this.#queues = parts.shards.flatMap(({ cold }) => cold?.ahead ?? []);
  }

  /** Whether shards have asked for something. */
  get hasNews(): boolean {
    for (let shard = 0; shard < this.#queues.length; shard++) if (this.#queues[shard]!.hasAny) return true;
    return false;
  }

  /** Begins with all that shards have asked for. */
  begin(): void {
    for (let shard = 0; shard < this.#queues.length; shard++) while (this.#queues[shard]!.take(this.#request)) this.#beginOne(shard, this.#request);
  }

  #beginOne(shard: number, { file, offset, length, number }: ReadRequest): void {
    const { kernel, clock } = this.#parts;
    if (length === toClose) {
      // The number of a file that is closed soon stands for another one.
      kernel?.submit();
      close(file, ignore);
      return;
    }
    const fromMs = clock.now();
    const done = (): void => {
      this.#queues[shard]!.noteRead(clock.now() - fromMs);
      this.#tell(shard, number);
    };
    if (kernel?.readFile(file, offset, length, done) !== true) readv(file, this.#room(length), offset, done);
  }

  /** Returns memory for so many bytes, which is the same again and again. */
  #room(bytes: number): Uint8Array[] {
    const pieces = Array.from<Uint8Array>({ length: Math.floor(bytes / pieceBytes) }).fill(this.#piece);
    pieces.push(this.#piece.subarray(0, bytes % pieceBytes));
    return pieces;
  }

  #tell(shard: number, number: number): void {
    const { control } = this.#parts;
    if (number === noRun) control.wakeShard(shard);
    else if (Atomics.sub(control.pendingReads, number, 1) === 1) this.onReady(number);
  }
}

function ignore(): void {
  // A file that cannot be closed is none.
}
