/** The expressions' part of the compiler, see there. */
import { formOf, type ResultUse, siteOf } from './call-forms.ts';
import { describe } from './describe.ts';
import { JavaScript, numeral, quote } from './javascript.ts';
import { resultKindOf } from './result-kinds.ts';
import type {
  BinaryExpression, CallExpression, Expression, FunctionBody, GlobalExpression, IndexExpression, MethodExpression, TableField, Variable,
} from './syntax-tree.ts';
import { LuaTable } from './table.ts';
import { Types, type KnownType } from './types.ts';
import type { LuaValue } from './value.ts';

/** What a chunk is compiled for. */
export interface Site {
  readonly globals: LuaTable;
  /** The names that mean the chunk's parameters. */
  readonly parameters: readonly string[];
  /** Those of them that give items as functions. */
  readonly itemReaders: readonly string[];
  /** Whether its functions may have to stop in the middle. */
  readonly isResumable: boolean;
  /** Whether whoever runs the chunk takes results in the form 'chunk'. */
  readonly takesForms: boolean;
  /** Whether scripts may call the chunk itself from anywhere. */
  readonly isValue: boolean;
}

const operations: Readonly<Record<string, string>> = {
  '+': 'add', '-': 'subtract', '*': 'multiply', '/': 'divide', '%': 'modulo', '^': 'power', '..': 'concat', '<': 'less', '<=': 'lessOrEqual', '>': 'greater', '>=': 'greaterOrEqual',
};
const comparisons = new Set(['<', '<=', '>', '>=']);
const inline = new Set(['+', '-', '*', '/', ...comparisons]);

export abstract class ExpressionCompiler {
  protected out = new JavaScript();
  protected readonly types: Types;
  protected readonly site: Site;
  /** The variables that hold one function of the text's from their declaration to their end. */
  protected readonly functions = new Set<Variable>();
  /** The values of globals that no script can change. */
  readonly constants: LuaValue[] = [];
  /** The constant that all zeros of the function in hand are: as in Lua, it has the sign of the first. */
  protected zero: number | undefined;
  /** How many of the variables for operands are in use, and how many the function in hand needs. */
  protected operands = { used: 0, needed: 0 };
  readonly #constantNames = new Map<LuaValue, string>();
  /** The values of variables that are never anything but such a constant: `local call = redis.call`. */
  readonly #constantLocals = new Map<Variable, LuaValue>();

  constructor(site: Site, variables: readonly Variable[]) {
    this.site = site;
    for (const variable of variables) {
      const { definitions, isAssigned } = variable;
      const constant = isAssigned || definitions?.length !== 1 ? undefined : this.#constantOf(definitions[0]!);
      if (constant !== undefined) this.#constantLocals.set(variable, constant);
    }
    this.types = new Types(variables, (callee) => this.#typeOfCall(callee));
  }

  protected abstract function(body: FunctionBody): void;

  protected quote(text: string): string {
    return quote(text);
  }

  /** Writes an expression that gives one value. */
  protected expression(expression: Expression): void {
    const { out } = this;
    switch (expression.kind) {
      case 'nil': return out.write('undefined');
      case 'true': case 'false': return out.write(expression.kind);
      case 'number': return out.write(this.#number(expression.value));
      case 'string': return out.write(quote(expression.value));
      case 'vararg': return out.write('V[0]');
      case 'local': return out.write(this.#nameOf(expression.variable));
      case 'single': return this.expression(expression.inner);
      case 'function': return this.function(expression.body);
      case 'global': return this.#global(expression);
      case 'index': return this.#index(expression);
      case 'call': case 'method': return this.#singleCall(expression);
      case 'table': return this.#table(expression.fields);
      case 'unary': return this.#unary(expression);
      case 'binary': return this.#binary(expression);
      default: return expression satisfies never;
    }
  }

  /**
   * Writes a call of `helper` with `operands` and then `texts`, so that a stack trace finds it on `line`. If that is a later line, the operands
   * come before the call, in variables.
   */
  protected operate(helper: string, line: number, operands: readonly Expression[], texts: readonly string[] = []): void {
    const { out } = this;
    const rest = texts.map((text) => `,${quote(text)}`).join('');
    if (line > out.line) {
      const names = this.#keep(operands.map((operand) => () => this.expression(operand)));
      out.goTo(line);
      return out.write(`${helper}(${names.join(',')}${rest}))`);
    }
    out.write(`${helper}(`);
    for (const [i, operand] of operands.entries()) {
      if (i > 0) out.write(',');
      this.expression(operand);
    }
    return out.write(`${rest})`);
  }

  /** Opens a parenthesis in which values are put into variables. Returns their names, which hold until another operand is written. */
  #keep(writers: readonly (() => void)[]): string[] {
    const { out, operands } = this;
    out.write('(');
    const names = writers.map((write) => {
      out.write(`u${operands.used}=`);
      write();
      out.write(',');
      operands.needed = Math.max(operands.needed, operands.used + 1);
      return `u${operands.used++}`;
    });
    operands.used -= names.length;
    return names;
  }

  /** Writes the values for an array or a call, of which the last may be several. */
  protected list(expressions: readonly Expression[]): void {
    for (const [i, expression] of expressions.entries()) {
      if (i > 0) this.out.write(',');
      if (i < expressions.length - 1 || !this.#isMultiple(expression)) this.expression(expression);
      else this.#spread(expression);
    }
  }

  /** Writes an expression as JavaScript's condition. */
  protected condition(expression: Expression): void {
    const { out } = this;
    if (expression.kind === 'unary' && expression.operator === 'not') {
      out.write('!(');
      this.condition(expression.operand);
      return out.write(')');
    }
    if (expression.kind === 'binary' && (expression.operator === 'and' || expression.operator === 'or')) {
      out.write('(');
      this.condition(expression.left);
      out.write(expression.operator === 'and' ? '&&' : '||');
      this.condition(expression.right);
      return out.write(')');
    }
    if (this.types.of(expression) === 'boolean') return this.expression(expression);
    out.write('((T=');
    this.expression(expression);
    out.write(')!==undefined&&T!==false)');
  }

  /** Writes a call with all that it gives, or leaves it to the caller of the function in hand if it `isDeferred`. */
  protected call(call: CallExpression | MethodExpression, use: ResultUse = 'value', isDeferred = false): void {
    const { out } = this;
    const isHanded = isDeferred || this.site.isResumable;
    if (!isHanded && call.kind === 'call' && this.#siteCall(call, use)) return;
    const writeCallee = (): void => (call.kind === 'method' ? this.#method(call) : this.#callee(call, use));
    const hand = isDeferred ? 'defer(' : 'yield* invoke(';
    if (!isHanded) {
      writeCallee();
      out.goTo(call.line);
    } else if (call.line > out.line) {
      const [callee] = this.#keep([writeCallee]);
      out.goTo(call.line);
      out.write(`${hand}${callee}`);
    } else {
      out.write(`(${hand}`);
      writeCallee();
    }
    out.write(isHanded ? ',[' : '(');
    if (call.kind === 'method') out.write(call.args.length > 0 ? 'T,' : 'T');
    this.list(call.args);
    out.write(isHanded ? ']))' : ')');
  }

  /** Writes a call whose first argument is written out, if there is a function for such calls. Returns false otherwise. */
  #siteCall({ callee, args, line }: CallExpression, use: ResultUse): boolean {
    const { out } = this;
    const [first, ...others] = args;
    const constant = this.#constantOf(callee);
    const site = first?.kind === 'string' && typeof constant === 'function' ? siteOf(constant, first.value, use) : undefined;
    if (site === undefined) return false;
    out.goTo(line);
    out.write(`${this.#constant(site)}(`);
    this.list(others);
    out.write(')');
    return true;
  }

  /** Writes the look-up of a method, which leaves its object in T. */
  #method({ object, name, nameLine }: MethodExpression): void {
    const { out } = this;
    out.write('(T=');
    this.expression(object);
    out.goTo(nameLine);
    out.write(`,method(T,${quote(name)},${quote(describe(object))}))`);
  }

  #callee({ callee, line }: CallExpression, use: ResultUse): void {
    const { out } = this;
    const constant = this.#constantOf(callee);
    if (typeof constant === 'function' || callee.kind === 'local') out.goTo(line);
    if (typeof constant === 'function') return out.write(this.#constant(formOf(constant, use)));
    if (callee.kind === 'local' && this.functions.has(callee.variable)) return out.write(`v${callee.variable.id}`);
    const name = callee.kind === 'local' ? `v${callee.variable.id}` : 'T';
    out.write(`(typeof ${name === 'T' ? '(T=' : name}`);
    if (name === 'T') {
      this.expression(callee);
      out.write(')');
    }
    out.goTo(line);
    out.write(`==="function"?${name}:callable(${name},${quote(describe(callee))}))`);
  }

  #singleCall(call: CallExpression | MethodExpression): void {
    if (!this.#isMultiple(call)) return this.call(call);
    this.out.write('first(');
    this.call(call);
    this.out.write(')');
  }

  #isMultiple(expression: Expression): boolean {
    if (expression.kind === 'vararg' || expression.kind === 'method') return true;
    return expression.kind === 'call' && resultKindOf(this.#constantOf(expression.callee)) === undefined;
  }

  #spread(expression: Expression): void {
    if (expression.kind === 'vararg') return this.out.write('...spread(V)');
    this.out.write('...spread(');
    this.call(expression as CallExpression);
    this.out.write(')');
  }

  // Globals.

  #global(global: GlobalExpression): void {
    const { name, line } = global;
    const parameter = this.site.parameters.indexOf(name);
    if (parameter >= 0) return this.out.write(`P${parameter}`);
    const constant = this.#constantOf(global);
    if (constant === undefined) this.out.goTo(line);
    this.out.write(constant === undefined ? `field(G,${quote(name)},"")` : this.#constant(constant));
  }

  /** Whether an expression is a value that is known before anything runs. */
  protected isConstant(expression: Expression): boolean {
    return this.#constantOf(expression) !== undefined;
  }

  /** Returns the value of a global or of its field, if both tables are read-only, also where a variable stands for it. */
  #constantOf(expression: Expression): LuaValue {
    let table: LuaValue;
    let name: string;
    if (expression.kind === 'local') return this.#constantLocals.get(expression.variable);
    if (expression.kind === 'global') {
      table = this.site.globals;
      ({ name } = expression);
    } else if (expression.kind === 'index' && (expression.object.kind === 'global' || expression.object.kind === 'local') && expression.key.kind === 'string') {
      table = this.#constantOf(expression.object);
      name = expression.key.value;
    } else {
      return undefined;
    }
    // Each run has its own parameters, also where it reads them through _G.
    if (table === this.site.globals && this.site.parameters.includes(name)) return undefined;
    return table instanceof LuaTable && table.isReadOnly ? table.get(name) : undefined;
  }

  /** Returns what a variable's value is read by. */
  #nameOf(variable: Variable): string {
    const constant = this.#constantLocals.get(variable);
    return constant === undefined ? `v${variable.id}` : this.#constant(constant);
  }

  #constant(value: LuaValue): string {
    let name = this.#constantNames.get(value);
    if (name === undefined) {
      name = `C${this.constants.push(value) - 1}`;
      this.#constantNames.set(value, name);
    }
    return name;
  }

  #typeOfCall(callee: Expression): KnownType {
    const kind = resultKindOf(this.#constantOf(callee));
    return kind === 'one' ? undefined : kind;
  }

  // Tables.

  #index(expression: IndexExpression): void {
    const { out } = this;
    const constant = this.#constantOf(expression);
    if (constant !== undefined) return out.write(this.#constant(constant));
    const { object, key } = expression;
    if (object.kind === 'global' && key.kind === 'number' && this.site.itemReaders.includes(object.name)) {
      this.#global(object);
      return out.write(`(${key.value})`);
    }
    const helper = key.kind === 'string' ? 'field' : this.types.of(key) === 'number' ? 'item' : 'index';
    return this.operate(helper, expression.line, [object, key], [describe(object)]);
  }

  /** Writes a table with a list alone, names alone, or both in the order in which they are written. */
  #table(fields: readonly TableField[]): void {
    const { out } = this;
    if (fields.length === 0) return out.write('new LuaTable()');
    const isList = fields.every(({ key }) => key === undefined);
    if (isList) {
      out.write('listOf([');
      this.list(fields.map(({ value }) => value));
      return out.write('])');
    }
    const kinds: string[] = fields.map(({ key }) => (key === undefined ? 'i' : 'k'));
    const last = fields.at(-1)!;
    if (last.key === undefined && this.#isMultiple(last.value)) kinds[kinds.length - 1] = 'm';
    out.write(`tableOf("${kinds.join('')}",[`);
    for (const [i, field] of fields.entries()) {
      if (i > 0) out.write(',');
      if (kinds[i] === 'm') this.#spread(field.value);
      else this.#field(field);
    }
    out.write('])');
  }

  #field({ key, value, line }: TableField): void {
    if (key === undefined) return this.expression(value);
    if (key.kind === 'string' || key.kind === 'number') {
      this.expression(key);
      this.out.write(',');
      return this.expression(value);
    }
    this.out.write('...');
    return this.operate('keyed', line, [key, value]);
  }

  // Numbers and operators.

  #number(value: number): string {
    return numeral(value === 0 ? (this.zero ??= value) : value);
  }

  #unary({ operator, operand, line }: Extract<Expression, { kind: 'unary' }>): void {
    const { out } = this;
    if (operator === '-' && operand.kind === 'number' && operand.value === 0) return out.write(this.#number(-0));
    if (operator === 'not') {
      out.write('!(');
      this.condition(operand);
      return out.write(')');
    }
    if (operator === '-' && this.types.of(operand) === 'number') {
      out.write('(-');
      this.expression(operand);
      return out.write(')');
    }
    return this.operate(operator === '-' ? 'negate' : 'length', line, [operand], [describe(operand)]);
  }

  #binary(expression: BinaryExpression): void {
    const { out } = this;
    const { operator, left, right } = expression;
    switch (operator) {
      case 'and': case 'or': {
        out.write('((T=');
        this.expression(left);
        out.write(operator === 'and' ? ')===undefined||T===false?T:' : ')!==undefined&&T!==false?T:');
        this.expression(right);
        return out.write(')');
      }
      case '==': case '~=': {
        const isSimple = this.types.of(left) !== undefined || this.types.of(right) !== undefined;
        const isNegated = operator === '~=';
        if (!isSimple) return this.operate(isNegated ? '!equals' : 'equals', expression.line, [left, right]);
        out.write('(');
        this.expression(left);
        out.write(isNegated ? '!==' : '===');
        this.expression(right);
        return out.write(')');
      }
      default: return this.#calculate(expression);
    }
  }

  /** Writes a calculation. Numbers are dealt with in place where that is cheap to tell. */
  #calculate(expression: BinaryExpression): void {
    const { operator, left, right } = expression;
    const { out } = this;
    const [a, b] = [this.types.of(left), this.types.of(right)];
    const isInline = inline.has(operator);
    if (isInline && a === 'number' && b === 'number') {
      out.write('(');
      this.expression(left);
      out.write(` ${operator} `);
      this.expression(right);
      return out.write(')');
    }
    const [x, y] = [this.#textOfSimple(left), this.#textOfSimple(right)];
    const tests = [a === 'number' ? '' : `typeof ${x}==="number"`, b === 'number' ? '' : `typeof ${y}==="number"`].filter((test) => test !== '');
    const isTested = isInline && x !== undefined && y !== undefined;
    out.write(isTested ? `(${tests.join('&&')}?${x} ${operator} ${y}:` : '');
    this.operate(operations[operator]!, lineOf(expression), [left, right], comparisons.has(operator) ? [] : [describe(left), describe(right)]);
    if (isTested) out.write(')');
  }

  /** Returns the text of an expression that can be written twice, or undefined. */
  #textOfSimple(expression: Expression): string | undefined {
    if (expression.kind === 'number') return this.#number(expression.value);
    return expression.kind === 'local' ? this.#nameOf(expression.variable) : undefined;
  }
}

/** Returns the line of an operator. Lua joins `a .. (b .. c)` in one instruction, which has the line of the inner one. */
function lineOf({ operator, right, line }: BinaryExpression): number {
  let inner = right;
  while (inner.kind === 'single') ({ inner } = inner);
  return operator === '..' && inner.kind === 'binary' && inner.operator === '..' ? lineOf(inner) : line;
}
