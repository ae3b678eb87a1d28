/** Reads configuration and ACL files, which may be pipes. A second read of a pipe would find nothing or wait, so its content is kept. */
import { readFileSync, statSync } from 'node:fs';

const piped = new Map<string, Buffer>();

export function readSourceFile(path: string): Buffer {
  return piped.get(path) ?? readSourceFileAnew(path);
}

/** Reads a pipe again too. */
export function readSourceFileAnew(path: string): Buffer {
  const isPipe = !statSync(path).isFile();
  const content = readFileSync(path);
  if (isPipe) piped.set(path, content);
  else piped.delete(path);
  return content;
}
