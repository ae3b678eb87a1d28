/**
 * The keys that clients use most often, as Valkey's HOTKEYS tells of them: shards count in one window of time after the other while
 * `hotkeys-top-k` is set, and what is told is the last window that is over.
 */
import { callAt } from '../../base/clock.ts';
import { HotKeyUser } from '../../channel/hot-keys.ts';
import type { KeyWindow } from '../../channel/key-accesses.ts';
import type { KeyWindows as Windows } from '../../commands/call/hot-keys.ts';
import type { Host } from '../host.ts';
import { type HotKeyHost, joined, wantHotKeys } from './hot-keys.ts';

interface WindowHost extends HotKeyHost, Pick<Host, 'clock' | 'noteDefect'> {}

export interface KeyWindowOptions {
  /** The most keys that are told; 0 if nothing is counted. */
  readonly keysMax: number;
  readonly percentage: number;
  readonly seconds: number;
}

export class KeyWindows implements Windows {
  readonly #host: WindowHost;
  #options: KeyWindowOptions = { keysMax: 0, percentage: 1, seconds: 1 };
  #latest: KeyWindow | undefined;
  #callOff = (): void => undefined;

  constructor(host: WindowHost) {
    this.#host = host;
  }

  get isOn(): boolean {
    return this.#options.keysMax > 0;
  }

  get latest(): KeyWindow | undefined {
    return this.#latest && { ...this.#latest, keys: this.#latest.keys.slice(0, this.#options.keysMax) };
  }

  /** Begins a window with other options. The last one that is over is told until then, unless nothing is counted any more. */
  count(options: KeyWindowOptions): void {
    this.#callOff();
    this.#options = { ...options };
    wantHotKeys(this.#host, HotKeyUser.windows, this.isOn);
    if (this.isOn) void this.#turn(this.#options, true);
    else this.#latest = undefined;
  }

  forget(): void {
    this.#latest = undefined;
    this.count(this.#options);
  }

  end(): void {
    this.count({ ...this.#options, keysMax: 0 });
  }

  /** Ends a window and begins the next. Each call of `count` has options of its own, so whoever has older ones is not wanted any more. */
  async #turn(options: KeyWindowOptions, isFirst: boolean): Promise<void> {
    const { clock } = this.#host;
    try {
      const answers = await this.#host.order(() => ({ order: 'turn-key-window', wish: options }));
      if (options === this.#options && !isFirst) this.#latest = together(answers.map(({ result }) => result as KeyWindow));
    } catch (error) {
      this.#host.noteDefect('hotkeys', error);
    }
    if (options !== this.#options) return;
    this.#callOff = callAt(clock, clock.now() + options.seconds * 1000, () => void this.#turn(options, false));
  }
}

function together(windows: readonly KeyWindow[]): KeyWindow {
  return {
    passedMs: Math.max(...windows.map(({ passedMs }) => passedMs)),
    sampleCount: windows.reduce((sum, { sampleCount }) => sum + sampleCount, 0),
    keys: joined(windows.flatMap(({ keys }) => keys)),
  };
}
