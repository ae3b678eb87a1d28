import { describe, expect, test } from 'vitest';
import { emptyLayout, formatLayout, parseLayout, raiseFormat, readLayout, writeLayout } from '../../../src/persistence/layout.ts';
import { FaultyFiles } from './faulty-files.ts';

const path = '/data/tessera.layout';

describe('a layout', () => {
  test('reads back as it was written', () => {
    for (const layout of [
      emptyLayout,
      { format: 3, generation: 3, shardCount: 2, preparing: 4, obsolete: ['gen-2', '../appendonly.aof', 'appendonly.aof.1.incr.aof', 'with blank', '"quoted" and\nbroken'] },
    ]) {
      expect(parseLayout(formatLayout(layout), path)).toEqual(layout);
    }
  });

  test('of a later format is refused, whatever its lines say', () => {
    expect(() => parseLayout('format 5\npieces 1\n', path)).toThrow(`${path} has format 5, and this version reads formats 1 to 4: start the version that wrote it`);
  });

  test('that an editor has saved reads alike', () => {
    const layout = { format: 3, generation: 3, shardCount: 2, preparing: 0, obsolete: ['gen-2'] };
    for (const text of [formatLayout(layout).replaceAll('\n', '\r\n'), `\uFEFF${formatLayout(layout)}`, `\n${formatLayout(layout)}\n\n`, formatLayout(layout).trimEnd()]) {
      expect(parseLayout(text, path)).toEqual(layout);
    }
  });

  test.each(['', '\uFEFF', '\r\n'])('of format 1 behind %j keeps that format until it is raised', (before) => {
    const files = new FaultyFiles(1);
    files.put(path, Buffer.from(`${before}format 1\r\ngeneration 1\r\nshards 1\r\n`));
    writeLayout(files.settle(), '/data', readLayout(files, '/data')!);
    expect(files.content(path).toString()).toBe('format 1\ngeneration 1\nshards 1\n');
    raiseFormat(files, '/data');
    expect(files.afterCrash(1, true).content(path).toString()).toMatch(/^format 4\ngeneration 1\nshards 1\n# checksum \w{8}\n$/);
  });

  test('that is empty or damaged is refused', () => {
    expect(() => parseLayout('', path)).toThrow(`${path}, which says where the data is, is empty`);
    expect(() => parseLayout('generation 1\n', path)).toThrow(`Bad layout file ${path}: it does not begin with "format 4"`);
    expect(() => parseLayout('format 1\ngeneration x\n', path)).toThrow(`Bad layout file ${path}: "generation x"`);
  });

  test('never names for removal what lies elsewhere', () => {
    for (const name of ['..', '.', '', '../..', '../', 'a/b', '../../a', '/etc']) {
      expect(() => parseLayout(`format 1\nobsolete ${name}\n`, path)).toThrow(`Bad layout file ${path}: "obsolete ${name}"`);
    }
  });

  test('is absent where none was written', () => {
    const files = new FaultyFiles(1);
    expect(readLayout(files, '/data')).toBeUndefined();
    files.makeDirectory('/data');
    writeLayout(files, '/data', { ...emptyLayout, generation: 1, shardCount: 2 });
    expect(readLayout(files, '/data')).toEqual({ ...emptyLayout, generation: 1, shardCount: 2 });
  });
});
