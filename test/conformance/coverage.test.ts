/** Every command of the data types, and every word of its grammar, is asked for in a conformance script or a test of its own. */
import { readdirSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { expect, test } from 'vitest';
import { readScenes } from '../families/replay.ts';
import { dataTypeWords } from '../support/command-words.ts';

const folders = ['scripts', '../unit/commands', '../unit/families', '../families'].map((path) => new URL(path, import.meta.url).pathname);

test('every command and option is in a script or a test', () => {
  const lines = [...folders.flatMap(filesOf), new URL('newer.test.ts', import.meta.url).pathname].flatMap((file) => linesOf(file));
  const words = lines.map((line) => new Set(line.toUpperCase().match(/[A-Z_][A-Z0-9_-]*(\.[A-Z]+)?/g)));
  const missing = dataTypeWords().filter((what) => {
    const wanted = what.split(' ');
    return !words.some((line) => wanted.every((word) => line.has(word)));
  });
  expect(missing).toEqual([]);
});

/** Returns the lines of a file, or the commands of a recording. */
function linesOf(file: string): string[] {
  if (!file.endsWith('.jsonl.gz')) return readFileSync(file, 'utf8').split('\n');
  return readScenes(basename(file, '.jsonl.gz')).flat().map((step) => step.c?.join(' ') ?? '');
}

function filesOf(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => /\.(txt|ts|jsonl\.gz)$/.test(name)).map((name) => `${folder}/${name}`);
}
