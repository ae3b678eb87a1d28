/** A mistake of the client, or a search that cannot be answered. The message is the whole text of the error reply. */
export class SearchError extends Error {}

export const noKeyPermission = 'NOPERM No permissions to access a key';

export function noSuchIndex(name: string): SearchError {
  return new SearchError(`${name}: no such index`);
}
