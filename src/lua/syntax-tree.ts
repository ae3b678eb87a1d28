/**
 * Lua's syntax as the parser finds it and the compiler takes it. The `line` of an expression is the one that its errors name. Lua 5.1 gives
 * an instruction the line of the last token that it has read when it emits it: an operator has that of its last operand's end, and a global
 * or an index that of the token with which its value is needed. Only a call has the line on which its arguments begin.
 */
export type Expression =
  | { readonly kind: 'nil' | 'true' | 'false' | 'vararg' }
  | { readonly kind: 'number'; readonly value: number }
  | { readonly kind: 'string'; readonly value: string }
  | { readonly kind: 'function'; readonly body: FunctionBody }
  | LocalExpression
  | GlobalExpression
  | IndexExpression
  | CallExpression
  | MethodExpression
  | { readonly kind: 'table'; readonly fields: readonly TableField[]; readonly line: number }
  | { readonly kind: 'unary'; readonly operator: UnaryOperator; readonly operand: Expression; readonly line: number }
  | BinaryExpression
  /** Parentheses, which leave one value of several. */
  | { readonly kind: 'single'; readonly inner: Expression };

export interface LocalExpression { readonly kind: 'local'; readonly variable: Variable; readonly isUpvalue: boolean }
export interface GlobalExpression { readonly kind: 'global'; readonly name: string; readonly line: number }
export interface IndexExpression { readonly kind: 'index'; readonly object: Expression; readonly key: Expression; readonly line: number }
export interface CallExpression { readonly kind: 'call'; readonly callee: Expression; readonly args: readonly Expression[]; readonly line: number }
export interface MethodExpression {
  readonly kind: 'method'; readonly object: Expression; readonly name: string; readonly args: readonly Expression[]; readonly line: number;
  readonly nameLine: number;
}
export interface BinaryExpression {
  readonly kind: 'binary'; readonly operator: BinaryOperator; readonly left: Expression; readonly right: Expression; readonly line: number;
}

export type Target = LocalExpression | GlobalExpression | IndexExpression;
export type UnaryOperator = 'not' | '-' | '#';
export type BinaryOperator = 'or' | 'and' | '<' | '>' | '<=' | '>=' | '~=' | '==' | '..' | '+' | '-' | '*' | '/' | '%' | '^';

/** A field of a table as it is written. Without a key it is the next of the list. */
export interface TableField { readonly key?: Expression; readonly value: Expression; readonly line: number }

export interface FunctionBody {
  readonly parameters: readonly Variable[];
  readonly isVararg: boolean;
  /** The table `arg` of the older Lua, if the function asks for it. */
  readonly oldArguments: Variable | undefined;
  readonly block: readonly Statement[];
}

export type Statement =
  | { readonly kind: 'callStatement'; readonly call: CallExpression | MethodExpression; readonly line: number }
  | { readonly kind: 'local'; readonly variables: readonly Variable[]; readonly values: readonly Expression[]; readonly line: number }
  | { readonly kind: 'localFunction'; readonly variable: Variable; readonly body: FunctionBody; readonly line: number }
  | { readonly kind: 'assign'; readonly targets: readonly Target[]; readonly values: readonly Expression[]; readonly line: number; readonly storeLine: number }
  | { readonly kind: 'do'; readonly block: readonly Statement[]; readonly line: number }
  | { readonly kind: 'while'; readonly condition: Expression; readonly block: readonly Statement[]; readonly line: number }
  | { readonly kind: 'repeat'; readonly condition: Expression; readonly block: readonly Statement[]; readonly line: number }
  | { readonly kind: 'if'; readonly branches: readonly Branch[]; readonly otherwise: readonly Statement[]; readonly line: number }
  | NumericFor
  | { readonly kind: 'forIn'; readonly variables: readonly Variable[]; readonly values: readonly Expression[]; readonly block: readonly Statement[]; readonly line: number }
  | { readonly kind: 'return'; readonly values: readonly Expression[]; readonly line: number }
  | { readonly kind: 'break'; readonly line: number };

export interface Branch { readonly condition: Expression; readonly block: readonly Statement[] }
export interface NumericFor {
  readonly kind: 'for'; readonly variable: Variable; readonly from: Expression; readonly to: Expression; readonly step: Expression | undefined;
  readonly block: readonly Statement[]; readonly line: number; readonly doLine: number;
}

/** A local variable. */
export interface Variable {
  readonly name: string;
  /** A number that tells the variable from all others of the chunk. */
  readonly id: number;
  /** What is ever assigned to the variable; undefined if that may be anything. */
  definitions: Expression[] | undefined;
  isAssigned: boolean;
  isUsed: boolean;
}
