/**
 * Decides whether two answers to one step agree. By default their bytes are equal; the script's rules loosen it:
 *
 *   bytes      equal
 *   unordered  equal once the elements of every aggregate are sorted
 *   pairs      as unordered, with RESP2's flat name-value arrays kept in pairs
 *   shape      equal in types and element counts, values free
 *   numbers    as bytes, but doubles, also those in bulk strings, count by their values
 *   payload    as bytes, but a dumped value may end with an older version, and so with another checksum
 *   about      as bytes, but integers may differ by the tolerance unless they are negative
 */
import { redisVersion } from '../../src/config/version.ts';
import { REFERENCE_VERSION } from '../support/redis-binary.ts';
import { splitElements } from '../support/resp-reply.ts';
import type { Rule } from './script.ts';

/** The version and the checksum behind a value, and the end of the reply. */
const FOOTER_BYTES = 12;

/** True when `actual` is what `expected` asks for. */
export function agrees(rule: Rule, expected: Buffer, answer: Buffer): boolean {
  if (expected.equals(answer)) return true;
  const actual = asReference(answer);
  if (expected.equals(actual)) return true;
  switch (rule.kind) {
    case 'bytes':
      return false;
    case 'payload':
      return expected.length > FOOTER_BYTES && expected.subarray(0, -FOOTER_BYTES).equals(actual.subarray(0, -FOOTER_BYTES));
    case 'numbers':
      return byValue(expected) === byValue(actual);
    case 'about':
      return agreesAbout(expected, actual, rule.tolerance);
    default:
      return normal(rule.kind, expected) === normal(rule.kind, actual);
  }
}

/** Returns the answer with its values emptied as far as the rule does not look at them, which is what a recording keeps. */
export function essence(rule: Rule, answer: Buffer): Buffer {
  return rule.kind === 'shape' ? Buffer.from(emptied(answer), 'latin1') : answer;
}

/** The reference names its own version in HELLO. It has vector sets as its only module, so the others are taken out of the list there and in MODULE LIST. */
function asReference(answer: Buffer): Buffer {
  const list = /\*\d+\r\n((?:\*8|%4)\r\n\$4\r\nname\r\n\$9\r\nvectorset\r\n.*?args\r\n\*0\r\n)(?:(?:\*8|%4)\r\n\$4\r\nname\r\n.*?args\r\n\*0\r\n)+/gs;
  return Buffer.from(answer.toString('latin1').replaceAll(list, '*1\r\n$1').replaceAll(versionField(redisVersion), () => versionField(REFERENCE_VERSION)), 'latin1');
}

function versionField(version: string): string {
  return `$7\r\nversion\r\n$${version.length}\r\n${version}\r\n`;
}

function agreesAbout(expected: Buffer, actual: Buffer, tolerance: number): boolean {
  const [wanted, given] = [numbersOf(expected), numbersOf(actual)];
  if (wanted.rest !== given.rest) return false;
  return wanted.numbers.every((number, i) => {
    const other = given.numbers[i]!;
    return number === other || (number >= 0 && other >= 0 && Math.abs(number - other) <= tolerance);
  });
}

function numbersOf(answer: Buffer): { numbers: number[]; rest: string } {
  const numbers: number[] = [];
  const rest = answer.toString('latin1').replaceAll(/:-?\d+\r\n/g, (text) => {
    numbers.push(Number(text.slice(1, -2)));
    return ':';
  });
  return { numbers, rest };
}

/** Returns the answer with every double in one spelling. */
function byValue(answer: Buffer): string {
  const split = splitElements(answer);
  if (split !== undefined) return split.header + split.elements.map(byValue).join('');
  const text = answer.toString('latin1');
  const digits = /^(?:,|\$\d+\r\n)(-?(?:\d+(?:\.\d*)?(?:e[+-]?\d+)?|inf))\r\n$/.exec(text)?.[1];
  return digits === undefined ? text : `${text[0]}${Number(digits.replace('inf', 'Infinity'))}\r\n`;
}

function normal(kind: 'unordered' | 'pairs' | 'shape', answer: Buffer): string {
  const split = splitElements(answer);
  if (split === undefined) return kind === 'shape' ? leafShape(answer) : answer.toString('latin1');
  const parts = split.elements.map((element) => normal(kind, element));
  if (kind === 'shape') return split.header + parts.join('');
  const paired = split.header.startsWith('%') || (kind === 'pairs' && split.header.startsWith('*'));
  const units = paired ? pairUp(parts) : parts;
  return split.header + units.toSorted().join('');
}

function pairUp(parts: readonly string[]): string[] {
  const pairs: string[] = [];
  for (let i = 0; i < parts.length; i += 2) pairs.push(parts[i]! + (parts[i + 1] ?? ''));
  return pairs;
}

function emptied(answer: Buffer): string {
  const split = splitElements(answer);
  if (split !== undefined) return split.header + split.elements.map(emptied).join('');
  const shape = leafShape(answer);
  if (shape.startsWith('=')) return `=4\r\n${shape.slice(-4)}\r\n`;
  if (shape === '$') return '$0\r\n\r\n';
  return shape.length > 1 ? shape : `${shape}0\r\n`;
}

function leafShape(answer: Buffer): string {
  const text = answer.toString('latin1');
  if (text.startsWith('-') || text.startsWith('_') || text.startsWith('$-1')) return text;
  return text.startsWith('=') ? `=${text.slice(text.indexOf('\n') + 1, text.indexOf('\n') + 5)}` : text[0]!;
}
