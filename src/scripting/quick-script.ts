/**
 * Tells whether a script takes no longer than some few quick commands, so that a door may execute it instead of a worker. The script
 * has to be seen to end: its functions do not call themselves, its loops turn a number of times that is written out, or once for each of
 * its keys or arguments, and it calls quick commands by their names.
 *
 * Some of that depends on a call. Traits of the script tell the door what it has to look at first (`commands/call/extent.ts`): how many
 * arguments there are, or how much is in the values of the keys.
 */
import { ScriptTrait } from '../channel/script-store.ts';
import { askedElements, firstRangeOption } from '../commands/call/asked-elements.ts';
import { fewArguments } from '../commands/call/extent.ts';
import { Extent } from '../commands/call/extent-kinds.ts';
import { extentOf, lookupForClient, quickArgcOf, rows } from '../commands/table/table.ts';
import { type List, listOf, onlyRead } from '../lua/indexed-only.ts';
import type { BinaryExpression, CallExpression, Expression, FunctionBody, NumericFor, Statement, Target, Variable } from '../lua/syntax-tree.ts';
import type { Request } from '../protocol/request.ts';
import { isLocal } from './local-commands.ts';
import { MadeCommand } from './made-command.ts';
import { libraryField, meaningOf } from './syntax-parts.ts';

/** The most steps of a quick script. A step is about what an operation takes, and a command some ten of them. */
const stepsMax = 300;
const stepsOfCommand = 10;
/** The steps of a command that reads whole values, besides their elements. So there are three of them at most. */
const stepsOfReader = 90;
/** The steps that joining two texts counts as of which none is written out, since each time may double a text. */
const stepsOfConcat = 40;

const functions = new Set(['tonumber', 'tostring', 'type']);
const mathFunctions = new Set(['abs', 'ceil', 'floor', 'max', 'min']);
const redisFunctions = new Set(['error_reply', 'status_reply', 'replicate_commands']);

/** Returns the traits that a script has if it is quick; 0 if it may take its time. `usesOnlyGivenKeys`: its commands have no keys but KEYS. */
export function quickTraits({ block }: FunctionBody, usesOnlyGivenKeys: boolean): number {
  const count = new StepCount(block, usesOnlyGivenKeys, ['KEYS', 'ARGV']);
  return count.ofBlock(block) <= stepsMax ? count.traits : 0;
}

/** Returns the same for a library's functions by their names, without those that may take their time. */
export function quickTraitsOfFunctions({ block }: FunctionBody, usesOnlyGivenKeys: boolean): ReadonlyMap<string, number> {
  const traits = new Map<string, number>();
  for (const statement of block) {
    if (statement.kind !== 'callStatement' || statement.call.kind !== 'call' || libraryField(statement.call.callee) !== 'register_function') continue;
    const [name, callback] = registered(statement.call.args);
    if (name?.kind !== 'string' || callback === undefined) continue;
    const count = new StepCount(block, usesOnlyGivenKeys, parametersOf(callback, block));
    if (count.ofCall({ kind: 'call', callee: callback, args: [], line: 0 }) <= stepsMax) traits.set(name.value, count.traits);
  }
  return traits;
}

/** Returns the name and the function of a registration, as far as they are written out. */
function registered([first, second]: readonly Expression[]): readonly (Expression | undefined)[] {
  if (first?.kind !== 'table') return [first, second];
  return ['function_name', 'callback'].map((name) => first.fields.find(({ key }) => key?.kind === 'string' && key.value === name)?.value);
}

/** Returns the parameters of a function that is registered, which are its keys and arguments. */
function parametersOf(callback: Expression, block: readonly Statement[]): readonly Variable[] {
  const statement = block.find((each) => each.kind === 'localFunction' && each.variable === listOf(callback));
  const body = callback.kind === 'function' ? callback.body : statement?.kind === 'localFunction' ? statement.body : undefined;
  return body?.parameters.filter(({ isAssigned }) => !isAssigned) ?? [];
}

/** Counts how many steps parts of a script take at most; Infinity for whatever may take any time. */
class StepCount {
  /** What the steps counted so far rely on. */
  traits: number = ScriptTrait.isQuick;
  readonly #usesOnlyGivenKeys: boolean;
  /** Those of the lists of keys and arguments that stay as they are. */
  readonly #lists: ReadonlySet<List>;
  readonly #functions = new Map<Variable, FunctionBody>();
  readonly #stepsOfFunctions = new Map<FunctionBody, number>();

  /** `given`: what the keys and the arguments of a call are named. */
  constructor(block: readonly Statement[], usesOnlyGivenKeys: boolean, given: readonly List[]) {
    this.#usesOnlyGivenKeys = usesOnlyGivenKeys;
    this.#lists = new Set(onlyRead(block, given));
    for (const statement of block) this.#noteFunction(statement);
  }

  ofBlock(block: readonly Statement[]): number {
    return block.reduce((sum, statement) => sum + this.#ofStatement(statement), 0);
  }

  #ofStatement(statement: Statement): number {
    switch (statement.kind) {
      case 'callStatement': return this.#of(statement.call);
      case 'local': case 'return': return this.#ofAll(statement.values);
      case 'assign': return this.#ofAll([...statement.targets, ...statement.values] satisfies (Target | Expression)[]);
      case 'do': return this.ofBlock(statement.block);
      case 'if': return this.ofBlock(statement.otherwise) +
        statement.branches.reduce((sum, { condition, block }) => sum + this.#of(condition) + this.ofBlock(block), 0);
      case 'for': return this.#turnsOf(statement) * (1 + this.ofBlock(statement.block));
      case 'forIn': return this.#isWalk(statement.values) ? this.#turnsOverArguments() * (1 + this.ofBlock(statement.block)) : Infinity;
      case 'localFunction':
        this.#noteFunction(statement);
        return 1;
      case 'break': return 1;
      default: return Infinity;
    }
  }

  #noteFunction(statement: Statement): void {
    if (statement.kind === 'localFunction') this.#functions.set(statement.variable, statement.body);
  }

  /** Returns how often a loop turns that counts up; Infinity for any other. */
  #turnsOf({ from, to, step }: NumericFor): number {
    if (from.kind !== 'number' || !isCounted(from.value) || (step !== undefined && !(step.kind === 'number' && step.value >= 1))) return Infinity;
    if (to.kind === 'number') return isCounted(to.value) ? Math.max(1, to.value - from.value + 1) : Infinity;
    return from.value >= 1 && to.kind === 'unary' && to.operator === '#' && this.#isList(to.operand) ? this.#turnsOverArguments() : Infinity;
  }

  /** Whether a loop goes through the keys or the arguments. */
  #isWalk([iterator, ...others]: readonly Expression[]): boolean {
    return others.length === 0 && iterator?.kind === 'call' && iterator.callee.kind === 'global' && iterator.callee.name === 'ipairs' &&
      iterator.args.length === 1 && this.#isList(iterator.args[0]!);
  }

  #isList(expression: Expression): boolean {
    const list = listOf(expression);
    return list !== undefined && this.#lists.has(list);
  }

  #turnsOverArguments(): number {
    this.traits |= ScriptTrait.walksArguments;
    return fewArguments;
  }

  #ofAll(expressions: readonly Expression[]): number {
    return expressions.reduce((sum, expression) => sum + this.#of(expression), 1);
  }

  #of(expression: Expression): number {
    switch (expression.kind) {
      case 'nil': case 'true': case 'false': case 'number': case 'string': case 'local': case 'global': case 'function': return 1;
      case 'single': return this.#of(expression.inner);
      case 'index': return this.#ofAll([expression.object, expression.key]);
      case 'table': return this.#ofAll(expression.fields.flatMap(({ key, value }) => (key === undefined ? [value] : [key, value])));
      case 'unary': return this.#ofAll([expression.operand]);
      case 'binary': return this.#ofAll([expression.left, expression.right]) + (mayDouble(expression) ? stepsOfConcat : 0);
      case 'call': return this.ofCall(expression);
      default: return Infinity;
    }
  }

  ofCall({ callee, args }: CallExpression): number {
    const called = meaningOf(callee);
    const library = libraryField(called);
    if (library === 'call' || library === 'pcall') return this.#ofAll(args) + this.#ofCommand(args);
    const body = called.kind === 'function' ? called.body : this.#functionOf(called);
    if (body !== undefined) return this.#ofAll(args) + this.#ofFunction(body);
    return isQuickFunction(called, library) ? this.#ofAll(args) : Infinity;
  }

  #functionOf(called: Expression): FunctionBody | undefined {
    return called.kind === 'local' && !called.variable.isAssigned ? this.#functions.get(called.variable) : undefined;
  }

  #ofFunction(body: FunctionBody): number {
    const known = this.#stepsOfFunctions.get(body);
    if (known !== undefined) return known;
    // This is what the function finds that calls itself.
    this.#stepsOfFunctions.set(body, Infinity);
    const steps = this.ofBlock(body.block);
    this.#stepsOfFunctions.set(body, steps);
    return steps;
  }

  /** Returns the steps of a command, besides those of its arguments. */
  #ofCommand(args: readonly Expression[]): number {
    if (args[0]?.kind !== 'string') return Infinity;
    const request = requestOf(args);
    const id = lookupForClient(request.bytes, request.offset(0), request.length(0));
    if (id < 0) return Infinity;
    if ('weigh' in rows[id]!) return Infinity;
    if (isLocal(id) || args.length <= quickArgcOf[id]!) return stepsOfCommand;
    const extent = extentOf[id]!;
    if (extent !== Extent.value && extent !== Extent.range) return Infinity;
    const hasKnownOptions = args.slice(firstRangeOption).every((arg) => 'value' in arg);
    const elements = hasKnownOptions ? askedElements(request, extent === Extent.range, Infinity) : Infinity;
    if (elements <= stepsMax) return stepsOfCommand + elements;
    if (!this.#usesOnlyGivenKeys) return Infinity;
    this.traits |= ScriptTrait.readsValues;
    return stepsOfReader;
  }
}

/** Whether one more is another number, so that a loop gets on. */
function isCounted(value: number): boolean {
  return Math.abs(value) <= Number.MAX_SAFE_INTEGER;
}

function isQuickFunction(called: Expression, fieldOfRedis: string | undefined): boolean {
  if (called.kind === 'global') return functions.has(called.name);
  if (fieldOfRedis !== undefined) return redisFunctions.has(fieldOfRedis);
  return called.kind === 'index' && called.object.kind === 'global' && called.object.name === 'math' &&
    called.key.kind === 'string' && mathFunctions.has(called.key.value);
}

function mayDouble({ operator, left, right }: BinaryExpression): boolean {
  return operator === '..' && left.kind !== 'string' && right.kind !== 'string';
}

/** Makes a command of the arguments that are written out; the others are empty. */
function requestOf(args: readonly Expression[]): Request {
  const made = new MadeCommand();
  made.begin(args.length);
  for (const arg of args) made.add('value' in arg ? arg.value : '');
  made.end();
  return made.request;
}
