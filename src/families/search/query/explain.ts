/** Prints a parsed query for FT.EXPLAIN, in Redis's notation. */
import type { TermMatch } from '../query-tree.ts';
import { fieldNamed } from '../schema.ts';
import { lowerCase } from '../text/words.ts';
import { expansionsOf, type Scope, scopeOf } from './lower.ts';
import { printFixed, printNumber } from './numbers.ts';
import type { ParsedQuery, Syntax, Tag } from './syntax.ts';

const groupNames = { and: 'INTERSECT ', or: 'UNION ', phrase: 'EXACT ', not: 'NOT', optional: 'OPTIONAL' };

export function explain({ root, nearest }: ParsedQuery, scope: Scope): string {
  const lines: string[] = [];
  const hasFilter = nearest !== undefined && root?.kind !== 'all';
  if (hasFilter) lines.push('VECTOR {');
  if (root === undefined) lines.push('<empty>');
  else if (nearest === undefined || hasFilter) print(root, scope, hasFilter ? '  ' : '', lines);
  if (nearest !== undefined) {
    lines.push(`${hasFilter ? '} =>' : 'VECTOR'} {K=${nearest.count} nearest vectors in vector index associated with field @${nearest.field}, yields distance as \`${nearest.as}\`}`);
  }
  return `${lines.join('\n')}\n`;
}

function print(node: Syntax, outer: Scope, indent: string, lines: string[]): void {
  const scope = scopeOf(node, outer);
  const head = indent + prefixOf(scope.fields);
  const inner = `${indent}  `;
  const tail = attributesOf(node);
  if ('children' in node || 'child' in node) {
    lines.push(`${head}${groupNames[node.kind]}{`);
    for (const child of 'child' in node ? [node.child] : node.children) print(child, scope, inner, lines);
    lines.push(`${indent}}${tail}`);
  } else if (node.kind === 'text') {
    const expansions = expansionsOf(node, scope).map(({ term, fields }) => `${inner}${prefixOf(fields)}${term}(expanded)`);
    if (expansions.length === 0) lines.push(head + matchOf(node.match) + tail);
    else lines.push(`${head}UNION {`, inner + prefixOf(scope.fields) + matchOf(node.match) + tail, ...expansions, `${indent}}`);
  } else if (node.kind === 'tags') {
    const keepsCase = fieldNamed(scope.index, node.field)!.flags.includes('CASESENSITIVE');
    lines.push(`${indent}TAG:@${node.field} {`);
    for (const line of node.tags.flatMap((tag) => tagLines(tag, keepsCase))) lines.push(inner + line);
    lines.push(`${indent}}${tail}`);
  } else {
    lines.push(indent + leafOf(node) + tail);
  }
}

function leafOf(node: Syntax): string {
  switch (node.kind) {
    case 'range': return `NUMERIC {${printFixed(node.min)} ${node.excludesMin ? '<' : '<='} @${node.field} ${node.excludesMax ? '<' : '<='} ${printFixed(node.max)}}`;
    case 'circle': return `GEO ${node.field}:{${printFixed(node.longitude)},${printFixed(node.latitude)} --> ${printFixed(node.radius)} ${node.unit}}`;
    case 'shape': return `GEOSHAPE{${node.relation} @${node.field}}`;
    case 'missing': return `ISMISSING{${node.field}}`;
    case 'vector-range': {
      const yields = node.as === undefined ? '' : `, yields distance as \`${node.as}\``;
      return `VECTOR {Vectors that are within ${printNumber(node.radius)} distance radius in vector index associated with field @${node.field}${yields}}`;
    }
    default: return node.kind === 'all' ? '<WILDCARD>' : '<empty>';
  }
}

function tagLines({ match, words }: Tag, keepsCase: boolean): string[] {
  const shown = (text: string): string => (keepsCase ? text : lowerCase(text));
  return words === undefined ? [matchOf({ ...match, text: shown(match.text) })] : ['INTERSECT {', ...words.map((word) => `  ${shown(word)}`), '}'];
}

function matchOf({ how, text }: TermMatch): string {
  if (how === 'exact') return text === '' ? '""' : text;
  return `${how.toUpperCase()}{${how === 'suffix' || how === 'infix' ? '*' : ''}${text}${how === 'prefix' || how === 'infix' ? '*' : ''}}`;
}

/** A long list of fields is cut, since it is printed for every word. */
function prefixOf(fields: readonly string[] | undefined): string {
  return fields === undefined ? '' : `@${fields.length === 0 ? 'NULL' : fields.join('|').slice(0, 256)}:`;
}

function attributesOf({ weight, slop, isInOrder }: Syntax): string {
  const weighted = weight === undefined || weight === 1 ? '' : `$weight: ${printNumber(weight)};`;
  if (slop === undefined && isInOrder === undefined) return weighted === '' ? '' : ` => {${weighted}}`;
  return ` => { ${weighted === '' ? '' : `${weighted} `}${slop === undefined ? '' : `$slop: ${slop}; `}$inorder: ${isInOrder === true}; }`;
}
