/** The subcommands of CLIENT that change how the server treats one client, or all of them. */
import { INT64_MAX } from '../../base/int64.ts';
import * as errors from '../../protocol/errors.ts';
import type { AnyDoorCall, DoorCall } from '../call/door-call.ts';
import { askOtherMembers, isGroupId, sumOfReplies } from '../call/other-members.ts';
import { isPrintable } from './client-name.ts';

export function noEvict(call: AnyDoorCall): void {
  const wanted = readOnOff(call);
  if (wanted === undefined) return;
  call.session.modes.noEvict = wanted;
  call.reply.ok();
}

export function noTouch(call: AnyDoorCall): void {
  const wanted = readOnOff(call);
  if (wanted === undefined) return;
  call.session.modes.noTouch = wanted;
  call.reply.ok();
}

/** Executes CLIENT IMPORT-SOURCE, which asks for something only while data is imported. This server has no such mode (`import-mode`). */
export function importSource(call: AnyDoorCall): void {
  if (call.latin1(2).toLowerCase() !== 'off') return call.fail(errors.noImportMode);
  call.reply.ok();
}

/** Executes CLIENT REPLY, of which only ON is answered. */
export function setReplies(call: AnyDoorCall): void {
  const mode = call.latin1(2).toLowerCase();
  if (mode !== 'on' && mode !== 'off' && mode !== 'skip') return call.fail(errors.syntax);
  call.session.modes.setReplies(mode);
  if (mode === 'on') call.reply.ok();
}

/** Notes what the client can do. Capabilities that we do not know are fine: the client would use them if we had them. */
export function addCapabilities(call: AnyDoorCall): void {
  const { modes, who } = call.session;
  for (let i = 2; i < call.argc; i++) {
    const word = call.latin1(i).toLowerCase();
    if (word === 'redirect') modes.redirects = true;
    // That lifts limits, so it is only for a user who could change them.
    if (word === 'forwarding' && !who.account.isRestricted) modes.isShared = modes.noEvict = true;
  }
  call.reply.ok();
}

export function setInfo(call: AnyDoorCall): void {
  const attribute = call.latin1(2);
  const field = attribute.toLowerCase();
  if (field !== 'lib-name' && field !== 'lib-ver') return call.fail(errors.unrecognizedOption(attribute));
  const value = call.latin1(3);
  if (!isPrintable(value)) return call.fail(errors.clientInfoInvalid(attribute));
  if (field === 'lib-name') call.session.who.libName = value;
  else call.session.who.libVersion = value;
  call.reply.ok();
}

/**
 * Pauses clients. A pause that lasts is only made longer and stricter. Where there are replicas, what was written before is in
 * INFO's master_repl_offset once this is answered.
 */
export function pause(call: DoorCall): void | Promise<void> {
  if (call.argc > 4) return call.fail(errors.subcommandSyntax(call.latin1(1), 'CLIENT'));
  const mode = call.argc === 4 ? call.latin1(3).toLowerCase() : 'all';
  if (mode !== 'all' && mode !== 'write') return call.fail(errors.clientPauseMode);
  const timeoutMs = call.int64(2);
  if (timeoutMs === undefined) return call.fail(errors.timeoutNotInteger);
  if (timeoutMs < 0n) return call.fail(errors.timeoutNegative);
  if (timeoutMs > INT64_MAX - BigInt(call.nowMs)) return call.fail(errors.timeoutOutOfRange);
  call.server.door.pause.begin('client', call.nowMs + Number(timeoutMs), mode === 'all');
  const settled = call.server.replication.settle();
  if (settled === undefined) return call.reply.ok();
  return settled.then(() => call.reply.ok());
}

export function unpause(call: DoorCall): void {
  call.server.door.pause.end('client');
  call.reply.ok();
}

/**
 * Ends the waiting of a client whose command waits; a pause is not ended this way. While the command is on its way to the shards,
 * nobody knows whether it has to wait. The reply comes once they have told.
 */
export function unblock(call: AnyDoorCall): Promise<void> | void {
  if (call.argc > 4) return call.fail(errors.subcommandSyntax(call.latin1(1), 'CLIENT'));
  const reason = call.argc === 4 ? call.latin1(3).toLowerCase() : 'timeout';
  if (reason !== 'timeout' && reason !== 'error') return call.fail(errors.clientUnblockReason);
  const id = call.int(2);
  if (Number.isNaN(id)) return call.fail(errors.notInteger);
  const isOnlyHere = call.server.doors.count === 1 && !isGroupId(id);
  if (isOnlyHere && call.server.door.sessions.byId(id) === undefined) return call.reply.integer(0);
  return call.server.doors.ask('unblock', id, reason === 'error' ? errors.unblocked : undefined).then(async (waited) =>
    call.reply.integer(waited.includes(true) ? 1 : isGroupId(id) ? sumOfReplies(await askOtherMembers(call)) : 0));
}

/** Reads the argument of NO-EVICT and NO-TOUCH. Returns undefined after an error reply. */
function readOnOff(call: AnyDoorCall): boolean | undefined {
  const word = call.latin1(2).toLowerCase();
  if (word === 'on' || word === 'off') return word === 'on';
  call.fail(errors.syntax);
  return undefined;
}
