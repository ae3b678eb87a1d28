/**
 * Tells which clients have a blocking command on another node, so that whoever closes a client can wait until that command takes nothing any more.
 *
 * There are two words for each client's position: 1 while it has such a command, and the id of the last client that was barred there. The client's door
 * and the closing thread each write their own word before they read the other's. So either the command is not sent, or it is waited for.
 */

interface Positioned {
  readonly index: number;
  readonly id: number;
}

export class RemoteWaits {
  static readonly bytesPerClient = 8;
  readonly #words: Int32Array;
  /** The commands of clients that this thread has barred, until they are over. */
  readonly #ending = new Set<Promise<unknown>>();

  constructor(buffer: SharedArrayBuffer, offset: number, clientCount: number) {
    this.#words = new Int32Array(buffer, offset, clientCount * 2);
  }

  /** Returns whether the client may send a blocking command. If so, `end` has to follow before its position is another's. */
  begin(client: Positioned): boolean {
    Atomics.store(this.#words, client.index * 2, 1);
    if (Atomics.load(this.#words, client.index * 2 + 1) !== (client.id | 0)) return true;
    this.end(client);
    return false;
  }

  end({ index }: Positioned): void {
    Atomics.store(this.#words, index * 2, 0);
    Atomics.notify(this.#words, index * 2);
  }

  /** Keeps a client that is being closed from sending further blocking commands. */
  bar({ index, id }: Positioned): void {
    Atomics.store(this.#words, index * 2 + 1, id);
    const { async, value } = Atomics.waitAsync(this.#words, index * 2, 1);
    if (!async) return;
    this.#ending.add(value);
    void value.then(() => this.#ending.delete(value));
  }

  /** Resolves when the commands of all barred clients are over. Returns undefined if they are. */
  ended(): Promise<void> | undefined {
    return this.#ending.size === 0 ? undefined : Promise.all(this.#ending).then(() => undefined);
  }
}
