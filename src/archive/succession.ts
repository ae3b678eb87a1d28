/** Decides whether a primary may begin the next term of a line. A history is only ever continued by its own data, or after a release. */
import type { Point, Term } from './line.ts';
import { timeText } from './objects.ts';

export interface Candidate {
  /** As in a term's header. */
  readonly owner: string;
  readonly epoch: number;
  readonly historyIds: readonly string[];
  /** The terms of the line that its directory has begun last. */
  readonly ownTerms: readonly string[];
  /**
   * Where its data is from. `blank`: it began without any. `files`: its own files. `archive`: it has restored itself. `primary`: it has followed
   * one. `standby`: it has followed the archive. `term`: it has uploaded since.
   */
  readonly origin: 'blank' | 'files' | 'archive' | 'primary' | 'standby' | 'term';
  /** Whether its data has come from the state at the line's newest point. */
  readonly hasTip: boolean;
  /** Whether it has served clients while the archive had writes that it lacks, or while another process was the owner. */
  readonly isForked?: boolean;
  /**
   * Whether its files were written in another directory or on another machine, and it has not followed the owner since.
   */
  readonly isCopy?: boolean;
}

export type Decision =
  /** `stranger`: it has the data, but the server that wrote it may still be running. */
  | { readonly is: 'successor' | 'stranger' }
  | { readonly is: 'refused'; readonly reason: string };

export function decideSuccession(me: Candidate, last: Term | undefined, tip: Point | undefined): Decision {
  if (last === undefined || last.isRelease === true) return { is: 'successor' };
  const decision = decideByData(me, last, tip);
  if (decision.is === 'refused' || me.isCopy !== true || tip === undefined || isPromotedOver(me, last)) return decision;
  return refuse(`the data here is a copy of the files of ${last.server}, or they have moved`);
}

function decideByData(me: Candidate, last: Term, tip: Point | undefined): Decision {
  if (me.isForked === true) return refuse(forkedReason(last));
  const isOwn = me.ownTerms.includes(last.id);
  if (tip === undefined && (isOwn || me.origin !== 'term')) return { is: 'successor' };
  const other = `${last.server}, since ${timeText(last.startMs)}`;
  if (me.origin === 'blank') return refuse(`this server began without data, and the archive has data up to ${timeText(tip!.atMs)} (archive-restore-if-empty loads it)`);
  if (me.origin === 'archive') return me.hasTip ? { is: 'stranger' } : refuse(`another server still uploads to it (${other})`);
  if (isOwn) return { is: 'successor' };
  if (me.owner !== '' && me.owner === last.owner) return me.epoch >= last.epoch ? { is: 'successor' } : refuse(`a later primary has taken it over (${other})`);
  if (me.origin === 'term') return refuse(`another server has taken it over (${other})`);
  // A common former id is not enough: a promoted standby has one with the replicas of the primary that it has replaced.
  if (me.origin !== 'files' && me.historyIds.includes(last.historyIds[0]!)) return { is: 'successor' };
  if (me.hasTip) return { is: 'stranger' };
  if (me.origin !== 'files' || me.ownTerms.length === 0) return refuse(`it has the history of another server (${other})`);
  const remedy = 'archive-restore-if-empty loads it into an empty directory';
  return refuse(`the files here are older than the archive, which has gone on without them and has data up to ${timeText(tip!.atMs)} (${remedy})`);
}

/** Whether a successor has been promoted in the place of the term's server, and so takes over though that may be alive. */
export function isPromotedOver({ origin, historyIds }: Candidate, last: Term): boolean {
  return origin === 'standby' || (origin === 'primary' && historyIds.includes(last.historyIds[0]!));
}

export function forkedReason({ server, startMs }: Term): string {
  return `the data here is a copy or an older state of another server's, which has gone on without it (${server}, since ${timeText(startMs)})`;
}

function refuse(reason: string): Decision {
  return { is: 'refused', reason };
}
