/** Runs the thread of a shard in the server of a test, whose program is one file (workers/shard.ts). */
import { keepProgram, runKeptProgram } from './kept-program.ts';

/** The name of the program's file, which build.ts fills in. */
declare const programName: string;

const program = runKeptProgram(`${import.meta.dirname}/shared`, programName) as typeof import('../../workers/shard.ts');

export const { prepare } = program;

export default function run(task: Parameters<typeof program.default>[0]): Promise<void> {
  return program.default(task).finally(keepProgram);
}
