/** Parses and runs command lines of `tessera` in this process. */
import assert from 'node:assert';
import { commands } from '../../src/cli/commands.ts';
import type { Environment } from '../../src/cli/line/command.ts';
import { findCommand, parseRequest } from '../../src/cli/line/parse.ts';
import { runCommand } from '../../src/cli/run-command.ts';

/** `argv` has the words after `tessera`. Throws UsageError. */
export function requestOf<Request = Record<string, object>>(
  argv: readonly string[],
  environment: Environment = {},
): Request {
  const invocation = findCommand(commands, argv);
  assert(invocation !== undefined, `no command in: ${argv.join(' ')}`);
  return parseRequest(invocation, environment) as Request;
}

export async function runLine(line: string): Promise<{ code: number | undefined; output: string; errors: string }> {
  let [output, errors] = ['', ''];
  const code = await runCommand(line.split(' '), {
    width: 100,
    paint: (_, text) => text,
    say: (text) => void (output += `${text}\n`),
    // Whether a line of progress comes depends on the host's speed.
    complain: (text) => void (errors += text.endsWith('% scanned') ? '' : `${text}\n`),
  });
  return { code, output, errors };
}
