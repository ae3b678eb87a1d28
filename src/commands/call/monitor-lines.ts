/**
 * The lines for MONITOR that a command carries (door/monitors.ts). They are shown once it is certain to be executed.
 */
import { Interest } from '../../channel/audience.ts';
import { NewsKind } from '../../channel/news.ts';
import { carriesLines } from '../../channel/records.ts';
import type { Call } from './call.ts';

const inHand = { lines: '' };

/** Takes the lines off the command, whose `presencePolicy` is then only about its slot. */
export function takeLines(call: Call): void {
  if (call.presencePolicy < carriesLines >> 16) return;
  call.presencePolicy -= carriesLines >> 16;
  inHand.lines = call.latin1(call.argc);
}

export function showLines(call: Call): void {
  if (inHand.lines === '') return;
  const doors = call.control.audience.doorsWith(Interest.commands);
  if (doors !== 0) call.news?.to(doors).text(NewsKind.commands, inHand.lines);
  dropLines();
}

/** Leaves only the last line of a transaction, which is that of EXEC. */
export function dropQueuedLines(): void {
  inHand.lines = inHand.lines.slice(inHand.lines.lastIndexOf('\n', inHand.lines.length - 2) + 1);
}

export function dropLines(): void {
  inHand.lines = '';
}
