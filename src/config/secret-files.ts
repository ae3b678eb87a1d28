/** Reads secrets from the files that the `…-file` directives name. */
import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { decodeText } from '../base/text-file.ts';
import type { ConfigValues } from './options.ts';
import { systemReason } from './system-reason.ts';

/** The directives whose values can come from files, and the directives that name those. */
export const secretFiles = {
  requirepass: 'requirepass-file',
  'requirepass-second': 'requirepass-second-file',
  masterauth: 'masterauth-file',
  'tls-key-file-pass': 'tls-key-file-pass-file',
  'tls-client-key-file-pass': 'tls-client-key-file-pass-file',
} as const;

export type SecretName = keyof typeof secretFiles;

const secretBytesMax = 16_384;

export class SecretFileError extends Error {
  override readonly name = 'SecretFileError';
}

/** Returns the paths of the files that are named. */
export function secretPaths(values: ConfigValues, dir = values.dir): Map<SecretName, string> {
  const names = (Object.keys(secretFiles) as SecretName[]).filter((name) => values[secretFiles[name]] !== '');
  return new Map(names.map((name) => [name, resolve(dir, values[secretFiles[name]])]));
}

/** Returns the file's only line. Throws SecretFileError, also for an empty file, which must not let everybody in. Only a second password may be absent. */
export function readSecret(name: SecretName, path: string): string {
  return readLine(secretFiles[name], path, name === 'requirepass-second');
}

/** Reads the files of a user-password-file line in the same way. */
export function readUserPasswords(dir: string, paths: readonly string[]): string[] {
  return paths.map((path, i) => readLine('user-password-file', resolve(dir, path), i > 0));
}

function readLine(directive: string, path: string, isOptional: boolean): string {
  const refusal = (reason: string): Error => new SecretFileError(`${directive} ${path} cannot be used: ${reason}`);
  let content: string | undefined;
  try {
    const facts = statSync(path);
    if (facts.isFile() && facts.size <= secretBytesMax) content = decodeText(readFileSync(path)).text;
  } catch (error) {
    if (isOptional && (error as NodeJS.ErrnoException).code === 'ENOENT') return '';
    throw refusal(systemReason(error));
  }
  if (content === undefined) throw refusal(`it is no regular file of at most ${secretBytesMax} bytes`);
  const [line = '', ...more] = filledLines(content);
  if (more.length > 0) throw refusal('it has more than one line');
  if (line === '' && !isOptional) throw refusal('it is empty');
  return line;
}

/** Leaves out blank lines, unless one is all there is. A CR within a line stays, since a secret may be random bytes. */
function filledLines(content: string): string[] {
  const lines = content.replace(/[\r\n]+$/, '').split(/\r?\n/).map((line) => line.replace(/\r[\r \t]*$/, ''));
  return lines.length === 1 ? lines : lines.filter((line) => /[^ \t]/.test(line));
}

/** Returns a warning if a file's secret is probably not the one that was meant. The warning does not quote it. */
export function secretWarning(directive: string, path: string, secret: string): string | undefined {
  const file = `${directive} ${path}`;
  if (!secret.isWellFormed()) return `${file} is not valid UTF-8 or UTF-16. It is used as it is, and may not match the password as it is typed`;
  return /[ \t]$/.test(secret) ? `${file} ends in a blank, which counts as part of the password` : undefined;
}
