/** A limit on the size of a server's files, which stands for a full disk: writes fail in the same way, and it can be lifted again. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import type { Server } from './server.ts';

const prlimit = '/usr/bin/prlimit';

/** Whether this host has what `limitFiles` needs. */
export const canLimitFiles = existsSync(prlimit);

/** Lets the server open no descriptor from `count` on. */
export function limitDescriptors(server: Server, count: number): void {
  execFileSync(prlimit, ['--pid', String(server.pid), `--nofile=${count}:`]);
}

/** Lets no file of the server grow beyond `bytes`. */
export function limitFiles(server: Server, bytes: number | 'unlimited'): void {
  execFileSync(prlimit, ['--pid', String(server.pid), `--fsize=${bytes}:unlimited`]);
}
