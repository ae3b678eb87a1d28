/** Writes the data set that a primary sends to a file, which may be read meanwhile. */
import type { FileHandle } from 'node:fs/promises';
import { fileSystem } from '../../base/lazy-modules.ts';
import { Arrival } from '../../persistence/arrival.ts';
import type { Payload } from '../../protocol/payload.ts';
import type { PrimaryConnection } from './primary-connection.ts';

/** The size of the part at the beginning of a data set that holds its auxiliary fields. */
const headBytes = 4096;

export class ReceivedFile {
  readonly path: string;
  readonly arrival = new Arrival();
  /** The first bytes, as far as they have come. */
  head = Buffer.alloc(0);
  /** Resolves when the whole file is there. */
  readonly whole: Promise<void>;

  constructor(path: string, connection: PrimaryConnection, payload: Payload) {
    this.path = path;
    this.whole = this.#receive(connection, payload);
    // Whoever awaits `whole` gets its failure, which may be some time after it has failed.
    this.whole.catch(() => undefined);
  }

  readonly #blameDisk = (cause: Error): never => {
    throw new Error(`${cause.message}: this replica's disk does not take the data set in ${this.path}`, { cause });
  };

  async #receive(connection: PrimaryConnection, payload: Payload): Promise<void> {
    const file = await fileSystem().open(this.path, 'w', 0o600);
    try {
      while (!payload.isWhole) {
        const pieces: Buffer[] = [];
        do {
          const taken = payload.take(await connection.chunk());
          pieces.push(taken.file);
          connection.giveBack(taken.rest);
        } while (connection.hasMore && !payload.isWhole);
        const headLength = Math.min(headBytes, payload.receivedBytes);
        if (this.head.length < headLength) this.head = Buffer.concat([this.head, ...pieces], headLength);
        await writeAll(file, pieces).catch(this.#blameDisk);
        if (!payload.isWhole) for (const piece of pieces) connection.recycle(piece);
        this.arrival.note(payload.receivedBytes);
      }
      this.arrival.end();
    } finally {
      await file.close();
    }
  }
}

/** Writes the pieces at the end of the file. */
async function writeAll(file: FileHandle, pieces: readonly Buffer[]): Promise<void> {
  const wantedBytes = pieces.reduce((sum, { length }) => sum + length, 0);
  const { bytesWritten } = await file.writev(pieces);
  // A disk that is nearly full takes a part of the bytes. Writing the rest tells what is wrong.
  if (bytesWritten < wantedBytes) await file.writeFile(Buffer.concat(pieces).subarray(bytesWritten));
}
