/**
 * The version of a node's definitions in a cluster, by which the primaries tell who has missed a change. It is stored and replicated with
 * the definitions, and outlasts them: neither dropping the last index nor FLUSHALL removes it.
 */

/** A version vector: for each history that has flowed into the definitions, the time of its last change. A node that joins may bring another. */
export type Changes = Readonly<Record<string, number>>;

export interface Version {
  /** Empty if the definitions have never been agreed on in a cluster. */
  readonly changes: Changes;
  /** The indexes that the node has lost by FLUSHALL, and has been given back because another primary still had them. */
  readonly restored: readonly string[];
}

export const noVersion: Version = { changes: {}, restored: [] };

export function isVersion(value: unknown): value is Version {
  const { changes, restored } = (value ?? {}) as Partial<Record<keyof Version, unknown>>;
  return typeof changes === 'object' && changes !== null && Object.entries(changes).every(([history, atMs]) => /^\d+$/.test(history) && Number.isFinite(atMs))
    && Array.isArray(restored) && restored.every((name) => typeof name === 'string');
}

/** Returns undefined if the text is no version. */
export function parseVersion(text: string): Version | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return isVersion(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

/** Whether `a` has all changes of `b`. */
export function includes(a: Changes, b: Changes): boolean {
  return Object.entries(b).every(([history, atMs]) => (a[history] ?? -1) >= atMs);
}

export function isEmpty(changes: Changes): boolean {
  return Object.keys(changes).length === 0;
}

/** Returns changes that are newer than all that are given, however wrong the clock is. A history is named after the time of its beginning. */
export function after(all: readonly Changes[], nowMs: number): Changes {
  const entries = all.flatMap((changes) => Object.entries(changes));
  const atMs = entries.reduce((latest, [, each]) => Math.max(latest, each + 1), Math.floor(nowMs));
  return entries.length === 0 ? { [atMs]: atMs } : Object.fromEntries(entries.map(([history]) => [history, atMs]));
}
