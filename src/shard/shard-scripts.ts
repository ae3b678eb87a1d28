/**
 * The scripts of a thread. What runs them is loaded and made when the first one is called: a compiler and its libraries would
 * take their part of every thread's start. The bundle keeps it apart, and this file as far from it as it is here.
 */
import { createRequire } from 'node:module';
import type { Clock } from '../base/clock.ts';
import type { LogLevel } from '../base/logger.ts';
import type { Control } from '../channel/control.ts';
import type { Question } from '../channel/question.ts';
import type { Call } from '../commands/call/call.ts';
import type { ScriptRunner } from '../commands/call/command-host.ts';
import type * as Scripting from '../scripting/scripts.ts';

/** What a script says to the server's log. */
export interface ScriptLine {
  readonly kind: 'script-line';
  readonly level: LogLevel;
  readonly text: string;
}

/** What only a worker's scripts can do. */
export interface WorkerScripts {
  readonly askDoor: (question: Question) => void;
  /** Called for a function whose library keeps state. Returns false if that is another thread's to keep. */
  readonly takesState: () => boolean;
}

interface Parts extends Partial<WorkerScripts> {
  readonly clock: Clock;
  readonly control: Control;
  readonly onLog?: (line: ScriptLine) => void;
}
/** Returns the thread's scripts to the call that needs them. */
export type ThreadScripts = (call: Call) => ScriptRunner;

export function scriptsOf({ clock, control, askDoor, onLog, takesState }: Parts): ThreadScripts {
  let scripts: ScriptRunner | undefined;
  const log = (level: LogLevel, text: string): void => onLog?.({ kind: 'script-line', level, text });
  const parts = { clock, store: control.scripts, askDoor, log, leavesStateToOther: () => takesState?.() === false };
  return (call) => (scripts ??= new (load().Scripts)(parts, call));
}

/** Does ahead of the first script, and without locks, what takes most of its time. */
export function prepareScripts(): void {
  load().Scripts.prepare();
}

function load(): typeof Scripting {
  return createRequire(import.meta.url)(`../scripting/scripts.${import.meta.url.endsWith('.ts') ? 'ts' : 'js'}`) as typeof Scripting;
}
