/** Reads the section `archive` of INFO, for health, metrics and the live page. */
import type { Fields } from './info-fields.ts';
import type { Problem } from './problem.ts';

export interface ArchiveState {
  readonly state: string;
  readonly error: string;
  readonly intervalSeconds: number;
  /** Null before the first upload. */
  readonly uploadAgeSeconds: number | null;
  readonly lagSeconds: number;
  readonly clockSkewSeconds: number;
}

/** The archive is late once it lags by this much more than two intervals. */
const spareSeconds = 60;
const refusalAdvice =
  'Nothing is backed up. If this data is to be the latest backup, stop any other server with this archive-url, ' +
  'and run "tessera archive release".';

/** Returns undefined for a node without an archive. */
export function archiveStateOf(info: Fields): ArchiveState | undefined {
  const state = info.get('archive_state');
  const age = Number(info.get('archive_last_upload_age_seconds'));
  return state === undefined ? undefined : {
    state, error: info.get('archive_error') ?? '', intervalSeconds: Number(info.get('archive_interval_seconds')), uploadAgeSeconds: age >= 0 ? age : null,
    lagSeconds: Number(info.get('archive_lag_seconds')), clockSkewSeconds: Number(info.get('archive_clock_skew_seconds') ?? 0),
  };
}

export function archiveProblems(archive: ArchiveState): Problem[] {
  return [...uploadProblems(archive), ...clockProblems(archive)];
}

function clockProblems({ clockSkewSeconds: seconds }: ArchiveState): Problem[] {
  const summary = `the clock of this host is ${Math.abs(seconds)} seconds ${seconds > 0 ? 'ahead of' : 'behind'} the bucket's`;
  const detail = "The archive dates writes by the bucket's clock.";
  return seconds === 0 ? [] : [{ code: 'archive-clock', level: 'warning', scope: 'node', summary, detail }];
}

function uploadProblems({ state, error, intervalSeconds, uploadAgeSeconds, lagSeconds }: ArchiveState): Problem[] {
  const age = uploadAgeSeconds === null ? '' : `The last upload was ${uploadAgeSeconds} seconds ago. `;
  const detail = `${age}Check archive-url, its credentials and the network to it.`;
  const failure = { code: 'archive-failing', scope: 'node', summary: `the archive cannot be used: ${error}` } as const;
  if (state === 'refused') return [{ ...failure, level: 'error', detail: `${age}${refusalAdvice}` }];
  if (error !== '') return [{ ...failure, level: 'warning', detail }];
  if (state === 'restoring' || lagSeconds <= 2 * intervalSeconds + spareSeconds) return [];
  const summary = state === 'standby' ? `this standby is ${lagSeconds} seconds behind the archive` : `the archive lacks the last ${lagSeconds} seconds`;
  return [{ code: 'archive-late', level: 'warning', scope: 'node', summary, detail }];
}
