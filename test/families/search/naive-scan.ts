/**
 * Random writes and random queries, and the answers of a scan that knows nothing of indexes. It reads the documents from the server, so any
 * command may have made them. Both indexes have the same fields; the words are too short for stems.
 */
import { deepEqual, ok } from 'node:assert/strict';
import { Random } from '../../../src/base/random.ts';
import { distanceMeters } from '../../../src/structures/geo/geo-distance.ts';
import type { RespClient, Word } from '../../support/resp-client.ts';
import { seed } from '../../unit/base/seed.ts';

const vector = (algorithm: string) => `VECTOR ${algorithm} 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2`;
export const creations = [
  `FT.CREATE h ON HASH PREFIX 1 h: SCHEMA a TEXT WEIGHT 2 b TEXT g TAG INDEXMISSING n NUMERIC p GEO v ${vector('FLAT')}`,
  `FT.CREATE j ON JSON PREFIX 1 j: SCHEMA $.a AS a TEXT WEIGHT 2 $.b AS b TEXT $.g AS g TAG INDEXMISSING $.n AS n NUMERIC $.p AS p GEO $.v AS v ${vector('HNSW')}`,
].map((line) => line.split(' ') as [string, ...string[]]);

interface Document {
  key: string;
  a: string[];
  b: string[];
  g: string[] | undefined;
  n: number[];
  p: number[][];
  v: number[] | undefined;
}

interface Query {
  text: string;
  has: (document: Document) => boolean;
  score: (document: Document) => number;
}

const keyCount = 700;
const lengthOf = ({ a, b }: Document) => 2 * a.length + b.length;
const countIn = (words: string[], word: string) => words.filter((each) => each === word).length;
const frequencyOf = ({ a, b }: Document, word: string) => 2 * countIn(a, word) + countIn(b, word);
const blobOf = (elements: number[]) => Buffer.from(new Float32Array(elements).buffer);

export class NaiveScan {
  readonly #random = new Random(seed);

  /** With `inCluster` each command names one key. */
  writes(count: number, inCluster = false): Word[][] {
    return Array.from({ length: count }, () => {
      const isJson = this.#below(3) === 0;
      const [key, other] = [0, 1].map(() => `${this.#below(30) === 0 ? 'x' : isJson ? 'j' : 'h'}:${this.#below(keyCount)}`) as [string, string];
      const field = this.#pick(['a', 'b', 'g', 'n', 'p', 'v']);
      if (this.#below(3) > 0) return isJson ? ['JSON.SET', key, '$', JSON.stringify(this.#values())] : ['HSET', key, ...this.#fields()];
      const own = isJson
        ? [['JSON.DEL', key, `$.${field}`], ['JSON.SET', key, '$.b', JSON.stringify(this.#text())], ['JSON.ARRAPPEND', key, '$.n', this.#below(50)], ['JSON.SET', key, '$.n', '"bad"']]
        : [['HDEL', key, field], ['HINCRBYFLOAT', key, 'n', 1.5], ['HSET', key, 'n', 'bad'], ['HPEXPIRE', key, 500 + this.#below(2000), 'FIELDS', 2, field, 'a']];
      const common = [['DEL', key], ['UNLINK', key], ['SET', key, 'plain', 'PX', 900], ['PEXPIRE', key, 500 + this.#below(2000)], ['PERSIST', key]];
      const several = [
        ['RENAME', key, other], ['COPY', key, other, 'REPLACE'], ['MOVE', key, 1],
        ['EVAL', 'redis.call("del", ARGV[2]) return redis.pcall("hset", ARGV[1], "b", ARGV[3])', 0, key, other, this.#text()],
      ];
      return this.#pick([...own, ...common, ...(inCluster ? [] : several)]);
    });
  }

  /** Compares the answers of `asked` with a scan of what `holders` have. */
  async check(asked: RespClient, queryCount: number, holders = [asked]): Promise<void> {
    for (const index of ['h', 'j']) {
      // The first search comes before the scan, which removes what has expired and brings values back from disk.
      const before = await asked.call('FT.SEARCH', index, '-@g:{t1}', 'NOCONTENT', 'LIMIT', 0, 10_000) as string[];
      const documents = (await Promise.all(holders.map((holder) => documentsOf(holder, index)))).flat();
      ok(documents.length > 50);
      deepEqual(before.slice(1).toSorted(), documents.filter(({ g }) => !g?.includes('t1')).map(({ key }) => key).toSorted());
      for (let i = 0; i < queryCount; i++) {
        const query = this.#query(documents, 2);
        const matches = documents.filter(query.has);
        const search = (text: string, ...options: Word[]) => asked.call('FT.SEARCH', index, text, ...options, 'DIALECT', 2) as Promise<any[]>;
        const message = `${index}: ${query.text} (TEST_SEED=${seed})`;
        const scored = await search(query.text, 'NOCONTENT', 'WITHSCORES', 'LIMIT', 0, 10_000);
        deepEqual(scored[0], matches.length, message);
        const scores = new Map(matches.map((document) => [document.key, query.score(document)]));
        const ranked = [...scores.values()].toSorted((a, b) => b - a);
        const wrong = ranked.filter((score, at) => !(Math.abs(score - scored[2 + 2 * at]) < 1e-6 && Math.abs(scores.get(scored[1 + 2 * at])! - score) < 1e-6));
        deepEqual([wrong.length, new Set(scored.filter((_, at) => at % 2 === 1)).size], [0, matches.length], message);

        const byKey = new Map(matches.map((document) => [document.key, document]));
        const numbers = matches.flatMap(({ n }) => n.slice(0, 1)).toSorted((a, b) => b - a).slice(2, 9);
        const sorted = await search(query.text, 'NOCONTENT', 'SORTBY', 'n', 'DESC', 'LIMIT', 2, 7);
        deepEqual(sorted.slice(1).flatMap((key) => byKey.get(key)!.n.slice(0, 1)), numbers, message);

        const point = this.#vector();
        const distanceOf = ({ v }: Document) => (v![0]! - point[0]!) ** 2 + (v![1]! - point[1]!) ** 2;
        const nearest = await search(`(${query.text})=>[KNN 5 @v $v EF_RUNTIME 1000 AS d]`, 'PARAMS', 2, 'v', blobOf(point), 'NOCONTENT', 'SORTBY', 'd');
        deepEqual(nearest.slice(1).map((key) => distanceOf(byKey.get(key)!)),
          matches.filter(({ v }) => v !== undefined).map(distanceOf).toSorted((a, b) => a - b).slice(0, 5), message);
        const within = await search(`(${query.text}) @v:[VECTOR_RANGE 200 $v]`, 'PARAMS', 2, 'v', blobOf(point), 'LIMIT', 0, 0);
        deepEqual(within, [matches.filter((document) => document.v !== undefined && distanceOf(document) <= 200).length], message);
      }
    }
  }

  #query(all: Document[], depth: number): Query {
    const mean = all.reduce((sum, document) => sum + lengthOf(document), 0) / all.length;
    const bm25 = (frequency: (document: Document) => number) => {
      const count = all.filter((document) => frequency(document) > 0).length;
      const rarity = Math.log(1 + (all.length - count + 0.5) / (count + 0.5));
      return (document: Document) => rarity * frequency(document) * 2.2 / (frequency(document) + 1.2 * (0.25 + 0.75 * lengthOf(document) / mean));
    };
    const ofWord = (word: string) => bm25((document) => frequencyOf(document, word));
    const unscored = (text: string, has: Query['has']): Query => ({ text, has, score: () => 0 });
    const [word, next] = [this.#word(), this.#word()];
    const kind = this.#below(depth === 0 ? 8 : 14);
    if (kind === 0) return { text: word, has: (document) => frequencyOf(document, word) > 0, score: ofWord(word) };
    if (kind === 1) return { text: `@b:${word}`, has: ({ b }) => b.includes(word), score: ofWord(word) };
    if (kind === 2) {
      const scores = new Map([...'0123456789'].map((digit) => [word.slice(0, 2) + digit, ofWord(word.slice(0, 2) + digit)]));
      const first = (document: Document) => [...scores.keys()].find((each) => frequencyOf(document, each) > 0);
      return { text: `${word.slice(0, 2)}*`, has: (document) => first(document) !== undefined, score: (document) => scores.get(first(document)!)!(document) };
    }
    if (kind === 3 && word !== next) {
      const scores = [ofWord(word), ofWord(next)];
      return { text: `"${word} ${next}"`, has: ({ a, b }) => [...a, ...b].join(' ').includes(`${word} ${next}`), score: (document) => scores[0]!(document) + scores[1]!(document) };
    }
    if (kind <= 4) {
      const tag = this.#tag();
      return { text: `@g:{${tag.toUpperCase()}}`, has: ({ g }) => g?.includes(tag) === true, score: bm25(({ g = [] }) => Number(g.includes(tag))) };
    }
    if (kind === 5) {
      const min = this.#below(100) - 60;
      const max = min + this.#below(60);
      return unscored(`@n:[(${min} ${max}]`, ({ n }) => n.some((value) => value > min && value <= max));
    }
    if (kind === 6) {
      const [[longitude, latitude], km] = [this.#point() as [number, number], 10 + this.#below(300)];
      return unscored(`@p:[${longitude} ${latitude} ${km} km]`, ({ p }) => p.some(([x, y]) => distanceMeters(longitude, latitude, x!, y!) <= km * 1000));
    }
    if (kind === 7) return unscored('ismissing(@g)', ({ g }) => g === undefined);
    const [left, right] = [this.#query(all, depth - 1), this.#query(all, depth - 1)];
    const both = (document: Document) => [left, right].reduce((sum, { has, score }) => sum + (has(document) ? score(document) : 0), 0);
    if (kind === 8) return unscored(`(-(${left.text}))`, (document) => !left.has(document));
    if (kind === 9) return { text: `((${left.text}) ~(${right.text}))`, has: left.has, score: both };
    if (kind <= 11) return { text: `((${left.text}) | (${right.text}))`, has: (document) => left.has(document) || right.has(document), score: both };
    return { text: `((${left.text}) (${right.text}))`, has: (document) => left.has(document) && right.has(document), score: both };
  }

  #values(): Record<string, any> {
    const some = <Value>(make: () => Value) => Array.from({ length: 1 + this.#below(3) }, make);
    const values = {
      a: this.#text(), b: this.#text(), g: some(() => this.#tag()), n: some(() => (this.#below(200) - 100) / 2), p: some(() => this.#point().join(',')), v: this.#vector(),
    };
    return Object.fromEntries(Object.entries(values).filter(([name]) => name === 'a' || this.#below(6) > 0));
  }

  #fields(): Word[] {
    return Object.entries(this.#values()).flatMap(([name, value]) => [name, name === 'v' ? blobOf(value) : name === 'g' ? value.join(' , ') : Array.isArray(value) ? value[0] : value]);
  }

  #text = () => Array.from({ length: 1 + this.#below(6) }, () => this.#word()).join(' ');
  #word = () => `w${this.#pick([...'xyz'])}${this.#below(1 + this.#below(10))}`;
  #tag = () => `t${this.#below(1 + this.#below(12))}`;
  #vector = () => [this.#below(100) - 50, this.#below(100) - 50];
  /** Points lie on both sides of the date line. */
  #point = () => [this.#pick([-1, 1]) * (180 - this.#below(64) / 16), 60 + this.#below(64) / 16];
  #below = (bound: number) => this.#random.below(bound);
  #pick = <Item>(items: Item[]) => items[this.#below(items.length)]!;
}

async function documentsOf(client: RespClient, index: string): Promise<Document[]> {
  const keys = await client.call('KEYS', `${index}:*`) as string[];
  const replies = await client.pipeline(keys.map((key) => (index === 'j' ? ['JSON.GET', key] : ['HMGET', key, 'a', 'b', 'g', 'n', 'p', 'v'])));
  return keys.flatMap((key, i) => {
    const reply = replies[i];
    const values = typeof reply === 'string' ? JSON.parse(reply) : Array.isArray(reply) && reply.some((value) => value !== null) ? ofHash(reply) : undefined;
    if (values === undefined || values.n === 'bad') return [];
    const { a, b, g, n = [], p = [], v } = values;
    return { key, a: a?.split(' ') ?? [], b: b?.split(' ') ?? [], g, n, p: p.map((point: string) => point.split(',').map(Number)), v };
  });
}

function ofHash([a, b, g, n, p, v]: (string | null)[]) {
  const blob = v === null ? undefined : Buffer.from(v!, 'latin1');
  return { a, b, g: g?.split(' , '), n: n === 'bad' ? n : n === null ? [] : [Number(n)], p: p === null ? [] : [p], v: blob && [blob.readFloatLE(0), blob.readFloatLE(4)] };
}
