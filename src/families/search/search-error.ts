/** A mistake of the client, or a search that cannot be answered. The message is the whole text of the error reply. */
export class SearchError extends Error {}

/** The warnings of a reply that may lack matches. The first is also an error. */
export const timeoutReached = 'Timeout limit was reached';
export const expansionsCut = 'Max prefix expansions limit was reached';

export const noKeyPermission = 'NOPERM No permissions to access a key';

export function noSuchIndex(name: string): SearchError {
  return new SearchError(`${name}: no such index`);
}

export function isTimeout(error: unknown): boolean {
  return error instanceof SearchError && error.message === timeoutReached;
}
