/**
 * Reads the PEM files of the TLS directives. Node silently skips damaged blocks, so every block is parsed here.
 * A file that is of no use throws ListenError. Partial damage is added to `problems`, for the caller to decide on.
 */
import type { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { crypto, fileSystem } from '../base/lazy-modules.ts';
import { systemReason } from '../config/system-reason.ts';
import { ListenError } from './listen-error.ts';

/** Certificates by their PEM text, so without duplicates. The text may hold trust settings as well. */
export type Certificates = Map<string, X509Certificate>;

const certificateMark = /^\uFEFF?-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----/m;
/** The names that `openssl rehash` gives. */
const hashedName = /^[\da-f]{8}\.\d+$/;

export function tlsError(line: string, cause?: unknown): ListenError {
  const summary = 'Failed to configure TLS. Check logs for more info.';
  return new ListenError('Unable to update TLS configuration. Check server logs.', [line, summary], { cause });
}

export async function readPem(what: string, path: string): Promise<string> {
  try {
    return await fileSystem().readFile(path, 'utf8');
  } catch (error) {
    throw tlsError(`Failed to load ${what}: ${path}: ${systemReason(error)}`, error);
  }
}

/** Adds the certificates of a text to `found`, and returns that. Problems begin with `prefix`. */
export function parseCertificates(
  text: string,
  prefix: string,
  problems: string[],
  found: Certificates = new Map(),
): Certificates {
  const blocks = text.replaceAll(/[\r\uFEFF]/g, '').split(/^(?=-----BEGIN )/m);
  for (const [index, block] of blocks.filter((each) => certificateMark.test(each)).entries()) {
    const pem = `${/^[^]*?-----END .*/.exec(block)?.[0] ?? block}\n`;
    try {
      if (!found.has(pem)) found.set(pem, new (crypto().X509Certificate)(pem));
    } catch {
      problems.push(`${prefix}: certificate ${index + 1} is truncated or damaged`);
    }
  }
  const lastLine = text.slice(text.lastIndexOf('\n') + 1);
  if (lastLine !== '' && '-----BEGIN CERTIFICATE----'.startsWith(lastLine)) problems.push(`${prefix}: it is truncated`);
  return found;
}

export async function readCaFile(path: string, problems: string[]): Promise<Certificates> {
  const text = await readPem('CA certificate', path);
  const prefix = `Failed to load CA certificate: ${path}`;
  if (!certificateMark.test(text)) throw tlsError(`${prefix}: there are none`);
  return parseCertificates(text, prefix, problems);
}

/** Follows links, and skips dangling ones and all but regular files, such as `..data` in a Kubernetes volume. */
export async function readCaDirectory(directory: string, problems: string[]): Promise<Certificates> {
  const { readdir, readFile, stat } = fileSystem();
  const names = await readdir(directory).catch((error: unknown) => {
    throw tlsError(`Failed to load CA certificates: ${directory}: ${systemReason(error)}`, error);
  });
  const found: Certificates = new Map();
  for (const name of names.toSorted()) {
    const path = join(directory, name);
    const prefix = `Failed to load CA certificate: ${path}`;
    try {
      const text = (await stat(path)).isFile() ? await readFile(path, 'utf8') : '';
      // A system's bundle of TRUSTED CERTIFICATEs also lists authorities that are not for TLS.
      const isWanted = hashedName.test(name) || text.includes('-----BEGIN CERTIFICATE-----');
      if (isWanted) parseCertificates(text, prefix, problems, found);
    } catch (error) {
      const isDangling = ['ENOENT', 'ENOTDIR', 'ELOOP'].includes((error as NodeJS.ErrnoException).code ?? '');
      if (!isDangling) problems.push(`${prefix}: ${systemReason(error)}`);
    }
  }
  return found;
}

/** Returns the parameters, or `auto` in place of damaged ones. */
export async function readDhParams(path: string, problems: string[]): Promise<string> {
  const text = await readPem('DH params', path);
  const prefix = `Failed to load DH params: ${path}`;
  if (!text.includes('-----BEGIN DH PARAMETERS-----')) throw tlsError(`${prefix}: there are none`);
  const der = Buffer.from(/BEGIN DH PARAMETERS-----([^-]+)-----END DH PARAMETERS-----/.exec(text)?.[1] ?? '', 'base64');
  if (isWholeSequence(der)) return text;
  problems.push(`${prefix}: they are truncated or damaged`);
  return 'auto';
}

/** Whether the bytes are one DER sequence of 128 to 65535 bytes: 0x30, 0x80 + n, and the length in n bytes. */
function isWholeSequence(der: Buffer): boolean {
  if (der.length < 4 || der[0] !== 0x30) return false;
  return der[1] === 0x81 ? der[2] === der.length - 3 : der[1] === 0x82 && der.readUInt16BE(2) === der.length - 4;
}
