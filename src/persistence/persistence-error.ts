/** The data on disk cannot be used as it is. The message is for the operator: what, where, what to do. */
export class PersistenceError extends Error {
  override readonly name = 'PersistenceError';
}

/** A file no longer has what was written to it. A node whose data others have too gets it from them, and needs no `remedy`. */
export class DamageError extends PersistenceError {
  readonly finding: string;
  readonly remedy: string;

  constructor(finding: string, remedy = '') {
    super(remedy === '' ? finding : `${finding}. ${remedy}`);
    this.finding = finding;
    this.remedy = remedy;
  }
}
