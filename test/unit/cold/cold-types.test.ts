/** The newer types have other numbers in Redis's files than in Valkey's, and a value on disk is stored with only one of them. */
import { expect, test } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { goCold } from '../../../src/persistence/cold-values.ts';
import { RdbWriter } from '../../../src/persistence/rdb/rdb-writer.ts';
import { writeValue } from '../../../src/persistence/rdb/value-codec.ts';
import { CommandBench } from '../commands/command-bench.ts';
import { makeColdFiles } from './cold-fixture.ts';

const key = Buffer.from('k');
const slot = keySlot(key, 0, 1);

test.each(['PHSET k path FIELDS 1 f v', 'ARSET k 0 v', 'RPUSH k v'])('the value of %s is saved from disk as from memory, and comes back', (line) => {
  const { files } = makeColdFiles();
  const bench = new CommandBench({ coldFilesOf: () => files });
  const keyspace = bench.keyspaces[0]!;
  const saved = (): string[] => (['redis', 'valkey'] as const).map((dialect) => {
    const writer = new RdbWriter();
    writer.dialect = dialect;
    writeValue(writer, keyspace, keyspace.find(0, slot, key, 0, 1));
    return writer.view().toString('hex');
  });
  bench.run(line);
  const [inMemory, dump] = [saved(), bench.run('DUMP k')];
  expect(goCold(keyspace, 0, slot, keyspace.find(0, slot, key, 0, 1))).toBe(true);
  expect(saved()).toEqual(inMemory);
  expect(bench.run('DUMP k')).toBe(dump);
  bench.checkAndFlush();
});
