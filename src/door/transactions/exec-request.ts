/**
 * An EXEC in the making, as it will be sent (commands/transactions/plan.ts): each command that it carries is copied
 * once, behind the others, and what there is to know of all of them is gathered on the way. A large one lies in shared
 * memory, which the shard borrows.
 */
import { requestViews } from '../../base/byte-views.ts';
import { maxRingCommandBytes } from '../../base/capacities.ts';
import { copyBytes } from '../../base/copy-bytes.ts';
import { empty } from '../../base/empty.ts';
import { freeBuffer } from '../../base/spare-memory.ts';
import { withRoom } from '../../base/with-room.ts';
import { copyWords, WORDS_MOST_BYTES } from '../../base/word-copier.ts';
import { followsLinks, type ShardCommand } from '../../commands/table/command.ts';
import { execId, flagsOf, rows } from '../../commands/table/table.ts';
import { hasSlowPart, partWord, type PlanMode, planWord, replyId } from '../../commands/transactions/plan.ts';
import { Request } from '../../protocol/request.ts';
import { plainArgcOf } from '../../shard/work-bound.ts';
import { giveSharedMemoryBack, isSharedMemory, withSharedRoom } from '../../socket/input-memory.ts';

const execName = Buffer.from('exec');
const initialBytes = 512;
const initialWords = 128;
/** A shorter argument counts as this long, since it takes memory too. */
const argumentBytesMin = 4;

/** Holds 1 for each command that may need shards besides those of its keys. */
const mayNeedMore = Uint8Array.from(rows, (row) =>
  'place' in row && (row.place === 'every-shard' || 'route' in row || 'readsOtherKeys' in row) ? 1 : 0);

export class ExecRequest {
  /** The plan, among whose arguments are the commands. */
  readonly request = new Request(new Int32Array(initialWords));
  /** The number of commands and replies in the plan. */
  count = 0;
  /** The bytes of their arguments, without those of the protocol. */
  argumentBytes = 0;
  /** The shards that are needed besides those of the keys. */
  readonly shards: number[] = [];
  #view: DataView = new DataView(new ArrayBuffer(initialBytes));

  constructor() {
    const { request } = this;
    request.id = execId;
    request.bytes = new Uint8Array(this.#view.buffer);
    request.bytes.set(execName);
    request.args[1] = execName.length;
    this.clear();
  }

  /** CommandFlag bits of all commands. */
  get flags(): number {
    return this.request.args[planWord.flags]!;
  }

  /** Bytes of the commands. */
  get carriedBytes(): number {
    return this.request.next - execName.length;
  }

  get capacityBytes(): number {
    return this.request.bytes.length + this.request.args.byteLength;
  }

  as(mode: PlanMode): this {
    this.request.args[planWord.mode] = mode;
    return this;
  }

  /** Adds a command with these CommandFlag bits, which is to be executed in database `db`. `copy` takes its bytes. */
  add(added: Request, db: number, shardCount: number, flags = flagsOf[added.id]!, copy = copyBytes): void {
    const { id } = added;
    this.#part(added, db, copy);
    const slowFlag = added.argc <= plainArgcOf[id]! ? 0 : hasSlowPart;
    this.request.args[planWord.flags]! |= flags | (flagsOf[id]! & followsLinks) | slowFlag;
    if (mayNeedMore[id] === 1) this.#addShards(added, shardCount);
  }

  /** Adds the reply of a command that has been executed. */
  addReply(reply: Uint8Array): void {
    this.#part(Request.of(replyId, [reply]), 0, copyBytes);
  }

  /** Forgets the commands. */
  clear(): void {
    const { request } = this;
    request.slot = 0;
    request.next = execName.length;
    request.argc = planWord.firstCommand / 2;
    request.args[planWord.flags] = 0;
    this.count = this.argumentBytes = 0;
    empty(this.shards);
  }

  /** Gives the memory back. Nobody may use the request or its commands any more. */
  free(): void {
    const { bytes, args } = this.request;
    if (isSharedMemory(bytes)) giveSharedMemoryBack(bytes.buffer);
    if (args.byteLength > maxRingCommandBytes) freeBuffer(args);
  }

  #part({ id, slot, bytes, at, next, args: from, argc }: Request, db: number, copy: typeof copyBytes): void {
    const { request } = this;
    const start = request.next;
    const part = request.argc * 2;
    const first = part + partWord.args;
    this.#makeRoom(next - at, first + argc * 2);
    const { args } = request;
    args[part + partWord.id] = id;
    args[part + partWord.argc] = argc;
    args[part + partWord.slot] = slot;
    args[part + partWord.db] = db;
    for (let i = 0; i < argc * 2; i += 2) {
      args[first + i] = from[i]! + start;
      this.argumentBytes += Math.max(argumentBytesMin, (args[first + i + 1] = from[i + 1]!));
    }
    if (next - at < 8 || next - at > WORDS_MOST_BYTES) copy(request.bytes, start, bytes, at, next - at);
    else copyWords(this.#view, start, requestViews.of(bytes), at, next - at);
    request.next = start + next - at;
    request.argc = first / 2 + argc;
    this.count++;
  }

  #makeRoom(addedBytes: number, words: number): void {
    const { request } = this;
    if (request.next + addedBytes > request.bytes.length) this.#growBytes(request.next + addedBytes);
    if (words <= request.args.length) return;
    const { args } = request;
    request.args = withRoom(args, words);
    if (args.byteLength > maxRingCommandBytes) freeBuffer(args);
  }

  #growBytes(length: number): void {
    const { request } = this;
    const { bytes: old, next } = request;
    request.bytes = length > maxRingCommandBytes ? withSharedRoom(old, next, length) : withRoom(old, length * 2);
    this.#view = new DataView(request.bytes.buffer, 0, request.bytes.length);
  }

  #addShards(added: Request, shardCount: number): void {
    const row = rows[added.id] as ShardCommand;
    const slot = row.route?.(added, shardCount) ?? -1;
    if (slot >= 0) return this.#addShard(slot % shardCount);
    const needsAll = row.route !== undefined || row.place === 'every-shard' || row.readsOtherKeys?.(added) === true;
    if (needsAll) for (let i = 0; i < shardCount; i++) this.#addShard(i);
  }

  #addShard(shard: number): void {
    if (!this.shards.includes(shard)) this.shards.push(shard);
  }
}
