/** Writes the section `archive` of INFO, which a node has with archive-url. health/archive-state.ts reads it. */
import type { Field } from './section.ts';

export interface ArchiveFigures {
  readonly url: string;
  readonly state: 'starting' | 'uploading' | 'passive' | 'standby' | 'restoring' | 'failing' | 'refused';
  readonly error: string;
  /** Undefined before the first upload of this process. */
  readonly uploadAgeMs: number | undefined;
  /** The age of the oldest write that the archive lacks; on a standby, the time since it last had all that the archive had. */
  readonly lagMs: number;
  /** How far the host's clock is ahead of the time that the archive uses. */
  readonly clockSkewMs: number;
  readonly intervalMs: number;
  readonly waitingBytes: number;
  readonly uploadedBytes: number;
  readonly snapshotAtMs: number | undefined;
  /** On a standby: the moment that it has reached, or 0, and how many commands have failed. */
  readonly following: { readonly momentMs: number; readonly errorCount: number } | undefined;
}

export function archiveFields(figures: ArchiveFigures): readonly Field[] {
  const { url, state, error, uploadAgeMs, lagMs, clockSkewMs, intervalMs, waitingBytes, uploadedBytes, snapshotAtMs, following } = figures;
  return [
    ['archive_url', url],
    ['archive_state', state],
    ['archive_error', error.replace(/[\r\n]+/g, ' ')],
    ['archive_interval_seconds', seconds(intervalMs)],
    ['archive_last_upload_age_seconds', uploadAgeMs === undefined ? -1 : seconds(uploadAgeMs)],
    ['archive_lag_seconds', seconds(lagMs)],
    ['archive_waiting_bytes', waitingBytes],
    ['archive_uploaded_bytes', uploadedBytes],
    ['archive_last_snapshot_time', seconds(snapshotAtMs ?? 0)],
    ['archive_clock_skew_seconds', Math.round(clockSkewMs / 1000)],
    ...(following === undefined ? [] : [['archive_standby_time', seconds(following.momentMs)], ['archive_standby_errors', following.errorCount]] as const),
  ];
}

function seconds(ms: number): number {
  return Math.max(0, Math.floor(ms / 1000));
}
