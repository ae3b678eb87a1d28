/**
 * What the clients of a schedule do. Each operation is atomic, and writes its own name, so that whoever reads a value or an effect can tell
 * which operation it comes from.
 */
import type { Random } from '../../../src/base/random.ts';

export type Reply = string | null | Reply[];

export interface Operation {
  readonly name: string;
  readonly client: number;
  readonly commands: readonly (readonly string[])[];
  /** The keys whose values the last reply has, in its order. It may have more behind them. */
  readonly reads: readonly string[];
  /** The keys that are set, and the list that is pushed to. */
  readonly writes: readonly string[];
  /** Whether the operation waits for an element of a list. */
  readonly pops: boolean;
  /** When it was sent and answered, by a count of such events. */
  sentAt: number;
  answeredAt: number;
  /** The last reply as a flat list, without the OK of writes. */
  values: (string | null)[];
}

type Form = Pick<Operation, 'commands'> & Partial<Pick<Operation, 'reads' | 'writes' | 'pops'>>;

const script = "local seen = {} for i, key in ipairs(KEYS) do seen[i] = redis.call('SET', key, ARGV[1], 'GET') end return seen";

export class Operations {
  readonly all: Operation[] = [];
  readonly #random: Random;
  readonly #keys: readonly string[];
  readonly #lists: readonly string[];

  constructor(random: Random, keys: readonly string[], lists: readonly string[]) {
    this.#random = random;
    this.#keys = keys;
    this.#lists = lists;
  }

  /** Makes any operation. */
  next(client: number, mayBlock: boolean): Operation {
    const name = this.#nextName;
    const [a, b, c] = this.#shuffled(this.#keys) as [string, string, string];
    const [list, otherList] = this.#shuffled(this.#lists) as [string, string];
    const common: Form[] = [
      { commands: [['SET', a, name]], writes: [a] },
      { commands: [['SET', a, name, 'GET']], reads: [a], writes: [a] },
      { commands: [['GET', a]], reads: [a] },
      { commands: [['RPUSH', list, name]], writes: [list] },
    ];
    const rare: Form[] = [
      { commands: [['MGET', a, b, c]], reads: [a, b, c] },
      { commands: [['MSET', a, name, b, name]], writes: [a, b] },
      // So many keys are left to a worker.
      { commands: [['MGET', ...Array<string>(40).fill(a)]], reads: [a] },
      { commands: [['MULTI'], ['SET', a, name, 'GET'], ['GET', b], ['SET', c, name], ['EXEC']], reads: [a, b], writes: [a, c] },
      { commands: [['MULTI'], ['GET', a], ['RPUSH', list, name], ['EXEC']], reads: [a], writes: [list] },
      { commands: [['EVAL', script, '1', a, name]], reads: [a], writes: [a] },
      { commands: [['EVAL', script, '2', a, b, name]], reads: [a, b], writes: [a, b] },
      { commands: [['PING']] },
    ];
    const pops: Form[] = [{ commands: [['BLPOP', list, '0']], pops: true }, { commands: [['BLPOP', list, otherList, '0']], pops: true }];
    const kind = this.#random.below(10);
    const forms = kind < 3 && mayBlock ? pops : kind < 7 ? common : rare;
    return this.#add(client, forms[this.#random.below(forms.length)]!);
  }

  push(client: number, list: string): Operation {
    return this.#add(client, { commands: [['RPUSH', list, this.#nextName]], writes: [list] });
  }

  get #nextName(): string {
    return `op${this.all.length}`;
  }

  #add(client: number, form: Form): Operation {
    this.all.push({ name: this.#nextName, client, reads: [], writes: [], pops: false, sentAt: 0, answeredAt: Infinity, values: [], ...form });
    return this.all.at(-1)!;
  }

  #shuffled(items: readonly string[]): string[] {
    const left = [...items];
    return items.map(() => left.splice(this.#random.below(left.length), 1)[0]!);
  }
}

/** Returns the replies or commands that a text has whole, from offset `from` on, and where they end. Annotations of the AOF are passed over. */
export function parseAll(text: string, from = 0): { items: Reply[]; end: number } {
  let at = from;
  const parse = (): Reply | undefined => {
    const lineEnd = text.indexOf('\r\n', at);
    if (lineEnd < 0) return undefined;
    const [type, line] = [text[at], text.slice(at + 1, lineEnd)];
    at = lineEnd + 2;
    if (type === '#') return parse();
    if (type !== '$' && type !== '*') return type + line;
    if (line === '-1') return null;
    if (type === '$') return (at += Number(line) + 2) > text.length ? undefined : text.slice(lineEnd + 2, at - 2);
    const items = Array.from({ length: Number(line) }, parse);
    return items.includes(undefined) ? undefined : items as Reply[];
  };
  const items: Reply[] = [];
  let end = from;
  for (let item = parse(); item !== undefined; item = parse()) {
    items.push(item);
    end = at;
  }
  return { items, end };
}
