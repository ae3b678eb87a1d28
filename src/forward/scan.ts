/**
 * SCAN for the whole cluster. It goes through the slots in their order, wherever each is at that moment, so it returns every key that is there
 * throughout. The cursor holds all of its state, in the 53 bits that clients in JavaScript and Lua keep of a number:
 *
 *   bit   52 | 51 .. 32 | 31 30 | 29 .. 14             | 13 .. 0
 *         1  | check    | stage | position in the slot | slot
 *
 * `check` is a hash of the nodes that have the slot and of the order of its keys there. If that has changed, the slot is begun anew.
 *
 * Redis and Valkey cannot walk by slot. With one of them the walk goes by node, and may miss keys that move meanwhile.
 */
import { SLOT_COUNT } from '../base/crc16.ts';
import { slotTag } from '../base/slot-tags.ts';
import { encodeRequest } from '../protocol/encode-request.ts';
import { syntax } from '../protocol/errors.ts';
import { scanOneSlot, scanWholeSlots, slotPositionCount } from '../protocol/private-options.ts';
import type { Request } from '../protocol/request.ts';
import { askNodes } from './ask-nodes.ts';
import type { ClusterRouter } from './cluster-router.ts';
import type { RouteNode } from './cluster-routes.ts';
import { type Command, commandOf, Lane, wordsOf } from './command.ts';
import type { Exchange, Then } from './exchange.ts';
import { arrayOf, elementsOf, errorOf, isError, valueOf, written } from './replies.ts';
import type { Peer } from './router.ts';

/**
 * A slot that is not `whole` on one node is walked at its `owner` and then at the `target` of its keys, which is the way that they move. It is
 * `done` if it still has these nodes after that.
 */
const stages = ['whole', 'owner', 'target', 'done'] as const;

interface Cursor {
  readonly slot: number;
  readonly position: number;
  readonly stage: (typeof stages)[number];
  readonly check: number;
}

const bySlotBit = 2 ** 52;
const checkUnit = 2 ** 32;
const checkMask = bySlotBit / checkUnit - 1;
const stageUnit = SLOT_COUNT * slotPositionCount;
/** A walk by node has the node's own cursor in so many bits, and the number of the primary above them. */
const nodeCursorBits = 46n;
const noKeys = arrayOf([]);
const trial = encodeRequest('SCAN', '0', scanOneSlot, 'COUNT', '1');

export function scan(exchange: Exchange, request: Request, cluster: ClusterRouter): void {
  const step = new ScanStep(exchange, request.copy(), cluster);
  const digits = /^\s*\+?(\d{1,20})$/.exec(request.text(1))?.[1];
  const cursor = digits === undefined || BigInt(digits) >= 2n ** 64n ? undefined : BigInt(digits);
  if (cursor === 0n) step.begin();
  else if (cursor === undefined || cursor < bySlotBit) step.byNode(cursor);
  else if (cursor < 2 * bySlotBit) step.bySlot(decode(Number(cursor)));
  else step.byNode(cursor - BigInt(bySlotBit));
}

/** One call of SCAN. */
class ScanStep {
  readonly #exchange: Exchange;
  readonly #request: Request;
  readonly #cluster: ClusterRouter;

  constructor(exchange: Exchange, request: Request, cluster: ClusterRouter) {
    this.#exchange = exchange;
    this.#request = request;
    this.#cluster = cluster;
  }

  begin(): void {
    void askNodes(this.#exchange, this.#cluster.owners, (link) => link.replyTo(trial)).then(this.#exchange.guarded((replies) => {
      if (replies.some((reply) => errorOf(reply) === syntax)) this.byNode(0n);
      else this.bySlot(startOf(0));
    }));
  }

  /** What is no cursor goes to the first primary as it is, which answers with the error. */
  byNode(cursor: bigint | undefined): void {
    const { primaries } = this.#cluster;
    const index = Math.min(Number((cursor ?? 0n) >> nodeCursorBits), primaries.length - 1);
    const command = this.#command(cursor === undefined ? this.#request.text(1) : String(BigInt.asUintN(Number(nodeCursorBits), cursor)));
    this.#exchange.gather([[primaries[index]!, command]], ([reply]) => {
      const [nodeCursor, keys] = elementsOf(reply!);
      const position = BigInt(String(valueOf(nodeCursor!)));
      const next = (BigInt(position === 0n ? (index + 1) % primaries.length : index) << nodeCursorBits) + position;
      // The cursors of a walk by slot are left out.
      return replyOf(next < bySlotBit ? next : next + BigInt(bySlotBit), keys!);
    });
  }

  bySlot(cursor: Cursor): void {
    const owner = this.#cluster.ownerOf(cursor.slot);
    if (owner === undefined) return this.#answer(startOf(this.#nextServedSlot(cursor.slot)));
    if (cursor.stage !== 'whole') return this.#locate(cursor.slot, (source, target) => this.#walkMoving(cursor, source, target));
    return this.#walk(owner, cursor, 0, (next, keys) => {
      const isWhole = next.slot !== cursor.slot || next.position !== cursor.position;
      if (isWhole) this.#answer(next, keys);
      else this.bySlot({ ...startOf(cursor.slot), stage: 'owner' });
    });
  }

  #nextServedSlot(from: number): number {
    let slot = from;
    while (slot < SLOT_COUNT && this.#cluster.ownerOf(slot) === undefined) slot++;
    return slot;
  }

  #walkMoving(cursor: Cursor, owner: Peer, target: Peer | undefined): void {
    const { slot, position, stage } = cursor;
    const check = (hashOf(owner) * 31 + hashOf(target)) & checkMask;
    const peer = stage === 'target' ? target : owner;
    if (peer === undefined || (stage !== 'owner' && position === 0 && cursor.check !== check)) return this.#answer(startOf(slot));
    if (stage === 'done') return this.#answer(startOf(slot + 1));
    const nextStage = stage === 'owner' && target !== undefined ? 'target' : 'done';
    return this.#walk(peer, cursor, check, (next, keys) => {
      this.#answer(next.slot === slot ? next : { slot, position: 0, stage: nextStage, check }, keys);
    });
  }

  /** Finds the owner of a slot, and the node to which its keys are moving, by the redirects for a key that does not exist. */
  #locate(slot: number, then: (owner: Peer, target: Peer | undefined) => void): void {
    const probe = { bytes: encodeRequest('EXISTS', `{${slotTag(slot)}}\0no such key`), replyCount: 1, isRead: true, lane: Lane.read };
    let owner: Peer;
    this.#exchange.follow(slot, (peer, isAsking, onReplies) => {
      if (isAsking) return then(owner, peer);
      owner = peer;
      return this.#send(peer, probe, onReplies);
    }, ([reply]) => (reply === undefined || isError(reply) ? this.#exchange.answer(reply) : then(owner, undefined)));
  }

  /** Has a node walk on from a cursor. `then` is called only if the cursor was of that node and of `nodesCheck`. */
  #walk(peer: Peer, cursor: Cursor, nodesCheck: number, then: (next: Cursor, keys: Buffer) => void): void {
    const { stage } = cursor;
    const command = this.#command(String(cursor.position * SLOT_COUNT + cursor.slot), stage === 'whole' ? scanWholeSlots : scanOneSlot);
    this.#send(peer, command, ([reply]) => {
      // A node has joined that cannot walk by slot. If the error is the client's, it comes once more.
      if (errorOf(reply) === syntax) return this.byNode(0n);
      if (reply === undefined || isError(reply)) return this.#exchange.answer(reply);
      const [place, keys] = elementsOf(reply);
      const [slot = 0, position = 0, fingerprint = 0] = String(valueOf(place!)).split(' ').map(Number);
      const check = (nodesCheck ^ fingerprint) & checkMask;
      return cursor.position > 0 && cursor.check !== check ? this.#answer(startOf(cursor.slot)) : then({ slot, position, stage, check }, keys!);
    });
  }

  /** Returns the client's command with other words in place of its cursor. */
  #command(...words: readonly string[]): Command {
    return commandOf(this.#request.id, wordsOf(this.#request).toSpliced(1, 1, ...words.map((word) => Buffer.from(word, 'latin1'))));
  }

  #send(peer: Peer, command: Command, then: Then): void {
    const exchange = this.#exchange;
    exchange.call(exchange.parts.links.shared(peer, exchange.session), command, false, then);
  }

  #answer(next: Cursor, keys = noKeys): void {
    this.#exchange.answer(replyOf(next.slot < SLOT_COUNT ? encode(next) : 0, keys));
  }
}

function startOf(slot: number): Cursor {
  return { slot, position: 0, stage: 'whole', check: 0 };
}

function encode({ slot, position, stage, check }: Cursor): number {
  return bySlotBit + check * checkUnit + stages.indexOf(stage) * stageUnit + position * SLOT_COUNT + slot;
}

function decode(cursor: number): Cursor {
  return {
    slot: cursor % SLOT_COUNT,
    position: Math.floor(cursor / SLOT_COUNT) % slotPositionCount,
    stage: stages[Math.floor(cursor / stageUnit) % stages.length]!,
    check: Math.floor(cursor / checkUnit) & checkMask,
  };
}

/** The ids of nodes are random. */
function hashOf(peer: Peer | undefined): number {
  return peer === undefined ? 0 : Number.parseInt((peer as RouteNode).id.slice(-8), 16);
}

function replyOf(cursor: number | bigint, keys: Buffer): Buffer {
  return arrayOf([written((writer) => writer.bulkString(String(cursor))), keys]);
}
