/**
 * Tells whether a library's functions may leave something to later calls: they assign to one of the library's own variables, or may
 * change a table that was made when it was loaded. Any doubt is a yes, and then one thread executes all its functions.
 *
 * Such a table is followed through local variables and fields. It may be read there; wherever else it goes, it counts as changed.
 */
import type { CallExpression, Expression, FunctionBody, Statement, TableField, Target, Variable } from '../lua/syntax-tree.ts';
import { libraryField, meaningOf } from './syntax-parts.ts';

/** A table that is made at load time, as the list of the tables in it. `name` is their key if that is a text which is written out. */
type Table = readonly { readonly name: string | undefined; readonly table: Table }[];
/** The tables that a value may be. */
type Tables = readonly Table[];

/** The functions that neither change nor keep a table which has no others in it, and do not return it. */
const readers = new Set(['next', 'type', 'unpack', 'table.concat', 'table.getn', 'cjson.encode', 'cmsgpack.pack']);
const walkers = new Set(['ipairs', 'pairs']);
/** The fields of the library `redis` that may be called at load time, and call nothing themselves. */
const loadingCalls = new Set(['register_function', 'log']);

export function keepsState({ block }: FunctionBody): boolean {
  const search = new StateSearch();
  search.visitBlock(block);
  return search.isFound;
}

class StateSearch {
  isFound = false;
  /** Whether the code in hand is outside of all functions. */
  #isLoading = true;
  readonly #ofLibrary = new Set<Variable>();
  readonly #tables = new Map<Variable, Tables>();

  visitBlock(block: readonly Statement[]): void {
    for (const statement of block) this.#visit(statement);
  }

  #visit(statement: Statement): void {
    switch (statement.kind) {
      case 'callStatement': return this.#giveAway([statement.call]);
      case 'return': return this.#giveAway(statement.values);
      case 'local': {
        const values = statement.values.map((value) => this.#tablesOf(value));
        return statement.variables.forEach((variable, i) => this.#declare(variable, values[i] ?? []));
      }
      case 'localFunction':
        this.#declare(statement.variable, []);
        return this.#visitFunction(statement.body);
      case 'assign':
        for (const target of statement.targets) this.#visitTarget(target);
        return this.#giveAway(statement.values);
      case 'if':
        for (const { condition, block } of statement.branches) {
          this.#tablesOf(condition);
          this.visitBlock(block);
        }
        return this.visitBlock(statement.otherwise);
      case 'while': case 'repeat':
        this.visitBlock(statement.block);
        return void this.#tablesOf(statement.condition);
      case 'for':
        this.#giveAway([statement.from, statement.to, ...(statement.step === undefined ? [] : [statement.step])]);
        this.#declare(statement.variable, []);
        return this.visitBlock(statement.block);
      case 'forIn': {
        const items = this.#itemsOf(statement.values);
        statement.variables.forEach((variable, i) => this.#declare(variable, i === 1 ? items : []));
        return this.visitBlock(statement.block);
      }
      case 'do': return this.visitBlock(statement.block);
      case 'break': return undefined;
    }
  }

  #visitFunction({ block }: FunctionBody): void {
    const wasLoading = this.#isLoading;
    this.#isLoading = false;
    this.visitBlock(block);
    this.#isLoading = wasLoading;
  }

  #declare(variable: Variable, tables: Tables): void {
    if (this.#isLoading) this.#ofLibrary.add(variable);
    this.#tables.set(variable, tables);
  }

  #visitTarget(target: Target): void {
    const outlasts = target.kind === 'index' ? this.#tablesOf(target.object).length > 0 : target.kind === 'local' && this.#ofLibrary.has(target.variable);
    if (outlasts && !this.#isLoading) this.isFound = true;
    if (target.kind === 'index') this.#giveAway([target.key]);
  }

  /** Visits values that go where they are not followed. */
  #giveAway(values: readonly Expression[]): void {
    for (const value of values) if (this.#tablesOf(value).length > 0) this.isFound = true;
  }

  /** Visits an expression, and returns which of the tables of load time it may be. */
  #tablesOf(expression: Expression): Tables {
    switch (expression.kind) {
      case 'local': return this.#tables.get(expression.variable) ?? [];
      case 'single': return this.#tablesOf(expression.inner);
      case 'table': return this.#ofConstructor(expression.fields);
      case 'index':
        this.#giveAway([expression.key]);
        return within(this.#tablesOf(expression.object), nameOf(expression.key));
      case 'binary': {
        const both = [...this.#tablesOf(expression.left), ...this.#tablesOf(expression.right)];
        if (expression.operator === 'and' || expression.operator === 'or') return [...new Set(both)];
        // A metamethod of the other operand would get the table.
        if (both.length > 0 && expression.operator !== '==' && expression.operator !== '~=') this.isFound = true;
        return [];
      }
      case 'unary':
        this.#tablesOf(expression.operand);
        return [];
      case 'function':
        this.#visitFunction(expression.body);
        return [];
      case 'call':
        this.#visitCall(expression);
        return [];
      case 'method':
        if (this.#isLoading) this.isFound = true;
        this.#giveAway([expression.object, ...expression.args]);
        return [];
      default: return [];
    }
  }

  #ofConstructor(fields: readonly TableField[]): Tables {
    this.#giveAway(fields.flatMap(({ key }) => key ?? []));
    const inner = fields.flatMap(({ key, value }) => this.#tablesOf(value).map((table) => ({ name: nameOf(key), table })));
    if (this.#isLoading) return [inner];
    if (inner.length > 0) this.isFound = true;
    return [];
  }

  #visitCall({ callee, args }: CallExpression): void {
    const called = meaningOf(callee);
    this.#tablesOf(callee);
    if (this.#isLoading) {
      // The variables and tables of a function that is called now may last as well.
      if (!loadingCalls.has(libraryField(called) ?? '')) this.isFound = true;
      for (const arg of args) this.#tablesOf(arg);
    } else if (readers.has(globalNameOf(called))) {
      for (const arg of args) if (within(this.#tablesOf(arg)).length > 0) this.isFound = true;
    } else {
      this.#giveAway(args);
    }
  }

  /** Visits what a loop goes through, and returns which tables its second variable may be. */
  #itemsOf(values: readonly Expression[]): Tables {
    const [iterator] = values;
    if (this.#isLoading) this.isFound = true;
    if (values.length === 1 && iterator?.kind === 'call' && walkers.has(globalNameOf(iterator.callee))) {
      return within(iterator.args.flatMap((arg) => this.#tablesOf(arg)));
    }
    this.#giveAway(values);
    return [];
  }
}

/** Returns the tables that may be in the field `name` of these, or in any field. */
function within(tables: Tables, name?: string): Tables {
  const fields = tables.flat().filter((field) => name === undefined || field.name === undefined || field.name === name);
  return [...new Set(fields.map(({ table }) => table))];
}

function nameOf(key: Expression | undefined): string | undefined {
  return key?.kind === 'string' ? key.value : undefined;
}

/** Returns the name of a global or of its field, such as `table.concat`; '' for anything else. */
function globalNameOf(expression: Expression): string {
  if (expression.kind === 'global') return expression.name;
  return expression.kind === 'index' && expression.object.kind === 'global' ? `${expression.object.name}.${nameOf(expression.key) ?? ''}` : '';
}
