/** Builds the syntax tree, with the errors of Lua's own parser. */
import { Lexer } from './lexer.ts';
import { Scopes } from './scopes.ts';
import type {
  BinaryOperator, Branch, CallExpression, Expression, FunctionBody, MethodExpression, Statement, TableField, Target, UnaryOperator, Variable,
} from './syntax-tree.ts';

/** How tightly operators bind to what is at their left and right. */
const binding: Readonly<Record<string, readonly [left: number, right: number]>> = {
  or: [1, 1], and: [2, 2], '<': [3, 3], '>': [3, 3], '<=': [3, 3], '>=': [3, 3], '~=': [3, 3], '==': [3, 3],
  '..': [5, 4], '+': [6, 6], '-': [6, 6], '*': [7, 7], '/': [7, 7], '%': [7, 7], '^': [10, 9],
};
const unaryBinding = 8;
const nestingMax = 200;
const blockEnds = new Set(['eof', 'end', 'else', 'elseif', 'until']);

export interface Chunk {
  readonly body: FunctionBody;
  readonly variables: readonly Variable[];
}

export function parse(source: string, chunkName: string): Chunk {
  return new Parser(source, chunkName).chunk();
}

class Parser {
  readonly #lexer: Lexer;
  readonly #scopes: Scopes;
  #depth = 0;

  constructor(source: string, chunkName: string) {
    this.#lexer = new Lexer(source, chunkName);
    this.#scopes = new Scopes((message) => this.#lexer.failLimit(message));
  }

  chunk(): Chunk {
    this.#scopes.openFunction(0, true);
    const block = this.#block();
    if (this.#lexer.type !== 'eof') this.#expected('<eof>');
    this.#scopes.closeFunction();
    return { body: { parameters: [], isVararg: true, oldArguments: undefined, block }, variables: this.#scopes.variables };
  }

  // Tokens.

  #expected(what: string): never {
    return this.#lexer.fail(`'${what}' expected`);
  }

  #skip(type: string): boolean {
    if (this.#lexer.type !== type) return false;
    this.#lexer.next();
    return true;
  }

  #take(type: string): void {
    if (!this.#skip(type)) this.#expected(type);
  }

  /** Takes the token that ends `open`, which is at `line`. */
  #close(type: string, open: string, line: number): void {
    if (this.#skip(type)) return;
    if (line === this.#lexer.line) this.#expected(type);
    this.#lexer.fail(`'${type}' expected (to close '${open}' at line ${line})`);
  }

  #name(): string {
    if (this.#lexer.type !== 'name') this.#expected('<name>');
    const { text } = this.#lexer;
    this.#lexer.next();
    return text;
  }

  #nested<Result>(parsePart: () => Result): Result {
    if (++this.#depth > nestingMax) this.#lexer.failLimit('chunk has too many syntax levels');
    const result = parsePart();
    this.#depth--;
    return result;
  }

  // Statements.

  #block(): readonly Statement[] {
    return this.#scopes.inBlock(() => this.#statements());
  }

  #statements(): readonly Statement[] {
    const statements: Statement[] = [];
    while (!this.#isBlockEnd()) {
      const statement = this.#nested(() => this.#statement());
      this.#skip(';');
      statements.push(statement);
      if (statement.kind === 'return' || statement.kind === 'break') break;
    }
    return statements;
  }

  #isBlockEnd(): boolean {
    return blockEnds.has(this.#lexer.type);
  }

  #statement(): Statement {
    const lexer = this.#lexer;
    const { line } = lexer;
    switch (lexer.type) {
      case 'if': return this.#if(line);
      case 'while': return this.#while(line);
      case 'do': {
        lexer.next();
        const block = this.#block();
        this.#close('end', 'do', line);
        return { kind: 'do', block, line };
      }
      case 'for': return this.#for(line);
      case 'repeat': return this.#repeat(line);
      case 'function': return this.#functionStatement(line);
      case 'local': {
        lexer.next();
        return this.#skip('function') ? this.#localFunction(line) : this.#local(line);
      }
      case 'return': return this.#return(line);
      case 'break': {
        lexer.next();
        if (!this.#scopes.isInLoop) lexer.fail('no loop to break');
        return { kind: 'break', line };
      }
      default: return this.#expressionStatement(line);
    }
  }

  #if(line: number): Statement {
    const branches: Branch[] = [];
    do {
      this.#lexer.next();
      const condition = this.#expression();
      this.#take('then');
      branches.push({ condition, block: this.#block() });
    } while (this.#lexer.type === 'elseif');
    const otherwise = this.#skip('else') ? this.#block() : [];
    this.#close('end', 'if', line);
    return { kind: 'if', branches, otherwise, line };
  }

  #while(line: number): Statement {
    this.#lexer.next();
    const condition = this.#expression();
    this.#take('do');
    const block = this.#scopes.inLoop(() => this.#block());
    this.#close('end', 'while', line);
    return { kind: 'while', condition, block, line };
  }

  /** Reads a `repeat`, whose condition sees the block's variables. */
  #repeat(line: number): Statement {
    this.#lexer.next();
    return this.#scopes.inLoop(() => this.#scopes.inBlock(() => {
      const block = this.#statements();
      this.#close('until', 'repeat', line);
      return { kind: 'repeat', block, condition: this.#expression(), line };
    }));
  }

  #for(line: number): Statement {
    this.#lexer.next();
    const name = this.#name();
    if (this.#lexer.type === '=') return this.#numericFor(name, line);
    if (this.#lexer.type !== ',' && this.#lexer.type !== 'in') this.#lexer.fail("'=' or 'in' expected");
    const names = [name];
    while (this.#skip(',')) names.push(this.#name());
    this.#take('in');
    const valuesLine = this.#lexer.line;
    const values = this.#expressions();
    this.#take('do');
    return this.#scopes.inLoop(() => this.#scopes.inBlock(() => {
      const variables = names.map((each) => this.#scopes.declare(each));
      const block = this.#block();
      this.#close('end', 'for', line);
      return { kind: 'forIn', variables, values, block, line: valuesLine };
    }));
  }

  #numericFor(name: string, line: number): Statement {
    this.#lexer.next();
    const from = this.#expression();
    this.#take(',');
    const to = this.#expression();
    const step = this.#skip(',') ? this.#expression() : undefined;
    this.#take('do');
    const doLine = this.#lexer.lastLine;
    return this.#scopes.inLoop(() => this.#scopes.inBlock(() => {
      const variable = this.#scopes.declare(name, []);
      const block = this.#block();
      this.#close('end', 'for', line);
      return { kind: 'for', variable, from, to, step, block, line, doLine };
    }));
  }

  #functionStatement(line: number): Statement {
    this.#lexer.next();
    let target: Target = this.#scopes.find(this.#name(), this.#lexer.lastLine);
    let isMethod = false;
    while (!isMethod && (this.#lexer.type === '.' || this.#lexer.type === ':')) {
      isMethod = this.#lexer.type === ':';
      this.#lexer.next();
      target = { kind: 'index', object: target, key: { kind: 'string', value: this.#name() }, line: this.#lexer.lastLine };
    }
    const value: Expression = { kind: 'function', body: this.#function(line, isMethod) };
    this.#scopes.assigned(target, value);
    return { kind: 'assign', targets: [target], values: [value], line, storeLine: line };
  }

  #localFunction(line: number): Statement {
    const variable = this.#scopes.declare(this.#name());
    return { kind: 'localFunction', variable, body: this.#function(this.#lexer.line, false), line };
  }

  /** Reads a `local`. The new variables are not there yet in their own values. */
  #local(line: number): Statement {
    const names = [this.#name()];
    while (this.#skip(',')) names.push(this.#name());
    const values = this.#skip('=') ? this.#expressions() : [];
    const variables = names.map((name, i) => {
      const definition = definitionOf(i, names.length, values);
      return this.#scopes.declare(name, definition === undefined ? undefined : [definition]);
    });
    return { kind: 'local', variables, values, line };
  }

  #return(line: number): Statement {
    this.#lexer.next();
    const values = this.#isBlockEnd() || this.#lexer.type === ';' ? [] : this.#expressions();
    return { kind: 'return', values, line };
  }

  #expressionStatement(line: number): Statement {
    const expression = this.#suffixed();
    if (expression.kind === 'call' || expression.kind === 'method') return { kind: 'callStatement', call: expression, line };
    const targets = [this.#target(expression)];
    while (this.#skip(',')) targets.push(this.#target(this.#suffixed()));
    this.#take('=');
    const values = this.#expressions();
    targets.forEach((target, i) => this.#scopes.assigned(target, definitionOf(i, targets.length, values)));
    return { kind: 'assign', targets, values, line, storeLine: this.#lexer.lastLine };
  }

  #target(expression: Expression): Target {
    if (expression.kind === 'local' || expression.kind === 'global' || expression.kind === 'index') return expression;
    return this.#lexer.fail('syntax error');
  }

  // Expressions.

  #expressions(): Expression[] {
    const expressions = [this.#expression()];
    while (this.#skip(',')) expressions.push(this.#needed(expressions.pop()!), this.#expression());
    return expressions;
  }

  /** Returns an expression whose value Lua needs now that the last token is read. It does not look up a global or an index any earlier. */
  #needed(expression: Expression): Expression {
    return expression.kind === 'global' || expression.kind === 'index' ? { ...expression, line: this.#lexer.lastLine } : expression;
  }

  /** Reads an expression as far as its operators bind more tightly than `limit`. */
  #expression(limit = 0): Expression {
    return this.#nested(() => {
      const lexer = this.#lexer;
      let expression = this.#operand();
      for (;;) {
        const bound = binding[lexer.type];
        if (bound === undefined || bound[0] <= limit) return expression;
        const operator = lexer.type as BinaryOperator;
        lexer.next();
        expression = { kind: 'binary', operator, left: this.#needed(expression), right: this.#expression(bound[1]), line: lexer.lastLine };
      }
    });
  }

  #operand(): Expression {
    const { type } = this.#lexer;
    if (type !== 'not' && type !== '-' && type !== '#') return this.#simple();
    this.#lexer.next();
    return { kind: 'unary', operator: type as UnaryOperator, operand: this.#expression(unaryBinding), line: this.#lexer.lastLine };
  }

  #simple(): Expression {
    const lexer = this.#lexer;
    const { type, line, text, number } = lexer;
    switch (type) {
      case 'number': return this.#constant({ kind: 'number', value: number });
      case 'string': return this.#constant({ kind: 'string', value: text });
      case 'nil': case 'true': case 'false': return this.#constant({ kind: type });
      case '...': {
        if (!this.#scopes.isVararg) lexer.fail("cannot use '...' outside a vararg function");
        return this.#constant({ kind: 'vararg' });
      }
      case '{': return this.#table();
      case 'function': {
        lexer.next();
        return { kind: 'function', body: this.#function(line, false) };
      }
      default: return this.#suffixed();
    }
  }

  #constant(expression: Expression): Expression {
    this.#lexer.next();
    return expression;
  }

  #primary(): Expression {
    const lexer = this.#lexer;
    const { line } = lexer;
    if (lexer.type === 'name') return this.#scopes.find(this.#name(), lexer.lastLine);
    if (!this.#skip('(')) lexer.fail('unexpected symbol');
    const inner = this.#expression();
    this.#close(')', '(', line);
    return { kind: 'single', inner: this.#needed(inner) };
  }

  #suffixed(): Expression {
    const lexer = this.#lexer;
    let expression = this.#primary();
    for (;;) {
      const { line } = lexer;
      switch (lexer.type) {
        case '.': {
          lexer.next();
          expression = { kind: 'index', object: expression, key: { kind: 'string', value: this.#name() }, line: lexer.lastLine };
          break;
        }
        case '[': {
          lexer.next();
          const key = this.#expression();
          this.#take(']');
          expression = { kind: 'index', object: expression, key, line: lexer.lastLine };
          break;
        }
        case ':': {
          lexer.next();
          const name = this.#name();
          expression = {
            kind: 'method', object: this.#needed(expression), name, nameLine: lexer.lastLine, line: lexer.line, args: this.#arguments(),
          } satisfies MethodExpression;
          break;
        }
        case '(': case 'string': case '{': {
          expression = { kind: 'call', callee: expression, args: this.#arguments(), line } satisfies CallExpression;
          break;
        }
        default: return expression;
      }
    }
  }

  #arguments(): readonly Expression[] {
    const lexer = this.#lexer;
    const { type, line, text } = lexer;
    if (type === 'string') return [this.#constant({ kind: 'string', value: text })];
    if (type === '{') return [this.#table()];
    if (type !== '(') lexer.fail('function arguments expected');
    if (line !== lexer.lastLine) lexer.fail('ambiguous syntax (function call x new statement)');
    lexer.next();
    const args = lexer.type === ')' ? [] : this.#expressions();
    this.#close(')', '(', line);
    return args.length === 0 ? args : args.with(args.length - 1, this.#needed(args.at(-1)!));
  }

  #table(): Expression {
    const lexer = this.#lexer;
    const { line } = lexer;
    const fields: TableField[] = [];
    this.#take('{');
    const needLastItem = (): void => {
      const last = fields.at(-1);
      if (last !== undefined && last.key === undefined) fields[fields.length - 1] = { ...last, value: this.#needed(last.value) };
    };
    while (lexer.type !== '}') {
      needLastItem();
      fields.push(this.#field());
      if (!this.#skip(',') && !this.#skip(';')) break;
    }
    this.#close('}', '{', line);
    needLastItem();
    return { kind: 'table', fields, line };
  }

  #field(): TableField {
    let key: Expression;
    if (this.#lexer.type === 'name' && this.#lexer.peek() === '=') {
      key = { kind: 'string', value: this.#name() };
    } else if (this.#skip('[')) {
      key = this.#expression();
      this.#take(']');
    } else {
      return { value: this.#expression(), line: this.#lexer.lastLine };
    }
    this.#take('=');
    return { key, value: this.#expression(), line: this.#lexer.lastLine };
  }

  #function(line: number, isMethod: boolean): FunctionBody {
    const scopes = this.#scopes;
    scopes.openFunction(line, false);
    this.#take('(');
    const parameters = isMethod ? [scopes.declare('self')] : [];
    if (this.#lexer.type !== ')') {
      do {
        if (this.#skip('...')) scopes.isVararg = true;
        else if (this.#lexer.type === 'name') parameters.push(scopes.declare(this.#name()));
        else this.#lexer.fail("<name> or '...' expected");
      } while (!scopes.isVararg && this.#skip(','));
    }
    this.#take(')');
    const { isVararg } = scopes;
    const oldArguments = isVararg ? scopes.declare('arg') : undefined;
    const block = this.#block();
    this.#close('end', 'function', line);
    scopes.closeFunction();
    return { parameters, isVararg, oldArguments: oldArguments?.isUsed ? oldArguments : undefined, block };
  }
}

/** Returns what target `i` of `count` is given; undefined if that is one of several results, or nothing. */
function definitionOf(i: number, count: number, values: readonly Expression[]): Expression | undefined {
  return i < values.length - 1 || (i === values.length - 1 && count <= values.length) ? values[i] : undefined;
}
