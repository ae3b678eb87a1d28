/** Parses `=> { $name: value; ... }`, and gives the attributes of nodes that are no vector searches their meaning. */
import { SearchError } from '../search-error.ts';
import { readNumber } from './numbers.ts';
import type { QueryReader } from './query-reader.ts';
import type { Attributes } from './syntax.ts';

/** A name in lower case, and its value. */
export type Attribute = readonly [name: string, value: string];

/** Whether the current token is an arrow with attributes behind it, and not one with KNN. */
export function isAtAttributes(reader: QueryReader): boolean {
  return reader.is('=>') && !reader.isFollowedBy('[');
}

export function attributeList(reader: QueryReader): Attribute[] {
  const attributes: Attribute[] = [];
  reader.expect('=>');
  reader.expect('{');
  while (reader.is('parameter')) {
    const name = reader.next().text.toLowerCase();
    reader.expect(':');
    attributes.push([name, reader.plainTerm()]);
    if (!reader.accept(';')) break;
  }
  reader.expect('}');
  return attributes;
}

export function meaningOf([name, value]: Attribute): Attributes {
  const number = readNumber(value);
  const truth = ['false', 'true', '0', '1'].indexOf(value.toLowerCase());
  switch (name) {
    case 'weight': return number >= 0 && number < Infinity ? { weight: number } : invalid(name, value);
    case 'slop': return Number.isSafeInteger(number) && number >= -1 ? { slop: number } : invalid(name, value);
    case 'inorder': return truth >= 0 ? { isInOrder: truth % 2 === 1 } : invalid(name, value);
    case 'phonetic': return truth >= 0 ? { isPhonetic: truth % 2 === 1 } : invalid(name, value);
    default: throw new SearchError(`Invalid attribute ${name}`);
  }
}

function invalid(name: string, value: string): never {
  throw new SearchError(`Invalid value (${value.slice(0, 128)}) for \`${name}\``);
}
