/** Returns why something failed, in words for a person. */
import { setTimeout as delay } from 'node:timers/promises';
import { systemReason } from '../config/system-reason.ts';
import { EarlyClose } from './link-errors.ts';

export const wrongPassword = 'wrong password';
const secondTryMs = 300;

export function reasonOf(error: unknown): string {
  const { code, errors } = error as { code?: string; errors?: readonly unknown[] };
  // If a name has several addresses, the error has a reason for each of them.
  if (errors !== undefined && errors.length > 0) return reasonOf(errors[0]);
  if (code === 'ENOTFOUND') return 'There is no such host';
  if (error instanceof Error && error.message.startsWith('NOAUTH')) return 'it wants a password (--pass, or REDISCLI_AUTH)';
  if (error instanceof Error && error.message.startsWith('WRONGPASS')) return `${wrongPassword} (${error.message})`;
  return systemReason(error);
}

/** Asks a node that the user has named, and asks again if it closes at once: a failover does that once, and a port for TLS every time. */
export async function firstContact<T>(ask: () => Promise<T>): Promise<T> {
  return await ask().catch((error: unknown) => (error instanceof EarlyClose ? delay(secondTryMs).then(ask) : Promise.reject(error)));
}

/** Returns why a node that the user has named could not be asked, with the likely mistake. */
export function firstContactReason(error: unknown, isTls: boolean): string {
  const reason = reasonOf(error);
  if (reason.includes('certificate required')) return "it wants a client's certificate: add --cert and --key";
  if (/self.signed|unable to (?:verify|get)/i.test(reason)) return `${reason}; name its authority with --cacert`;
  if (reason.includes("does not match certificate's altnames")) return `${reason}; give a name that it has with --sni`;
  if (!isTls) return error instanceof EarlyClose ? `${reason}; if the port speaks TLS, add --tls or write rediss://` : reason;
  return /nothing came|wrong version/.test(reason) ? `${reason}; if the port does not speak TLS, leave out --tls and write redis://` : reason;
}
