/**
 * What a rolling restart notes on this machine, since the cluster cannot tell it afterwards: which nodes were
 * primaries, and the run id of each node that it tells to stop, which changes with the restart. A later run leaves out
 * only those nodes. The file is removed at the end.
 */
import { createHash } from 'node:crypto';
import { readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { makeDirectory } from '../../base/make-directory.ts';
import { plural } from '../amounts.ts';
import type { Environment } from '../line/command.ts';
import { reasonOf } from '../reason.ts';
import type { HostPort } from './requests.ts';
import type { Report } from './report.ts';

export interface Journal {
  readonly runIds: Record<string, string>;
  readonly primaryIds: readonly string[];
  readonly isPrimariesFirst: boolean;
}

export interface KeptJournal {
  readonly report: Report;
  readonly path: string;
  readonly journal: Journal;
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

/** Has `stop` send a node its SHUTDOWN. The journal has the node from before that, unless `stop` rejects. */
export async function stopWithJournal(
  { report, path, journal }: KeptJournal, name: string, runId: string, stop: () => Promise<void>,
): Promise<void> {
  journal.runIds[name] = runId;
  keepJournal(report, path, journal);
  try {
    await stop();
  } catch (error) {
    delete journal.runIds[name];
    keepJournal(report, path, journal);
    throw error;
  }
}

/** Says how many nodes this run has restarted. */
export function restartedText(count: number, total: number, noun: string): string {
  if (count >= total) return `Restarted all ${noun}s`;
  return `Restarted ${count} of ${plural(total, noun)}, and left out ${total - count} restarted before ` +
    '(--start-over restarts all)';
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
