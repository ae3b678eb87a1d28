/**
 * Makes the n-th call within a command of the door throw, in a server that is started with this module (`--import`). Every function of ours
 * that calls others counts, whether the command calls it at once or later. Those that only assign cannot fail, and asynchronous ones fail
 * through what they call. A client named `throws:n` has it happen to its commands; the log tells how many calls there were. After those of
 * one named `throws-later:n` it happens in what they have begun, once they are answered, and in what other nodes then ask for.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { accessSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { isMainThread } from 'node:worker_threads';
import { functionBodies, withTexts } from './function-bodies.ts';

interface Attempt {
  readonly throwsAt: number;
  readonly breaksSaves: boolean;
  calls: number;
}

/** Where commands of the door do their work. What the door does for clients besides is broken by throwing-door.ts. */
const broken = /\/src\/(commands|acl|config|cluster|replication|server|persistence)\/[^]*\.ts$/;
/** What runs in every turn, also if a command has planned the turn, and what catches defects. */
const unbroken = [
  'doors/services', 'doors/door-duties', 'observe/command-records', 'cluster/slot-migration/task-steps',
].map((name) => new URL(`../../src/server/${name}.ts`, import.meta.url).href);
/** Where the door calls a command, and what it does in each turn. */
const caller = /\/src\/door\/local-commands\.ts$/;
const turn = /\/src\/door\/turn\.ts$/;
/** These serve all clients, partly under shards' locks, so a defect in them has to end the process. */
const turnDuties = [
  'services.beforeTurn()', 'services.afterReplies()', 'this.#links.publish()', 'this.#links.keepUp()',
];
/** A defect in a save of nodes.conf has to end the process. Only a client named `throws-in-save:n` causes one. */
const stateKeeper = /\/src\/cluster\/state-keeper\.ts$/;

const attempts = new AsyncLocalStorage<Attempt>();
/** What happens later in what the last command has begun. */
let begun: Attempt | undefined;

const globals = globalThis as unknown as {
  noteCall: () => void;
  attempt: (name: string, isOfNodes: boolean, execute: () => unknown) => unknown;
  apart: (action: () => void) => void;
  inSave: (action: () => void) => void;
};

globals.noteCall = () => {
  const attempt = attempts.getStore();
  if (attempt === undefined || ++attempt.calls !== attempt.throwsAt) return;
  const error = new TypeError(`call ${attempt.calls} is broken by the test`);
  console.log(`{broken: ${error.stack!.match(/(?<=\/src\/)\S+?:\d+/g)?.join(' < ')}}`);
  throw error;
};

/** Does something that belongs to no command, even if one has planned the turn. */
globals.apart = (action) => attempts.exit(action);

globals.inSave = (action) => {
  const attempt = attempts.getStore();
  return attempt?.breaksSaves === true ? attempts.run({ ...attempt, calls: 0 }, action) : attempts.exit(action);
};

globals.attempt = (name, isOfNodes, execute) => {
  const [, later, inSave, at] = /^throws(-later)?(-in-save)?:(\d+)$/.exec(name) ?? [];
  if (at === undefined) return isOfNodes && begun !== undefined ? attempts.run(begun, execute) : execute();
  const attempt = { throwsAt: Number(at), breaksSaves: inSave !== undefined, calls: later || inSave ? -Infinity : 0 };
  begun = later === undefined ? undefined : attempt;
  const end = (): void => {
    const { calls } = attempt;
    attempt.calls = later === undefined ? Infinity : 0;
    console.log(`{calls: ${calls}}`);
  };
  const outcome = attempts.run(attempt, execute);
  if (outcome instanceof Promise) return outcome.finally(end);
  end();
  return outcome;
};

if (isMainThread) {
  // A file that has moved would otherwise be broken, and fail a test only now and then.
  for (const url of unbroken) accessSync(new URL(url));
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      if (caller.test(url)) return { ...loaded, source: replace(String(loaded.source), 'this.#executeRow(call)', (call) => `attempt(call.session.who.name, rows[call.id].isInternal === true, () => ${call})`) };
      if (stateKeeper.test(url)) {
        const code = withCalls(String(loaded.source));
        return { ...loaded, source: replace(code, 'this.#saveNext()', (call) => `inSave(() => ${call})`) };
      }
      if (turn.test(url)) {
        const source = turnDuties
          .reduce((text, duty) => replace(text, duty, (call) => `apart(() => ${call})`), String(loaded.source));
        return { ...loaded, source };
      }
      return broken.test(url) && !unbroken.includes(url) ? { ...loaded, source: withCalls(String(loaded.source)) } : loaded;
    },
  });
}

function replace(source: string, call: string, by: (call: string) => string): string {
  if (!source.includes(call)) throw new Error(`the door does not call ${call} any more`);
  return source.replaceAll(call, by);
}

/** Has every function that calls others begin with `noteCall()`. */
function withCalls(source: string): string {
  const places = functionBodies(source).filter(({ callsOthers, isAsync }) => callsOthers && !isAsync);
  return withTexts(source, places.map(({ start }) => [start, 'noteCall();']));
}
