/**
 * The commands of one client on its values that shrink. Its keys are `NAME:KIND:NUMBER`, and no other client has them.
 */
import type { Command } from '../grammar.ts';
import type { Pick } from '../pick.ts';
import type { Kind, Plan } from './plan.ts';
import { document, member, text } from './values.ts';

const feedLength = 30;
/** No command on many keys names more. */
const wideKeyCountMax = 800;
/** The model takes all values to shrink, but larger documents and elements stay plain (docs/compression.md). */
const [documentBytesMax, elementBytesMax] = [1_500_000, 100_000];

export class DataGrammar {
  readonly #pick: Pick;
  readonly #plan: Plan;
  readonly #name: string;
  /** The keys of each kind so far, or for lists and streams the commands that have added to them. */
  readonly #counts = new Map<Kind, number>();
  #lastId = 0;

  constructor(pick: Pick, plan: Plan, name: string) {
    this.#pick = pick;
    this.#plan = plan;
    this.#name = name;
  }

  /** Returns commands that add data. */
  add(kind: Kind): Command[] {
    const pick = this.#pick;
    const count = this.#counts.get(kind) ?? 0;
    this.#counts.set(kind, count + 1);
    const key = this.#keyAt(kind, count);
    const some = <T>(draw: () => T): T[] => Array.from({ length: 40 + pick.below(60) }, draw);
    switch (kind) {
      case 'text':
        return [['SET', key, text(pick, this.#valueBytes())]];
      case 'json':
        return [['JSON.SET', key, '$', document(pick, Math.min(documentBytesMax, this.#valueBytes()))]];
      case 'feed':
        return [['RPUSH', key, ...this.#elements(feedLength)]];
      case 'list':
        return [[pick.of(['LPUSH', 'RPUSH']), key, ...this.#longElements(40)]];
      case 'stream':
        return this.#longElements(10).map((line) => ['XADD', key, `${++this.#lastId}-0`, 'line', line]);
      case 'hash':
        return [['HSET', key, ...some(() => [member(pick), 'v'.repeat(60)]).flat()]];
      case 'set':
        return [['SADD', key, ...some(() => member(pick))]];
      case 'zset':
        return [['ZADD', key, ...some(() => ['1', member(pick)]).flat()]];
    }
  }

  /** Returns a read or a write of a few keys, which adds at most `valueBytes` or a feed to the bytes of its words. */
  use(kind: Kind): Command[] {
    return this.#pick.of(this.#uses(kind, this.key(kind), this.key(kind)))();
  }

  /** Returns the same short command for very many keys or nodes. It adds next to nothing, and has a short reply. */
  sweep(kind: Kind): Command[] {
    const pick = this.#pick;
    const sweeps: Record<Kind, ((key: string) => Command[])[]> = {
      text: [(k) => [['STRLEN', k]], (k) => [['GETRANGE', k, '5', '9']], (k) => [['SETRANGE', k, '3', 'ab']]],
      json: [(k) => [['JSON.GET', k, '$.count']], (k) => [['JSON.NUMINCRBY', k, '$.count', '1']]],
      feed: [(k) => [['LPOS', k, 'absent']], (k) => [['LMOVE', k, k, 'LEFT', 'RIGHT']]],
      list: [(k) => [['LSET', k, this.#index(), text(pick, 300)]], (k) => [['LINDEX', k, this.#index()]]],
      stream: [(k) => [['XDEL', k, this.#id()]], (k) => [['XRANGE', k, this.#id(), '+', 'COUNT', '1']]],
      hash: [(k) => [['HGET', k, member(pick)]], (k) => [['HINCRBY', k, 'count', '1']]],
      set: [(k) => [['SISMEMBER', k, member(pick)]], (k) => [['SREM', k, member(pick)]]],
      zset: [(k) => [['ZRANK', k, member(pick)]], (k) => [['ZINCRBY', k, '1', member(pick)]]],
    };
    const keys = this.manyKeys(kind);
    return (isLong(kind) ? keys.slice(0, 300) : keys).flatMap(pick.of(sweeps[kind]));
  }

  /** Returns one command that reads very many values, or all of a long one. */
  wide(kind: Kind): Command {
    const pick = this.#pick;
    const [keys, target] = [this.manyKeys(kind), this.key(kind)];
    const counted = [String(keys.length), ...keys];
    const wides: Record<Kind, Command[]> = {
      text: [
        ['BITOP', 'AND', target, ...keys],
        ['MGET', ...keys.slice(0, Math.ceil(1e6 / this.#plan.valueBytes))],
      ],
      json: [['JSON.MGET', ...keys, '$.count']],
      feed: [['LMPOP', ...counted, 'LEFT']],
      list: [
        ['LPOS', target, 'absent'],
        ['LREM', target, '0', 'absent'],
        ['LINSERT', target, 'AFTER', 'absent', 'x'],
      ],
      stream: [
        ['XREAD', 'COUNT', '200', 'STREAMS', target, this.#id()],
        ['XINFO', 'STREAM', target],
      ],
      hash: [['EXISTS', ...keys]],
      set: [
        ['SUNION', ...keys],
        ['SUNIONSTORE', target, ...keys],
        ['SINTERCARD', ...counted],
        ['SDIFF', ...keys],
      ],
      zset: [
        ['ZUNIONSTORE', target, ...counted, 'AGGREGATE', 'MAX'],
        ['ZINTER', ...counted],
        ['ZDIFF', ...counted],
      ],
    };
    return pick.of([...wides[kind], ['TOUCH', ...keys]]);
  }

  /** Returns a key that has been written, unless that was refused. */
  key(kind: Kind): string {
    return this.#keyAt(kind, this.#pick.below(this.#counts.get(kind) ?? 1));
  }

  manyKeys(kind: Kind): string[] {
    const count = this.#counts.get(kind) ?? 1;
    const length = Math.min(count, wideKeyCountMax);
    const first = this.#pick.below(count - length + 1);
    return Array.from({ length }, (_, i) => this.#keyAt(kind, first + i));
  }

  #uses(kind: Kind, key: string, other: string): (() => Command[])[] {
    const pick = this.#pick;
    const line = text(pick, 300);
    const whole = [one('COPY', key, other, 'REPLACE'), one('RENAME', key, other), one(pick.of(['DEL', 'UNLINK']), key)];
    const ends = [one('LPOP', key), one('RPOP', key, '3'), one('LMOVE', key, other, 'RIGHT', 'LEFT')];
    switch (kind) {
      case 'text':
        return [
          ...whole,
          one('GET', key),
          one('MGET', key, other),
          one('APPEND', key, line),
          one('GETDEL', key),
          one('BITCOUNT', key),
          one('GETEX', key, 'EX', '1000000'),
          one('BITOP', 'NOT', other, key),
          () => [['SET', key, text(pick, this.#valueBytes()), 'GET']],
        ];
      case 'json':
        return [
          ...whole,
          one('JSON.GET', key),
          one('JSON.ARRPOP', key, '$.lines'),
          one('JSON.DEL', key, '$.lines[0]'),
          one('JSON.ARRAPPEND', key, '$.lines', `{"note":"${line}"}`),
          one('JSON.MERGE', key, '$', '{"count":7}'),
        ];
      case 'feed':
        return [
          ...whole,
          ...ends,
          one('LRANGE', key, '0', '-1'),
          one('SORT', key, 'BY', 'nosort', 'STORE', other),
          () => [
            ['LPUSH', key, line],
            ['LTRIM', key, '0', String(feedLength - 1)],
          ],
        ];
      case 'list': {
        const from = this.#index();
        return [
          ...ends,
          one('LRANGE', key, from, String(Number(from) + 50)),
          one('LSET', key, from, line),
          one('LTRIM', key, '2', '-3'),
          one('LLEN', key),
        ];
      }
      case 'stream':
        return [
          one('XREVRANGE', key, this.#id(), '-', 'COUNT', '50'),
          one('XDEL', key, this.#id(), this.#id()),
          one('XTRIM', key, 'MINID', String(this.#lastId >> 6)),
          one('XACK', key, 'readers', this.#id()),
          one('XGROUP', 'CREATE', key, 'readers', '0'),
          one('XAUTOCLAIM', key, 'readers', 'second', '0', '0', 'COUNT', '5'),
          one('XREADGROUP', 'GROUP', 'readers', 'first', 'COUNT', '5', 'STREAMS', key, '>'),
        ];
      case 'hash':
        return [...whole, one('HGETALL', key), one('HDEL', key, member(pick)), one('HSET', key, member(pick), 'v')];
      case 'set':
        return [
          ...whole,
          one('SMEMBERS', key),
          one('SMOVE', key, other, member(pick)),
          one('SUNIONSTORE', other, key, this.key(kind)),
        ];
      case 'zset':
        return [
          ...whole,
          one('ZRANGE', key, '0', '-1', 'WITHSCORES'),
          one('ZPOPMIN', key),
          one('ZRANGESTORE', other, key, '0', '-2'),
        ];
    }
  }

  #keyAt(kind: Kind, index: number): string {
    return `${this.#name}:${kind}:${isLong(kind) ? index % this.#plan.longKeyCount : index}`;
  }

  #valueBytes(): number {
    return Math.ceil(this.#plan.valueBytes / (1 + this.#pick.below(3)));
  }

  #elements(length: number): string[] {
    const bytes = this.#pick.of([300, 1000, Math.min(3000, this.#plan.valueBytes)]);
    return Array.from({ length }, () => text(this.#pick, bytes));
  }

  /** Returns what one command adds to a long list or stream, which is seldom one large element. */
  #longElements(countMax: number): string[] {
    const pick = this.#pick;
    if (!pick.chance(0.003)) return this.#elements(1 + pick.below(countMax));
    return [text(pick, Math.min(elementBytesMax, this.#valueBytes()))];
  }

  /** Returns a position that a long list mostly has. */
  #index(): string {
    return String(this.#pick.below(Math.ceil((15 * (this.#counts.get('list') ?? 1)) / this.#plan.longKeyCount)));
  }

  #id(): string {
    return `${this.#pick.below(this.#lastId + 1)}-0`;
  }
}

export function isLong(kind: Kind): boolean {
  return kind === 'list' || kind === 'stream';
}

function one(...words: string[]): () => Command[] {
  return () => [words];
}
