/**
 * A value of each type of the families, by the name that TYPE answers: the commands that make it, change it, and ask about it.
 * `@` stands for the key. The files in test/formats/module-types were written with these, so a sample stays as it is.
 */
export interface Sample {
  readonly make: readonly string[];
  readonly change: readonly string[];
  readonly ask: readonly string[];
}

const words = (count: number, word: (i: number) => string | number): string => Array.from({ length: count }, (_, i) => word(i)).join(' ');
const items = (count: number, prefix = 'item'): string => words(count, (i) => `${prefix}${i}`);
/** Numbers in no order, some of which repeat. */
const numbers = (count: number, step: number): string => words(count, (i) => ((i * step) % 257) / 4);

export const samples: Readonly<Record<string, Sample>> = {
  vectorset: {
    make: ['VADD @ VALUES 3 1 0 0 east SETATTR {"x":1}', 'VADD @ VALUES 3 0 1 0 north'],
    change: ['VADD @ VALUES 3 0.5 0.5 0.5 between', 'VREM @ north'],
    ask: ['VRANGE @ - +', 'VGETATTR @ east', 'VSIM @ VALUES 3 1 0.1 0 WITHSCORES'],
  },
  array: {
    make: [`ARSET @ 0 ${items(30)}`, 'ARSET @ 100000 far'],
    change: ['ARDEL @ 3', 'ARINSERT @ inserted'],
    ask: ['ARSCAN @ 0 1000000', 'ARNEXT @'],
  },
  pathhash: {
    make: [`PHSET @ a/b FIELDS 10 ${items(20)}`, 'PHSET @ a/bc FIELDS 1 f 3'],
    change: ['PHDEL @ a/b item0', 'PHSET @ a FIELDS 1 f 4'],
    ask: ['PHPATHCOUNT @', 'PHGET @ a/b item0 item2', 'PHGETALL @ a'],
  },
  'MBbloom--': {
    make: ['BF.RESERVE @ 0.05 20', `BF.MADD @ ${items(50)}`],
    change: [`BF.MADD @ ${items(30, 'more')}`],
    ask: ['BF.DEBUG @', `BF.MEXISTS @ ${items(60)} more1`],
  },
  MBbloomCF: {
    make: ['CF.RESERVE @ 32 EXPANSION 2', `CF.INSERT @ ITEMS ${items(50)}`],
    change: ['CF.DEL @ item3', 'CF.COMPACT @', `CF.INSERTNX @ ITEMS ${items(60, 'more')}`],
    ask: ['CF.DEBUG @', `CF.MEXISTS @ ${items(60)} more1`],
  },
  'CMSk-TYPE': {
    make: ['CMS.INITBYDIM @ 20 3', `CMS.INCRBY @ ${words(30, (i) => `item${i} ${i}`)}`],
    change: ['CMS.MERGE @ 1 @ WEIGHTS 3', 'CMS.INCRBY @ item1 1000'],
    ask: ['CMS.INFO @', `CMS.QUERY @ ${items(10)}`],
  },
  // The table is so narrow that items wear each other down, which takes random numbers.
  'TopK-TYPE': {
    make: ['TOPK.RESERVE @ 5 4 3 0.9', `TOPK.ADD @ ${numbers(100, 7)}`],
    change: [`TOPK.ADD @ ${numbers(100, 11)}`, 'TOPK.INCRBY @ often 40 seldom 9'],
    ask: ['TOPK.LIST @ WITHCOUNT', `TOPK.COUNT @ ${numbers(10, 7)}`],
  },
  // Both steps end with centroids that are not merged yet.
  'TDIS-TYPE': {
    make: ['TDIGEST.CREATE @ COMPRESSION 10', `TDIGEST.ADD @ ${numbers(100, 7)}`],
    change: [`TDIGEST.ADD @ ${numbers(100, 11)}`],
    ask: ['TDIGEST.QUANTILE @ 0 0.1 0.5 0.9 1', 'TDIGEST.RANK @ 20'],
  },
  'ReJSON-RL': {
    make: [`JSON.SET @ $ {"name":"Zoë","2":true,"big":9007199254740993,"real":1.0,"list":[${words(40, (i) => i).replaceAll(' ', ',')}],"in":{"none":null}}`],
    change: ['JSON.NUMINCRBY @ $.big 2', 'JSON.ARRAPPEND @ $.list "last"', 'JSON.DEL @ $.name', 'JSON.MERGE @ $.in {"new":[0.5]}'],
    ask: ['JSON.GET @', 'JSON.OBJKEYS @'],
  },
  'trietype0': {
    make: ['FT.SUGADD @ shoe 2 PAYLOAD p', 'FT.SUGADD @ shirt 1', 'FT.SUGADD @ sock 3'],
    change: ['FT.SUGADD @ shirt 4 INCR', 'FT.SUGDEL @ sock'],
    ask: ['FT.SUGLEN @', 'FT.SUGGET @ s WITHSCORES WITHPAYLOADS'],
  },
  // A series with labels or rules would not go to disk.
  'TSDB-TYPE': {
    make: ['TS.CREATE @ CHUNK_SIZE 128 DUPLICATE_POLICY SUM', `TS.MADD ${words(60, (i) => `@ ${1000 + i * 10} ${((i * 7) % 23) / 4}`)}`],
    change: ['TS.ADD @ 1015 -1.5', 'TS.ADD @ 1020 1', 'TS.DEL @ 1100 1200', 'TS.INCRBY @ 2 TIMESTAMP 5000'],
    ask: ['TS.RANGE @ - +', 'TS.GET @'],
  },
};

/** Returns a part of the samples of some types as commands. The key of a type is its name behind `prefix`. */
export function commandsOf(types: readonly string[], part: keyof Sample, prefix = ''): string[][] {
  return types.flatMap((type) => {
    if (!(type in samples)) throw new Error(`the type ${type} needs a sample in test/families/samples.ts`);
    return samples[type]![part].map((line) => line.split(' ').map((word) => (word === '@' ? prefix + type : word)));
  });
}
