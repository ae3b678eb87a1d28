import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { keepHistory, takeHistory } from '../../../src/server/replication/kept-history.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

const history = { id: 'a'.repeat(40), offset: 12_345, formerId: 'b'.repeat(40), formerEnd: 100, db: 3 };

function directoryWithLog(): string {
  const dir = makeTempDir('history');
  writeFileSync(join(dir, 'log.aof'), 'x'.repeat(77));
  return dir;
}

describe('a kept history', () => {
  it('does not count with a changed digit', async () => {
    const dir = directoryWithLog();
    const path = join(dir, 'replication.history');
    await keepHistory(dir, history);
    writeFileSync(path, readFileSync(path, 'latin1').replace('12345', '12344'));
    expect(takeHistory(dir)).toBeUndefined();
  });

  it('is good for one start', async () => {
    const dir = directoryWithLog();
    await keepHistory(dir, history);
    expect(readFileSync(join(dir, 'replication.history'), 'latin1')).toBe(
      `tessera replication history 1\nid ${'a'.repeat(40)} 12345\nformer ${'b'.repeat(40)} 100\ndb 3\nlogs 77\n# checksum 62ef8dd8\n`);
    expect(takeHistory(dir)).toEqual(history);
    expect(existsSync(join(dir, 'replication.history'))).toBe(false);
    expect(takeHistory(dir)).toBe(undefined);
  });

  it.each([[4194304, 1], [9999, 10000]])('counts if process %i is followed by %i', async (former, next) => {
    const dir = directoryWithLog();
    writeFileSync(join(dir, 'tessera.pid'), `${former}\n`);
    await keepHistory(dir, history);
    writeFileSync(join(dir, 'tessera.pid'), `${next}\n`);
    expect(takeHistory(dir)).toEqual(history);
  });

  it('is nothing beside other data', async () => {
    const dir = directoryWithLog();
    await keepHistory(dir, history);
    appendFileSync(join(dir, 'log.aof'), 'y');
    expect(takeHistory(dir)).toBe(undefined);
  });

  it.each(['', 'tessera replication history 2\n', 'tessera replication history 1\nid x 1\n'])('is nothing if it reads %j', (text) => {
    const dir = directoryWithLog();
    writeFileSync(join(dir, 'replication.history'), text);
    expect(takeHistory(dir)).toBe(undefined);
  });
});
