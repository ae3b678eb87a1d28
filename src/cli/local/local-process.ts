/** Finds out which process a node of a directory is. Signals are only sent to a process that has proved to be that node. */
import { existsSync, readlinkSync, realpathSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { isAlive } from '../../base/is-alive.ts';
import { withClient } from '../connect.ts';
import { keptLine, notedPid } from './local-nodes.ts';
import type { LocalNode } from './local-nodes.ts';
import { reasonOf } from '../reason.ts';
import { parseInfo } from '../replies.ts';

export type LocalState =
  /** `node` has the address at which it answers, which may differ from that in its configuration. */
  | { readonly is: 'running'; readonly pid: number; readonly node: LocalNode }
  /** The node's process is there, but its port does not answer as it should. */
  | { readonly is: 'silent'; readonly pid: number; readonly reason: string }
  | { readonly is: 'stopped' }
  /** Another server has the node's port. */
  | { readonly is: 'foreign'; readonly reason: string };

const askAgainMs = 50;

export async function stateOfNode(node: LocalNode): Promise<LocalState> {
  const answer = await askPort(node);
  if ('pid' in answer) return { is: 'running', pid: answer.pid, node };
  const pid = notedPid(node);
  if (pid !== undefined && isAlive(pid)) {
    const moved = nodeAsKept(node);
    const there = moved && await askPort(moved);
    if (there !== undefined && 'pid' in there) return { is: 'running', pid: there.pid, node: moved! };
    if (runsIn(pid, node.directory)) return { is: 'silent', pid, reason: answer.reason };
  }
  return answer.isTaken ? { is: 'foreign', reason: answer.reason } : { is: 'stopped' };
}

/**
 * Returns the node with the address that it last told others. It may differ from the configuration if the port was changed while
 * the node ran, or was given on its command line.
 */
function nodeAsKept(node: LocalNode): LocalNode | undefined {
  const line = keptLine(node);
  return line === undefined ? undefined : { ...node, host: line.host || node.host, port: line.port };
}

/** Waits for a process to end. Returns whether it ended within the time. */
export async function untilGone(pid: number, timeoutMs: number): Promise<boolean> {
  for (let waitedMs = 0; isAlive(pid); waitedMs += askAgainMs) {
    if (waitedMs >= timeoutMs) return false;
    await delay(askAgainMs);
  }
  return true;
}

/** Returns the process behind the node's port, if it was started with this node's configuration file. */
async function askPort(node: LocalNode): Promise<{ readonly pid: number } | { readonly isTaken: boolean; readonly reason: string }> {
  try {
    const info = parseInfo(await withClient(node, node.access, (client) => client.text('INFO', 'server')));
    const [file, pid] = [info.get('config_file') ?? '', Number(info.get('process_id'))];
    if (file !== '' && existsSync(file) && realpathSync(file) === realpathSync(node.confPath) && pid > 1) return { pid };
    return { isTaken: true, reason: `another server has the port (process ${pid}${file === '' ? '' : `, ${file}`})` };
  } catch (error) {
    const isTaken = (error as { cause?: NodeJS.ErrnoException }).cause?.code !== 'ECONNREFUSED';
    return { isTaken, reason: reasonOf(error) };
  }
}

/** Whether the process runs in the directory; false where the system does not tell. */
function runsIn(pid: number, directory: string): boolean {
  try {
    return readlinkSync(`/proc/${pid}/cwd`) === realpathSync(directory);
  } catch {
    return false;
  }
}
