/**
 * The names and headers of an archive's objects. Numbers in names have a fixed width, so that names sort as they do.
 *
 *   terms/LINE-TERM                        one server uploads from here on
 *   terms/LINE-TERM.alive                  its heartbeat, which is written again and again
 *   terms/LINE-COUNT-00000000.claim        which term has a count, where the store can refuse a second object of a name
 *   changes/LINE-TERM-TO-TIME-FROM         the replication stream between two offsets
 *   parts/LINE-TERM-OFFSET-TIME-NUMBER     a part of an RDB file
 *   snapshots/LINE-TERM-OFFSET-TIME        its manifest, written when the parts and the stream up to it are there
 *
 * A line is the history of a server or group (`main`), or of a cluster's shard (its id). A term is a count and a random id, so no two servers
 * ever write the same name. Of two terms the one with the later name counts.
 */
export const mainLine = 'main';
export const folders = ['terms', 'snapshots', 'parts', 'changes'] as const;

/** Ranges of slots, such as `0-99,200-200`. */
export interface Slots {
  readonly owned: string;
  /** The slots whose keys come one by one, and those that are being given away. */
  readonly importing: string;
  readonly migrating: string;
}

/** At this time the stream ended at this offset, which lies between two commands and outside transactions. */
export interface Mark {
  atMs: number;
  offset: number;
  /** Only in a cluster. */
  slots?: Slots | undefined;
  /** The users and settings (persistence/rdb/saved-settings.ts); '' for none. A segment leaves them out where the mark before has the same. */
  settings?: string | undefined;
}

/** The place in an earlier term from which a term goes on without a snapshot. */
export interface Base {
  readonly term: string;
  readonly offset: number;
  readonly atMs: number;
  /** The object that tells of that place. */
  readonly source: string;
  /** Whether no write can have been lost in between. */
  readonly isSeamless: boolean;
}

export interface TermHeader {
  readonly startMs: number;
  /** Who uploads, for people. */
  readonly server: string;
  /** The group or the cluster's shard, and the epoch of its primary; '' and 0 for a server of its own. */
  readonly owner: string;
  readonly epoch: number;
  /** The replication id, and the one before it. */
  readonly historyIds: readonly string[];
  readonly databases: number;
  readonly intervalMs: number;
  readonly base?: Base | undefined;
  /** Absent in the terms of releases that wrote none. */
  readonly hasHeartbeats?: boolean;
  /** Set if the line had times up to this one, which by the bucket's clock had not come yet. */
  readonly setBackFromMs?: number | undefined;
  /** Set by `tessera archive release`: nobody uploads, and any server may begin the next term. */
  readonly isRelease?: boolean;
  /** Set by retention: the line is being deleted, and counts no more. */
  readonly isRemoval?: boolean;
}

/** Says that a term's process is alive, and how far the term is whole. */
export interface Heartbeat {
  readonly atMs: number;
  /** All writes up to this time are uploaded, and so is the stream up to this offset. The time is 0 before the term has a moment. */
  readonly wholeToMs: number;
  readonly offset: number;
  /** The present archive-interval, which tells when the next one is due. */
  readonly intervalMs: number;
  /** Whether the server has stopped or become a replica. */
  readonly isEnded: boolean;
  /** A copy, which is never as old as the term's own object may become. */
  readonly term: TermHeader;
}

/** How much a server had appended to its AOF (persistence/log-lengths.ts). */
export interface LogSize {
  readonly generation: number;
  /** One for each shard. */
  readonly lengths: readonly number[];
}

export interface SegmentHeader {
  /** The last one is at the segment's end. There are none within a command that is longer than a segment, whose TIME is 0. */
  readonly marks: readonly Mark[];
  /** Whether the term had a snapshot or a base by then. */
  readonly isGrounded: boolean;
  /** The server's AOF at the segment's end, if that is known. */
  readonly log?: LogSize | undefined;
}

export interface SnapshotHeader {
  readonly partCount: number;
  /** The length of the RDB file. */
  readonly bytes: number;
  readonly slots?: Slots | undefined;
  readonly settings?: string | undefined;
  readonly log?: LogSize | undefined;
}

export interface Snapshot {
  readonly name: string;
  readonly term: string;
  readonly offset: number;
  readonly atMs: number;
}

export interface Segment {
  readonly name: string;
  readonly from: number;
  readonly to: number;
  readonly atMs: number;
}

const termPattern = String.raw`(main|[\da-f]{40})-(\d{8}-[\da-f]{8})`;
const patterns = {
  terms: new RegExp(`^terms/${termPattern}$`),
  snapshots: new RegExp(String.raw`^snapshots/${termPattern}-(\d{16})-(\d{14})$`),
  changes: new RegExp(String.raw`^changes/${termPattern}-(\d{16})-(\d{14})-(\d{16})$`),
  own: new RegExp(String.raw`^\w+/${termPattern}(-\d+)*(\.alive)?(\.\d+\.part|\.claim)?$`),
};

/** Returns the id of the term behind `last`, as `LINE-TERM`. */
export function nextTerm(line: string, last: string | undefined, randomHex: string): string {
  return `${line}-${digits(Number(last?.split('-')[1] ?? 0) + 1, 8)}-${randomHex.slice(0, 8)}`;
}

/** All terms of one count have the same, which sorts before their own names. */
export function claimName(term: string): string {
  return `terms/${term.slice(0, -8)}00000000.claim`;
}

export function heartbeatName(term: string): string {
  return `terms/${term}.alive`;
}

export function snapshotName(term: string, offset: number, atMs: number): string {
  return `snapshots/${term}-${digits(offset, 16)}-${digits(atMs, 14)}`;
}

export function partName(snapshot: string, index: number): string {
  return `${partsOf(snapshot)}-${digits(index, 6)}`;
}

/** Returns what the names of a snapshot's parts begin with. */
export function partsOf(snapshot: string): string {
  return snapshot.replace('snapshots/', 'parts/');
}

export function segmentName(term: string, { from, to, atMs }: Omit<Segment, 'name'>): string {
  return `${segmentsFrom(term, to)}-${digits(atMs, 14)}-${digits(from, 16)}`;
}

/** Returns a name that sorts just before those of the segments that end at `offset` or later. */
export function segmentsFrom(term: string, offset: number): string {
  return `changes/${term}-${digits(offset, 16)}`;
}

export function parseTerm(name: string): string | undefined {
  const [, line, term] = patterns.terms.exec(name) ?? [];
  return line === undefined ? undefined : `${line}-${term}`;
}

export function parseSnapshot(name: string): Snapshot | undefined {
  const [, line, term, offset, atMs] = patterns.snapshots.exec(name) ?? [];
  return line === undefined ? undefined : { name, term: `${line}-${term}`, offset: Number(offset), atMs: Number(atMs) };
}

export function parseSegment(name: string): Segment | undefined {
  const [, line, , to, atMs, from] = patterns.changes.exec(name) ?? [];
  return line === undefined ? undefined : { name, from: Number(from), to: Number(to), atMs: Number(atMs) };
}

/** Returns the term of an object that an archive has written, or begun to write; undefined for any other name. */
export function termOfObject(name: string): string | undefined {
  const [, line, term] = patterns.own.exec(name) ?? [];
  return line === undefined ? undefined : `${line}-${term}`;
}

export function timeText(atMs: number): string {
  return new Date(atMs).toISOString();
}

function digits(value: number, width: number): string {
  return String(value).padStart(width, '0');
}
