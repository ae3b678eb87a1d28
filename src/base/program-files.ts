/**
 * Keeps a running server independent of the files of its package, which an upgrade replaces or removes. build.ts writes all that the
 * program may load into one archive. The process holds it open, and the system keeps an open file until it is closed. So code that loads
 * on first use, threads that start later, source maps and the live page come from the version that was started, and take no memory before.
 * They also need no free descriptor.
 *
 * The sources and the servers of tests have no archive, and read their files where they are.
 */
import { openSync, readdirSync, readFileSync, readSync } from 'node:fs';
import { getEnvironmentData, setEnvironmentData, type WorkerOptions } from 'node:worker_threads';

/** Where each file lies in the archive, by its path below `dist`. */
export type ArchiveIndex = Readonly<Record<string, readonly [offset: number, length: number]>>;

interface Archive {
  readonly descriptor: number;
  /** The URL of the folder that the archive stands for. */
  readonly root: string;
  readonly index: ArchiveIndex;
}

/** The name under which threads inherit the archive. */
const dataName = 'tessera-archive';

/** From now on the files of the archive's folder come from the archive, in this thread and in those that it starts. */
export function openArchive(url: URL, index: ArchiveIndex): void {
  const archive: Archive = { descriptor: openSync(url, 'r'), root: new URL('.', url).href, index };
  setEnvironmentData(dataName, archive);
  loadModulesFrom(archive, dataName);
}

/** Reads a file of the program that is no module. */
export function readProgramFile(url: URL): Buffer {
  const archive = getEnvironmentData(dataName) as Archive | undefined;
  if (archive === undefined) return readFileSync(url);
  const place = archive.index[url.href.slice(archive.root.length)];
  if (place === undefined) throw new Error(`${url.href} is no file of the program`);
  const content = Buffer.alloc(place[1]);
  return content.subarray(0, readSync(archive.descriptor, content, 0, content.length, place[0]));
}

/** Returns the names of the files in a folder of the program. `url` ends with a slash. */
export function listProgramFolder(url: URL): string[] {
  const archive = getEnvironmentData(dataName) as Archive | undefined;
  if (archive === undefined) return readdirSync(url);
  const folder = url.href.slice(archive.root.length);
  return Object.keys(archive.index).filter((path) => path.startsWith(folder)).map((path) => path.slice(folder.length));
}

/** A new thread has no file to begin with, and gets the text of this function. So it must not use anything else of this module. */
function loadModulesFrom({ descriptor, root, index }: Archive, name: string): void {
  const fs = process.getBuiltinModule('node:fs');
  const threads = process.getBuiltinModule('node:worker_threads');
  const { pathToFileURL } = process.getBuiltinModule('node:url');
  // Modules go by the ending .mjs. For .js, `require` opens a package.json, which fails at the limit of open files.
  const placeOf = (url: string) =>
    url.startsWith(root) ? index[url.slice(root.length).replace(/\.mjs$/, '.js')] : undefined;

  process.getBuiltinModule('node:module').registerHooks({
    resolve(specifier, context, next) {
      if (!/^(\.|\/|file:)/.test(specifier)) return next(specifier, context);
      const { href: url } = specifier.startsWith('/') ? pathToFileURL(specifier) : new URL(specifier, context.parentURL);
      if (placeOf(url) === undefined) return next(specifier, context);
      const format = url.endsWith('.cjs') ? 'commonjs' : 'module';
      return { url: url.replace(/\.js$/, '.mjs'), format, shortCircuit: true };
    },
    load(url, context, next) {
      const place = placeOf(url);
      if (place === undefined) return next(url, context);
      // The buffer is left to the garbage collector. Once a thread has detached one, V8 checks for that at each access to any typed array.
      const content = Buffer.allocUnsafeSlow(place[1]);
      const source = content.toString('utf8', 0, fs.readSync(descriptor, content, 0, content.length, place[0]));
      return { source, format: context.format, shortCircuit: true };
    },
  });

  // Piscina names the file with which its threads begin, and has no option for another way.
  Object.assign(threads, {
    Worker: class extends threads.Worker {
      constructor(path: string, options: WorkerOptions) {
        const archive = `process.getBuiltinModule('node:worker_threads').getEnvironmentData('${name}')`;
        super(`(${loadModulesFrom.toString()})(${archive}, '${name}'); import(${JSON.stringify(pathToFileURL(path))});`, { ...options, eval: true });
      }
    },
  });
}
