/** What the door knows of a client that waits for keys, or may have to (key-waits.ts). */
import type { Request } from '../../protocol/request.ts';

export interface KeyWait {
  /** The run that is to be answered. */
  readonly run: number;
  /** The command, which is judged anew when its slot moves or its user's rights change. */
  request: Request;
  readonly shards: readonly number[];
  /** Whether the client is told nothing, as CLIENT REPLY asks for. */
  readonly isSilent: boolean;
  /** The moment at which its time is over; 0 without a timeout. */
  untilMs: number;
  /** Resolved once it is known whether the client has to wait, if somebody wants to know. */
  decision: PromiseWithResolvers<void> | undefined;
  /** Whether the client is gone, or going. */
  isLeft: boolean;
  /** Whether the wait was over when the client went, so that no shard will answer. */
  isOver: boolean;
}
