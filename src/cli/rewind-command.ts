/** `tessera rewind`: takes the append-only files of a stopped server back to an earlier time. */
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { FileLock } from '../base/file-lock.ts';
import { runJob } from '../persistence/file-job.ts';
import { diskFiles } from '../persistence/files.ts';
import { readLayout } from '../persistence/layout.ts';
import { PersistenceError } from '../persistence/persistence-error.ts';
import { rewindLogs } from '../persistence/rewind.ts';
import { plural } from './amounts.ts';
import { parseMoment } from './archive/parse-moment.ts';
import { inWords, localPath } from './arguments.ts';
import { runCommand } from './run-command.ts';
import { CommandError, UsageError } from './usage.ts';

const usage = `Usage: tessera rewind DIR --at TIME

Takes the append-only files of a stopped server back in time: those of all shards, or none. The server has to have run
with aof-timestamp-enabled. DIR is its dir, or the folder of its appenddirname.

  --at TIME   2026-12-27T09:14:03Z, "10 minutes ago", or seconds since 1970. The writes of that second and all later
              ones are moved to the folder dropped

Exit codes: 0 done, 1 failed or nothing to undo, 2 wrong arguments.`;

const options = { at: { type: 'string' }, help: { type: 'boolean', short: 'h' } } as const;

/** `argv` has the words after `tessera rewind`. */
export async function runRewindCommand(argv: readonly string[]): Promise<void> {
  await runCommand('rewind', argv, async ({ say }) => {
    const { values, positionals } = inWords(() => parseArgs({ args: [...argv], allowPositionals: true, options }));
    if (values.help === true) {
      say(usage);
      return true;
    }
    if (positionals.length !== 1) throw new UsageError('it takes one directory');
    const second = Math.floor(parseMoment(values.at ?? 'latest', Date.now()) / 1000);
    if (second === Infinity) throw new UsageError('to which time? Give --at TIME');
    say(
      await rewind(resolve(localPath(positionals[0]!)), second).catch((error: unknown) => {
        throw error instanceof PersistenceError ? new CommandError(error.message) : error;
      }),
    );
    return true;
  });
}

/** Resolves with the report. */
async function rewind(directory: string, second: number): Promise<string> {
  const root = [directory, join(directory, 'appendonlydir')].find((path) => readLayout(diskFiles, path) !== undefined);
  if (root === undefined) throw new CommandError(`there is no tessera.layout in ${directory} or its appendonlydir`);
  const lock = FileLock.take(join(root, 'tessera.lock'));
  if (lock === undefined) throw new CommandError(`${root} is in use: stop its server first`);
  const writeCount = await runJob(rewindLogs(diskFiles, root, second)).finally(() => lock.release());
  const time = new Date(second * 1000).toISOString();
  return `All shards are back at ${time}. Moved ${plural(writeCount, 'write')} to ${root}/dropped.`;
}
