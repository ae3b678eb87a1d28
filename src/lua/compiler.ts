/**
 * Makes JavaScript of the syntax tree. Each Lua line comes out on the same line, so that a stack trace tells where an error was.
 *
 *   v12   a variable of the script         C[3]    a constant: what a read-only global table holds
 *   P0    a parameter of the chunk         V       the values of '...'
 *   T     the value that was looked at     t5      a temporary one
 *   u0    an operand of an operator that stands on a later line
 *
 * A chunk that mentions coroutines is made of generators, since any call of its functions may then have to stop in the middle.
 */
import { ExpressionCompiler } from './expression-compiler.ts';
import { describe } from './describe.ts';
import { type AnyCall, callsOnCycles } from './call-cycles.ts';
import { JavaScript } from './javascript.ts';
import { lastingFunctions } from './lasting-functions.ts';
import { recursiveFunctions } from './recursion.ts';
import type { CallExpression, Expression, FunctionBody, NumericFor, Statement, Target, Variable } from './syntax-tree.ts';
import { anyReturn, callsItselfLast, type OwnFunction, ownCallOf } from './tail-calls.ts';

const tick = 'if(--countdown[0]<0)look();';
const countCall = 'countdown[2]++;';

interface Loop {
  readonly own: OwnFunction;
  /** The names that have the parameters' values for the next turn. */
  readonly next: readonly string[];
  readonly label: string;
}

export class Compiler extends ExpressionCompiler {
  #temporaries = 0;
  /** The number of functions around what is being written, the chunk's own being the first. */
  #depth = 0;
  /** The loop that the function in hand is, if it calls itself at its end. */
  #loop: Loop | undefined;
  /** The calls at the end of functions that may lead back to them. */
  #onCycles: ReadonlySet<AnyCall> = new Set();
  #recursive: ReadonlySet<FunctionBody> = new Set();
  #lasting: ReadonlySet<Variable> = new Set();
  /** The functions that are made once, as constants before the chunk, each on its own lines. */
  readonly #lastingText = new JavaScript();

  get lasting(): { readonly names: readonly string[]; readonly text: string } {
    return { names: [...this.#lasting].map(({ id }) => `v${id}`), text: this.#lastingText.text };
  }

  /** Returns the function of the chunk itself, which is called with the values of its parameters and then of '...'. */
  chunk(body: FunctionBody, parameterCount: number): string {
    const parameters = Array.from({ length: parameterCount }, (_, i) => `P${i}`);
    this.#onCycles = callsOnCycles(body, (callee) => this.isConstant(callee));
    this.#recursive = recursiveFunctions(body, this.site.isValue);
    if (!this.site.isResumable) {
      this.#lasting = lastingFunctions(body.block, (expression) => this.isConstant(expression) || (expression.kind === 'global' && !this.site.parameters.includes(expression.name)));
    }
    this.#function(body, parameters);
    return this.out.text;
  }

  protected override function(body: FunctionBody): void {
    this.#function(body, body.parameters.map(({ id }) => `v${id}`));
  }

  #localFunction(variable: Variable, body: FunctionBody): void {
    const own = { variable, parameterCount: body.parameters.length };
    const isLoop = !this.site.isResumable && !body.isVararg && !variable.isAssigned && callsItselfLast(body.block, own);
    if (!isLoop) return this.function(body);
    const { out } = this;
    const next = body.parameters.map(() => this.#temporary());
    const label = this.#temporary();
    const [outer, zero] = [this.#loop, this.zero];
    const isDeferring = this.#isDeferring(body, own);
    this.zero = undefined;
    out.write(`${isDeferring ? 'complete(' : ''}function(${next.join(',')}){${this.#recursive.has(body) ? countCall : ''}${label}:for(;;){let T${body.parameters.map(({ id }, i) => `,v${id}=${next[i]}`).join('')};${tick}`);
    this.#depth++;
    this.#loop = { own, next, label };
    this.#body(body.block);
    this.#loop = outer;
    this.zero = zero;
    this.#depth--;
    return out.write(`${body.block.at(-1)?.kind === 'return' ? '' : 'return none;'}}}${isDeferring ? ')' : ''}`);
  }

  /** Whether a function leaves calls to its caller: others than those of itself that are turns of its loop. */
  #isDeferring({ block }: FunctionBody, own?: OwnFunction): boolean {
    return anyReturn(block, (values) => values.length === 1 && this.#onCycles.has(values[0] as AnyCall) && (own === undefined || ownCallOf(values, own) === undefined));
  }

  /** Writes a call with which the function in hand ends as the next turn of its loop. */
  #turn({ args, line }: CallExpression, { next, label }: Loop): void {
    const { out } = this;
    out.goTo(line);
    out.write('{');
    for (const [i, name] of next.entries()) {
      out.write(`${name}=`);
      if (args[i] === undefined) out.write('undefined');
      else this.expression(args[i]);
      out.write(';');
    }
    out.write(`continue ${label};}`);
  }

  #function(body: FunctionBody, parameters: readonly string[]): void {
    const { out } = this;
    const { isVararg, oldArguments, block } = body;
    const around = this.site.isResumable ? 'resumable(' : this.#isDeferring(body) ? 'complete(' : '';
    const [outer, zero] = [this.#loop, this.zero];
    this.#loop = undefined;
    this.zero = undefined;
    const all = [...parameters, ...(isVararg ? ['...V'] : [])].join(',');
    out.write(`${around}function${this.site.isResumable ? '*' : ''}(${all}){`);
    out.write(`let T;${tick}${this.#recursive.has(body) ? countCall : ''}`);
    if (oldArguments !== undefined) out.write(`let v${oldArguments.id}=oldArguments(V);`);
    this.#depth++;
    this.#body(block);
    this.#depth--;
    this.#loop = outer;
    this.zero = zero;
    if (block.at(-1)?.kind !== 'return') out.write('return none;');
    out.write(around === '' ? '}' : '})');
  }

  /** Writes the statements of a function, and declares the variables that they need for operands. */
  #body(block: readonly Statement[]): void {
    const outer = this.operands;
    const own = { used: 0, needed: 0 };
    this.operands = own;
    this.#block(block);
    this.operands = outer;
    if (own.needed > 0) this.out.write(`var ${Array.from({ length: own.needed }, (_, i) => `u${i}`).join(',')};`);
  }

  #block(block: readonly Statement[]): void {
    for (const statement of block) this.#statement(statement);
  }

  #statement(statement: Statement): void {
    const { out } = this;
    out.goTo(statement.line);
    switch (statement.kind) {
      case 'callStatement': {
        this.call(statement.call, 'nothing');
        return out.write(';');
      }
      case 'local': return this.#local(statement);
      case 'localFunction': return this.#define(statement);
      case 'assign': return this.#assign(statement);
      case 'do': return this.#braced('', statement.block);
      case 'while': {
        out.write('while(');
        this.condition(statement.condition);
        return this.#braced(')', statement.block, tick);
      }
      case 'repeat': return this.#repeat(statement.block, statement.condition);
      case 'if': return this.#if(statement);
      case 'for': return this.#numericFor(statement);
      case 'forIn': return this.#forIn(statement);
      case 'return': return this.#return(statement.values);
      case 'break': return out.write('break;');
      default: return statement satisfies never;
    }
  }

  #define({ variable, body, line }: Extract<Statement, { kind: 'localFunction' }>): void {
    const { out } = this;
    const name = `v${variable.id}`;
    if (!variable.isAssigned && !this.site.isResumable) this.functions.add(variable);
    if (this.#lasting.has(variable)) {
      this.out = this.#lastingText;
      this.out.goTo(line);
      this.out.write(`const ${name}=`);
    } else {
      out.write(`let ${name};${name}=`);
    }
    this.#localFunction(variable, body);
    this.out.write(';');
    this.out = out;
  }

  #braced(before: string, block: readonly Statement[], first = ''): void {
    this.out.write(`${before}{${first}`);
    this.#block(block);
    this.out.write('}');
  }

  #if({ branches, otherwise }: Extract<Statement, { kind: 'if' }>): void {
    for (const [i, { condition, block }] of branches.entries()) {
      this.out.write(i === 0 ? 'if(' : 'else if(');
      this.condition(condition);
      this.#braced(')', block);
    }
    if (otherwise.length > 0) this.#braced('else', otherwise);
  }

  #repeat(block: readonly Statement[], condition: Expression): void {
    const { out } = this;
    out.write(`for(;;){${tick}`);
    this.#block(block);
    const last = block.at(-1)?.kind;
    if (last !== 'return' && last !== 'break') {
      out.write('if(');
      this.condition(condition);
      out.write(')break;');
    }
    out.write('}');
  }

  /** Writes a loop that counts. Its body has a copy of the variable if it changes it. */
  #numericFor({ variable, from, to, step, block, doLine }: NumericFor): void {
    const { out } = this;
    const name = variable.isAssigned ? this.#temporary() : `v${variable.id}`;
    const [limit, by] = [this.#temporary(), this.#temporary()];
    out.write(`for(let ${name}=`);
    this.expression(from);
    out.write(`,${limit}=`);
    this.expression(to);
    const constantStep = step === undefined ? 1 : step.kind === 'number' ? step.value : undefined;
    if (constantStep === undefined) {
      out.write(`,${by}=`);
      this.expression(step!);
    }
    this.#checkBounds([[from, name, 'initial value'], [to, limit, 'limit'], [step, by, 'step']], doLine);
    if (constantStep === undefined) out.write(`;${by}>0?${name}<=${limit}:${name}>=${limit};${name}+=${by}){`);
    else out.write(`;${name}${constantStep > 0 ? '<=' : '>='}${limit};${name}+=${constantStep}){`);
    out.write(tick);
    if (variable.isAssigned) out.write(`let v${variable.id}=${name};`);
    this.#block(block);
    out.write('}');
  }

  /** Writes the checks of a loop's bounds, which come when all of them are known. */
  #checkBounds(bounds: readonly (readonly [bound: Expression | undefined, name: string, what: string])[], line: number): void {
    const checks = bounds.filter(([bound]) => bound !== undefined && this.types.of(bound) !== 'number').map(([, name, what]) => `${name}=loopNumber(${name},"${what}")`);
    if (checks.length === 0) return;
    this.out.goTo(line);
    this.out.write(`,${this.#temporary()}=(${checks.join(',')})`);
  }

  #forIn({ variables, values, block }: Extract<Statement, { kind: 'forIn' }>): void {
    const { out } = this;
    const iterator = this.#temporary();
    out.write(`for(const ${iterator}=iterate([`);
    this.list(values);
    out.write(`]);`);
    if (this.site.isResumable) out.write(`${iterator}.call!==undefined?${iterator}.take(yield* invoke(${iterator}.call,[${iterator}.state,${iterator}.key])):`);
    out.write(`${iterator}.advance();){${tick}let `);
    out.write(variables.map(({ id }, i) => `v${id}=${i === 0 ? `${iterator}.key` : i === 1 ? `${iterator}.value` : `${iterator}.more(${i})`}`).join(','));
    out.write(';');
    this.#block(block);
    out.write('}');
  }

  #return(values: readonly Expression[]): void {
    const { out } = this;
    const [only] = values;
    if (only === undefined) return out.write('return none;');
    const turn = this.#loop === undefined ? undefined : ownCallOf(values, this.#loop.own);
    if (turn !== undefined) return this.#turn(turn, this.#loop!);
    out.write('return (');
    if (values.length === 1) {
      if (only.kind === 'vararg') out.write('V');
      else if (only.kind === 'call' || only.kind === 'method') this.call(only, this.#depth === 1 && this.site.takesForms ? 'chunk' : 'value', this.#onCycles.has(only));
      else this.expression(only);
    } else {
      out.write('[');
      this.list(values);
      out.write(']');
    }
    out.write(');');
  }

  #local({ variables, values }: Extract<Statement, { kind: 'local' }>): void {
    const { out } = this;
    if (values.length === 0) return out.write(`let ${variables.map(({ id }) => `v${id}`).join(',')};`);
    if (values.length === variables.length) {
      for (const [i, { id }] of variables.entries()) {
        out.write(`${i === 0 ? 'let ' : ','}v${id}=`);
        this.expression(values[i]!);
      }
      return out.write(';');
    }
    const all = this.#collect(values);
    out.write(`let ${variables.map(({ id }, i) => `v${id}=${all}[${i}]`).join(',')};`);
  }

  /** Writes an array of all values, and returns its name. */
  #collect(values: readonly Expression[]): string {
    const all = this.#temporary();
    this.out.write(`const ${all}=[`);
    this.list(values);
    this.out.write('];');
    return all;
  }

  #assign({ targets, values, storeLine }: Extract<Statement, { kind: 'assign' }>): void {
    const { out } = this;
    if (targets.length === 1 && values.length === 1) {
      this.#store(targets[0]!, values[0]!, storeLine);
      return out.write(';');
    }
    out.write('{');
    const places = targets.map((each) => this.#place(each));
    const all = this.#collect(values);
    out.goTo(storeLine);
    for (let i = targets.length - 1; i >= 0; i--) {
      const [target, place] = [targets[i]!, places[i]];
      if (target.kind === 'local') out.write(`v${target.variable.id}=${all}[${i}];`);
      else if (target.kind === 'global') out.write(`setIndex(G,${this.quote(target.name)},${all}[${i}],"");`);
      else out.write(`setIndex(${place!.object},${place!.key},${all}[${i}],${this.quote(describe(target.object))});`);
    }
    out.write('}');
  }

  /** Writes the table and the key to which a value is assigned. They are found before any value is. */
  #place(target: Target): { object: string; key: string } | undefined {
    if (target.kind !== 'index') return undefined;
    const { out } = this;
    const [object, key] = [this.#temporary(), this.#temporary()];
    out.write(`const ${object}=`);
    this.expression(target.object);
    out.write(`,${key}=`);
    this.expression(target.key);
    out.write(';');
    return { object, key };
  }

  #store(target: Target, value: Expression, line: number): void {
    const { out } = this;
    if (target.kind === 'index') return this.operate('setIndex', line, [target.object, target.key, value], [describe(target.object)]);
    const isLater = target.kind === 'global' && line > out.line;
    out.write(target.kind === 'local' ? `v${target.variable.id}=` : isLater ? 'T=' : `setIndex(G,${this.quote(target.name)},`);
    this.expression(value);
    if (target.kind === 'local') return undefined;
    out.goTo(line);
    return out.write(isLater ? `,setIndex(G,${this.quote(target.name)},T,"")` : ',"")');
  }

  #temporary(): string {
    return `t${this.#temporaries++}`;
  }
}

