/** The platform's files: the part of node:fs that a node uses, on the disk of the running thread's machine. */
import { constants } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { dateNow, promise } from './clock.ts';
import { Directory, type Disk, File, type Inode, systemError, workingDirectory } from './disk.ts';
import type { Thread } from './process.ts';
import { running } from './scheduler.ts';

export interface OpenFile {
  readonly path: string;
  readonly inode: Inode;
  readonly isDirect: boolean;
  readonly opener: Thread;
  position: number;
}

const firstDescriptor = 20;
const randomDevice = '/dev/urandom';
/** The limit keeps arenas from reserving more address space than a real process has for all simulated ones. */
const systemFiles: Record<string, string> = { '/proc/self/limits': `Max address space ${8 * 2 ** 30}\n` };

const inodeNumbers = new WeakMap<Inode, number>();
let inodeCount = 0;

function disk(): Disk {
  return running().process.machine.disk;
}

/** Begins a call that changes the disk. The process may be killed here. */
function changing(): Disk {
  const thread = running();
  thread.checkpoint();
  if (thread.isAlive) disk().beforeChange();
  thread.assertAlive();
  return disk();
}

function find(path: string): Inode | undefined {
  return disk().find(resolve(workingDirectory, path));
}

function existing(path: string, syscall: string): Inode {
  const inode = find(path);
  if (inode === undefined) throw systemError('ENOENT', syscall, path);
  return inode;
}

function directoryAt(path: string, syscall: string): Directory {
  const inode = existing(path, syscall);
  if (inode instanceof File) throw systemError('ENOTDIR', syscall, path);
  return inode;
}

function create<Made extends Inode>(path: string, inode: Made, syscall: string): Made {
  changing();
  if (find(path) !== undefined) throw systemError('EEXIST', syscall, path);
  directoryAt(dirname(path), syscall).change([basename(path), inode]);
  return inode;
}

function opened(descriptor: number): OpenFile {
  running().assertAlive();
  const file = running().process.files.get(descriptor);
  if (file === undefined) throw systemError('EBADF', 'access');
  return file;
}

/** Only direct reads have a number for their flags. */
function openSync(path: string, given: string | number = 'r'): number {
  if (disk().refusesOpening) throw systemError('EMFILE', 'open', path);
  const isDirect = typeof given === 'number';
  const flags = isDirect ? 'r' : given;
  const isNew = flags.includes('x') || (flags[0] !== 'r' && find(path) === undefined);
  const inode = path === randomDevice ? new File() : isNew ? create(path, new File(), 'open') : existing(path, 'open');
  if (flags[0] === 'w' && !isNew) {
    changing();
    (inode as File).truncate(0);
  }
  const { files } = running().process;
  let descriptor = firstDescriptor;
  while (files.has(descriptor)) descriptor++;
  const position = flags[0] === 'a' ? (inode as File).size : 0;
  files.set(descriptor, { path, inode, isDirect, position, opener: running() });
  return descriptor;
}

function closeSync(descriptor: number): void {
  opened(descriptor);
  running().process.files.delete(descriptor);
}

function readSync(descriptor: number, target: Uint8Array, offset = 0, length = target.length - offset, position: number | null = null): number {
  const file = opened(descriptor);
  if (file.path === randomDevice) return fillRandom(target).length;
  const from = position ?? file.position;
  const bytes = (file.inode as File)[file.isDirect ? 'directContent' : 'content'].subarray(from, from + length);
  target.set(bytes, offset);
  if (position === null) file.position += bytes.length;
  return bytes.length;
}

export function fillRandom<Bytes extends Uint8Array>(target: Bytes): Bytes {
  for (let i = 0; i < target.length; i++) target[i] = running().scheduler.random.uint32();
  return target;
}

function writeSync(descriptor: number, source: Uint8Array, offset = 0, length = source.length - offset, position: number | null = null): number {
  if (position !== null && disk().hangsWrites) hang();
  if (position !== null && disk().writeMs > 0) running().scheduler.preempt(disk().writeMs);
  return writeAtOnce(descriptor, source, offset, length, position);
}

function writeAtOnce(
  descriptor: number, source: Uint8Array, offset = 0, length = source.length - offset, position: number | null = null,
): number {
  const target = changing();
  const file = opened(descriptor);
  const written = target.write(file.inode as File, source.subarray(offset, offset + length), position ?? file.position);
  if (position === null) file.position += written;
  return written;
}

function writeAll(descriptor: number, data: Uint8Array | string): void {
  const bytes = typeof data === 'string' ? Buffer.from(data) : data;
  for (let done = 0; done < bytes.length;) done += writeSync(descriptor, bytes, done);
}

function syncAtOnce(descriptor: number): void {
  changing().sync(opened(descriptor).inode);
}

function syncMs(): number {
  return hangMs() + disk().syncMsMin + running().scheduler.spread(0.05, disk().syncMsMax);
}

function hangMs(): number {
  return Math.max(0, disk().hangsUntilMs - running().scheduler.nowMs);
}

/** Keeps the running thread in its call for as long as the disk hangs. */
function hang(): void {
  const { scheduler, role } = running();
  if (hangMs() === 0) return;
  scheduler.count(`${role} thread that hangs in a call to the disk`);
  scheduler.preempt(hangMs());
}

/** Where threads are preempted, others run during a sync. Elsewhere its time passes after the task. What is written meanwhile is not synced. */
function fsyncSync(descriptor: number): void {
  hang();
  const thread = running();
  if (thread.scheduler.timing.preemptEvery === Infinity) {
    thread.stall(syncMs());
    syncAtOnce(descriptor);
    return;
  }
  const [ms, isLate] = [syncMs(), thread.scheduler.chance(0.5)];
  if (isLate) thread.scheduler.preempt(ms);
  syncAtOnce(descriptor);
  if (!isLate) thread.scheduler.preempt(ms);
}

function renameSync(from: string, to: string): void {
  changing();
  const inode = existing(from, 'rename');
  const [source, target] = [directoryAt(dirname(from), 'rename'), directoryAt(dirname(to), 'rename')];
  if (find(to) === inode) return;
  if (source === target) return source.change([basename(from), undefined], [basename(to), inode]);
  target.change([basename(to), inode]);
  return source.change([basename(from), undefined]);
}

function rmSync(path: string, { force = false } = {}): void {
  changing();
  if (force && find(path) === undefined) return;
  const inode = existing(path, 'unlink');
  if (inode instanceof Directory) for (const name of inode.entries.keys()) rmSync(join(path, name));
  directoryAt(dirname(path), 'unlink').change([basename(path), undefined]);
}

function mkdirSync(path: string, { recursive = false } = {}): void {
  if (recursive && find(path) !== undefined) return;
  if (recursive) mkdirSync(dirname(path), { recursive });
  create(path, new Directory(), 'mkdir');
}

function statOf(inode: Inode) {
  const isFile = inode instanceof File;
  if (!inodeNumbers.has(inode)) inodeNumbers.set(inode, ++inodeCount);
  const ino = inodeNumbers.get(inode)!;
  return { ino, size: isFile ? inode.size : 0, mode: 0o644, isFile: () => isFile, isDirectory: () => !isFile };
}

function statSync(path: string, { throwIfNoEntry = true } = {}) {
  if (!throwIfNoEntry && find(path) === undefined) return undefined;
  // Only append-only files have a time here, which a start names if it does not load them.
  return { ...statOf(existing(path, 'stat')), ...(path.includes('/appendonly') && { mtimeMs: dateNow() }) };
}

function readdirSync(path: string, options: { recursive?: boolean; withFileTypes?: boolean } = {}): unknown[] {
  return [...directoryAt(path, 'scandir').entries].flatMap(([name, inode]) => [
    options.withFileTypes === true ? { ...statOf(inode), name, parentPath: path } : name,
    ...(options.recursive === true && inode instanceof Directory ? readdirSync(join(path, name), options) : []),
  ]);
}

function readFileSync(path: string, encoding?: BufferEncoding): Buffer | string {
  const systemText = path === '/proc/stat' ? running().process.machine.cpu.readStat() : systemFiles[path];
  const bytes = Buffer.from(systemText ?? (existing(path, 'open') as File).content);
  return encoding === undefined ? bytes : bytes.toString(encoding);
}

function writeFileSync(file: string | number, data: Uint8Array | string): void {
  if (typeof file === 'number') return writeAll(file, data);
  const descriptor = openSync(file, 'w');
  try {
    return writeAll(descriptor, data);
  } finally {
    closeSync(descriptor);
  }
}

/** Does `action` after some time, as Node's thread pool does, and calls back later still. */
function inBackground<Value>(action: () => Value, done: (error: unknown, value?: Value) => void, takesMs?: number): void {
  const thread = running();
  const { scheduler } = thread;
  const later = (delayMs: number, task: () => void): void => scheduler.after(delayMs, () => thread.post(task));
  later(takesMs ?? scheduler.spread(0.02, 1), () => {
    try {
      const value = action();
      later(0.02, () => done(null, value));
    } catch (error) {
      later(0.02, () => done(error));
    }
  });
}

function promised<Value>(action: () => Value, takesMs?: number): Promise<Value> {
  return promise((fulfil, reject) => inBackground(action, (error, value) => (error === null ? fulfil(value!) : reject(error)), takesMs));
}

function fileHandle(descriptor: number) {
  let isClosed = false;
  const use = <Value>(action: (fd: number) => Value, takesMs?: number) => promised(() => action(isClosed ? -1 : descriptor), takesMs);
  const writeFile = (data: Uint8Array | AsyncIterable<Uint8Array>): Promise<void> =>
    (data instanceof Uint8Array ? use((fd) => writeAll(fd, data)) : running().realm.inside.each(data, writeFile));
  return {
    get fd() {
      return isClosed ? -1 : descriptor;
    },
    writeFile,
    write: (bytes: Uint8Array, offset?: number, length?: number, position?: number) => use(
      (fd) => ({ bytesWritten: writeAtOnce(fd, bytes, offset, length, position) }),
      (position !== undefined && disk().hangsWrites && hangMs()) || undefined,
    ),
    stat: () => use((fd) => statOf(opened(fd).inode)),
    truncate: (size: number) => use((fd) => files.ftruncateSync(fd, size)),
    writev: (pieces: Uint8Array[]) => use((fd) => ({ bytesWritten: writeSync(fd, Buffer.concat(pieces)) })),
    read: (buffer: Uint8Array, offset: number, length: number, position: number) => use((fd) => ({ buffer, bytesRead: readSync(fd, buffer, offset, length, position) })),
    sync: () => use(syncAtOnce, syncMs()),
    datasync: () => use(syncAtOnce, syncMs()),
    close: () => promised(() => {
      if (!isClosed) closeSync(descriptor);
      isClosed = true;
    }),
  };
}

function createReadStream(path: string): AsyncIterable<Buffer> {
  const content = readFileSync(path) as Buffer;
  let at = 0;
  const next = () => promised(() => ({ done: at >= content.length, value: content.subarray(at, at += 64 * 1024) }) as IteratorResult<Buffer>);
  return { [Symbol.asyncIterator]: () => ({ next }) };
}

type Callback = (error: unknown, value?: unknown) => void;

/** What is written while the sync runs may be left out of it. */
function syncInBackground(descriptor: number, done: Callback): void {
  const ms = syncMs();
  const afterMs = hangMs() === 0 && running().scheduler.chance(0.5) ? ms : 0;
  inBackground(() => syncAtOnce(descriptor), (error) => inBackground(() => undefined, () => done(error), afterMs), ms - afterMs);
}

export const files = {
  constants, openSync, closeSync, readSync, writeSync, fsyncSync, renameSync, rmSync, mkdirSync, statSync, readdirSync, readFileSync, writeFileSync, createReadStream,
  fdatasyncSync: fsyncSync,
  unlinkSync: rmSync,
  linkSync: (path: string, name: string) => create(name, existing(path, 'link'), 'link'),
  existsSync: (path: string) => find(path) !== undefined,
  accessSync: (path: string) => existing(path, 'access'),
  opendirSync: (path: string) => directoryAt(path, 'opendir') && { closeSync: () => undefined },
  fstatSync: (descriptor: number) => statOf(opened(descriptor).inode),
  ftruncateSync: (descriptor: number, size = 0) => changing() && (opened(descriptor).inode as File).truncate(size),
  statfsSync: () => ({ bsize: 1, blocks: 2 ** 34, bavail: Math.min(2 ** 33, disk().roomBytes) }),
  open: (path: string, flags: string, done: Callback) => inBackground(() => openSync(path, flags), done),
  close: (descriptor: number, done?: Callback) => inBackground(() => closeSync(descriptor), done ?? (() => undefined)),
  fsync: (descriptor: number, done: Callback) => inBackground(() => syncAtOnce(descriptor), done, syncMs()),
  fdatasync: syncInBackground,
  write: (descriptor: number, source: Uint8Array, ...[offset, length, position, done]: [number, number, number, Callback]) => {
    const ms = (disk().hangsWrites ? hangMs() : 0) + disk().writeMs * running().scheduler.spread(0.5, 2);
    running().scheduler.count('write of the AOF in the background');
    inBackground(() => writeAtOnce(descriptor, source, offset, length, position), done, ms || undefined);
  },
  readv: (descriptor: number, targets: Uint8Array[], position: number, done: Callback) =>
    inBackground(() => targets.reduce((sum, target) => sum + readSync(descriptor, target, 0, target.length, position + sum), 0), done),
};

export const filePromises = {
  open: (path: string, flags: string) => promised(() => fileHandle(openSync(path, flags))),
  rename: (from: string, to: string) => promised(() => renameSync(from, to)),
  rm: (path: string, options?: object) => promised(() => rmSync(path, options)),
  link: (path: string, name: string) => promised(() => files.linkSync(path, name)),
  unlink: (path: string) => promised(() => rmSync(path)),
  mkdir: (path: string) => promised(() => mkdirSync(path)),
  readFile: (path: string, encoding?: BufferEncoding) => promised(() => readFileSync(path, encoding)),
  stat: (path: string) => promised(() => statSync(path)),
  statfs: () => promised(files.statfsSync),
  readdir: (path: string, options?: object) => promised(() => readdirSync(path, options)),
};

/** An SQLite database, which a node uses only as a lock. A machine has one process, but that is refused a lock that it holds already. */
export class LockedFile {
  readonly #locks = running().process.locks;
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  exec(): void {
    if (this.#locks.has(this.#path)) throw Object.assign(new Error('database is locked'), { errcode: 5 });
    this.#locks.set(this.#path, this);
  }

  close(): void {
    if (this.#locks.get(this.#path) === this) this.#locks.delete(this.#path);
  }
}
