/** Notes which keys clients read that keep them in caches of their own (messages/tracking.ts). */
import type { Call } from '../commands/call/call.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { flagsOf, hasSlotOnly } from '../commands/table/table.ts';
import { keysOf } from '../commands/call/call-keys.ts';

/** Notes the keys that a command of such a client has read. */
export function noteReadKeys(call: Call): void {
  // What a script reads is noted, not the keys that it is given.
  if ((flagsOf[call.id]! & (CommandFlag.readonly | CommandFlag.noscript)) !== CommandFlag.readonly || hasSlotOnly[call.id] === 1) return;
  const keys = keysOf(call);
  const { trackedKeys } = call.control;
  const door = trackedKeys.doorOfReader[call.connection]!;
  for (let i = 0; i < keys.length; i++) {
    const at = keys.at(i);
    trackedKeys.add(door, call.bytes, call.offset(at), call.length(at));
    call.news!.read(door, call.bytes, call.offset(at), call.length(at));
  }
}
