/**
 * Writes to the target without waiting for each reply. Each database of each node has a lane, whose commands are executed in the order given.
 *
 * After a broken link a lane sends again what was not answered. That is harmless for SET and RESTORE. A command of the source's stream may
 * then have been executed twice, so it is reported as doubtful, and so is one that has failed or has found nothing.
 */
import { copyBytes } from '../../base/copy-bytes.ts';
import { keySlot } from '../../base/crc16.ts';
import { writeInteger } from '../../base/decimal.ts';
import type { RdbKey } from '../../persistence/rdb/rdb-file.ts';
import { CommandError } from '../usage.ts';
import type { Link } from './link.ts';
import type { Pace } from './pace.ts';
import { keyText } from './progress.ts';
import { commandText, ErrorReply, keepingSink, RespReader, type Value } from './resp-reader.ts';
import { type Node, type Side, watched } from './side.ts';
import type { LongPayload } from './spool.ts';

/** A string with its key, both in place. */
export interface PlacedString {
  readonly key: Uint8Array;
  readonly keyAt: number;
  readonly keyBytes: number;
  readonly value: Uint8Array;
  readonly valueAt: number;
  readonly valueBytes: number;
}

interface Chunk {
  readonly bytes: Buffer;
  readonly count: number;
}

interface Lane {
  readonly node: Node;
  readonly db: number;
  readonly commands: Commands;
  /** What has not been answered, the oldest first. */
  readonly unanswered: Chunk[];
  /** This is there while a link carries the lane's chunks. */
  carrier: { readonly link: Link; readonly replies: Promise<Value[]>[] } | undefined;
  isRunning: boolean;
}

const chunkBytes = 48 * 1024;
const unansweredBytesMax = 2 ** 21;
const dollar = 0x24;
const [plainSet, expiringSet] = [Buffer.from('*3\r\n$3\r\nSET\r\n'), Buffer.from('*5\r\n$3\r\nSET\r\n')];

export class TargetWriter {
  /** Called with a command of whose effect one cannot be sure. */
  onDoubt: ((db: number, words: readonly string[]) => void) | undefined;
  /** Called with a key that the target has kept, since its RESTORE had no REPLACE. */
  onBusyKey: ((key: string) => void) | undefined;
  readonly #target: Side;
  readonly #pace: Pace;
  readonly #lanes = new Map<Node, Lane[]>();
  #unansweredBytes = 0;
  #failure: Error | undefined;
  #change = Promise.withResolvers<void>();

  constructor(target: Side, pace: Pace) {
    this.#target = target;
    this.#pace = pace;
    for (const node of target.nodes) this.#lanes.set(node, []);
  }

  /** Whether the caller has to wait for `room` before it writes more. */
  get isFull(): boolean {
    return this.#unansweredBytes > unansweredBytesMax || this.#pace.isAhead || this.#failure !== undefined;
  }

  /** Throws CommandError if a node of the target bars the commands that write keys. Neither of these writes one. */
  async tryOut(db: number): Promise<void> {
    const target = this.#target;
    for (const node of target.nodes) {
      const key = target.unusedKeyOf(node);
      const commands = [['SET', key, '', 'XX'], ['RESTORE', key, '0', '']];
      const replies = await target.use(node, db, (link) => link.ask(commands));
      const refusal = replies.find((reply) => reply instanceof ErrorReply && /^NOPERM|unknown command/.test(reply.text)) as ErrorReply | undefined;
      if (refusal !== undefined) throw new CommandError(`${target.name} says: ${refusal.text}`);
    }
  }

  /** Rejects if something could not be written. */
  async room(): Promise<void> {
    if (this.#pace.isAhead) this.#flushAll();
    await this.#pace.rest();
    await this.#untilUnanswered(unansweredBytesMax / 2);
  }

  /** Resolves when all has been executed. */
  async drain(): Promise<void> {
    this.#flushAll();
    await this.#untilUnanswered(0);
  }

  /** `key` decides which node gets the command. */
  command(db: number, key: string, words: readonly string[]): void {
    const lane = this.#laneOf(this.#target.nodeOf(key), db);
    const text = commandText(words);
    lane.commands.addText(text);
    this.#added(lane, text.length);
  }

  /** Exempts a key from eviction, if the target can. */
  bless(db: number, key: string): void {
    this.command(db, key, ['BLESS', 'SET', key, 'NO-EVICT']);
  }

  /** `expiresAt` is 0 for none. */
  setString(db: number, { key, keyAt, keyBytes, value, valueAt, valueBytes }: PlacedString, expiresAt: number): void {
    const target = this.#target;
    const lane = this.#laneOf(target.nodes.length === 1 ? target.nodes[0]! : target.nodeOfSlot(keySlot(key, keyAt, keyBytes)), db);
    const into = lane.commands;
    into.addHead(expiresAt === 0 ? plainSet : expiringSet);
    into.addBulk(key, keyAt, keyBytes);
    into.addBulk(value, valueAt, valueBytes);
    if (expiresAt !== 0) into.addPart(`$4\r\nPXAT\r\n$${String(expiresAt).length}\r\n${expiresAt}\r\n`);
    this.#added(lane, keyBytes + valueBytes);
  }

  /** Sends a key of an RDB file, with further options of RESTORE. */
  restore(db: number, { key, expiresAt, payload }: Pick<RdbKey, 'key' | 'expiresAt' | 'payload'>, options: readonly string[]): void {
    const lane = this.#laneOf(this.#target.nodeOfSlot(keySlot(key, 0, key.length)), db);
    const into = lane.commands;
    into.addText(`*${5 + options.length}\r\n$7\r\nRESTORE\r\n`);
    into.addBulk(key, 0, key.length);
    into.addWord(String(expiresAt));
    into.addBulk(payload, 0, payload.length);
    for (const word of ['ABSTTL', ...options]) into.addWord(word);
    this.#added(lane, key.length + payload.length);
  }

  /** Sends a value in pieces, which wait in a list under its key until RESTORE joins them. */
  async restoreLong(db: number, key: string, expiresAt: string, payload: LongPayload): Promise<void> {
    await this.drain();
    await this.#target.use(this.#target.nodeOf(key), db, async (link) => {
      await link.call('UNLINK', key);
      const head = commandText(['RPUSH', key]).replace('*2', '*3');
      for (const piece of payload.pieces()) {
        const bytes = Buffer.concat([Buffer.from(`${head}$${piece.length}\r\n`, 'latin1'), piece, Buffer.from('\r\n')]);
        await this.#expect(link, key, link.send(bytes, 1));
        this.#pace.count(0, piece.length);
        await this.#pace.rest();
      }
      await this.#expect(link, key, link.ask([['RESTORE', key, expiresAt, '', 'REPLACE', 'ABSTTL', 'JOIN']]));
    });
  }

  async #expect(link: Link, key: string, replies: Promise<Value[]>): Promise<void> {
    const [reply] = await replies;
    if (!(reply instanceof ErrorReply)) return;
    await link.call('UNLINK', key);
    throw this.refusal(key, reply);
  }

  #laneOf(node: Node, db: number): Lane {
    return this.#lanes.get(node)![db] ??= { node, db, commands: new Commands(), unanswered: [], carrier: undefined, isRunning: false };
  }

  #added(lane: Lane, bytes: number): void {
    this.#pace.count(1, bytes);
    if (lane.commands.length >= chunkBytes) this.#flush(lane);
  }

  #flushAll(): void {
    for (const lanes of this.#lanes.values()) for (const lane of Object.values(lanes)) this.#flush(lane);
  }

  #flush(lane: Lane): void {
    const { commands } = lane;
    if (commands.count === 0) return;
    const chunk = commands.take();
    if (this.#failure !== undefined) return;
    this.#unansweredBytes += chunk.bytes.length;
    lane.unanswered.push(chunk);
    lane.carrier?.replies.push(watched(lane.carrier.link.send(chunk.bytes, chunk.count)));
    if (!lane.isRunning) void this.#run(lane);
  }

  /** Carries a lane's chunks until all are answered. */
  async #run(lane: Lane): Promise<void> {
    lane.isRunning = true;
    let tries = 0;
    try {
      await this.#target.use(lane.node, lane.db, async (link) => {
        if (tries++ > 0) for (const chunk of lane.unanswered) for (const words of commandsIn(chunk)) this.onDoubt?.(lane.db, words);
        const replies = lane.unanswered.map(({ bytes, count }) => watched(link.send(bytes, count)));
        lane.carrier = { link, replies };
        try {
          while (replies.length > 0) await this.#answer(lane, await replies.shift()!);
          lane.isRunning = false;
        } finally {
          lane.carrier = undefined;
        }
      });
    } catch (error) {
      this.#failure ??= error as Error;
      this.#change.resolve();
    }
  }

  async #answer(lane: Lane, replies: readonly Value[]): Promise<void> {
    const chunk = lane.unanswered.shift()!;
    if (replies.some(isAmiss)) {
      await Promise.all(commandsIn(chunk).flatMap((words, at) => (isAmiss(replies[at]!) ? [this.#settle(lane.db, words, replies[at]!)] : [])));
    }
    this.#unansweredBytes -= chunk.bytes.length;
    this.#change.resolve();
  }

  async #settle(db: number, words: readonly string[], firstReply: Value): Promise<void> {
    const reply = await this.#target.redirected(words, firstReply);
    if (reply instanceof ErrorReply) {
      if (this.onBusyKey !== undefined && reply.text.startsWith('BUSYKEY')) return this.onBusyKey(words[1]!);
      // The target may not know marks, and the key may have expired on the way.
      if (words[0] === 'BLESS' && reply.text.includes('unknown command')) return undefined;
      if (words[0] === 'BLESS' && reply.text.includes('no such key')) return this.onDoubt?.(db, words);
      if (this.onDoubt === undefined || words[0] === 'RESTORE' || /^(?:OOM|NOPERM|MISCONF) /.test(reply.text)) throw this.refusal(words[1]!, reply);
    }
    return isAmiss(reply) ? this.onDoubt?.(db, words) : undefined;
  }

  async #untilUnanswered(bytesMax: number): Promise<void> {
    while (this.#failure === undefined && this.#unansweredBytes > bytesMax) {
      await this.#change.promise;
      this.#change = Promise.withResolvers();
    }
    if (this.#failure !== undefined) throw this.#failure;
  }

  refusal(key: string, { text }: ErrorReply): CommandError {
    const advice = text.startsWith('OOM') ? ' Raise its maxmemory or database-maxmemory.' : /payload|data format/i.test(text) ? '. "tessera check" tells which types it lacks.' : '';
    return new CommandError(`${this.#target.name} did not take the key ${keyText(key)}: ${text}${advice}`);
  }
}

/** Commands as bytes, collected for one write. */
class Commands {
  length = 0;
  count = 0;
  #bytes = Buffer.allocUnsafe(2 * chunkBytes);

  addText(command: string): void {
    this.addPart(command);
    this.count++;
  }

  addPart(text: string): void {
    this.#reserve(text.length);
    this.length += this.#bytes.write(text, this.length, 'latin1');
  }

  addWord(word: string): void {
    this.addPart(`$${word.length}\r\n${word}\r\n`);
  }

  addBulk(source: Uint8Array, at: number, length: number): void {
    this.#reserve(length);
    this.#bytes[this.length] = dollar;
    this.#endLine(writeInteger(this.#bytes, this.length + 1, length));
    copyBytes(this.#bytes, this.length, source, at, length);
    this.#endLine(this.length + length);
  }

  /** Begins a command. */
  addHead(head: Buffer): void {
    this.#reserve(head.length);
    copyBytes(this.#bytes, this.length, head, 0, head.length);
    this.length += head.length;
    this.count++;
  }

  take(): Chunk {
    const chunk = { bytes: Buffer.from(this.#bytes.subarray(0, this.length)), count: this.count };
    this.length = this.count = 0;
    if (this.#bytes.length > unansweredBytesMax) this.#bytes = Buffer.allocUnsafe(2 * chunkBytes);
    return chunk;
  }

  #endLine(at: number): void {
    this.#bytes[at] = 0x0d;
    this.#bytes[at + 1] = 0x0a;
    this.length = at + 2;
  }

  /** Makes room for so many bytes, and for the lines around them. */
  #reserve(bytes: number): void {
    if (this.length + bytes + 32 > this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes], 2 * (this.length + bytes + 32));
  }
}

function isAmiss(reply: Value): boolean {
  return reply === null || reply instanceof ErrorReply;
}

function commandsIn({ bytes }: Chunk): string[][] {
  const commands: string[][] = [];
  new RespReader((words) => commands.push(words as string[]), keepingSink).push(bytes);
  return commands;
}
