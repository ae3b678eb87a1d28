/**
 * Keeps each part's results in a file of its own, and the docs in step with those files, so that no figure is copied by hand. A page quotes a
 * figure as a link whose title is the figure's name, `[1.8](bench/results/cores.md "GET, 2 doors")`, and shows a part's first chart behind a
 * line `<!-- chart: PART -->`, and its first table behind `<!-- table: PART -->`.
 */
import { existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import type { Report } from './report.ts';

const root = join(import.meta.dirname, '../..');
export const resultsDir = join(root, 'bench/results');
const quote = /\[[^\][]*\](\([./]*bench\/results\/([\w-]+)\.md "([^"]+)"\))/g;
const chartPlace = /^<!-- chart: ([\w-]+) -->\n(?:!\[.*\n)?/gm;
const tablePlace = /^<!-- table: ([\w-]+) -->\n(?:\|.*\n)*/gm;

export function saveResult(dir: string, { part, markdown, files, figures }: Report, facts: readonly string[]): void {
  mkdirSync(dir, { recursive: true });
  for (const [file, text] of files) writeFileSync(join(dir, file), text);
  const quotable = Array.from(figures, ([name, text]) => `${name} = ${text}\n`).join('');
  writeFileSync(join(dir, `${part}.md`), [
    `# Results: ${part}\n\n${facts.map((fact) => `- ${fact}\n`).join('')}`,
    '\nA figure with ± is a median with half the range of its rounds ([method](../../docs/performance.md#method)).\n', markdown,
    quotable === '' ? '' : `\n<!-- Figures that the docs can quote:\n${quotable}-->\n`,
  ].join(''));
}

export function refreshDocs(): void {
  for (const { path, text } of stalePages()) writeFileSync(join(root, path), text);
}

/** Returns the pages that differ from the results, each with the text that it should have. A figure that no result has becomes `?`. */
export function stalePages(): { path: string; text: string }[] {
  return globSync(['*.md', 'docs/**/*.md'], { cwd: root }).flatMap((path) => {
    const before = readFileSync(join(root, path), 'utf8');
    const text = before
      .replaceAll(quote, (_, target: string, part: string, name: string) => `[${figureOf(part, name) ?? '?'}]${target}`)
      .replaceAll(tablePlace, (_, part: string) => `<!-- table: ${part} -->\n${tableOf(part)}`)
      .replaceAll(chartPlace, (_, part: string) => `<!-- chart: ${part} -->\n${chartOf(part, dirname(join(root, path)))}`);
    return text === before ? [] : [{ path, text }];
  });
}

function figureOf(part: string, name: string): string | undefined {
  return resultOf(part).split('\n').find((line) => line.startsWith(`${name} = `))?.slice(`${name} = `.length);
}

function tableOf(part: string): string {
  return /^(?:\|.*\n)+/m.exec(resultOf(part))?.[0] ?? '';
}

function chartOf(part: string, from: string): string {
  const [, title, file] = /^!\[(.*)\]\((.*)\)$/m.exec(resultOf(part)) ?? [];
  return file === undefined ? '' : `![${title}](${relative(from, join(resultsDir, file))})\n`;
}

export function resultOf(part: string): string {
  const path = join(resultsDir, `${part}.md`);
  return existsSync(path) ? readFileSync(path, 'utf8') : '';
}
