/** ZUNION, ZINTER, ZDIFF, their STOREs, and ZINTERCARD. */
import { parseDouble } from '../../base/parse-double.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import type { SortedSets } from '../../keyspace/sorted-sets/sorted-sets.ts';
import * as errors from '../../protocol/errors.ts';
import { bytesOfLargestKey } from '../call/added-bytes.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import { WordChoice } from '../call/word-choice.ts';
import type { ShardCommand } from '../table/command.ts';
import { countedKeys, oneKey } from '../table/key-specs.ts';
import { Extent } from '../call/extent-kinds.ts';
import { type Aggregate, countCommon, intersect, subtract, unite } from './combination.ts';
import { MadeMembers } from './made-members.ts';
import { findOperands, type Operand } from './operand.ts';
import { beginMembers, replyMember } from './reply-members.ts';
import { fillDraft, makeDraft, storeDraft } from './store.ts';
import { shardRow } from './family.ts';

const aggregates = new WordChoice('sum', 'min', 'max', 'count');
const made = new MadeMembers();

type Operation = 'union' | 'inter' | 'diff';

/** What is done, and by which form of the command. */
interface Combining {
  readonly operation: Operation;
  readonly form: 'reply' | 'store' | 'count';
  readonly options: CommandOptions<Request>;
}

/** What a request asks for. */
interface Request {
  operands: Operand[];
  aggregate: Aggregate;
  hasScores: boolean;
  /** The number at which counting ends; 0 for no limit. */
  limit: number;
}

const noOperands: Operand[] = [];
const inHand: Request = { operands: noOperands, aggregate: 'sum', hasScores: false, limit: 0 };
const countOptions = new CommandOptions<Request>().on('limit', 1, (request, call, i) => {
  request.limit = call.int(i);
  if (!(request.limit >= 0)) call.fail(errors.limitNegative);
});

/** The events of the STOREs, which happen to their destination. */
const events = { union: KeyEvent.zunionstore, inter: KeyEvent.zinterstore, diff: KeyEvent.zdiffstore };
const syntaxOfScores = '[WEIGHTS weight [weight ...]] [AGGREGATE SUM | MIN | MAX | COUNT]';
const complexities = {
  union: 'O(N)+O(M*log(M)) with N members of all inputs together, M of the result',
  inter: 'O(N*K)+O(M*log(M)) with N members of the smallest of K inputs, M of the result',
  diff: 'O(N*K)+O(M*log(M)) with N members of the first of K inputs, M of the result',
};

export const zunion = readRow('zunion', 'Returns the union of sorted sets.', 'union', ` ${syntaxOfScores}`);
export const zinter = readRow('zinter', 'Returns the intersection of sorted sets.', 'inter', ` ${syntaxOfScores}`);
export const zdiff = readRow('zdiff', 'Returns the members of the first sorted set that the others do not have.', 'diff', '');
export const zunionstore = storeRow('zunionstore', '2.0.0', 'Stores the union of sorted sets.', 'union', ` ${syntaxOfScores}`);
export const zinterstore = storeRow('zinterstore', '2.0.0', 'Stores the intersection of sorted sets.', 'inter', ` ${syntaxOfScores}`);
export const zdiffstore = storeRow('zdiffstore', '6.2.0', 'Stores the members of the first sorted set that the others do not have.', 'diff', '');

export const zintercard = shardRow('zintercard', {
  arity: -3, flags: ['readonly', 'movablekeys'], keys: countedKeys('RO access'), extent: Extent.all,
  since: '7.0.0', summary: 'Counts the members that all of the sorted sets have.', syntax: 'ZINTERCARD numkeys key [key ...] [LIMIT limit]',
  complexity: 'O(N*K) with N members of the smallest of K inputs',
  execute: handlerOf(1, 'zintercard', { operation: 'inter', form: 'count', options: countOptions }),
});

function readRow(name: string, summary: string, operation: Operation, optionSyntax: string): ShardCommand {
  const options = scoringOptions(operation).on('withscores', 0, (request) => { request.hasScores = true; });
  return shardRow(name, {
    arity: -3, flags: ['readonly', 'movablekeys'], keys: countedKeys('RO access'), extent: Extent.all,
    since: '6.2.0', summary, syntax: `${name.toUpperCase()} numkeys key [key ...]${optionSyntax} [WITHSCORES]`,
    complexity: complexities[operation],
    execute: handlerOf(1, name, { operation, form: 'reply', options }),
  });
}

function storeRow(name: string, since: string, summary: string, operation: Operation, optionSyntax: string): ShardCommand {
  const options = scoringOptions(operation);
  return shardRow(name, {
    arity: -4, flags: ['write', 'denyoom', 'movablekeys'], keys: [...oneKey('OW update'), ...countedKeys('RO access', 2)],
    extent: Extent.all,
    since, summary, syntax: `${name.toUpperCase()} destination numkeys key [key ...]${optionSyntax}`, complexity: complexities[operation],
    ...(operation === 'union' && { addedBytes: (call: Call) => bytesOfLargestKey(call, 3, call.int(2)) }),
    execute: handlerOf(2, name, { operation, form: 'store', options }),
  });
}

/** Returns the options about scores, which a difference does not have. */
function scoringOptions(operation: Operation): CommandOptions<Request> {
  const options = new CommandOptions<Request>();
  return operation === 'diff' ? options : options.on('weights', 0, takeWeights).on('aggregate', 1, takeAggregate);
}

function handlerOf(countAt: number, name: string, combining: Combining): (call: Call) => void {
  return (call) => combine(call, countAt, name, combining);
}

/** Executes any of the commands. Argument `countAt` is the number of keys. */
function combine(call: Call, countAt: number, name: string, combining: Combining): void {
  const operands = readRequest(call, countAt, name, combining);
  if (operands === undefined) return;
  const { operation, form } = combining;
  const { aggregate, hasScores, limit } = inHand;
  if (form === 'count') return call.reply.integer(countCommon(operands, limit));
  try {
    if (operation === 'union') unite(operands, aggregate, call.keyspaceOf(countAt + 1), made);
    else if (operation === 'inter') intersect(operands, aggregate, made);
    else subtract(operands, call.keyspaceOf(countAt + 1), made);
    made.sort();
    if (form === 'store') return storeDraft(call, events[operation], makeDraft(call, 1, fill));
    beginMembers(call, made.count, hasScores);
    for (let rank = 0; rank < made.count; rank++) replyMember(call, made.at(rank), hasScores);
  } finally {
    made.clear();
  }
}

function fill(_call: Call, sortedSets: SortedSets, draft: number): void {
  fillDraft(sortedSets, draft, made);
}

/** Reads the arguments into `inHand`. Returns the operands, or undefined after an error reply. */
function readRequest(call: Call, countAt: number, name: string, combining: Combining): Operand[] | undefined {
  const count = call.int(countAt);
  if (Number.isNaN(count)) return refuse(call, errors.notInteger);
  if (count < 1) return refuse(call, errors.inputKeyNeeded(name));
  if (count > call.argc - countAt - 1) return refuse(call, errors.syntax);
  const operands = findOperands(call, countAt + 1, count);
  if (operands === undefined) return undefined;
  inHand.operands = operands;
  inHand.aggregate = 'sum';
  inHand.hasScores = false;
  inHand.limit = 0;
  const isValid = combining.options.read(call, countAt + 1 + count, inHand);
  // There may be very many.
  inHand.operands = noOperands;
  return isValid ? operands : undefined;
}

/** Takes the weights behind argument `i`, one for each input. Returns the index of the last. */
function takeWeights({ operands }: Request, call: Call, i: number): number | void {
  if (i + operands.length >= call.argc) return call.fail(errors.syntax);
  for (let at = 0; at < operands.length; at++) {
    const operand = operands[at]!;
    operand.weight = parseDouble(call.bytes, call.offset(i + 1 + at), call.length(i + 1 + at));
    if (Number.isNaN(operand.weight)) return call.fail(errors.weightNotFloat);
  }
  return i + operands.length;
}

function takeAggregate(request: Request, call: Call, i: number): void {
  const aggregate = aggregates.at(call, i);
  if (aggregate === undefined) call.fail(errors.syntax);
  else request.aggregate = aggregate;
}

function refuse(call: Call, error: string): undefined {
  call.fail(error);
  return undefined;
}
