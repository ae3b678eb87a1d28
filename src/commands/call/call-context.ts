/** What a Call is made of. Its own type is a parameter, which keeps this file out of a circle of imports. */
import type { Random } from '../../base/random.ts';
import type { Control } from '../../channel/control.ts';
import type { NewsWriter } from '../../channel/news.ts';
import type { ShardStats } from '../../channel/shard-stats.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { ReplyWriter } from '../../protocol/reply-writer.ts';

export interface CallContext<Call> {
  readonly reply: ReplyWriter;
  /** Every shard's keyspace; only those of the participants may be used. */
  readonly keyspaces: readonly Keyspace[];
  readonly own: number;
  readonly stats: ShardStats;
  readonly control: Control;
  readonly random: Random;
  /** CommandFlag bits by command id. */
  readonly flagsOf: Int32Array;
  /** What clients are told behind the reply; absent while a log is loaded. */
  readonly news?: NewsWriter;
  readonly replicas?: { publish(call: Call, isSharded: boolean): void } | undefined;
}
