/**
 * A step of the build that turns the private members of the hot path's classes into ordinary properties: `#x` becomes
 * `$x`. It also drops the declaration of each field that the constructor assigns.
 *
 * A declared field is undefined at first, so V8 learns neither its class nor that it never changes, and checks it at
 * each use. Only an ordinary property can do without a declaration.
 *
 * V8 also takes a field for constant until its second store, and then discards all optimized code that reads it. So a
 * field that may change gets its first value twice. Otherwise the first disconnect would deoptimize the hot path.
 *
 * The same happens at the first fraction in a field that has had small integers. So a time, whose name ends in `Ms` or
 * `Us`, and a field of the type `Float` get a fraction as the first of the two values.
 *
 * Such properties are enumerable, so a clone or a spread of an instance has them too.
 */
import type { ESTree } from 'rolldown/utils';

/** The folders of `src` that the step is for. */
export const hotFolders: readonly string[] =
  'base channel commands door effects eviction keyspace lua memory protocol scripting shard socket structures'.split(
    ' ',
  );

interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/** Returns the changed source of a module. Lines stay where they are, for the source maps. */
export function withPlainFields(code: string, program: ESTree.Program): string {
  const edits: Edit[] = [];
  const visit = (node: ESTree.Node, names: ReadonlyMap<string, string>): void => {
    const { start, end } = node;
    if (node.type === 'PrivateIdentifier') return void edits.push({ start, end, text: names.get(node.name)! });
    if (node.type === 'BinaryExpression' && node.left.type === 'PrivateIdentifier') {
      throw new Error(`the build cannot keep the meaning of ${code.slice(start, end)}`);
    }
    if (node.type !== 'ClassDeclaration' && node.type !== 'ClassExpression') {
      for (const value of Object.values(node)) {
        if (Array.isArray(value)) value.filter(isNode).forEach((child) => visit(child, names));
        else if (isNode(value)) visit(value, names);
      }
      return;
    }
    const inner = new Map([...names, ...plainNames(node)]);
    const assigned = assignedFields(node);
    for (const member of node.body.body) {
      if (isPlaceholder(member) && assigned.has(nameOf(member.key))) {
        edits.push({ ...member, text: '' });
      } else {
        if (isVariable(member)) edits.push(secondStore(member, inner));
        visit(member, inner);
      }
    }
  };
  visit(program, new Map());
  edits.sort((a, b) => a.start - b.start);
  const pieces = edits.map(({ start, end, text }, i) => {
    const lineBreaks = code.slice(start, end).replaceAll(/[^\n]/g, '');
    return code.slice(edits[i - 1]?.end ?? 0, start) + text + lineBreaks;
  });
  return pieces.join('') + code.slice(edits.at(-1)?.end ?? 0);
}

/** A subclass adds its own name, since its base class may have the same private names. */
function plainNames({ id, start, superClass, body }: ESTree.Class): [string, string][] {
  const suffix = superClass === null ? '' : `$${id?.name ?? start}`;
  const keys = body.body.flatMap((member) => ('key' in member ? [member.key] : []));
  return keys.filter((key) => key.type === 'PrivateIdentifier').map(({ name }) => [name, `$${name}${suffix}`]);
}

/** Whether a member declares a field without a value, or a constant whose 0 only tells V8 that it is a number. */
function isPlaceholder(member: ESTree.ClassElement): member is ESTree.PropertyDefinition {
  if (member.type !== 'PropertyDefinition' || member.static || member.computed) return false;
  const { value, readonly } = member;
  return value === null || (readonly === true && value.type === 'Literal' && value.value === 0);
}

/** Whether a member declares a field that may change. */
function isVariable(member: ESTree.ClassElement): member is ESTree.PropertyDefinition {
  if (member.type !== 'PropertyDefinition' || member.static || member.computed) return false;
  return member.readonly !== true && member.declare !== true && nameOf(member.key) !== '';
}

/** Turns the declaration `x = 0` into `x = this.x = 0`, or for a float into `x = (this.x = 0.5) && 0`. */
function secondStore(field: ESTree.PropertyDefinition, names: ReadonlyMap<string, string>): Edit {
  const { key, value, typeAnnotation } = field;
  const name = key.type === 'PrivateIdentifier' ? names.get(key.name)! : nameOf(key);
  if (value !== null && isFloat(field))
    return { start: value.start, end: value.start, text: `(this.${name} = 0.5) && ` };
  if (value !== null) return { start: value.start, end: value.start, text: `this.${name} = ` };
  return { start: key.end, end: (typeAnnotation ?? key).end, text: ` = this.${name} = undefined` };
}

function isFloat({ key, value, typeAnnotation }: ESTree.PropertyDefinition): boolean {
  const type = typeAnnotation?.typeAnnotation;
  const isMarked = type?.type === 'TSTypeReference' && nameOf(type.typeName as ESTree.PropertyKey) === 'Float';
  return value?.type === 'Literal' && typeof value.value === 'number' && (isMarked || /(Ms|Us)$/.test(nameOf(key)));
}

/** Returns the fields that the constructor assigns outside of any branch or loop. */
function assignedFields({ body }: ESTree.Class): Set<string> {
  const fields = new Set<string>();
  const note = (expression: ESTree.Expression | null): void => {
    if (expression?.type !== 'AssignmentExpression' || expression.operator !== '=') return;
    const { left, right } = expression;
    const isField = left.type === 'MemberExpression' && left.object.type === 'ThisExpression' && !left.computed;
    if (isField) fields.add(nameOf(left.property));
    note(right);
  };
  for (const member of body.body) {
    if (member.type !== 'MethodDefinition' || member.kind !== 'constructor') continue;
    for (const statement of member.value.body?.body ?? []) {
      if (statement.type === 'ExpressionStatement') note(statement.expression);
      if (statement.type === 'VariableDeclaration') for (const { init } of statement.declarations) note(init);
    }
  }
  return fields;
}

function nameOf(key: ESTree.PropertyKey): string {
  return key.type === 'PrivateIdentifier' ? `#${key.name}` : key.type === 'Identifier' ? key.name : '';
}

function isNode(value: unknown): value is ESTree.Node {
  return typeof value === 'object' && value !== null && 'type' in value;
}
