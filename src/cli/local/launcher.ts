/**
 * Starts nodes in the background, each in a session of its own with its log in a file. If something goes wrong before they are
 * let go, they are ended again.
 */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { withClient } from '../connect.ts';
import { interruptible } from '../interrupt.ts';
import { notedPid } from './local-nodes.ts';
import type { LocalNode } from './local-nodes.ts';
import { nodeFailure } from './node-failure.ts';
import { reasonOf } from '../reason.ts';
import { parseInfo } from '../replies.ts';

/** The time does not count while a node loads its data. */
const readyMsMax = 120_000;
const stillLoading = 'it still loads its data';
const askAgainMs = 50;
/** How long a node may take to end in order before it is killed. */
const stopMsMax = 10_000;

interface Started {
  readonly node: LocalNode;
  readonly child: ChildProcess;
  readonly exit: Promise<string>;
}

/** Waits until the nodes work together, and resolves with the lines to show. `pids` are those of the nodes that were started. */
export type Settle = (nodes: readonly LocalNode[], signal: AbortSignal, pids: readonly number[]) => Promise<readonly string[]>;

/** Starts the nodes, and lets them go once they have settled. */
export async function launch(nodes: readonly LocalNode[], settle: Settle): Promise<readonly string[]> {
  const launcher = new Launcher();
  try {
    const lines = await interruptible(async (signal) => await settle(nodes, signal, await Promise.all(nodes.map((node) => launcher.start(node, signal)))));
    launcher.letGo();
    return lines;
  } catch (error) {
    await launcher.takeBack();
    throw error;
  }
}

export class Launcher {
  readonly #started: Started[] = [];

  /** Resolves with the pid once the node answers. Throws CommandError with the end of its log. */
  async start(node: LocalNode, signal: AbortSignal): Promise<number> {
    const log = openSync(node.logPath, 'a');
    const child = spawn(process.execPath, [...process.execArgv, process.argv[1]!, node.confPath], {
      cwd: node.directory, detached: true, stdio: ['ignore', log, log],
    });
    closeSync(log);
    const exit = new Promise<string>((resolve) => {
      child.once('error', (error) => resolve(`could not start: ${reasonOf(error)}`));
      child.once('exit', (code, by) => resolve(code === null ? `was ended by ${by}` : `ended with code ${code}`));
    });
    this.#started.push({ node, child, exit });
    const end = await Promise.race([exit, untilAnswers(node, child, signal)]);
    if (end !== undefined) throw nodeFailure(node, end);
    return child.pid!;
  }

  /** Ends the nodes that were started: in order if that is quick enough, by force otherwise. */
  async takeBack(): Promise<void> {
    await Promise.all(this.#started.map(async ({ child, exit }) => {
      child.kill('SIGTERM');
      const guard = new AbortController();
      const late = delay(stopMsMax, undefined, { signal: guard.signal }).then(() => child.kill('SIGKILL'), () => undefined);
      await Promise.race([exit, late]);
      guard.abort();
      await exit;
    }));
  }

  /** Leaves the nodes to themselves, so that they go on when this process ends. */
  letGo(): void {
    for (const { child } of this.#started.splice(0)) child.unref();
  }
}

/** Waits until the node answers. Resolves with undefined then, or if the process has ended, and with the reason if it takes too long. */
async function untilAnswers(node: LocalNode, child: ChildProcess, signal: AbortSignal): Promise<string | undefined> {
  let reason: string | undefined;
  for (let waitedMs = 0; waitedMs < readyMsMax; waitedMs += askAgainMs) {
    signal.throwIfAborted();
    const isOver = child.pid === undefined || child.exitCode !== null || child.signalCode !== null;
    if (isOver) return undefined;
    reason = await whyNotReady(node, child.pid!);
    if (reason === undefined) return undefined;
    if (reason === stillLoading) waitedMs = 0;
    await delay(askAgainMs, undefined, { signal });
  }
  return `does not answer after ${readyMsMax / 1000} s: ${reason}`;
}

/**
 * Returns why the node is not ready, or undefined if it is. It is asked only once it has written its pid file, which it does when
 * it listens: an earlier attempt to connect could take its port away from it (see `isOwnEcho` in connection.ts).
 */
async function whyNotReady(node: LocalNode, pid: number): Promise<string | undefined> {
  if (notedPid(node) !== pid) return 'it has not noted its process';
  try {
    const info = parseInfo(await withClient(node, node.access, (client) => client.text('INFO')));
    if (info.get('process_id') !== String(pid)) return 'another server answers on its port';
    return info.get('loading') === '1' ? stillLoading : undefined;
  } catch (error) {
    return reasonOf(error);
  }
}
