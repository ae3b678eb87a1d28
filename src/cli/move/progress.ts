/** Tells people how far a move is, and shows the names of keys. */
import { isUtf8 } from 'node:buffer';
import { nameText } from '../../base/name-text.ts';
import { shareBar } from '../bars.ts';
import { paintParts } from '../table.ts';
import type { Terminal } from '../terminal.ts';
import { bytesOf } from './resp-reader.ts';

/** The least time between two lines about a step that is still under way. */
const heartbeatMs = 2000;
const barWidth = 26;
const keyShownBytesMax = 128;

export class Progress {
  readonly #terminal: Terminal;
  readonly #write: (line: string) => void;
  readonly #notes = new Set<string>();
  #lastLineMs = performance.now();
  #stepMs = performance.now();

  /** With `leavesOutput` the lines go to standard error. */
  constructor(terminal: Terminal, leavesOutput = false) {
    this.#terminal = terminal;
    this.#write = leavesOutput ? terminal.complain : terminal.say;
  }

  get isDue(): boolean {
    return performance.now() - this.#lastLineMs >= heartbeatMs;
  }

  say(line: string): void {
    this.#lastLineMs = performance.now();
    this.#write(line);
  }

  /** Tells, once, of something that the operator should know and that does not stop the command. */
  note(text: string): void {
    if (!this.#notes.has(text)) this.say(`Note: ${text}`);
    this.#notes.add(text);
  }

  succeed(text: string): void {
    this.say(paintParts([['green', '✓'], ` ${text}`], this.#terminal.paint));
  }

  /** Begins the time from which the time left is worked out. */
  beginStep(): void {
    this.#stepMs = performance.now();
  }

  /** Shows which share of the step is done, if nothing was shown for a while. */
  show(share: number, text: string): void {
    if (!this.isDue) return;
    const done = Math.min(0.99, share || 0);
    const left = done === 0 ? '' : `, ${durationText((performance.now() - this.#stepMs) * (1 - done) / done)} left`;
    this.say(paintParts(['  ', ...shareBar(done, barWidth, 'cyan'), `  ${text}${left}`], this.#write === this.#terminal.say ? this.#terminal.paint : (_, plain) => plain));
  }
}

export function durationText(ms: number): string {
  if (ms < 1000) return `${Math.ceil(ms)} ms`;
  if (ms < 100_000) return `${(ms / 1000).toFixed(ms < 10_000 ? 1 : 0)} s`;
  return ms < 6_000_000 ? `${Math.round(ms / 60_000)} min` : `${(ms / 3_600_000).toFixed(1)} h`;
}

/** Returns a key, or its beginning, in quotes and on one line, as redis-cli and our commands read it. */
export function keyText(key: string, charactersMax = keyShownBytesMax): string {
  const bytes = Buffer.from(key, 'latin1');
  const start = isUtf8(bytes) ? bytesOf(bytes.toString().slice(0, charactersMax)) : key.slice(0, charactersMax);
  return `"${nameText(start).replaceAll(/"|\\(?!x)/g, String.raw`\$&`)}"${start === key ? '' : '…'}`;
}
