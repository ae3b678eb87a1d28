/** Finds when the certificates of the configuration expire. It has to be called when they are loaded, since their files may change later. */
import { readFileSync } from 'node:fs';
import { crypto } from '../base/lazy-modules.ts';
import type { ConfigValues } from '../config/options.ts';

const files = { server: 'tls-cert-file', client: 'tls-client-cert-file', ca: 'tls-ca-cert-file' } as const;

/** Sets the milliseconds since 1970 for each kind of certificate. */
export function noteCertificateEnds(values: ConfigValues, ends: Map<string, number>): void {
  ends.clear();
  if (values['tls-port'] === 0 && !values['tls-http'] && !values['tls-replication'] && !values['tls-cluster']) return;
  for (const [kind, option] of Object.entries(files)) {
    const found = endsIn(values[option]);
    // A chain needs all its certificates. A list of authorities may keep former ones.
    if (found.length > 0) ends.set(kind, kind === 'ca' ? Math.max(...found) : Math.min(...found));
  }
}

function endsIn(path: string): number[] {
  try {
    const certificates = readFileSync(path, 'latin1').match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
    return certificates.map((text) => Date.parse(new (crypto().X509Certificate)(text).validTo));
  } catch {
    // Whoever needs the file reports what is wrong with it.
    return [];
  }
}
