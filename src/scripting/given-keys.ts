/**
 * Tells whether a script, or a library's functions, use no keys but those that they are called with. They do if every command is
 * written out and has KEYS[…] where its keys are, or the variable of a loop over KEYS; in a function that clients call its first
 * parameter is KEYS. Any doubt is a no: then the script gets all shards.
 *
 * The same search tells whether all keys of a script begin with one of KEYS, as `KEYS[1] .. ':count'` does. A key has the slot of its
 * beginning if a hash tag is in that.
 */
import type { KeySpec } from '../commands/table/command.ts';
import { lookupForClient, Place, placeOf, rows } from '../commands/table/table.ts';
import type { CallExpression, Expression, FunctionBody, IndexExpression, Statement, Variable } from '../lua/syntax-tree.ts';
import { partsOf } from '../lua/syntax-parts.ts';
import { libraryField, meaningOf } from './syntax-parts.ts';

/** Globals through which a script can reach everything. */
const openGlobals = new Set(['_G', 'load', 'loadstring']);
const libraries = new Set(['redis', 'server']);
const calls = new Set(['call', 'pcall']);
/** The most variables that are followed, so that a chain of them does not fill the stack. */
const variablesMax = 500;

export function usesOnlyGivenKeys(body: FunctionBody): boolean {
  return new KeySearch(new Set(), false).isHarmless(body);
}

/** Whether each key that a script uses is one of its KEYS, or one of them with more behind it. */
export function keysBeginWithGiven(body: FunctionBody): boolean {
  return new KeySearch(new Set(), true).isHarmless(body);
}

export function libraryUsesOnlyGivenKeys(body: FunctionBody): boolean {
  return new KeySearch(new Callbacks(body).keys, false).isHarmless(body);
}

type Local = Extract<Statement, { readonly kind: 'local' }>;
type ForIn = Extract<Statement, { readonly kind: 'forIn' }>;

class KeySearch {
  /** The variables that are what KEYS is to a script. */
  readonly #keys: ReadonlySet<Variable>;
  /** The variables that were found to be keys. A search ends with the first that is none, so one counts as such while it is looked at. */
  readonly #keyVariables = new Set<Variable>();
  /** Whether a given key may have more joined to it. */
  readonly #takesEndings: boolean;

  constructor(keys: ReadonlySet<Variable>, takesEndings: boolean) {
    this.#keys = keys;
    this.#takesEndings = takesEndings;
  }

  isHarmless(node: unknown): boolean {
    if (Array.isArray(node)) return node.every((each) => this.isHarmless(each));
    if (typeof node !== 'object' || node === null) return true;
    const { kind } = node as { kind?: string };
    // KEYS must not get another name, under which it could be changed.
    if (this.#isKeys(node as Expression)) return false;
    if (kind === 'global') return this.#isHarmlessGlobal((node as { name: string }).name);
    if (kind === 'assign' && (node as { targets: readonly Expression[] }).targets.some((target) => this.#isKeyIndex(target))) return false;
    if (kind === 'forIn' && this.#isWalk(node as ForIn)) return this.isHarmless((node as ForIn).block);
    if (kind === 'local') return 'values' in node ? this.#areHarmlessNames(node as Local) : !isCall(meaningOf(node as Expression));
    if (kind === 'call') {
      const call = node as CallExpression;
      const name = libraryField(meaningOf(call.callee));
      if (name !== undefined) return (!calls.has(name) || this.#hasGivenKeys(call.args)) && this.isHarmless(call.args);
    }
    if (kind === 'index') {
      const index = node as IndexExpression;
      const name = libraryField(index);
      if (name !== undefined) return !calls.has(name);
      if (this.#isKeyIndex(index)) return this.isHarmless(index.key);
    }
    if (kind === 'unary' && this.#isKeys((node as { operand: Expression }).operand)) return true;
    return partsOf(node).every((part) => this.isHarmless(part));
  }

  /** Whether a global may be named. With a metatable, to join a text and a table may give any text. */
  #isHarmlessGlobal(name: string): boolean {
    return !libraries.has(name) && !openGlobals.has(name) && !(this.#takesEndings && name === 'setmetatable');
  }

  /** Whether what variables begin with is harmless. One that is nothing but redis.call is watched where it is used. */
  #areHarmlessNames({ variables, values }: Local): boolean {
    return values.every((value, i) => {
      const variable = variables[i];
      const isName = variable !== undefined && isCall(value) && meaningOf({ kind: 'local', variable, isUpvalue: false }) === value;
      return isName || this.isHarmless(value);
    });
  }

  /** Whether a loop goes through KEYS. If so, its second variable is a key. */
  #isWalk({ values: [iterator, ...others], variables: [, key] }: ForIn): boolean {
    if (others.length > 0 || iterator?.kind !== 'call' || iterator.callee.kind !== 'global' || iterator.callee.name !== 'ipairs') return false;
    if (iterator.args.length !== 1 || !this.#isKeys(iterator.args[0]!)) return false;
    if (key?.isAssigned === false) this.#keyVariables.add(key);
    return true;
  }

  #hasGivenKeys(args: readonly Expression[]): boolean {
    const [name] = args;
    if (name?.kind !== 'string') return false;
    const id = lookupForClient(Buffer.from(name.value, 'latin1'), 0, name.value.length);
    if (id < 0 || placeOf[id] === Place.door) return true;
    const row = rows[id]!;
    if (placeOf[id] !== Place.shard || 'readsOtherKeys' in row || 'locateKeys' in row) return false;
    // Few scripts that rename keys rename a time series, so they keep to their shards.
    if (row.linkedKeys !== undefined && row.linkedKeys !== 'renames') return false;
    return row.keys.every((spec) => this.#areGiven(spec, args));
  }

  #areGiven({ begin, find }: KeySpec, args: readonly Expression[]): boolean {
    if (!('index' in begin) || !('lastKey' in find)) return false;
    const last = find.lastKey >= 0 ? begin.index + find.lastKey : args.length + find.lastKey;
    // A call or '...' at the end may be any number of keys.
    const end = args.at(-1)!.kind;
    if (find.lastKey < 0 && (end === 'call' || end === 'method' || end === 'vararg')) return false;
    for (let i = begin.index; i <= last; i += find.step) if (args[i] === undefined || !this.#isGivenKey(args[i]!)) return false;
    return true;
  }

  /** Whether an expression is KEYS[…], perhaps with an ending, or a variable that is never anything else. */
  #isGivenKey(expression: Expression): boolean {
    if (expression.kind === 'single') return this.#isGivenKey(expression.inner);
    if (expression.kind === 'binary') return this.#takesEndings && expression.operator === '..' && this.#isGivenKey(expression.left);
    if (expression.kind !== 'local') return this.#isKeyIndex(expression);
    const { variable } = expression;
    if (this.#keyVariables.has(variable)) return true;
    if (this.#keyVariables.add(variable).size > variablesMax) return false;
    return variable.definitions !== undefined && variable.definitions.length > 0 && variable.definitions.every((each) => this.#isGivenKey(each));
  }

  #isKeyIndex(expression: Expression): boolean {
    return expression.kind === 'index' && this.#isKeys(expression.object);
  }

  #isKeys(expression: Expression): boolean {
    if (expression.kind === 'local') return this.#keys.has(expression.variable);
    return expression.kind === 'global' && expression.name === 'KEYS';
  }
}

/** Whether an expression is redis.call or redis.pcall. */
function isCall(expression: Expression): boolean {
  const name = libraryField(expression);
  return name !== undefined && calls.has(name);
}

/** Finds the functions of a library that nobody but clients can call: they are registered, and named nowhere else. */
class Callbacks {
  readonly #registered: (FunctionBody | Variable)[] = [];
  readonly #bodies = new Map<Variable, FunctionBody>();
  readonly #uses = new Map<Variable, number>();

  constructor(library: FunctionBody) {
    this.#visit(library);
  }

  #visit(node: unknown): void {
    if (Array.isArray(node)) return node.forEach((each) => this.#visit(each));
    if (typeof node !== 'object' || node === null) return;
    const expression = node as Expression | { readonly kind: 'localFunction'; readonly variable: Variable; readonly body: FunctionBody };
    if (expression.kind === 'local' && 'variable' in expression) this.#uses.set(expression.variable, (this.#uses.get(expression.variable) ?? 0) + 1);
    if (expression.kind === 'localFunction') this.#bodies.set(expression.variable, expression.body);
    if (expression.kind === 'call' && libraryField(expression.callee) === 'register_function') this.#register(expression.args);
    partsOf(node).forEach((part) => this.#visit(part));
  }

  /** The first parameters of these functions, as far as they are always what a client has sent. */
  get keys(): Set<Variable> {
    return new Set(this.#found.flatMap(({ parameters: [first] }) => (first === undefined || first.isAssigned ? [] : [first])));
  }

  get #found(): FunctionBody[] {
    return this.#registered.map((each) => ('block' in each ? each : this.#bodyOf(each))).filter((body) => body !== undefined);
  }

  #bodyOf(variable: Variable): FunctionBody | undefined {
    if (variable.isAssigned || this.#uses.get(variable) !== 1) return undefined;
    const definition = variable.definitions?.[0];
    return this.#bodies.get(variable) ?? (definition?.kind === 'function' ? definition.body : undefined);
  }

  #register([first, second]: readonly Expression[]): void {
    const callback = first?.kind === 'table' ? first.fields.find(({ key }) => key?.kind === 'string' && key.value === 'callback')?.value : second;
    if (callback?.kind === 'function') this.#registered.push(callback.body);
    if (callback?.kind === 'local') this.#registered.push(callback.variable);
  }
}
