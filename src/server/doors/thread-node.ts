/** What a door in a thread of its own has of the node. */
import type { Door } from '../../door/door.ts';
import type { TaskCalls } from '../../door/threads/task-calls.ts';
import { logDefect } from './door-duties.ts';
import type { DoorNode } from './door-node.ts';

export interface ThreadNodeParts extends Pick<DoorNode, 'config' | 'clock' | 'logger' | 'logControl' | 'stats' | 'pool'> {
  /** Returns the door, which is made later. */
  readonly door: () => Door;
  readonly calls: TaskCalls;
}

export class ThreadNode implements DoorNode {
  readonly config: DoorNode['config'];
  readonly clock: DoorNode['clock'];
  readonly logger: DoorNode['logger'];
  readonly logControl: DoorNode['logControl'];
  readonly stats: DoorNode['stats'];
  readonly pool: DoorNode['pool'];
  readonly doors: DoorNode['doors'];
  readonly #door: () => Door;

  constructor({ config, clock, logger, logControl, stats, pool, door, calls }: ThreadNodeParts) {
    this.config = config;
    this.clock = clock;
    this.logger = logger;
    this.logControl = logControl;
    this.stats = stats;
    this.pool = pool;
    // Results come from other threads, and so have no type.
    this.doors = { count: pool.control.doorCount, ask: (name, ...args) => calls.call(name, args) as never };
    this.#door = door;
  }

  get door(): Door {
    return this.#door();
  }

  noteDefect(command: string, error: unknown, details?: object): void {
    logDefect(this.logger, command, error, details);
  }
}
