/** The command table against the manual, the chart, the image, and the command lines that scripts may have. */
import { globSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { splitWords } from '../../../src/base/words.ts';
import { commands, sections } from '../../../src/cli/commands.ts';
import { programHelp } from '../../../src/cli/line/help.ts';
import { cliPage } from '../../docs/cli-reference.ts';
import { requestOf } from '../../support/command-line.ts';

const root = new URL('../../../', import.meta.url);
const read = (path: string): string => readFileSync(new URL(path, root), 'utf8');
const firstWords = [...new Set(commands.map(({ name }) => name.split(' ')[0]!))];

function refusalsOf(lines: readonly string[]): string[] {
  return lines.flatMap((line) => {
    try {
      requestOf(splitWords(line)!);
      return [];
    } catch (error) {
      return `${line}: ${String(error)}`;
    }
  });
}

test('docs/cli.md is that of the table (npm run docs:commands)', () => {
  expect(read('docs/cli.md')).toBe(cliPage());
});

test.each(firstWords)("the image's entry point knows %s", (word) => {
  expect(read('container/entrypoint.sh')).toContain(`| ${word}`);
});

test('the examples of the manual and of --help are accepted', () => {
  const pages = globSync(['*.md', 'docs/**/*.md'], { cwd: root }).map(read);
  const blocks = pages.flatMap((page) => page.match(/```(?:sh|console)\n[^]*?```/g) ?? []);
  const text = [...blocks, programHelp(sections)].join('\n').replaceAll(/ *\\\n */g, ' ');
  const example = new RegExp(`(?<=^[$ ]*tessera |cli\\.sh )(?:${firstWords.join('|')}) .*?(?= [ #|>&$…]|$)`, 'gm');
  const filledIn = text.replaceAll(/:P(?:ORT)?\b/g, ':7000').replaceAll('$BEFORE', '1767225600');
  const lines = filledIn.match(example)!;
  expect(lines.length).toBeGreaterThan(50);
  expect(refusalsOf(lines)).toEqual([]);
});

test('the command lines that earlier builds accepted are accepted', () => {
  expect(refusalsOf(read('test/unit/cli/command-lines.txt').match(/^[^#\n].*/gm)!)).toEqual([]);
});
