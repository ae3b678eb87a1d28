/** The parsed arguments of `tessera archive`, `tessera restore` and `tessera rewind`. */
import type { SettingsMode } from '../arguments.ts';
import type { Access, Address } from '../connect.ts';

/** The archive that is meant. What is not given is ''. */
export interface Place {
  readonly url: string;
  readonly endpoint: string;
  readonly region: string;
  readonly keyFile: string;
  readonly usesInstanceMetadata: boolean;
}

export interface HistoryQuestion {
  /** One character for each byte. */
  readonly key: string;
  readonly db: number;
  readonly sinceMs: number;
  readonly limit: number;
}

export type ArchiveRequest = { readonly place: Place; readonly asJson: boolean } & (
  { readonly action: 'list' | 'verify' | 'release' } | ({ readonly action: 'history' } & HistoryQuestion)
);

export interface RestoreRequest {
  readonly place: Place;
  /** Infinity for the latest moment. */
  readonly atMs: number;
  /** One character for each byte. */
  readonly pattern: string | undefined;
  readonly to: { readonly path: string } | { readonly address: Address; readonly access: Access };
  readonly replaces: boolean;
  readonly settings: SettingsMode;
  readonly isDryRun: boolean;
  readonly allowsMissingSlots: boolean;
}
