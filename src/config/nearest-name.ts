/** Finds the name that somebody has probably meant. */

/** Returns the name that differs least from the mistyped one, or undefined if none is near. */
export function nearestName(mistyped: string, names: Iterable<string>): string | undefined {
  let nearest: string | undefined;
  // A third of the letters may be wrong, but not so many that short names become others.
  let differenceMax = Math.min(3, Math.floor(mistyped.length / 3));
  for (const name of names) {
    if (Math.abs(name.length - mistyped.length) > differenceMax) continue;
    const difference = countEdits(mistyped, name);
    if (difference > differenceMax) continue;
    nearest = name;
    differenceMax = difference - 1;
  }
  return nearest;
}

/** Returns a question to put behind an error; '' if no name is near. */
export function suggestion(mistyped: string, names: Iterable<string>): string {
  const nearest = nearestName(mistyped, names);
  return nearest === undefined ? '' : `; did you mean '${nearest}'?`;
}

/** Counts the letters to add, remove, replace, or exchange with the next one, that make one text of the other. */
function countEdits(from: string, to: string): number {
  let earlier: number[] = [];
  let last = Array.from({ length: to.length + 1 }, (_, i) => i);
  for (let i = 1; i <= from.length; i++) {
    const row = [i];
    for (let j = 1; j <= to.length; j++) {
      const replaced = last[j - 1]! + (from[i - 1] === to[j - 1] ? 0 : 1);
      const isSwapped = i > 1 && j > 1 && from[i - 1] === to[j - 2] && from[i - 2] === to[j - 1];
      row.push(Math.min(replaced, last[j]! + 1, row[j - 1]! + 1, isSwapped ? earlier[j - 2]! + 1 : Infinity));
    }
    earlier = last;
    last = row;
  }
  return last[to.length]!;
}
