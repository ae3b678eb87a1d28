/** Makes the error for a node on this machine that does not do what it should. It shows the end of the node's log. */
import { addressText } from '../cluster/cluster-view.ts';
import type { LocalNode } from './local-nodes.ts';
import { lastLines } from './log-tail.ts';
import { CommandError } from '../usage.ts';

/** Returns the error. `what` is the rest of a sentence that begins with the node's name. */
export function nodeFailure(node: LocalNode, what: string): CommandError {
  const lines = lastLines(node.logPath);
  const log = lines.length === 0 ? 'Its log is empty.' : `The end of its log:\n\n${lines.map((line) => `    ${line}`).join('\n')}`;
  return new CommandError(`node ${addressText(node.host, node.port)} ${what}. ${log}`);
}
