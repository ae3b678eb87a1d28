/** Reads the names in a client's certificate, one of which may be that of its user (tls-auth-clients-user). */
import type { PeerCertificate, TLSSocket } from 'node:tls';

/** The field of the certificate that has the names. */
export type UserField = 'CN' | 'URI' | 'off';

/**
 * Returns the names in the order of the certificate, with one character for each byte. There are none unless the certificate was
 * verified.
 */
export function certifiedNames(socket: TLSSocket, field: UserField): readonly string[] {
  return field === 'off' || !socket.authorized ? [] : namesIn(socket.getPeerCertificate() ?? {}, field);
}

/** Does the same for a verified certificate, and a field other than `off`. */
export function namesIn({ subject, subjectaltname = '' }: Partial<PeerCertificate>, field: UserField): readonly string[] {
  return field === 'CN' ? commonNames(subject?.CN).slice(0, 1) : urisIn(subjectaltname);
}

function commonNames(name: string | readonly string[] = []): readonly string[] {
  return [name].flat().map((text) => Buffer.from(text).toString('latin1'));
}

/**
 * Reads the URIs from Node's text, which has the form `DNS:a, URI:b`. Entries with a comma or an unusual character are in quotes,
 * as in JSON.
 */
function urisIn(alternativeNames: string): readonly string[] {
  const entries = alternativeNames.matchAll(/([^:,]+):("(?:[^"\\]|\\.)*"|[^,]*)(?:, |$)/gy);
  const uris = [...entries].filter(([, kind]) => kind === 'URI').map(([, , text = '']) => (text.startsWith('"') ? String(JSON.parse(text)) : text));
  return uris.filter((uri) => uri !== '' && !uri.includes('\0'));
}
