/**
 * Parses the paths that Redis 8.8 accepts. Blanks may stand between any two tokens. Each method returns undefined, and stays where it
 * was, if its part does not come next.
 *
 * Redis's error names the last position at which a part was tried in vain, and those parts. `#part` keeps track of both.
 */
import { badPath } from '../errors.ts';
import {
  all, joined, nameSelector, numberLiteral, type Operand, type Operator, type Segment, type Selector, type Test,
} from './query.ts';
import { bareNameCharacters, filterNesting, Scanner } from './scanner.ts';

/** What errors call the parts, in the order in which they list them. */
const labels = {
  end: 'EOI', name: '<string>', names: "'<string>[,<string>,...]'", step: 'pos_number', integer: "'<number>'", decimal: 'decimal',
  indexes: "'<number>[,<number>,...]'", slice: "['start:end:steps']", current: 'from_current', absolute: 'from_root', true: 'boolean_true',
  false: 'boolean_false', null: 'null', comparison: 'single_filter', and: 'and', or: 'or', all: "'*'", recursive: "'..'", segments: 'root',
};
type Part = keyof typeof labels;

const blanks = / */y;
const bareName = new RegExp(`[${bareNameCharacters}]+`, 'y');
const quoted = /"(?:[^"\\]|\\["\\])*"|'(?:[^'\\]|\\['\\])*'/y;
const integer = /-?(?:[1-9]\d*|0)/y;
const positive = /[1-9]\d*/y;
const decimal = /-?(?:[1-9]\d*|0)(?:\.\d+)?/y;
const operator = /[<>]=?|[=!]=|=~/y;

export class RedisGrammar extends Scanner {
  #failedAt = 0;
  #failed: Part[] = [];

  /** Returns the segments of a text that begins with `$`. */
  parse(): Segment[] | undefined {
    this.accept('$');
    const segments = this.#segments() ?? [];
    return this.#part('end', () => this.at === this.text.length || undefined) && segments;
  }

  /** The error reply for a text that `parse` has refused. */
  get error(): string {
    return badPath(this.#failedAt, (Object.keys(labels) as Part[]).filter((part) => this.#failed.includes(part)).map((part) => labels[part]));
  }

  #segments(): Segment[] | undefined {
    return this.#part('segments', () => {
      const segments: Segment[] = [];
      for (let next = this.#segment() ?? child(this.#shorthand()); next !== undefined; next = this.#segment()) segments.push(next);
      return segments.length > 0 ? segments : undefined;
    });
  }

  #segment(): Segment | undefined {
    return this.#behind('.', () => child(this.#shorthand()))
      ?? this.#attempt(() => {
        const selectors = this.#word('recursive', '..') && (this.#shorthand() ?? this.#brackets());
        return selectors && { isRecursive: true, selectors };
      })
      ?? child(this.#behind('.', () => this.#brackets()) ?? this.#brackets());
  }

  #shorthand(): Selector[] | undefined {
    const name = this.#part('name', () => this.read(bareName));
    return name === undefined ? this.#word('all', '*') && [all] : [nameSelector(name)];
  }

  #brackets(): Selector[] | undefined {
    return this.#behind('[', () => {
      const selectors = this.#part('slice', () => this.#slice())
        ?? this.#part('indexes', () => this.#list(',', () => this.#integer()))?.map((index): Selector => ({ kind: 'index', index }))
        ?? this.#part('names', () => this.#list(',', () => this.#string()))?.map(nameSelector)
        ?? (this.#word('all', '*') && [all])
        ?? this.#behind('?', (): Selector[] | undefined => {
          const test = this.nested(filterNesting, () => this.#test());
          return test && [{ kind: 'filter', test }];
        });
      return selectors && this.#behind(']', () => selectors);
    });
  }

  #slice(): Selector[] | undefined {
    const first = this.at;
    const start = this.#integer();
    const slice = this.#behind(':', (): Selector[] => {
      const end = this.#integer();
      const step = this.#behind(':', () => Number(this.#part('step', () => this.read(positive)) ?? 1)) ?? 1;
      return [{ kind: 'slice', start, end, step }];
    });
    // Redis has several forms of slices, and so names none of their parts.
    if (slice === undefined && this.#failedAt === first) this.#failed = this.#failed.filter((part) => part !== 'integer');
    return slice;
  }

  #test(): Test | undefined {
    const alternatives = this.#list('or', () => {
      const tests = this.#list('and', () => this.#part('comparison', () => this.#comparison()) ?? this.#group());
      return tests && joined('and', tests);
    });
    return alternatives && joined('or', alternatives);
  }

  #group(): Test | undefined {
    return this.#behind('(', () => {
      const test = this.nested(1, () => this.#test());
      return test && this.#behind(')', () => test);
    });
  }

  #comparison(): Test | undefined {
    const left = this.#operand();
    return left && (this.#attempt((): Test | undefined => {
      const sign = this.read(operator) as Operator | undefined;
      const right = sign && this.#operand();
      return right && { kind: 'compare', operator: sign!, left, right };
    }) ?? { kind: 'exists', operand: left });
  }

  #operand(): Operand | undefined {
    const query = this.#part('current', () => this.#query('@')) ?? this.#part('absolute', () => this.#query('$'));
    if (query !== undefined) return query;
    const number = this.#part('decimal', () => this.read(decimal));
    if (number !== undefined) return numberLiteral(number);
    const text = this.#string();
    if (text !== undefined) return { kind: 'literal', value: text };
    const word = (['true', 'false', 'null'] as const).find((name) => this.#word(name, name));
    return word && { kind: 'literal', value: word === 'null' ? null : word === 'true' };
  }

  #query(start: '@' | '$'): Operand | undefined {
    return this.#behind(start, () => ({ kind: 'query', isAbsolute: start === '$', segments: this.#segments() ?? [] }));
  }

  #integer(): number | undefined {
    return this.#part('integer', () => {
      const digits = this.read(integer);
      return digits === undefined ? undefined : Number(digits) + 0;
    });
  }

  /** Redis skips blanks behind the opening quote as it does behind any token. */
  #string(): string | undefined {
    return this.#attempt(() => this.read(quoted))?.slice(1, -1).replace(/^ +/, '').replaceAll(/\\(.)/g, '$1');
  }

  #list<Item>(separator: ',' | 'and' | 'or', parse: () => Item | undefined): Item[] | undefined {
    const separate = (): boolean => (separator === ',' ? this.accept(',') : this.#word(separator, separator === 'and' ? '&&' : '||') === true);
    const items: Item[] = [];
    for (let item = parse(); item !== undefined; item = this.#attempt(() => (separate() ? parse() : undefined))) items.push(item);
    return items.length > 0 ? items : undefined;
  }

  #word(part: Part, token: string): true | undefined {
    return this.#part(part, () => this.accept(token) || undefined);
  }

  #behind<Result>(token: string, parse: () => Result | undefined): Result | undefined {
    return this.#attempt(() => (this.accept(token) ? parse() : undefined));
  }

  #attempt<Result>(parse: () => Result | undefined): Result | undefined {
    this.read(blanks);
    const start = this.at;
    const result = parse();
    if (result === undefined) this.at = start;
    return result;
  }

  /** Tries a part. If it fails, it stands in for its own parts that have failed at its start, unless that is just one. */
  #part<Result>(part: Part, parse: () => Result | undefined): Result | undefined {
    this.read(blanks);
    const start = this.at;
    const failedBefore = this.#failedAt === start ? this.#failed.length : 0;
    const result = this.#attempt(parse);
    if (result !== undefined || start < this.#failedAt) return result;
    if (start === this.#failedAt && this.#failed.length === failedBefore + 1) return undefined;
    this.#failed = [...this.#failed.slice(0, failedBefore), part];
    this.#failedAt = start;
    return undefined;
  }
}

function child(selectors: Selector[] | undefined): Segment | undefined {
  return selectors && { isRecursive: false, selectors };
}
