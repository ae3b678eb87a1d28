/** Keys by the source's databases. */
export class KeySets extends Map<number, Set<string>> {
  get keyCount(): number {
    return this.values().reduce((sum, { size }) => sum + size, 0);
  }

  includes(db: number, key: string): boolean {
    return this.get(db)?.has(key) === true;
  }

  add(db: number, key: string): void {
    if (this.includes(db, key)) return;
    if (!this.has(db)) this.set(db, new Set());
    // A key is cut out of all that came in one read, and would keep that in memory.
    this.get(db)!.add(Buffer.from(key, 'latin1').toString('latin1'));
  }

  addAll(other: KeySets): void {
    for (const [db, keys] of other) for (const key of keys) this.add(db, key);
  }
}
