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
}

/** The archive is late once it lags by this much more than two intervals. */
const spareSeconds = 60;

/** Returns undefined for a node without an archive. */
export function archiveStateOf(info: Fields): ArchiveState | undefined {
  const state = info.get('archive_state');
  const age = Number(info.get('archive_last_upload_age_seconds'));
  return state === undefined ? undefined : {
    state, error: info.get('archive_error') ?? '', intervalSeconds: Number(info.get('archive_interval_seconds')), uploadAgeSeconds: age >= 0 ? age : null,
    lagSeconds: Number(info.get('archive_lag_seconds')),
  };
}

export function archiveProblems({ state, error, intervalSeconds, uploadAgeSeconds, lagSeconds }: ArchiveState): Problem[] {
  const detail = uploadAgeSeconds === null ? '' : `The last upload was ${uploadAgeSeconds} seconds ago.`;
  if (error !== '') return [{ code: 'archive-failing', level: 'warning', scope: 'node', summary: `the archive cannot be used: ${error}`, detail }];
  if (state === 'restoring' || lagSeconds <= 2 * intervalSeconds + spareSeconds) return [];
  const summary = state === 'standby' ? `this standby is ${lagSeconds} seconds behind the archive` : `the archive lacks the last ${lagSeconds} seconds`;
  return [{ code: 'archive-late', level: 'warning', scope: 'node', summary, detail }];
}
