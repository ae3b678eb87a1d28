/** The records of a primary's stream that a worker has been posted for its shard (door/shards/routing.ts). */
import { RoutedRun } from '../channel/records.ts';
import type { WorkerParts } from './shard-parts.ts';
import { Part } from './shard-queue.ts';

export class RoutedParts {
  readonly #parts = [new Part(), new Part()];

  /** Returns the record that a run with this number stands for. */
  find(number: number, door: number, worker: WorkerParts): Part {
    const part = this.#parts[number & RoutedRun.routing]!;
    if ((number & RoutedRun.isPosted) !== 0) ({ index: part.i32, bytes: part.u8 } = worker.takeBig(door));
    return part;
  }
}
