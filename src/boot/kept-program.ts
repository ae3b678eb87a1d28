/**
 * Runs a program of one file for the server of a test, and keeps beside it what V8 has compiled. Node's own cache has only what is
 * compiled before a module runs, so each start would compile all functions that it calls once more. This one is made when a start is
 * over and again when that server ends, and has them.
 */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { constants, Script } from 'node:vm';
import { threadId } from 'node:worker_threads';

type Program = (directory: string, url: string) => unknown;

/** The time after which a server has answered its first commands, whose functions are kept too. */
const firstCommandsMs = 500;

/**
 * Where V8 notes with which of its options it has compiled. It takes nothing that was compiled with others, and the program changes one when it
 * begins (memory/wasm-memory.ts), which only concerns WebAssembly. So the options from before are noted.
 */
const optionsAt = 12;

let keepOwn: (() => void) | undefined;

/** Keeps what this thread has compiled, if that is due. A worker gets no event `exit` when its pool ends it. */
export function keepProgram(): void {
  keepOwn?.();
}

/** Returns what the program `name` exports, which build.ts has put into `directory`. */
export function runKeptProgram(directory: string, name: string): unknown {
  const program = `${directory}/${name}`;
  const options = new Script('').createCachedData().readUInt32LE(optionsAt);
  const compiled = `${program}.${process.version}-${process.arch}-${options.toString(16)}`;
  const script = new Script(readFileSync(program, 'latin1'), {
    filename: program, cachedData: readIfThere(compiled), importModuleDynamically: constants.USE_MAIN_CONTEXT_DEFAULT_LOADER,
  });
  const exported = (script.runInThisContext() as Program)(directory, pathToFileURL(program).href);
  if (script.cachedDataRejected !== false) keepSoon(script, options, compiled);
  return exported;
}

function readIfThere(path: string): Buffer | undefined {
  try {
    return readFileSync(path);
  } catch {
    return undefined;
  }
}

function keepSoon(script: Script, options: number, compiled: string): void {
  setTimeout(keep, firstCommandsMs).unref();
  // On a busy machine the start is not over by then.
  process.once('exit', keep);
  keepOwn = keep;

  function keep(): void {
    // Several threads of several servers may do this at the same time.
    const own = `${compiled}.${process.pid}-${threadId}`;
    try {
      const code = script.createCachedData();
      code.writeUInt32LE(options, optionsAt);
      writeFileSync(own, code);
      renameSync(own, compiled);
    } catch {
      // Whoever may not write here goes without, and a full disk keeps no half of it.
      rmSync(own, { force: true });
    }
  }
}
