/**
 * Makes the n-th call throw of those with which the door serves one client, in a server that is started with this module (`--import`). The
 * client that it happens to is named `breaks:n`. With `breaks:n+m` the m-th call after that throws too, while the door handles the first
 * defect or ends the client. The log tells how many calls there were.
 */
import { registerHooks } from 'node:module';
import { isMainThread } from 'node:worker_threads';
import { functionBodies, withTexts } from './function-bodies.ts';

interface Breaking {
  readonly throwsAt: ReadonlySet<number>;
  calls: number;
  readonly report: NodeJS.Timeout;
}

interface BrokenSession {
  readonly who?: { readonly name: string };
}

/** Where the door and its connections do their work for a client. */
const broken = /\/src\/(door|protocol|socket)\/[^]*\.ts$|\/src\/(channel\/ring|shard\/direct-(execution|run))\.ts$/;
/** What handles defects. The steps that it takes are broken. */
const unbroken = /\/src\/door\/client-defects\.ts$/;
/** What these functions do concerns all clients. */
const shared = new Set([
  'enqueue', 'publish', 'publishSoon', 'tryExecute', 'deliverAll', 'takeAll', 'work', 'plan', 'planTurn', 'soon',
  'beginRead', 'endRead', 'needsTurn', 'planSave',
]);
/** These change numbers alone, and call nothing else before that is done. */
const sure = new Set(['complete', 'completeOne', 'dropRun']);
/** The number of calls is told when none has come for this time. */
const restMs = 100;

const breakings = new WeakMap<BrokenSession, Breaking>();
let inHand: Breaking | undefined;

const globals = globalThis as unknown as {
  takeInHand: (session: BrokenSession | undefined) => Breaking | undefined;
  putDown: (before: Breaking | undefined) => void;
  noteDoorCall: () => void;
};

/** Begins what is done for a client. Returns whom something was done for until now. */
globals.takeInHand = (session) => {
  const before = inHand;
  inHand = session === undefined ? undefined : breakingOf(session);
  return before;
};

globals.putDown = (before) => { inHand = before; };

globals.noteDoorCall = () => {
  if (inHand === undefined) return;
  inHand.report.refresh();
  if (inHand.throwsAt.has(++inHand.calls)) throw new TypeError(`call ${inHand.calls} is broken by the test`);
};

function breakingOf(session: BrokenSession): Breaking | undefined {
  const known = breakings.get(session);
  const [, first, second] = /^breaks:(\d+)(?:\+(\d+))?$/.exec(session.who?.name ?? '') ?? [];
  if (known !== undefined || first === undefined) return known;
  const breaking = {
    throwsAt: new Set([Number(first), Number(first) + Number(second ?? 0)]), calls: 0,
    report: setTimeout(() => { console.log(`{door calls: ${breaking.calls}}`); }, restMs),
  };
  breakings.set(session, breaking);
  return breaking;
}

if (isMainThread) {
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      return broken.test(url) && !unbroken.test(url) ? { ...loaded, source: withDoorCalls(String(loaded.source)) } : loaded;
    },
  });
}

/**
 * Has every function count that calls others. One that is given a session works for that client until it ends. Whoever calls first for a
 * client, or catches errors, cannot fail itself.
 */
function withDoorCalls(source: string): string {
  return withTexts(source, functionBodies(source).flatMap(({ start, end, name, firstParameter, isAsync, callsOthers, catches }) => {
    const isShared = shared.has(name);
    const count = catches || sure.has(name) ? '' : 'noteDoorCall();';
    if (isAsync || !callsOthers) return [];
    if (!isShared && firstParameter !== 'session') return [[start, count]] as const;
    const begin = isShared ? 'const before$ = takeInHand(undefined); try {' : `const before$ = takeInHand(session); try { if (before$ !== undefined) { ${count} }`;
    return [[start, begin], [end, '} finally { putDown(before$); }']] as const;
  }));
}
