/** Starts the server of a test, whose program is one file (quick-main.ts). */
import { runKeptProgram } from './kept-program.ts';

/** The name of the program's file, which build.ts fills in. */
declare const programName: string;

const { start } = runKeptProgram(`${import.meta.dirname}/shared`, programName) as typeof import('./quick-main.ts');
await start();
