/** The FILTER of FT.CREATE. */
import { SearchError } from '../search-error.ts';

export function compileIndexFilter(_text: string): (valueOf: (name: string) => string | number | undefined) => boolean {
  throw new SearchError('FILTER is not supported');
}
