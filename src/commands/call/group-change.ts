/** Commands that change users or directives, where those are a group's. */
import type { BufferSink } from '../../protocol/buffer-sink.ts';
import { loading } from '../../protocol/errors.ts';
import { memberUser } from '../acl/access.ts';
import type { AnyDoorCall, DoorCall } from './door-call.ts';
import type { Words } from './group.ts';

const MINUS = 0x2d;

export function wordsOf(call: AnyDoorCall): Uint8Array[] {
  return Array.from({ length: call.argc }, (_, i) => call.bytes(i));
}

/** Whether the settings in force are a group's, or may still be replaced by a group's. */
export function hasGroupSettings({ server: { access, config: { values }, group } }: DoorCall): boolean {
  if (access.find(memberUser) !== undefined) return true;
  return group === undefined ? values.group.length > 0 && values['group-settings'] !== 'no' : group.awaitsSettings;
}

/** Calls `change` if this server makes the change itself, as the primary does. Other members send it the command, or `words` in its place. */
export async function changeInGroup(call: DoorCall, change: () => void | Promise<void>, words?: Words): Promise<void> {
  const { group } = call.server;
  if (!hasGroupSettings(call)) return await change();
  if (group === undefined) return call.fail(loading);
  call.keepArguments();
  const reply = await group.changeSettings(call.session, words ?? wordsOf(call), async () => await change());
  if (reply === undefined) return undefined;
  (call.reply.sink as BufferSink).clear();
  return reply[0] === MINUS ? call.fail(reply.toString('latin1', 1, reply.length - 2)) : call.reply.raw(reply, 0, reply.length);
}
