/**
 * The program of a test's server: main.ts without what is for people at a terminal. build.ts makes one file of it and of all that
 * it needs, which quick-start.ts runs.
 */
import { parseCommandLine } from '../config/command-line.ts';
import { serve } from '../server/serve.ts';

/** Resolves when clients are served. */
export async function start(): Promise<void> {
  const commandLine = parseCommandLine(process.argv.slice(2));
  if (commandLine.action === 'run') await serve(commandLine);
}
