/** Returns why something failed, in words for a person. */
import { systemReason } from '../config/system-reason.ts';

export const wrongPassword = 'wrong password';

export function reasonOf(error: unknown): string {
  const { code, errors } = error as { code?: string; errors?: readonly unknown[] };
  // If a name has several addresses, the error has a reason for each of them.
  if (errors !== undefined && errors.length > 0) return reasonOf(errors[0]);
  if (code === 'ENOTFOUND') return 'There is no such host';
  if (error instanceof Error && error.message.startsWith('NOAUTH')) return 'it wants a password (--pass, or REDISCLI_AUTH)';
  if (error instanceof Error && error.message.startsWith('WRONGPASS')) return `${wrongPassword} (${error.message})`;
  return systemReason(error);
}

/** Returns why a node that the user has named could not be asked, with the likely mistake. */
export function firstContactReason(error: unknown, isTls: boolean): string {
  const reason = reasonOf(error);
  if (reason.includes('certificate required')) return "it wants a client's certificate: add --cert and --key";
  if (reason.includes('got "H" as reply type')) return 'this is an HTTP port; name the port for Redis clients';
  if (!isTls && /connection (was closed|reset)|got "\\u0015"/i.test(reason)) return `${reason}; if the port speaks TLS, add --tls`;
  return isTls && /nothing came|wrong version/.test(reason) ? `${reason}; if the port does not speak TLS, leave out --tls` : reason;
}
