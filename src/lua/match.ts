/** Matches a pattern (pattern.ts) against a text by backtracking, as Lua does, but only where the next byte fits. */
import { countBytes, countdown, countSteps, look } from './countdown.ts';
import { fault } from './lua-error.ts';
import { capturesMax, Kind, type Part, type Pattern } from './pattern.ts';

/** The lengths of captures that have none. */
const unfinished = -1;
const positionOnly = -2;

/** One subject and what has been captured of it. */
export class Match {
  /** Where the last match begins and ends. */
  start = 0;
  end = 0;
  captureCount = 0;
  readonly #subject: string;
  readonly #pattern: Pattern;
  readonly #parts: readonly Part[];
  readonly #starts: number[] = [];
  readonly #lengths: number[] = [];

  constructor(subject: string, pattern: Pattern) {
    this.#subject = subject;
    this.#pattern = pattern;
    this.#parts = pattern.parts;
  }

  /** Looks for the first match that begins at `from` or, without an anchor, behind it. Returns whether there is one. */
  find(from: number): boolean {
    const { isAnchored } = this.#pattern;
    for (let start = from; start <= this.#subject.length; start++) {
      if (!isAnchored) start = this.#candidate(start);
      if (start < 0) return false;
      this.captureCount = 0;
      this.start = start;
      this.end = this.#match(start, 0);
      if (this.end >= 0 || isAnchored) return this.end >= 0;
    }
    return false;
  }

  /** The text of the last match. */
  get whole(): string {
    return this.#subject.slice(this.start, this.end);
  }

  capture(i: number): string | number {
    if (i >= this.captureCount) throw fault('invalid capture index');
    const [start, length] = [this.#starts[i]!, this.#lengths[i]!];
    if (length === positionOnly) return start + 1;
    if (length === unfinished) throw fault('unfinished capture');
    return this.#subject.slice(start, start + length);
  }

  /** Returns the first place from `from` on where a match may begin, or -1. */
  #candidate(from: number): number {
    const subject = this.#subject;
    const { prefix } = this.#pattern;
    const firstBytes = this.#parts[0]?.firstBytes;
    if (firstBytes === undefined) return from;
    let at = from;
    if (prefix === '') while (at < subject.length && firstBytes[subject.charCodeAt(at)] === 0) at++;
    else if ((at = subject.indexOf(prefix, from)) < 0) at = subject.length;
    countBytes(at - from);
    return at < subject.length ? at : -1;
  }

  #match(start: number, firstPart: number): number {
    const subject = this.#subject;
    const parts = this.#parts;
    let at = start;
    for (let i = firstPart; i < parts.length; i++) {
      if (--countdown[0]! < 0) look();
      const part = parts[i]!;
      switch (part.kind) {
        case Kind.once:
          if (!this.#fits(at++, part.set)) return -1;
          break;
        case Kind.shortest:
          return this.#shortest(at, i, part.set);
        case Kind.longest:
        case Kind.atLeastOnce:
        case Kind.optional:
          return this.#longest(at, i, part);
        case Kind.open:
        case Kind.position:
          return this.#open(at, i, part.kind === Kind.open ? unfinished : positionOnly);
        case Kind.close:
          return this.#close(at, i);
        case Kind.end:
          if (at !== subject.length) return -1;
          break;
        case Kind.frontier: {
          const before = at === 0 ? 0 : subject.charCodeAt(at - 1);
          const after = at === subject.length ? 0 : subject.charCodeAt(at);
          if (part.set[before] === 1 || part.set[after] === 0) return -1;
          break;
        }
        case Kind.balance:
          at = this.#balance(at, part.text.charCodeAt(0), part.text.charCodeAt(1));
          if (at < 0) return -1;
          break;
        case Kind.again: {
          const text = this.#captured(Number(part.text) - 1);
          countBytes(text.length);
          if (!subject.startsWith(text, at)) return -1;
          at += text.length;
          break;
        }
        default:
          throw fault(part.text);
      }
    }
    return at;
  }

  #fits(at: number, set: Uint8Array): boolean {
    return at < this.#subject.length && set[this.#subject.charCodeAt(at)] === 1;
  }

  #shortest(start: number, i: number, set: Uint8Array): number {
    const following = this.#parts[i + 1]?.firstBytes;
    for (let at = start; ; at++) {
      const end = following === undefined || this.#fits(at, following) ? this.#match(at, i + 1) : -1;
      if (end >= 0 || !this.#fits(at, set)) {
        countBytes(at - start);
        return end;
      }
    }
  }

  #longest(start: number, i: number, { kind, set }: Part): number {
    const subject = this.#subject;
    const least = kind === Kind.atLeastOnce ? start + 1 : start;
    const most = kind === Kind.optional ? Math.min(start + 1, subject.length) : subject.length;
    let at = start;
    while (at < most && set[subject.charCodeAt(at)] === 1) at++;
    countBytes(at - start);
    // Nothing that follows can fail.
    if (i === this.#parts.length - 1) return at < least ? -1 : at;
    const following = this.#parts[i + 1]!.firstBytes;
    for (; at >= least; at--) {
      const end = following === undefined || this.#fits(at, following) ? this.#match(at, i + 1) : -1;
      if (end >= 0) return end;
    }
    return -1;
  }

  #open(at: number, i: number, length: number): number {
    if (this.captureCount === capturesMax) throw fault('too many captures');
    this.#starts[this.captureCount] = at;
    this.#lengths[this.captureCount++] = length;
    const end = this.#match(at, i + 1);
    if (end < 0) this.captureCount--;
    return end;
  }

  #close(at: number, i: number): number {
    let capture = this.captureCount - 1;
    while (capture >= 0 && this.#lengths[capture] !== unfinished) capture--;
    if (capture < 0) throw fault('invalid pattern capture');
    this.#lengths[capture] = at - this.#starts[capture]!;
    const end = this.#match(at, i + 1);
    if (end < 0) this.#lengths[capture] = unfinished;
    return end;
  }

  #balance(start: number, open: number, close: number): number {
    const subject = this.#subject;
    if (subject.charCodeAt(start) !== open) return -1;
    let depth = 1;
    for (let at = start + 1; at < subject.length; at++) {
      const byte = subject.charCodeAt(at);
      if (byte === close) {
        if (--depth > 0) continue;
        countBytes(at - start);
        return at + 1;
      } else if (byte === open) {
        depth++;
      }
    }
    countSteps(subject.length - start);
    return -1;
  }

  #captured(i: number): string {
    if (i < 0 || i >= this.captureCount || this.#lengths[i] === unfinished) throw fault('invalid capture index');
    return this.#subject.slice(this.#starts[i], this.#starts[i]! + Math.max(0, this.#lengths[i]!));
  }
}
