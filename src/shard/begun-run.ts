/**
 * What the front door tells a shard's thread of a run that it leaves in the middle, since a script takes long. The run's record in the ring has the
 * kind `begun`, and this is the next message on the port. A thread tells itself the same when it widens a narrow lease. Plain data.
 */
import type { BegunScript } from '../commands/call/begun-script.ts';
import type { WrittenEffects } from '../effects/effect-writer.ts';
import type { LeftMarks } from './held-marks.ts';
import type { LeftMessages } from './waiters.ts';

export interface BegunRun {
  /** The kind that its record had: `run` or `leased`. The other shards of a lease are still held, unless it is narrow. */
  readonly kind: number;
  /** The effects of a narrow lease, which are in no log yet; undefined for other records. */
  readonly draft: WrittenEffects | undefined;
  readonly script: BegunScript;
  /** The number of commands before the script, which are done. */
  readonly done: number;
  /** The time of the run: nothing expires while a script runs. */
  readonly nowMs: number;
  /** What there is of its reply. It leaves at the end, as replicas and subscribers are told of the run only then. */
  readonly reply: Uint8Array;
  /** Whether the run has left effects. */
  readonly hasWritten: boolean;
  /** What clients are to be told who have waited for keys. */
  readonly served: LeftMessages;
  /** What clients are to be told behind the reply (channel/news.ts). */
  readonly news: Uint8Array;
  /** What the stream for replicas holds of the script's transaction, if there is one. */
  readonly marks: LeftMarks | undefined;
}
