/** What is not taken over from a file: data of modules beside the values, and keys whose values cannot be read. */
export class LeftOut {
  /** Whether what cannot be read is left out (skip-unreadable-keys). Otherwise it keeps the file from being loaded. */
  readonly takesRest: boolean;
  /** Modules that have left something in the file beside values. */
  readonly modules = new Set<string>();
  /** The number of keys that were left out, by what is wrong with their values. */
  readonly keys = new Map<string, number>();

  constructor(takesRest = false) {
    this.takesRest = takesRest;
  }

  noteKey(reason: string, count = 1): void {
    this.keys.set(reason, (this.keys.get(reason) ?? 0) + count);
  }
}
