/** One shard in this thread, and a door's side of it without clients, for tests. */
import type { Clock } from '../../../src/base/clock.ts';
import { keySlot } from '../../../src/base/crc16.ts';
import { packContext, RequestFlag, RunEnd, Trait } from '../../../src/channel/records.ts';
import type { ShardStats } from '../../../src/channel/shard-stats.ts';
import type { ColdFiles } from '../../../src/cold/cold-files.ts';
import { lookup } from '../../../src/commands/table/table.ts';
import type { Batch } from '../../../src/door/shards/batch.ts';
import type { EffectLog } from '../../../src/effects/effect-log.ts';
import type { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { Request } from '../../../src/protocol/request.ts';
import type { Shard } from '../../../src/shard/shard.ts';
import type { Taps } from '../../../src/shard/taps.ts';
import { RigNode } from './rig-node.ts';

/** The replies to one run. */
export interface RigReply {
  readonly connection: number;
  readonly run: number;
  readonly text: string;
  readonly wrote: boolean;
  /** Whether the text ends in the middle of a reply. */
  readonly isCut: boolean;
}

export interface RequestOptions {
  readonly connection?: number;
  readonly run?: number;
  readonly db?: number;
  readonly resp?: 2 | 3;
  readonly flags?: number;
}

/** A run that is not answered: it is run `index` of its batch. */
interface Sent {
  readonly connection: number;
  readonly run: number;
  readonly batch: Batch;
  readonly index: number;
}

export class ShardRig extends RigNode {
  readonly keyspace: Keyspace = this.keyspaces[0]!;
  readonly log: EffectLog = this.logs[0]!;
  readonly shard: Shard = this.workers[0]!.shard;
  readonly taps: Taps = this.workers[0]!.taps;
  readonly stats: ShardStats = this.shardStats[0]!;
  #sent: Sent[] = [];

  /** With `cold` there is a place for values that are not in memory. Whoever tests it reads for the shard. */
  constructor(effectsOn = false, cold?: ColdFiles, clock?: Clock) {
    super(1, { logged: effectsOn, laneBytes: 1 << 22, ...(cold && { cold: [cold] }), ...(clock && { clock }) });
  }

  /** Adds a run of commands (words separated by spaces) to the open batch. */
  request(commands: readonly string[], options: RequestOptions = {}): void {
    this.requestWords(commands.map((command) => command.split(' ').map((word) => Buffer.from(word))), options);
  }

  /** The same for words that may be anything. The slot is that of the key at `keyAt`. A long command gets a batch of its own. */
  requestWords(commands: readonly (readonly Buffer[])[], options: RequestOptions = {}, keyAt = 1): void {
    const { connection = 0, run = 0, db = 0, resp = 2, flags = 0 } = options;
    const links = this.links[0]!;
    const isLong = (flags & RequestFlag.long) !== 0;
    const batch = isLong ? links.privateBatch() : links.sharedBatch();
    const part = links.batches.partOf(batch, 0);
    const bytes = Buffer.concat(commands.flat());
    let at = 0;
    for (const words of commands) {
      const one = Request.of(lookup(words[0]!, 0, words[0]!.length), words);
      const key = words[keyAt] ?? Buffer.alloc(0);
      one.slot = keySlot(key, 0, key.length);
      one.bytes = bytes;
      one.at = at;
      one.next += at;
      if (at === 0) part.openRun({ connection, context: packContext(db, resp, flags), number: run }, one, undefined);
      part.add(one);
      at = one.next;
    }
    batch.size += part.closeRun();
    batch.commands += commands.length;
    this.#sent.push({ connection, run, batch, index: batch.join(connection) });
    if (!isLong) return;
    part.traits |= Trait.long | Trait.slow;
    links.enqueue();
  }

  /** Has the shard execute all that was requested. Long commands are only taken out of the queue. */
  drain(): void {
    this.links[0]!.publish();
    this.work();
  }

  /** Returns the replies of all runs whose batches have been answered, in the order of the requests. */
  take(): RigReply[] {
    const { replies, batches } = this.links[0]!;
    replies.take();
    const taken = this.#sent.filter(isAnswered).map(replyTo);
    this.#sent = this.#sent.filter((sent) => !isAnswered(sent));
    replies.release();
    batches.retire();
    return taken;
  }
}

function isAnswered({ batch }: Sent): boolean {
  return batch.replies[0]!.isAnswered;
}

function replyTo({ connection, run, batch, index }: Sent): RigReply {
  const part = batch.replies[0]!;
  let text = '';
  part.deliver(index, 0, { append: (bytes, offset, length) => { text += Buffer.from(bytes.buffer, bytes.byteOffset + offset, length).toString('latin1'); } });
  batch.finish(index);
  return { connection, run, text, wrote: (part.flagsOf(index) & RunEnd.wrote) !== 0, isCut: (part.flagsOf(index) & RunEnd.cut) !== 0 };
}
