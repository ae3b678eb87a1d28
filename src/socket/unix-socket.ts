/** Listens on a unix socket: removes the file that a former server has left, and sets who may connect. */
import { once } from 'node:events';
import { chmodSync, existsSync, lstatSync, renameSync, unlinkSync } from 'node:fs';
import { connect, type Server } from 'node:net';
import { constants } from 'node:os';
import { dirname } from 'node:path';
import { acceptOn } from './accept.ts';
import type { Acceptor } from './accept.ts';

/** The longest path of a socket that the kernel allows, without the closing zero. */
const pathBytesMax = 107;

/**
 * Listens at `path`. A socket that a former server has left there is replaced. A running server's socket or any other
 * file stays, and listening fails. With a `mode` of 0, the permissions are those that the process's umask gives.
 */
export async function acceptOnUnixSocket(path: string, backlog: number, mode: number, acceptor: Acceptor): Promise<Server> {
  if (Buffer.byteLength(path) > pathBytesMax) throw failure('ENAMETOOLONG');
  // Node's system layer would report this as EACCES.
  if (!existsSync(dirname(path))) throw failure('ENOENT');
  if (lstatSync(path, { throwIfNoEntry: false })?.isSocket() === true && await isStale(path)) unlinkSync(path);
  const server = await acceptOn({ path, backlog }, acceptor);
  if (mode !== 0) chmodSync(path, mode);
  return server;
}

async function isStale(path: string): Promise<boolean> {
  const probe = connect(path);
  const error = await once(probe, 'connect').then(() => undefined, (thrown: NodeJS.ErrnoException) => thrown);
  probe.destroy();
  // A full backlog gives EAGAIN. Another user's stale socket gives EACCES, and is replaced if the directory allows it.
  return error !== undefined && error.code !== 'EAGAIN';
}

/** Closes Node's server of a socket on which the wire accepts. Node would remove the file with it. Returns what does that later. */
export function closeKeepingFile(server: Server, path: string): () => void {
  const aside = `${path}.${process.pid}.tmp`;
  renameSync(path, aside);
  server.close();
  renameSync(aside, path);
  return () => {
    try {
      unlinkSync(path);
    } catch {
      // The next start replaces a file that is left.
    }
  };
}

function failure(code: 'ENAMETOOLONG' | 'ENOENT'): NodeJS.ErrnoException {
  return Object.assign(new Error(code), { code, errno: -constants.errno[code], syscall: 'bind' });
}
