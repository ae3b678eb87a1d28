/** The options for continuous backup. */
import { durationForm, endpointForm, isEndpoint, parseArchiveUrl, parseDuration, urlForms } from '../archive-url.ts';
import { int64Max, integer, memory, text, yesNo } from '../kinds.ts';
import { allGroupWide, atStart } from './traits.ts';

const duration = { check: (value: string) => (parseDuration(value) === undefined ? durationForm : undefined) };

export const archiveOptions = allGroupWide({
  'archive-url': text('', { ...atStart, check: (url) => (url === '' || parseArchiveUrl(url) !== undefined ? undefined : urlForms) }),
  'archive-endpoint': text('', { ...atStart, check: (url) => (url === '' || isEndpoint(url) ? undefined : endpointForm) }),
  'archive-region': text('', { ...atStart, check: (name) => (/^[\w-]*$/.test(name) ? undefined : 'A region has letters, digits, hyphens and underscores only') }),
  'archive-instance-metadata': yesNo(false, atStart),
  'archive-key-file': text('', atStart),
  'archive-interval': integer(5, 1, 3600),
  'archive-snapshot-interval': text('1d', duration),
  'archive-retention': text('7d', duration),
  'archive-buffer-size': memory(256 * 2 ** 20, 2 ** 20, int64Max),
  'archive-restore-if-empty': yesNo(false, atStart),
  'archive-standby': yesNo(false, atStart),
});
