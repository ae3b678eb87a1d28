/**
 * Where something stands in the one order of a node (sequence.ts). A position is a place, and a number that orders what has the same place.
 * Batches take whole places, and all fractions are made here:
 *
 *   p          the batch p. The number is that of a run
 *   p + 0.5    what a shard does by itself behind its part of p, such as to expire keys; direct reads, and writes that no log records
 *   p + 0.75   a step of a door, behind all messages of p
 *
 * Observers agree on the order of whatever one client has sent, and of whatever a reply has connected. They may differ in the rest:
 *
 *   observer                      orders by                 waits for                                 in
 *   a shard, and its AOF          place, run                nothing                                   shard/shard-queue.ts
 *   replicas                      place, run, shard         crossed batches                           replication/stream-merger.ts
 *   clients blocked on many keys  place, run, shard         all earlier work of their shards          shard/wait-order.ts
 *   listeners                     rank, ticket, then run    crossed batches, and shards that send     door/deliveries.ts
 *
 * A batch is crossed if it has one client's commands on several shards. Only in such a batch do runs order the work of different shards.
 * A rank is a place among messages. That of a crossed batch is its place. Any other part is ranked when it ends, so no message waits for it.
 */

/** Returns less than 0 if the first position comes before the second, and 0 if they are the same. */
export function comparePositions(place: number, number: number, otherPlace: number, otherNumber: number): number {
  return place === otherPlace ? distance(number, otherNumber) : place < otherPlace ? -1 : 1;
}

/** Returns how far a number of a run or a ticket is ahead of another. They wrap at 32 bits. */
export function distance(number: number, from: number): number {
  return (number - from) | 0;
}

/** Returns the number of the run after another. It is never 0, which stands for no run. */
export function runAfter(number: number): number {
  return (number + 1) | 0 || 1;
}

/** Returns the place of what a shard does between the part at `place` and its next. */
export function placeBehind(place: number): number {
  return place + 0.5;
}

export function isPlaceOfBatch(place: number): boolean {
  return Number.isInteger(place);
}

/** Returns the rank of a part that is not crossed and ends now. Doors may have delivered the messages of all places up to `wholePlace`. */
export function rankOfPart(place: number, wholePlace: number): number {
  // Bug switch doors-differ-in-the-order-of-messages: place.
  return Math.max(place, placeBehind(wholePlace));
}

/** Returns the rank of a door's step that follows all messages up to a batch's place. */
export function rankOfStep(place: number): number {
  return place + 0.75;
}

/** Returns a position as one number, to sort by where a rare wrong order does no harm: runs wrap at 16 bits in it. */
export function sortKeyOf(place: number, run: number): number {
  return place + (run & 0xffff) / 2 ** 16;
}
