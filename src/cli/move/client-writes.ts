/**
 * Notices that clients write to an import's target, whose writes the import would overwrite. The target counts the
 * writes to each database, without those of clients with CLIENT NO-TOUCH, as the import's links are.
 */
import { pairsOf } from '../../health/info-fields.ts';
import { CommandError } from '../usage.ts';
import type { Progress } from './progress.ts';
import type { Side } from './side.ts';

export class ClientWrites {
  readonly #target: Side;
  readonly #dbs: readonly number[];
  /** The latest count of each process and database. */
  readonly #counts = new Map<string, number>();

  private constructor(target: Side, dbs: readonly number[]) {
    this.#target = target;
    this.#dbs = dbs;
  }

  /** Resolves with undefined if the import's own writes would count. */
  static async fromNow(target: Side, dbs: readonly number[], progress: Progress): Promise<ClientWrites | undefined> {
    for (const node of target.nodes) {
      if ((await target.tryCall(node, 0, 'CLIENT', 'NO-TOUCH', 'ON')) !== undefined) continue;
      progress.note(
        `${target.name} does not allow CLIENT NO-TOUCH, so the import cannot notice clients that write to it`,
      );
      return undefined;
    }
    const writes = new ClientWrites(target, dbs);
    await writes.expectNone();
    return writes;
  }

  /** Throws CommandError if a client has written since the last call. A process counts from when it is first seen. */
  async expectNone(): Promise<void> {
    const target = this.#target;
    for (const info of await target.infos('server', 'databases')) {
      for (const db of this.#dbs) {
        const name = `${info.get('run_id')} ${db}`;
        const count = Number(pairsOf(info.get(`database_${db}`) ?? '').get('writes') ?? 0);
        if (count > (this.#counts.get(name) ?? count)) {
          throw new CommandError(
            `a client has written to database ${db} of ${target.name}, so the import has stopped ` +
              'and leaves it as it is. Later changes of the source are not copied',
          );
        }
        this.#counts.set(name, count);
      }
    }
  }
}
