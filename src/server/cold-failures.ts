/** Logs when cold-directory begins to refuse values, and when it takes them again. */
import { getSystemErrorMessage } from 'node:util';
import type { Logger } from '../base/logger.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';

export class ColdFailures {
  readonly #keyspaces: readonly Keyspace[];
  readonly #logger: Logger;
  #loggedErrno = 0;

  constructor(keyspaces: readonly Keyspace[], logger: Logger) {
    this.#keyspaces = keyspaces;
    this.#logger = logger;
  }

  everySecond(): void {
    const errno = Math.max(...this.#keyspaces.map(({ cold }) => cold?.errno ?? 0));
    if (errno === this.#loggedErrno) return;
    this.#loggedErrno = errno;
    if (errno === 0) this.#logger.notice('Values can be written to cold-directory again');
    else this.#logger.warning(`Values cannot be written to cold-directory: ${getSystemErrorMessage(-errno)}`);
  }
}
