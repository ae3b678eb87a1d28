/**
 * What came after format 1, as commands that write it and questions about it (write-newer-types.ts). What comes next gets a folder of its own, since
 * the files of a folder never change.
 */
import { toAnswerText } from '../conformance/answer-text.ts';
import { commandsOf } from '../families/samples.ts';
import type { RespClient, Word } from '../support/resp-client.ts';

const expiresAt = 4_102_444_800;

type Commands = readonly (readonly Word[])[];

export interface NewerTypes {
  /** What the base of the log holds, and what follows it. */
  readonly base: Commands;
  readonly increment: Commands;
  readonly questions: Commands;
}

const valuesBase: Commands = [
  ['VADD', 'points', 'VALUES', 3, 1, 0, 0, 'east', 'SETATTR', '{"x":1}'],
  ['VADD', 'points', 'VALUES', 3, 0, 1, 0, 'north'],
  ['VADD', 'exact', 'VALUES', 2, 0.25, -0.5, 'a', 'NOQUANT', 'M', 4],
  ['VADD', 'reduced', 'REDUCE', 2, 'VALUES', 4, 1, 2, 3, 4, 'a'],
  ['ARMSET', 'array', 0, 'first', 5, 17, 100_000, 'far'],
  ['SADDEX', 'members', 'EXAT', expiresAt, 'MEMBERS', 2, 'a', 'b'],
  ['SADD', 'members', 'c'],
];

const valuesIncrement: Commands = [
  ['VADD', 'points', 'VALUES', 3, 0.5, 0.5, 0.5, 'between'],
  ['VADD', 'points', 'VALUES', 3, 0, 0, 1, 'gone'],
  ['VREM', 'points', 'gone'],
  ['VSETATTR', 'points', 'north', '{"y":1}'],
  ['VADD', 'reduced', 'REDUCE', 2, 'VALUES', 4, 4, 3, 2, 1, 'b'],
  ['ARSET', 'array', 6, 'next'],
  ['ARDEL', 'array', 0],
  ['ARINSERT', 'array', 'inserted'],
  ['SEXPIREAT', 'members', expiresAt + 1, 'MEMBERS', 1, 'c'],
  ['SPERSIST', 'members', 'MEMBERS', 1, 'a'],
];

const valuesQuestions: Commands = [
  ['DBSIZE'],
  ...['points', 'exact', 'reduced'].flatMap((key) => [['VCARD', key], ['VDIM', key], ['VRANGE', key, '-', '+']]),
  ...['east', 'north', 'between'].flatMap((name) => [['VEMB', 'points', name], ['VGETATTR', 'points', name], ['VLINKS', 'points', name]]),
  ['VSIM', 'points', 'VALUES', 3, 1, 0.1, 0, 'WITHSCORES'],
  ['VEMB', 'exact', 'a'], ['VEMB', 'reduced', 'a'], ['VEMB', 'reduced', 'b'],
  ['ARSCAN', 'array', 0, 1_000_000], ['ARLEN', 'array'], ['ARNEXT', 'array'],
  ['SMISMEMBER', 'members', 'a', 'b', 'c'], ['SEXPIRETIME', 'members', 'MEMBERS', 3, 'a', 'b', 'c'],
];

const moduleTypes = ['MBbloom--', 'MBbloomCF', 'CMSk-TYPE', 'TopK-TYPE', 'TDIS-TYPE', 'ReJSON-RL', 'TSDB-TYPE'];

/** By the folder that has the files. */
export const newerTypes: Readonly<Record<string, NewerTypes>> = {
  'newer-types': { base: valuesBase, increment: valuesIncrement, questions: valuesQuestions },
  json: {
    base: [
      ['JSON.SET', 'record', '$', '{"b":1,"a":[1.0,18446744073709551615,"é"],"c":{"d":true},"e":null}'], ['EXPIREAT', 'record', expiresAt],
      ['JSON.SET', 'vector', '$', '{"v":[0.1,0.2],"n":-7}', 'FPHA', 'FP16'],
    ],
    increment: [
      ['JSON.DEL', 'record', 'b'], ['JSON.MERGE', 'record', '$.c', '{"d":null,"f":[1,2,3]}'], ['JSON.NUMINCRBY', 'record', '$.c.f[?!(@==2)]', 0.5],
      ['JSON.STRAPPEND', 'record', '$..[?(@=~"^é")]', '"!"'], ['JSON.ARRPOP', 'record', '$.c.f', 0], ['JSON.MSET', 'new', '$', '[]', 'vector', '$.n', 1],
    ],
    questions: [['DBSIZE'], ['JSON.MGET', 'record', 'vector', 'new', '$'], ['JSON.GET', 'vector', '$.v[0]'], ['EXPIRETIME', 'record']],
  },
  'module-types': {
    base: commandsOf(moduleTypes, 'make'),
    increment: [...commandsOf(moduleTypes, 'change'), ...commandsOf(moduleTypes, 'make', 'logged:')],
    questions: [['DBSIZE'], ...commandsOf(moduleTypes, 'ask'), ...commandsOf(moduleTypes, 'ask', 'logged:')],
  },
  'series-rules': {
    base: [
      'TS.CREATE raw LABELS t x', 'TS.CREATE mean ENCODING UNCOMPRESSED LABELS t x', 'TS.CREATERULE raw mean AGGREGATION twa 10 3', 'TS.MADD raw 1 1.5 raw 14 2 raw 15 nan',
    ].map((line) => line.split(' ')),
    increment: [
      'TS.CREATE sums', 'TS.CREATERULE raw sums AGGREGATION sum 20', 'TS.CREATE gone', 'TS.CREATERULE raw gone AGGREGATION max 5', 'TS.MADD raw 17 4 raw 25 8 raw 2 3',
      'TS.DELETERULE raw gone', 'RENAME sums total', 'TS.DEL raw 14 14', 'TS.INCRBY raw 1 TIMESTAMP 26',
    ].map((line) => line.split(' ')),
    questions: ['TS.MRANGE - + LATEST FILTER t=x', 'TS.RANGE total - + LATEST', 'TS.RANGE gone - + LATEST'].map((line) => line.split(' ')),
  },
  'search': {
    base: [
      ['FT.CREATE', 'items', 'PREFIX', 1, 'item:', 'STOPWORDS', 1, 'red', 'SCHEMA', 'title', 'TEXT', 'WEIGHT', 2, 'tags', 'TAG', 'SEPARATOR', ';', 'CASESENSITIVE', 'at', 'GEO'],
      ['FT.CREATE', 'dropped', 'SCHEMA', 'title', 'TEXT'], ['FT.ALIASADD', 'old', 'items'],
      ['HSET', 'item:1', 'title', 'the red shoes', 'tags', 'A;b,c', 'at', '2.35,48.85', 'price', 5], ['JSON.SET', 'doc:1', '$', '{"v":[1,0]}'],
    ],
    increment: [
      ['FT.CREATE', 'docs', 'ON', 'JSON', 'SCHEMA', '$.v', 'AS', 'v', 'VECTOR', 'HNSW', 6, 'TYPE', 'FLOAT32', 'DIM', 2, 'DISTANCE_METRIC', 'L2'],
      ['FT.ALTER', 'items', 'SCHEMA', 'ADD', 'price', 'NUMERIC'], ['FT.DROPINDEX', 'dropped'], ['FT.ALIASDEL', 'old'], ['FT.ALIASADD', 'new', 'items'],
      ['HSET', 'item:2', 'title', 'a shoe', 'price', 3], ['JSON.SET', 'doc:2', '$', '{"v":[0,3]}'],
    ],
    questions: [
      ['FT._LIST'], ['FT.SEARCH', 'old', '*'], ['FT.SEARCH', 'new', 'shoe', 'SORTBY', 'price', 'RETURN', 1, 'price'], ['FT.SEARCH', 'items', 'red'],
      ['FT.SEARCH', 'items', 'the @tags:{A} @at:[2 49 50 km]', 'NOCONTENT'], ['FT.SEARCH', 'items', '@tags:{a}'],
      ['FT.SEARCH', 'docs', '*=>[KNN 2 @v $v AS d]', 'PARAMS', 2, 'v', 'aaa?aaa?', 'SORTBY', 'd', 'NOCONTENT', 'DIALECT', 2],
    ],
  },
  'search-versions': {
    base: [['FT.CREATE', 'first', 'SCHEMA', 't', 'TAG'], ['_FT._SETVERSION', '{"changes":{"1000":1000},"restored":[]}'], ['HSET', 'k', 't', 'x']],
    increment: [['FT.CREATE', 'second', 'SCHEMA', 't', 'TEXT'], ['_FT._SETVERSION', '{"changes":{"1000":2000},"restored":["first"]}']],
    questions: [['FT._LIST'], ['FT.SEARCH', 'first', '@t:{x}'], ['FT.SEARCH', 'second', 'x']],
  },
  'search-words': {
    base: [
      ['FT.CREATE', 'items', 'SCHEMA', 'title', 'TEXT', 'area', 'GEOSHAPE', 'FLAT'], ['HSET', 'item:1', 'title', 'shoe', 'area', 'POINT(1 1)'],
      ['FT.SYNUPDATE', 'items', 'feet', 'shoe', 'boot'], ['FT.DICTADD', 'words', 'sandal', 'clog'], ['FT.SUGADD', 'hints', 'shoe', 2, 'PAYLOAD', 'p'],
      ['CMS.INITBYDIM', 'counts', 20, 3, 'CELL_SIZE', 2], ['CMS.INCRBY', 'counts', 'a', 7],
    ],
    increment: [['FT.SYNUPDATE', 'items', 'feet', 'clog'], ['FT.DICTDEL', 'words', 'clog'], ['FT.SUGADD', 'hints', 'shirt', 1], ['CMS.INCRBY', 'counts', 'a', -2]],
    questions: [
      ['FT.SEARCH', 'items', 'clog', 'NOCONTENT'], ['FT.SEARCH', 'items', 'boot', 'NOCONTENT'], ['FT.DICTDUMP', 'words'], ['FT.SUGGET', 'hints', 'sh', 'WITHPAYLOADS'],
      ['FT.SEARCH', 'items', '@area:[WITHIN $a]', 'PARAMS', 2, 'a', 'POLYGON((0 0, 0 2, 2 2, 2 0, 0 0))', 'NOCONTENT', 'DIALECT', 2], ['CMS.QUERY', 'counts', 'a'], ['CMS.INFO', 'counts'],
    ],
  },
  'path-hashes': {
    base: [
      ['PHMSET', 'paths', 'a/b', 'FIELDS', 2, 'f', '1', 'g', '2', 'a/bc', 'FIELDS', 1, 'f', '3'],
      ['SET', 'kept', 'v'], ['BLESS', 'SET', 'kept', 'NO-EVICT'], ['SET', 'common', 'v'],
    ],
    increment: [
      ['PHSET', 'paths', 'a', 'FIELDS', 1, 'f', '4'], ['PHDEL', 'paths', 'a/b', 'g'], ['PHPATHDEL', 'paths', 'a/bc'],
      ['RPUSH', 'list', 'a'], ['BLESS', 'SET', 'list', 'NO-EVICT'],
    ],
    questions: [
      ['DBSIZE'], ['PHPATHCOUNT', 'paths'], ['PHGETALL', 'paths', 'a'], ['PHGETALL', 'paths', 'a/b'], ['PHPATHEXISTS', 'paths', 'a/bc'],
      ['BLESS', 'GET', 'kept'], ['BLESS', 'GET', 'list'], ['BLESS', 'GET', 'common'],
    ],
  },
};

/** Returns each question with its answer. */
export async function ask(client: RespClient, questions: Commands): Promise<string> {
  const lines: string[] = [];
  for (const words of questions) lines.push(words.join(' '), `  ${toAnswerText(await client.callRaw(...words))}`);
  return `${lines.join('\n')}\n`;
}
