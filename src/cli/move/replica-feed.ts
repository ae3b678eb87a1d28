/**
 * Follows one node of the source as its replica. The snapshot, and then the stream of commands, go into files as fast as they come, so
 * that a slow target never fills the source's buffer for replicas. After a broken link the stream goes on where it was.
 */
import { encodeRequest } from '../../protocol/encode-request.ts';
import { Payload } from '../../protocol/payload.ts';
import { openSocket } from '../connect.ts';
import { Refusal, Source } from '../fetch-snapshot.ts';
import { reasonOf } from '../reason.ts';
import { expectIdentity } from '../identity.ts';
import { LinkError } from '../link-errors.ts';
import { RespReader, type Value } from './resp-reader.ts';
import { type Node, type Side, StartOver } from './side.ts';
import { Spool } from './spool.ts';

const acknowledgeMs = 1000;
const movedBytesMax = 2 ** 23;
/** Valkey gives its newer types only to replicas that name a version which has them. */
const valkeyVersion = '9.2.0';

export class ReplicaFeed {
  readonly node: Node;
  readonly snapshot = new Spool();
  isSnapshotWhole = false;
  readonly #side: Side;
  readonly #stream = new Spool();
  readonly #commands: Value[] = [];
  readonly #reader = new RespReader((command) => this.#commands.push(command));
  #source: Source | undefined;
  #timer: NodeJS.Timeout | undefined;
  #historyId = '';
  /** The offset of the last byte that has come, and how many of those in the file have been read. */
  #offset = 0;
  #readBytes = 0;
  #arrival = Promise.withResolvers<void>();
  #failure: Error | undefined;
  #isClosed = false;

  constructor(side: Side, node: Node) {
    this.#side = side;
    this.node = node;
  }

  /** The bytes of the stream that wait to be read. */
  get waitingBytes(): number {
    return this.#stream.sizeBytes - this.#readBytes;
  }

  /** Asks for the snapshot, which then comes by itself, and behind it the stream if `follows`. Resolves with the reason if the node refuses. */
  async begin(follows: boolean): Promise<string | undefined> {
    const answer = await this.#side.retrying(() => this.#onLink(() => this.#psync('?', -1)));
    if (answer instanceof Refusal) return answer.message;
    const [, id, offset] = /^\+FULLRESYNC (\w+) (\d+)/.exec(answer) ?? [];
    if (id === undefined) return `it answers ${answer}`;
    [this.#historyId, this.#offset] = [id, Number(offset)];
    this.#receive(follows).catch((error: unknown) => {
      this.#failure = error instanceof LinkError ? new StartOver(`the snapshot of ${this.#side.name} did not arrive: ${error.message}`) : error as Error;
      this.#arrival.resolve();
    });
    return undefined;
  }

  /** Resolves once the snapshot has so many bytes, or is whole. Throws StartOver or CommandError. */
  async untilSnapshotHas(bytes: number): Promise<void> {
    while (!this.isSnapshotWhole && this.snapshot.sizeBytes < bytes) {
      if (this.#failure !== undefined) throw this.#failure;
      await this.#arrival.promise;
    }
  }

  /** Yields the commands up to an offset. Throws StartOver or CommandError. */
  async *commandsUpTo(offset: number): AsyncGenerator<readonly (readonly Value[])[]> {
    while (this.#failure !== undefined || this.#offset - this.waitingBytes < offset) {
      if (this.#failure !== undefined) throw this.#failure;
      if (this.waitingBytes === 0) {
        await this.#arrival.promise;
        continue;
      }
      const wantedBytes = offset - (this.#offset - this.waitingBytes);
      const piece = this.#stream.read(this.#readBytes, this.#readBytes + Math.min(wantedBytes, this.waitingBytes));
      this.#readBytes += piece.length;
      this.#dropRead();
      this.#reader.push(piece);
      yield this.#commands.splice(0) as Value[][];
    }
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
    this.#source?.close();
    this.snapshot.close();
    this.#stream.close();
  }

  /** Empties the file of what has been read, once little else is in it. */
  #dropRead(): void {
    if (this.waitingBytes > Math.min(this.#readBytes, movedBytesMax)) return;
    const rest = [...this.#stream.pieces(this.#readBytes, this.#stream.sizeBytes)];
    this.#stream.clear();
    this.#readBytes = 0;
    for (const piece of rest) this.#stream.append(piece);
  }

  async #receive(follows: boolean): Promise<void> {
    await this.#onLink(() => this.#receiveSnapshot(this.#source!));
    if (!follows) return this.#source!.close();
    const acknowledge = (): void => this.#source?.send(encodeRequest('REPLCONF', 'ACK', String(this.#offset - this.waitingBytes)));
    acknowledge();
    this.#timer = setInterval(acknowledge, acknowledgeMs).unref();
    for (;;) {
      await this.#side.retrying(() => this.#onLink(async () => {
        if (this.#source === undefined) await this.#resume();
        this.#take(await this.#source!.chunk());
      }));
    }
  }

  async #receiveSnapshot(source: Source): Promise<void> {
    let head = '';
    while (head === '') head = await source.line();
    const payload = new Payload(head);
    while (!this.isSnapshotWhole) {
      const { file, rest } = payload.take(await source.chunk());
      if (this.#isClosed) return;
      this.snapshot.append(file);
      this.isSnapshotWhole = payload.isWhole;
      this.#take(rest);
    }
  }

  async #resume(): Promise<void> {
    const answer = await this.#psync(this.#historyId, this.#offset + 1);
    const [isContinued, id] = answer instanceof Refusal ? [] : /^\+CONTINUE ?(\w*)/.exec(answer) ?? [];
    if (isContinued === undefined) throw new StartOver(`${this.#side.name} no longer has all changes since the link broke (repl-backlog-size)`);
    this.#historyId = id || this.#historyId;
  }

  async #psync(historyId: string, offset: number): Promise<string | Refusal> {
    const { address, access } = this.node;
    const source = this.#source = new Source(openSocket(address, access));
    const ask = (...words: readonly string[]): Promise<string | Refusal> => source.ask(...words).catch((error: unknown) => {
      if (error instanceof Refusal) return error;
      throw error;
    });
    if (access.login !== undefined) await ask('AUTH', ...(access.login.user === undefined ? [] : [access.login.user]), access.login.password);
    await expectIdentity(access.identity, (...words) => source.text(...words)).catch((error: unknown) => {
      // A node that refuses for now, as a busy one does, has proved nothing.
      throw error instanceof Refusal ? new LinkError(error.message) : error;
    });
    // Without acknowledgements the source would send no stream, or end the link.
    const capabilities = await ask('REPLCONF', 'capa', 'eof', 'capa', 'psync2');
    if (capabilities instanceof Refusal) return capabilities;
    if (this.node.info.has('valkey_version')) await ask('REPLCONF', 'version', valkeyVersion);
    return await ask('PSYNC', historyId, String(offset));
  }

  /** Turns the end of the link into LinkError. */
  async #onLink<T>(work: () => Promise<T>): Promise<T> {
    try {
      if (this.#isClosed) throw new StartOver('closed');
      return await work();
    } catch (error) {
      this.#source?.close();
      this.#source = undefined;
      const isOfDisk = (error as Error).message.startsWith('cannot write');
      throw error instanceof StartOver || isOfDisk || this.#isClosed ? error : new LinkError(`the replication link broke (${reasonOf(error).replace(/ before all.*/, '')})`);
    }
  }

  #take(bytes: Buffer): void {
    if (this.#isClosed) return;
    if (bytes.length > 0) this.#stream.append(bytes);
    this.#offset += bytes.length;
    this.#arrival.resolve();
    this.#arrival = Promise.withResolvers();
  }
}
