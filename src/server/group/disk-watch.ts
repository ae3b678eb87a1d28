/**
 * Knows whether a member can still put its votes on disk. It has nothing to write between elections, so a small file is written now and then:
 * a full disk has to show before the vote is needed.
 */
import { fileSystem } from '../../base/lazy-modules.ts';
import type { Logger } from '../../base/logger.ts';
import { systemReason } from '../../config/system-reason.ts';
import { timeoutTicks } from '../../replication/in-sync.ts';

const probeTicks = 5 * timeoutTicks;
const probeBytes = 1024;

export class DiskWatch {
  /** Why the file cannot be written; '' if it can. */
  failure = '';
  readonly #path: string;
  readonly #logger: Pick<Logger, 'notice' | 'warning'>;
  #ticks = 0;
  #probing: Promise<void> | undefined;

  constructor(path: string, logger: Pick<Logger, 'notice' | 'warning'>) {
    this.#path = path;
    this.#logger = logger;
  }

  /** Calls a function that writes the file. Returns false if that throws. */
  attempt(write: () => void): boolean {
    try {
      write();
    } catch (error) {
      this.#note(systemReason(error));
      return false;
    }
    this.#note('');
    return true;
  }

  /** After a failure `save` is called at each timeout, until the file itself has been written. */
  tick(save: () => void): void {
    this.#ticks++;
    if (this.failure !== '' && this.#ticks % timeoutTicks === 0) save();
    else if (this.failure === '' && this.#ticks % probeTicks === 0) void this.probe();
  }

  /** Tries the disk in the background, since the main thread keeps the leases. */
  probe(): Promise<void> {
    this.#probing ??= writeAndRemove(`${this.#path}.probe`).catch((error: unknown) => this.#note(systemReason(error))).finally(() => { this.#probing = undefined; });
    return this.#probing;
  }

  #note(failure: string): void {
    if (failure === this.failure) return;
    this.failure = failure;
    if (failure === '') this.#logger.notice(`${this.#path} can be written again`);
    else this.#logger.warning(`Can't write ${this.#path}, so this member takes no part in decisions: ${failure}`);
  }
}

async function writeAndRemove(path: string): Promise<void> {
  const file = await fileSystem().open(path, 'w', 0o600);
  try {
    await file.writeFile(new Uint8Array(probeBytes));
  } finally {
    await file.close();
    await fileSystem().rm(path, { force: true });
  }
}
