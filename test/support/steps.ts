/**
 * Counts the steps that code has V8's collections take, for tests of growth. A call is one step, and more where V8
 * searches:
 *
 * - A deleted entry of a Map or Set stays in its bucket until the table is rebuilt, and each use of its key passes it.
 * - All keys of over 16,383 characters and of one length share a bucket.
 * - An iterator may pass the whole table, and `indexOf` passes an array up to what it finds.
 *
 * A loop that calls none of these is not seen.
 */

type Table = Map<unknown, unknown> | Set<unknown>;
type Method = (this: any, ...values: any[]) => any;

const hashedLengthMax = 16_383;

/** What slows down the lookups in one table. */
class Buckets {
  readonly #deletionsByKey = new Map<unknown, number>();
  #deletionCount = 0;
  #longKeyCount = 0;

  /** Returns the steps of a call with `key`, which has changed the table's size by `growth`. */
  use(key: unknown, growth: number, size: number): number {
    const isLong = typeof key === 'string' && key.length > hashedLengthMax;
    const deletions = this.#deletionsByKey.get(key) ?? 0;
    if (isLong) this.#longKeyCount += growth;
    if (growth < 0) this.#deletionsByKey.set(key, deletions + 1);
    if (growth < 0 && ++this.#deletionCount > size) {
      this.#deletionsByKey.clear();
      this.#deletionCount = 0;
    }
    return 1 + deletions + (isLong ? this.#longKeyCount : 0);
  }
}

/** Returns the steps of `work`, which has to be synchronous. */
export function stepsOf(work: () => unknown): number {
  const bucketsByTable = new WeakMap<Table, Buckets>();
  let steps = 0;
  let isInside = false;
  using restores = new DisposableStack();

  function count(owner: object, names: string[], cost: (self: any, key: any, result: any, size: number) => number) {
    const methods = owner as Record<string, Method>;
    for (const name of names) {
      const original = methods[name]!;
      restores.defer(() => void (methods[name] = original));
      methods[name] = function (...values) {
        const sizeBefore = this.size;
        const result = original.apply(this, values);
        if (isInside) return result;
        isInside = true;
        steps += cost(this, values[0], result, sizeBefore);
        isInside = false;
        return result;
      };
    }
  }

  function lookUp(table: Table, key: unknown, _result: unknown, sizeBefore: number): number {
    if (!bucketsByTable.has(table)) bucketsByTable.set(table, new Buckets());
    return bucketsByTable.get(table)!.use(key, table.size - sizeBefore, table.size);
  }

  count(Map.prototype, ['get', 'set', 'has', 'delete'], lookUp);
  count(Set.prototype, ['add', 'has', 'delete'], lookUp);
  for (const { prototype } of [Map, Set])
    count(prototype, ['keys', 'values', 'entries', 'forEach'], ({ size }) => size);
  count(Array.prototype, ['indexOf'], ({ length }, _key, index) => (index < 0 ? length : index + 1));
  work();
  return steps;
}
