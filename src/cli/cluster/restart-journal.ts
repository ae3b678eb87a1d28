/**
 * What a rolling restart notes on this machine before it begins, since the cluster cannot tell it afterwards: the run id of each node,
 * which changes with its restart, and which nodes were primaries. The file is removed at the end.
 */
import { createHash } from 'node:crypto';
import { readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { makeDirectory } from '../../base/make-directory.ts';
import type { Environment } from '../line/command.ts';
import { reasonOf } from '../reason.ts';
import type { HostPort } from './requests.ts';
import type { Report } from './report.ts';

export interface Journal {
  readonly runIds: Readonly<Record<string, string>>;
  readonly primaryIds: readonly string[];
  readonly isPrimariesFirst: boolean;
}

/** A journal that was not written for this long is from another occasion, and its nodes have to be restarted again. */
const ageMsMax = 3_600_000;

export function journalPath(addresses: readonly HostPort[], environment: Environment): string {
  const name = createHash('sha256').update(JSON.stringify(addresses)).digest('hex').slice(0, 16);
  return join(environment['XDG_STATE_HOME'] || join(environment['HOME'] || homeOrRoot(), '.local/state'), 'tessera', `restart-${name}.json`);
}

/** The user of a container may be a number without an account. */
function homeOrRoot(): string {
  try {
    return homedir();
  } catch {
    return '/';
  }
}

/** Returns the journal of an interrupted restart; undefined if there is none, or it went in the other order. */
export function readJournal(path: string, isPrimariesFirst: boolean): Journal | undefined {
  try {
    if (Date.now() - statSync(path).mtimeMs > ageMsMax) return undefined;
    const journal = { isPrimariesFirst: false, ...JSON.parse(readFileSync(path, 'utf8')) } as Journal;
    if (journal.isPrimariesFirst !== isPrimariesFirst) return undefined;
    return { runIds: { ...journal.runIds }, primaryIds: [...journal.primaryIds], isPrimariesFirst };
  } catch {
    return undefined;
  }
}

export function keepJournal(report: Report, path: string, journal: Journal): void {
  try {
    writeJournal(path, journal);
  } catch (error) {
    report.note(`cannot write ${path}: ${reasonOf(error)}. After an interruption all nodes would be restarted again`);
  }
}

export function writeJournal(path: string, journal: Journal): void {
  makeDirectory(dirname(path));
  writeFileSync(`${path}.part`, JSON.stringify(journal));
  renameSync(`${path}.part`, path);
}
