/** The manual is current: its command reference, its links and its figures. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { resultOf, stalePages } from '../../bench/support/results.ts';
import { brokenLinks } from './broken-links.ts';
import { commandReference, referencePath } from './command-reference.ts';

const root = join(import.meta.dirname, '../..');
const read = (path: string) => readFileSync(join(root, path), 'utf8');

test('the command reference is that of the command table (npm run docs:commands)', () => {
  expect(readFileSync(referencePath, 'utf8') === commandReference()).toBe(true);
});

test('links lead to files and headings that exist, and README or architecture.md names every page', () => {
  const pages = globSync('docs/**/*.md', { cwd: root });
  expect(brokenLinks(root)).toEqual([]);
  const lists = read('README.md') + read('docs/architecture.md').replaceAll('](', '](docs/');
  expect(pages.filter((page) => !lists.includes(`(${page})`))).toEqual([]);
});

test('the figures and charts that pages quote are those of bench/results', () => {
  expect(stalePages().map(({ path }) => path)).toEqual([]);
  expect(globSync(['*.md', 'docs/**/*.md'], { cwd: root }).filter((page) => read(page).includes('[?]('))).toEqual([]);
});

test('each result that a page quotes has been written by the bench', () => {
  const pages = globSync(['*.md', 'docs/**/*.md'], { cwd: root }).map(read);
  const quotes = pages.flatMap((page) => [...page.matchAll(/bench\/results\/([\w-]+)\.md "|<!-- \w+: ([\w-]+) -->/g)]);
  const parts = [...new Set(quotes.map(([, figure, chart]) => figure ?? chart!))];
  expect(parts).toContain('footprint');
  expect(parts.filter((part) => !resultOf(part).includes(`- Command: \`npm run bench -- --parts ${part}`))).toEqual([]);
});

test("README's figures are from one machine", () => {
  const parts = [...read('README.md').matchAll(/bench\/results\/([\w-]+)\.md "/g)].map(([, part]) => part!);
  expect(new Set(parts.map((part) => /^- Machine: .*/m.exec(resultOf(part))![0])).size).toBe(1);
});

test.each([
  ['README', ['*.md']],
  ['the manual', ['docs/**/*.md']],
])('%s quotes no figure twice', (_, pages) => {
  const figure = /bench\/results\/\S+ "[^"]+"/g;
  const quotes = globSync(pages, { cwd: root }).flatMap((page) => read(page).match(figure) ?? []);
  expect(quotes.filter((quote, at) => quotes.indexOf(quote) !== at)).toEqual([]);
});

test("sizing.md's example reckons with the figures that the page quotes", () => {
  const page = read('docs/sizing.md');
  const [, quotedUs] = /\[([\d.]+)\]\(\S+production\.md "50 clients, µs of the primary"/.exec(page)!;
  const requestUs = Math.round(Number(quotedUs));
  const secondsPerGb = Number(/\[([\d.]+)\]\(\S+ "full sync, seconds per GB"/.exec(page)![1]);
  expect(page).toContain(`50,000 × ${requestUs} µs × 2 = ${requestUs / 10}, so`);
  expect(page).toContain(`in the ${6 * secondsPerGb} s that 6 GB take`);
});
