/**
 * The node's role in replication, as one state. Only the loop in `#run` changes it, one move at a time, so the commands of two primaries never
 * mix and no stream is open while a primary is followed. Everybody else queues a move.
 *
 *   following ◀──▶ leading ──▶ opening ──▶ streaming ──▶ closing ──▶ leading
 *
 * Clients are treated by the wanted role at once, and may write only when the node has reached it.
 */
import { assert } from '../../base/assert.ts';
import type { Host } from '../host.ts';
import type { Feed } from './feed.ts';
import type { Follower, FollowerParts } from './follower.ts';
import type { ShardStream } from './shard-stream.ts';

/** A node that is `leading` has no stream, since nobody needs one. */
type State =
  | { readonly kind: 'leading' | 'opening'; readonly stream?: undefined }
  | { readonly kind: 'streaming' | 'closing'; readonly stream: ShardStream }
  | { readonly kind: 'following'; readonly follower: Follower; readonly stream?: undefined };

interface WantedRole {
  /** Undefined if the node is to lead. */
  readonly follower: Follower | undefined;
  readonly asksToLead: FollowerParts['asksToLead'];
  isReached: boolean;
}

type Move = WantedRole | 'open-stream' | 'close-stream' | 'discard-stream';

export interface RoleParts {
  readonly feed: Pick<Feed, 'history' | 'begin' | 'end' | 'disconnectAll' | 'pump'>;
  readonly openStream: () => Promise<ShardStream>;
  /** Whether a primary needs a stream even without replicas. */
  readonly needsStream: () => boolean;
  /** Whether any replica has been told the id of this node's history. */
  readonly isIdKnown: () => boolean;
  /** Called within `change`, and when the wanted role has been reached. */
  readonly onLeave: () => void;
  readonly onReached: () => void;
  readonly noteDefect: Host['noteDefect'];
}

export class Role {
  readonly #parts: RoleParts;
  #state: State = { kind: 'leading' };
  #wanted: WantedRole = { follower: undefined, asksToLead: undefined, isReached: true };
  /** The first move stays in the queue until it is complete. */
  readonly #queue: (PromiseWithResolvers<void> & { readonly move: Move })[] = [];
  #queued = Promise.withResolvers<void>();

  constructor(parts: RoleParts) {
    this.#parts = parts;
    void this.#run();
  }

  /** The follower of the wanted role, which may not have started yet. */
  get follower(): Follower | undefined {
    return this.#wanted.follower;
  }

  /** The follower that runs, which may be that of a former role. */
  get runningFollower(): Follower | undefined {
    return this.#state.kind === 'following' ? this.#state.follower : undefined;
  }

  /** Whether nothing of a former role goes on any more. */
  get isReached(): boolean {
    return this.#wanted.isReached;
  }

  /** The stream of what this node's own clients change. It is marked only here, where its state is known. */
  get stream(): Pick<ShardStream, 'isFilling' | 'pump' | 'findEnd'> | undefined {
    return this.#state.stream;
  }

  /** Whether the history's offset follows the changes of the data. */
  get countsChanges(): boolean {
    const state = this.#state;
    return state.kind === 'following' ? !state.follower.isTakingOver : state.stream !== undefined || this.follower !== undefined;
  }

  /** Makes the node follow a primary, or lead. Resolves when it does, or has been given yet another role. */
  change(follower: Follower | undefined, asksToLead?: FollowerParts['asksToLead']): Promise<void> {
    const wanted = { follower, asksToLead, isReached: false };
    const moved = this.#enqueue(wanted);
    this.#wanted = wanted;
    try {
      this.#parts.onLeave();
    } catch (error) {
      this.#noteDefect(error);
      this.#parts.onLeave();
    }
    return moved;
  }

  openStream(): Promise<void> {
    return this.#enqueue('open-stream');
  }

  /** Closes the stream and keeps the history, so nothing may change the data afterwards. */
  closeStream(): Promise<void> {
    return this.#enqueue('close-stream');
  }

  /** Closes the stream and gives the history up, so that replicas need a full sync. */
  async discardStream(): Promise<void> {
    const moved = this.#state.kind === 'following' ? undefined : this.#enqueue('discard-stream');
    this.#forgetHistory();
    await moved;
  }

  /** Resolves when all that has been executed is in the stream. Returns undefined if there is none. */
  settle(): Promise<void> | undefined {
    const state = this.#state;
    return state.kind === 'closing' ? this.#queue[0]?.promise : state.stream?.mark(() => {});
  }

  /** See `StreamSource`. A follower that is being stopped still has its moments, and may itself wait for the snapshot that asks for one. */
  async atMoment<T>(hold: (position: number) => void, action: (db: number) => T): Promise<T> {
    const { feed } = this.#parts;
    for (;;) {
      const state = this.#state;
      if (state.kind === 'following') {
        return await state.follower.atRest(() => {
          hold(feed.history.offset);
          return action(feed.history.db);
        });
      }
      await (this.#queue.at(-1)?.promise ?? (state.kind === 'streaming' ? undefined : this.openStream()));
      if (this.#state.kind !== 'streaming' || this.#queue.length > 0) continue;
      const marked = this.#state.stream.mark(hold);
      const result = action(0);
      await marked;
      // Readers get everything that comes before the moment now.
      feed.pump();
      return result;
    }
  }

  #enqueue(move: Move): Promise<void> {
    const entry = { move, ...Promise.withResolvers<void>() };
    this.#queue.push(entry);
    this.#queued.resolve();
    return entry.promise;
  }

  async #run(): Promise<never> {
    for (;;) {
      if (this.#queue.length === 0) await (this.#queued = Promise.withResolvers()).promise;
      const { move, resolve, reject } = this.#queue[0]!;
      try {
        // What a defect leaves half done is done once more. Whoever only asks for a stream can do without it.
        await this.#make(move).catch((error: unknown) => {
          if (move === 'open-stream') throw error;
          this.#noteDefect(error);
          return this.#make(move);
        });
        resolve();
      } catch (error) {
        reject(error);
      }
      this.#queue.shift();
    }
  }

  async #make(move: Move): Promise<void> {
    // An earlier move may have begun another history since this one was queued.
    if (move === 'discard-stream' && this.#parts.feed.history.isExact) this.#forgetHistory();
    if (typeof move === 'object') await this.#take(move);
    else if (move === 'open-stream') await this.#open();
    else await this.#close();
  }

  async #take(role: WantedRole): Promise<void> {
    const { follower, asksToLead } = role;
    const { feed, onReached } = this.#parts;
    if (this.#state.kind === 'following' && this.#state.follower !== follower) {
      await this.#state.follower.stop();
      this.#state = { kind: 'leading' };
    }
    // Replicas may go on with the data that comes, but have to connect again and ask for that.
    feed.disconnectAll();
    await (follower === undefined ? this.#lead() : this.#follow(follower));
    if (role !== this.#wanted) return;
    if (asksToLead !== undefined && feed.history.offset > asksToLead.knownOffset) {
      asksToLead.onAnswer('clients wrote something that it does not have');
      return;
    }
    if (follower?.primary.isIdle !== true) follower?.start();
    role.isReached = true;
    onReached();
  }

  /** A node that was a replica goes on with the offsets of the stream that it followed, so that other replicas can continue with it. */
  async #lead(): Promise<void> {
    const { feed, needsStream } = this.#parts;
    if (!feed.history.isExact) {
      feed.end();
      await this.#close();
    }
    if (feed.history.isExact || needsStream()) await this.#open();
  }

  async #follow(follower: Follower): Promise<void> {
    await this.#close();
    this.#parts.feed.history.follow(this.#parts.isIdKnown());
    this.#state = { kind: 'following', follower };
  }

  async #open(): Promise<void> {
    const { feed, openStream } = this.#parts;
    if (this.#state.kind === 'streaming') return;
    if (this.#state.kind === 'closing') await this.#close();
    assert(this.#state.kind === 'leading', 'only a node that follows nobody opens a stream');
    try {
      this.#state = { kind: 'opening' };
      feed.history.lead();
      feed.begin();
      this.#state = { kind: 'streaming', stream: await openStream() };
    } catch (error) {
      this.#state = { kind: 'leading' };
      this.#forgetHistory();
      throw error;
    }
  }

  async #close(): Promise<void> {
    const { stream } = this.#state;
    if (stream === undefined) return;
    this.#state = { kind: 'closing', stream };
    await stream.close();
    this.#state = { kind: 'leading' };
  }

  /** After a defect nobody relies on the history: whoever needs the data fetches all of it. */
  #noteDefect(error: unknown): void {
    this.#parts.noteDefect('a change of role in replication', error);
    this.#forgetHistory();
  }

  #forgetHistory(): void {
    this.#parts.feed.history.isExact = false;
    this.#parts.feed.end();
  }
}
