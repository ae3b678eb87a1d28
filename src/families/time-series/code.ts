/** The code of time series. */
import type { Call } from '../../commands/call/call.ts';
import type { FamilyCode, Handler } from '../family-code.ts';
import { alter, create } from './create.ts';
import { Rejection } from './errors.ts';
import { joinedRanges } from './joined-ranges.ts';
import { prepareRename } from './links.ts';
import { mget, mrange, queryIndex, queryLabels } from './queries.ts';
import { readOn } from './read-on.ts';
import { get, info, range } from './read.ts';
import { createRule, deleteRule } from './rule-commands.ts';
import { SeriesStore } from './store.ts';
import { endEffects } from './transaction.ts';
import { weights } from './weights.ts';
import { add, decrby, del, incrby, madd } from './write.ts';

const handlers: Record<string, Handler> = {
  'ts.add': add, 'ts.alter': alter, 'ts.create': create, 'ts.createrule': createRule, 'ts.decrby': decrby, 'ts.del': del, 'ts.deleterule': deleteRule,
  'ts.get': get, 'ts.incrby': incrby, 'ts.info': info, 'ts.madd': madd, 'ts.mget': mget, 'ts.queryindex': queryIndex,
  'ts.mrange': (call) => mrange(call, false), 'ts.mrevrange': (call) => mrange(call, true),
  'ts.nrange': (call) => joinedRanges(call, false), 'ts.nrevrange': (call) => joinedRanges(call, true), 'ts.querylabels': queryLabels, 'ts.read': readOn,
  'ts.range': (call) => range(call, false), 'ts.revrange': (call) => range(call, true),
};

export const code: FamilyCode = {
  handlers: Object.fromEntries(Object.entries(handlers).map(([name, handler]) => [name, (call: Call) => execute(call, handler)])),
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
