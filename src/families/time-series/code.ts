/** The code of time series. */
import type { Call } from '../../commands/call/call.ts';
import type { DoorCall } from '../../commands/call/door-call.ts';
import type { FamilyCode, Handler } from '../family-code.ts';
import { answerPeer, queryAll, queryHere, replyPart } from './cluster.ts';
import { alter, create } from './create.ts';
import { Rejection } from './errors.ts';
import { joinedRanges } from './joined-ranges.ts';
import { prepareRename } from './links.ts';
import { finders } from './queries.ts';
import { readOn } from './read-on.ts';
import { get, info, range } from './read.ts';
import { createRule, deleteRule } from './rule-commands.ts';
import { SeriesStore } from './store.ts';
import { endEffects } from './transaction.ts';
import { weights } from './weights.ts';
import { add, decrby, del, incrby, madd } from './write.ts';

const queryNames = Object.keys(finders);
const handlers: Record<string, Handler> = {
  'ts.add': add, 'ts.alter': alter, 'ts.create': create, 'ts.createrule': createRule, 'ts.decrby': decrby, 'ts.del': del, 'ts.deleterule': deleteRule,
  'ts.get': get, 'ts.incrby': incrby, 'ts.info': info, 'ts.madd': madd, '_ts.peer': replyPart,
  ...Object.fromEntries(queryNames.map((name) => [name, (call: Call) => queryHere(call, name)])),
  'ts.nrange': (call) => joinedRanges(call, false), 'ts.nrevrange': (call) => joinedRanges(call, true),
  'ts.read': readOn,
  'ts.range': (call) => range(call, false), 'ts.revrange': (call) => range(call, true),
};

export const code: FamilyCode = {
  handlers: Object.fromEntries(Object.entries(handlers).map(([name, handler]) => [name, (call: Call) => execute(call, handler)])),
  doorHandlers: {
    '_ts.peer': answerPeer,
    ...Object.fromEntries(queryNames.map((name) => [name, (call: DoorCall) => queryAll(call, name)])),
  },
  weights,
  kinds: { 'TSDB-TYPE': (keyspace) => new SeriesStore(keyspace) },
  prepareRename: (call, entry) => execute(call, () => prepareRename(call, entry)),
};

/** Answers a Rejection with its error, and ends the transaction of the effects. */
function execute<Result>(call: Call, handler: (call: Call) => Result): Result | undefined {
  try {
    return handler(call);
  } catch (error) {
    if (!(error instanceof Rejection)) throw error;
    call.fail(error.text);
    return undefined;
  } finally {
    endEffects(call);
  }
}
