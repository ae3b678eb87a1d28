/** What the forwarder and the router of one door work with. */
import type { Door } from '../door/door.ts';
import type { BlockingCalls } from './blocking-calls.ts';
import type { Links } from './links.ts';

export interface ForwarderParts {
  readonly door: Door;
  readonly links: Links;
  readonly blockingCalls: BlockingCalls;
  /** Calls a function later. Returns a function that cancels this. */
  readonly after: (ms: number, callback: () => void) => () => void;
  readonly uptimeMs: () => number;
}
