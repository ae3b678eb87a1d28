/** Stands in for the connection of a client that replays commands. Only errors among its replies matter. */
import RedisParser from 'redis-parser';
import { ChunkPool } from '../../../socket/chunk-pool.ts';
import { type Addresses, Connection, type ConnectionOwner } from '../../../socket/connection.ts';
import { Output } from '../../../socket/output.ts';

export interface ReplayHooks {
  /** Whether every command so far has been answered, so that the output ends with a whole reply. */
  readonly isAnswered: () => boolean;
  /** Also called for an error among the elements of a reply, such as a transaction's. */
  readonly onError: (error: Error) => void;
  /** Called when replies have come, and at the end. */
  readonly onProgress: () => void;
  readonly onClose: () => void;
}

const [minus, lineFeed] = Buffer.from('-\n');
const pool = new ChunkPool();

export class ReplayConnection extends Connection {
  readonly descriptor = undefined;
  readonly output: Output;
  isClosed = false;
  owner: ConnectionOwner | undefined;
  readonly #hooks: ReplayHooks;

  constructor(addresses: Addresses, hooks: ReplayHooks) {
    super(addresses);
    this.#hooks = hooks;
    this.output = new ErrorFinder(hooks);
  }

  closeAfterFlush(): void {
    this.output.flush();
    this.closeNow();
  }

  closeNow(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#hooks.onProgress();
    // This may be in the middle of a command.
    queueMicrotask(() => {
      this.#hooks.onClose();
      this.owner!.onClose();
    });
  }

  protected followReading(): void {}
}

/** Whole replies in which no line begins with a minus are not parsed. */
class ErrorFinder extends Output {
  readonly #hooks: ReplayHooks;
  readonly #parser: RedisParser;
  #isBetweenReplies = true;

  constructor(hooks: ReplayHooks) {
    super(pool);
    this.#hooks = hooks;
    const returnError = hooks.onError;
    const returnReply = (reply: unknown): void => {
      if (Array.isArray(reply)) for (const part of reply) if (part instanceof Error) hooks.onError(part);
    };
    this.#parser = new RedisParser({ returnBuffers: true, returnReply, returnError, returnFatalError: returnError });
  }

  get hasNews(): boolean {
    return !this.isEmpty;
  }

  flush(): void {
    if (this.isEmpty) return;
    const isAnswered = this.#hooks.isAnswered();
    const areWhole = isAnswered && this.#isBetweenReplies && this.queuedChunks === 0;
    while (!this.isEmpty) {
      const chunk = this.takeChunk();
      const { bytes, used } = chunk;
      if (!areWhole || mayHaveError(bytes, used)) this.#parser.execute(Buffer.from(bytes.subarray(0, used)));
      pool.giveBack(chunk);
    }
    this.#isBetweenReplies = isAnswered;
    this.#hooks.onProgress();
  }

  protected unsentBytes(): number {
    return 0;
  }
}

function mayHaveError(bytes: Uint8Array, length: number): boolean {
  for (let i = 0; i < length; i++) if (bytes[i] === minus && (i === 0 || bytes[i - 1] === lineFeed)) return true;
  return false;
}
