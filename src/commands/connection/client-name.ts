/** Names that clients give themselves: CLIENT SETNAME, HELLO SETNAME, CLIENT SETINFO. */
import * as errors from '../../protocol/errors.ts';
import type { AnyDoorCall } from '../call/door-call.ts';

/** Gives the client the name in argument `i`, or none if it is empty. Returns false after an error reply. */
export function setName(call: AnyDoorCall, i: number): boolean {
  if (!mayBeName(call, i)) return false;
  call.session.who.name = call.latin1(i);
  return true;
}

/** Whether a client may have the name in argument `i`. Returns false after an error reply. */
export function mayBeName(call: AnyDoorCall, i: number): boolean {
  const isAllowed = isPrintable(call.latin1(i));
  if (!isAllowed) call.fail(errors.clientNameInvalid);
  return isAllowed;
}

/** Whether a text keeps CLIENT LIST readable: ASCII without blanks and control characters. */
export function isPrintable(text: string): boolean {
  return /^[!-~]*$/.test(text);
}
