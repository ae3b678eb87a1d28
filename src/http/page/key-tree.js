/** Arranges keys as a tree by their prefixes, which end with a colon. */

/**
 * @typedef {{ name: string, node: string }} Key `node` is the id of the member that has it
 * @typedef {{ depth: number, parent: string } & ({ key: Key } | { prefix: string, count: number, isOpen: boolean } | { hiddenCount: number })} Row
 *   a key, a folder, or the rest of its parent that is not shown yet
 */

/** The rows that a folder shows at first, and then adds each time. */
export const rowsAtOnce = 100;
const collator = new Intl.Collator('en', { numeric: true });

/**
 * Returns the rows that are visible: folders first, then keys. `limits` has the number of rows for each open folder, and for the root ''.
 * @param {Key[]} keys
 * @param {Map<string, number>} limits
 * @returns {Row[]}
 */
export function rowsOf(keys, limits, parent = '', depth = 0) {
  const groups = [...Map.groupBy(keys, ({ name }) => name.slice(0, name.indexOf(':', parent.length) + 1))];
  const folders = groups.filter(isFolder).map(([, inside]) => ({ prefix: commonPrefix(inside), inside })).toSorted((a, b) => collator.compare(a.prefix, b.prefix));
  const leaves = groups.filter((group) => !isFolder(group)).flatMap(([, inside]) => inside).toSorted((a, b) => collator.compare(a.name, b.name));
  const limit = limits.get(parent) ?? rowsAtOnce;
  const hiddenCount = folders.length + leaves.length - limit;
  return [
    ...folders.slice(0, limit).flatMap(({ prefix, inside }) => [
      { depth, parent, prefix, count: inside.length, isOpen: limits.has(prefix) }, ...(limits.has(prefix) ? rowsOf(inside, limits, prefix, depth + 1) : []),
    ]),
    ...leaves.slice(0, Math.max(0, limit - folders.length)).map((key) => ({ depth, parent, key })),
    ...(hiddenCount > 0 ? [{ depth, parent, hiddenCount }] : []),
  ];
}

/** @param {[prefix: string, inside: Key[]]} group */
function isFolder([prefix, inside]) {
  return prefix !== '' && inside.length > 1;
}

/**
 * Returns the longest prefix of all keys that ends with a colon, so that no folder has just another folder in it.
 * @param {Key[]} keys
 */
export function commonPrefix(keys) {
  let prefix = keys[0]?.name.slice(0, keys[0].name.lastIndexOf(':') + 1) ?? '';
  for (const { name } of keys) while (!name.startsWith(prefix)) prefix = prefix.slice(0, prefix.slice(0, -1).lastIndexOf(':') + 1);
  return prefix;
}
