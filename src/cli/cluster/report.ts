/** Tells what a command plans and does: as lines for people, or as one JSON document at the end, with the lines on standard error. */
import { paintParts } from '../table.ts';
import type { Terminal } from '../terminal.ts';
import type { FleetAction } from './requests.ts';

/** A step of a plan. `text` is for people; the other fields are for programs. */
export interface Step {
  readonly step: string;
  readonly text: string;
  readonly [fact: string]: unknown;
}

export interface Result {
  readonly text: string;
  readonly [fact: string]: unknown;
}

/** What a command would do. Making a plan leaves the cluster as it is. */
export interface Plan {
  readonly steps: readonly Step[];
  /** Carries out the steps and checks the outcome. Throws CommandError. */
  readonly run: () => Promise<Result>;
}

/** The least time between two lines about a step that is still under way. */
const heartbeatMs = 2000;

export class Report {
  readonly #terminal: Terminal;
  readonly #kind: string;
  readonly #asJson: boolean;
  readonly #document: { command: FleetAction; isDryRun: boolean; plan: readonly Step[]; notes: string[] };
  #lastLineMs = performance.now();

  constructor(terminal: Terminal, command: FleetAction, { asJson, isDryRun }: { readonly asJson: boolean; readonly isDryRun: boolean }, kind = 'cluster') {
    this.#kind = kind;
    this.#terminal = terminal;
    this.#asJson = asJson;
    this.#document = { command, isDryRun, plan: [], notes: [] };
  }

  plan(steps: readonly Step[]): void {
    this.#document.plan = steps;
    if (steps.length === 0) return this.progress('Nothing to do.');
    this.progress('Plan:');
    for (const [at, { text }] of steps.entries()) this.progress(`  ${at + 1}. ${text}`);
  }

  progress(line: string): void {
    this.#lastLineMs = performance.now();
    (this.#asJson ? this.#terminal.complain : this.#terminal.say)(line);
  }

  /** Shows the line if nothing was shown for a while. */
  heartbeat(line: string): void {
    if (performance.now() - this.#lastLineMs >= heartbeatMs) this.progress(line);
  }

  /** Tells, once, of something that the operator should know and that does not stop the command. */
  note(text: string): void {
    if (this.#document.notes.includes(text)) return;
    this.#document.notes.push(text);
    this.progress(`Note: ${text}`);
  }

  succeed(result: Result): void {
    if (this.#asJson) this.#print({ isOk: true, result });
    else this.#terminal.say(paintParts([['green', '✓'], ` ${result.text}`], this.#terminal.paint));
  }

  fail(error: string): void {
    if (this.#asJson) this.#print({ isOk: false, error });
    this.#terminal.complain(`tessera ${this.#kind} ${this.#document.command}: ${error}`);
  }

  #print(outcome: object): void {
    this.#terminal.say(JSON.stringify({ ...this.#document, ...outcome }));
  }
}
