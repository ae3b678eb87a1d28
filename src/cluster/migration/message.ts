/**
 * The messages of two nodes about a migration. The source connects to the destination and asks; each message has one answer, in
 * order. The keys themselves travel over the same link, between `establish` and `take`.
 *
 *   source                          destination
 *   establish  ───────────────▶     keeps that it receives
 *   (data …)   ───────────────▶     applies, unseen
 *   sync       ───────────────▶     has what it got on disk, so that `take` has less to do
 *   pauses writes, keeps the grant
 *   take       ───────────────▶     has the same keys as the source and all on disk, keeps that it owns the slots
 *              ◀───────────────     taken
 *   keeps the new owner
 *   done       ───────────────▶     forgets the task
 *
 * If the source does not learn what became of its grant, it asks for that (`outcome`) over a new link, until it gets an answer. A
 * destination that is asked and has not taken the slots never will.
 */
export type SourceMessage =
  | { readonly kind: 'establish' | 'outcome' | 'done' | 'alive' }
  /** Valkey and earlier releases send no function libraries among the data, and do not say that they do. */
  | { readonly kind: 'sync'; readonly sendsLibraries?: boolean }
  /** `epoch` is the greatest that the source knows. `keys` sums up those that it has sent; Valkey and rc.4 omit it. */
  | { readonly kind: 'take'; readonly epoch: bigint; readonly keys?: Readonly<{ count: number; digest: number }> }
  | { readonly kind: 'abort'; readonly reason: string };

export function otherKeyCount(atDestination: number, atSource: number): string {
  return `the destination has ${atDestination} keys in the slots, and the source ${atSource}`;
}

export type Answer =
  | { readonly kind: 'ok' }
  /** The slots are the destination's, under `epoch`. */
  | { readonly kind: 'taken'; readonly epoch: bigint }
  /** The destination does not have the slots and will not take them in this task. */
  | { readonly kind: 'aborted'; readonly reason: string };
