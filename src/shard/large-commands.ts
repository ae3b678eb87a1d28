/** Looks for commands whose requests or replies are so large that they are logged. */
import { maxRingCommandBytes } from '../base/capacities.ts';
import { Setting } from '../channel/control.ts';
import type { Call } from '../commands/call/call.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { flagsOf } from '../commands/table/table.ts';
import { largeCommand, type LargeCommand } from './command-reports.ts';
import { framingBytesMax, requestBytes } from './request-bytes.ts';

const CR = 13;
const LF = 10;

/** Whether commands are logged that fit into one record of the rings, with their replies. */
export function logsOrdinarySizes(settings: Float64Array): boolean {
  return settings[Setting.largeReplyBytes]! <= maxRingCommandBytes || settings[Setting.largeRequestBytes]! <= maxRingCommandBytes;
}

/** The command in hand has been answered with `replyBytes` bytes; -1 if its client waits. */
export function reportIfLarge(call: Call, replyBytes: number, report: ((command: LargeCommand) => void) | undefined): void {
  const { settings } = call.control;
  if ((flagsOf[call.id]! & CommandFlag.skip_slowlog) !== 0) return;
  const sentBytes = call.spanBytes + framingBytesMax >= settings[Setting.largeRequestBytes]! && isAsSent(call) ? requestBytes(call) : -1;
  if (sentBytes >= settings[Setting.largeRequestBytes]!) report?.(largeCommand(call, 'large-request', sentBytes));
  if (replyBytes >= settings[Setting.largeReplyBytes]!) report?.(largeCommand(call, 'large-reply', replyBytes));
}

/** Whether the command lies before us as a client has sent it. Those of scripts, and of clients that have waited, do not. */
function isAsSent(call: Call): boolean {
  const behind = call.bytes[call.offset(0) + call.spanBytes];
  return behind === CR || behind === LF;
}
