/** What a node remembers of elections, as a candidate, as a voter and in a manual failover. None of it is saved. */

export interface Candidacy {
  readonly primaryId: string;
  /** The earliest time of the next request. */
  readyMs: number;
  readonly queue: Queue;
  /** Since when it is this primary's turn; undefined while it is not. */
  turnMs: number | undefined;
  /** The epoch of the last request; 0 before the first. */
  epoch: bigint;
  /** The number of requests in this series. */
  requestCount: number;
  /** The requests whose votes count, the newest first. A slow voter may still decide an earlier one. */
  ballots: readonly Ballot[];
}

interface Ballot {
  readonly epoch: bigint;
  readonly untilMs: number;
  readonly votes: Set<string>;
}

/** Where one candidate sees the queue. */
export interface Queue {
  /** The primaries that have had their turn. */
  readonly passed: Set<string>;
  firstId: string;
  firstSinceMs: number;
}

export interface Vote {
  readonly candidateId: string;
  /** The config epoch that the primary had. With a greater one it leads anew. */
  readonly primaryEpoch: bigint;
  readonly atMs: number;
}

/** A manual failover that is under way, as either side sees it. */
export interface ManualFailover {
  readonly beganMs: number;
  untilMs: number;
  /** Whether the replica has asked the primary to pause, and the time after which it waits to do so again. */
  hasRequested: boolean;
  requestedMs: number;
  /** The replica that is to replace this primary; '' at the replica itself. */
  readonly replicaId: string;
  /** Whether no write is under way any more at this primary, so that its offset is final. */
  isPaused: boolean;
  /** The offset at which the primary's stream ends, as this replica knows it; undefined until the primary tells it. */
  endOffset: bigint | undefined;
  /** When the primary last said that it is paused. */
  heardMs: number;
  mayStart: boolean;
  readonly needsSilence?: boolean;
}

interface ManualContext {
  readonly manual: ManualFailover | undefined;
  readonly nowMs: number;
}

/** A paused primary says so at each tick. One that has not for this time may have restarted, and take writes again. */
const pauseTrustedMs = 1000;

/** Whether an operator wants this replica to lead, and it has all that it waits for. */
export function mayStandByHand({ manual, nowMs }: ManualContext): boolean {
  return manual?.mayStart === true && nowMs <= manual.untilMs;
}

/** Whether the primary has to tell its offset anew before another request for votes. */
export function isPauseDoubtful({ manual, nowMs }: ManualContext): boolean {
  return manual?.endOffset !== undefined && nowMs > manual.heardMs + pauseTrustedMs;
}
