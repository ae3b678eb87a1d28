/** The errors and warnings of search. */
import type { HitPage } from './query-tree.ts';

/** A mistake of the client, or a search that cannot be answered. The message is the whole text of the error reply. */
export class SearchError extends Error {}

/** The warnings of a reply that may lack matches. The first two are also errors. */
export const timeoutReached = 'Timeout limit was reached';
export const notYetIndexed = 'Timeout limit was reached while keys were still being indexed';
export const expansionsCut = 'Max prefix expansions limit was reached';

export const noKeyPermission = 'NOPERM No permissions to access a key';

export function noSuchIndex(name: string): SearchError {
  return new SearchError(`${name}: no such index`);
}

export function isTimeout(error: unknown): error is SearchError {
  return error instanceof SearchError && (error.message === timeoutReached || error.message === notYetIndexed);
}

/** Returns the only page of a lenient query whose time was over before it had found anything. */
export function pageAfter({ message }: SearchError): HitPage {
  return { total: 0, hits: [], isLast: true, warnings: [timeoutReached, message] };
}
