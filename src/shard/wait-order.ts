/**
 * Has a client that waits for keys of several shards served by the write that comes first in the sequence. Shards do not wait for each other
 * otherwise, so a later write might get there first. Therefore a shard in which such a client waits executes what may serve anybody only when
 * all other shards of that kind have executed what comes earlier. Until then it is parked (runner.ts). The earliest write waits for no other,
 * so there is no deadlock, provided that each shard that waits has published its own position.
 *
 * A direct command has no place in the queues. It keeps the same order by locking those shards, with their queues empty.
 */
import { assert } from '../base/assert.ts';
import type { Control } from '../channel/control.ts';
import { comparePositions } from '../channel/position.ts';
import {
  commandArgc, commandId, contextDb, contextFlags, firstCommandOf, linesArgc, RequestFlag, requestWord, runWord, Trait,
} from '../channel/records.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { Request } from '../protocol/request.ts';
import { mayServeWaiters } from './awaited-keys.ts';
import type { ShardParts } from './shard-parts.ts';
import type { Part } from './shard-queue.ts';

/** Stands for all runs of a part. */
const wholePart = -1;
/** Shows the command in hand. */
const request = new Request();

export class WaitOrder {
  readonly #parts: ShardParts;
  readonly #control: Control;
  readonly #keyspaces: readonly Keyspace[];

  constructor(parts: ShardParts) {
    this.#parts = parts;
    this.#control = parts.control;
    this.#keyspaces = parts.keyspaces;
  }

  /** Whether a client waits here that also waits in another shard. */
  get isNeeded(): boolean {
    return this.#hasSpanning(this.#parts.index);
  }

  /** Adds the shards to `rivals` in which earlier work has to be done before a direct write to the locked `shards`. */
  listRivals(write: Request, shards: readonly number[], db: number, rivals: Keyspace[]): void {
    const keyspaces = this.#keyspaces;
    let isNeeded = false;
    for (let i = 0; i < shards.length; i++) isNeeded ||= this.#hasSpanning(shards[i]!);
    if (!isNeeded || !mayServeWaiters(write, db, keyspaces, this.#control.scripts)) return;
    for (let shard = 0; shard < keyspaces.length; shard++) if (this.#hasSpanning(shard)) rivals.push(keyspaces[shard]!);
  }

  #hasSpanning(shard: number): boolean {
    return this.#keyspaces[shard]!.waits.spanningCount > 0;
  }

  /** Tells other shards that the run at index `run` of a part comes next here. */
  noteNext(part: Part, run: number): void {
    this.#control.sequence.setNext(this.#parts.index, part.place, part.word(requestWord.runs) === 0 ? 0 : part.i32[run + runWord.number]!);
  }

  /** Whether the run at index `run` of a part for one shard may be executed now. */
  allowsRun(part: Part, run: number): boolean {
    return !this.#mayServe(part, run) || this.#isFirst(part, run);
  }

  /** Whether all runs of a part for one shard may be executed now. */
  allowsPart(part: Part): boolean {
    return !this.isNeeded || !this.#mayServeAny(part) || this.#isFirst(part, wholePart);
  }

  /** Whether some run of a part may serve a waiting client. The locks of all its shards are held. */
  #mayServeAny(part: Part): boolean {
    for (let runs = part.word(requestWord.runs), run = part.firstRun; runs > 0; runs--, run += part.i32[run + runWord.words]!) {
      if (this.#mayServe(part, run)) return true;
    }
    return false;
  }

  /** Whether a multi-shard batch may be executed now. `part` is its coordinator's. */
  allowsMultiShard(part: Part): boolean {
    let isNeeded = false;
    for (let i = 0; i < part.word(requestWord.shardCount); i++) isNeeded ||= this.#hasSpanning(part.word(requestWord.shards + i));
    return !isNeeded || !this.#mayServeAny(part) || this.#isFirst(part, wholePart);
  }

  /** Whether a run may write to a key that somebody waits for. To serve one client may make the key of another ready. */
  #mayServe({ i32, u8, bytesOffset, traits }: Part, run: number): boolean {
    if ((traits & Trait.writes) === 0) return false;
    const context = i32[run + runWord.context]!;
    if ((contextFlags(context) & RequestFlag.big) !== 0) return true;
    request.bytes = u8;
    request.at = bytesOffset + i32[run + runWord.base]!;
    for (let left = i32[run + runWord.commands]!, at = firstCommandOf(i32, run); left > 0; left--, at += 2 + commandArgc(i32[at]!) * 2) {
      request.id = commandId(i32[at]!);
      request.slot = i32[at + 1]!;
      request.takeArguments(i32, at + 2, commandArgc(i32[at]!) - linesArgc(i32[at + 1]!));
      if (mayServeWaiters(request, contextDb(context), this.#keyspaces, this.#control.scripts)) return true;
    }
    return false;
  }

  /** Whether no other shard in which such clients wait has anything left that comes before a run. */
  #isFirst(part: Part, run: number): boolean {
    const { sequence, shardCount } = this.#control;
    // The runs of a crossed batch come in the order of their numbers, and those of any other by their shards, as replicas get them.
    const isCrossed = (part.traits & Trait.crossed) !== 0;
    const isByRun = isCrossed && run !== wholePart;
    if ((part.traits & Trait.multiShard) === 0) sequence.awaitQueued();
    for (let shard = 0; shard < shardCount; shard++) {
      if (shard === this.#parts.index || !this.#hasSpanning(shard) || isHeldBy(part, shard)) continue;
      const place = sequence.nextPlace(shard);
      // Rare: two parts of one batch may serve the same blocked client.
      if (isCrossed && run === wholePart && place === part.place) return false;
      const order = comparePositions(place, isByRun ? sequence.nextRun(shard) : 0, part.place, isByRun ? part.i32[run + runWord.number]! : 0);
      // Bug switch later-push-serves-a-waiting-client: skip.
      if ((order || shard - this.#parts.index) < 0) return this.#wait(part);
    }
    return true;
  }

  /** If others saw an older place for a shard of a part that waits, an earlier part would wait for this one. */
  #wait(part: Part): false {
    const { sequence, shardCount } = this.#control;
    for (let shard = 0; shard < shardCount; shard++) {
      const isHeld = shard === this.#parts.index || isHeldBy(part, shard);
      if (!isHeld || !this.#hasSpanning(shard)) continue;
      // Bug switch suspended-script-hides-its-place: skip.
      assert(sequence.nextPlace(shard) === part.place, 'a part that waits has published its place in all its shards');
    }
    return false;
  }
}

function isHeldBy(part: Part, shard: number): boolean {
  if ((part.traits & Trait.multiShard) === 0) return false;
  for (let i = 0; i < part.word(requestWord.shardCount); i++) if (part.word(requestWord.shards + i) === shard) return true;
  return false;
}
