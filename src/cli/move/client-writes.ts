/**
 * Notices that clients write to an import's target, whose writes the import would overwrite. The target counts the
 * writes to each database, without those of clients with CLIENT NO-TOUCH, as the import's links are.
 */
import { pairsOf } from '../../health/info-fields.ts';
import { CommandError } from '../usage.ts';
import type { Progress } from './progress.ts';
import type { Side } from './side.ts';
import type { TargetWriter } from './target-writer.ts';

/** The latest count of each process and database. */
export type WriteCounts = Map<string, number>;

interface Parts {
  readonly target: Side;
  readonly databases: ReadonlyMap<number, number>;
  readonly progress: Progress;
  readonly writeCounts: WriteCounts;
}

/** The time between two checks while the import writes. */
const checkMs = 20;

export class ClientWrites {
  readonly #parts: Parts;
  readonly #writer: TargetWriter;
  /** So many of the import's commands are known to have come before any client's write. */
  #harmlessCount = 0;
  #dueMs = 0;

  private constructor(parts: Parts, writer: TargetWriter) {
    this.#parts = parts;
    this.#writer = writer;
  }

  /** Has `writer` fail once a client has written. Resolves with undefined if the import's own writes would count. */
  static async watch(parts: Parts, writer: TargetWriter): Promise<ClientWrites | undefined> {
    const { target, progress } = parts;
    for (const node of target.nodes) {
      if ((await target.tryCall(node, 0, 'CLIENT', 'NO-TOUCH', 'ON')) !== undefined) continue;
      progress.note(
        `${target.name} does not allow CLIENT NO-TOUCH, so the import cannot notice clients that write to it`,
      );
      return undefined;
    }
    const writes = new ClientWrites(parts, writer);
    await writes.expectNone();
    writer.onAnswered = () => writes.#checkIfDue();
    return writes;
  }

  /** Throws CommandError if a client has written. A process counts from when it is first seen. */
  async expectNone(): Promise<void> {
    const { target, databases, writeCounts } = this.#parts;
    const { answeredCount } = this.#writer;
    for (const info of await target.infos('server', 'databases')) {
      for (const db of databases.values()) {
        const name = `${info.get('run_id')} ${db}`;
        const count = Number(pairsOf(info.get(`database_${db}`) ?? '').get('writes') ?? 0);
        if (count > (writeCounts.get(name) ?? count)) throw this.#failure(db);
        writeCounts.set(name, count);
      }
    }
    this.#harmlessCount = Math.max(this.#harmlessCount, answeredCount);
  }

  async #checkIfDue(): Promise<void> {
    if (performance.now() < this.#dueMs) return;
    this.#dueMs = Infinity;
    await this.expectNone();
    this.#dueMs = performance.now() + checkMs;
  }

  #failure(db: number): CommandError {
    const outcome =
      this.#writer.sentCount === this.#harmlessCount
        ? 'and leaves it as it is'
        : 'in the middle of its own writes, which may have replaced that one';
    return new CommandError(
      `a client has written to database ${db} of ${this.#parts.target.name}, so the import has stopped ${outcome}. ` +
        'Nothing more is copied',
    );
  }
}
