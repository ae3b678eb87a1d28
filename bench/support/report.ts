/**
 * The report of a part: tables with titles, charts and remarks. They are shown as they come, and kept as Markdown for the results file.
 * Columns of figures are aligned right.
 */
import { type Chart, drawChart } from '../../src/benchmark/chart.ts';
import { median } from '../../src/benchmark/statistics.ts';

export type Cell = string | number;

export class Report {
  readonly part: string;
  /** The charts and other files that go with it, by name. */
  readonly files = new Map<string, string>();
  readonly figures = new Map<string, string>();
  readonly #parts: string[] = [];

  constructor(part: string) {
    this.part = part;
  }

  section(title: string): void {
    this.#add(`\n## ${title}\n`);
  }

  remark(text: string): void {
    this.#add(`${text}\n`);
  }

  /** Adds text to the file without showing it. */
  keep(markdown: string): void {
    this.#parts.push(markdown);
  }

  table(headings: readonly string[], rows: readonly (readonly Cell[])[]): void {
    const cells = [headings, ...rows.map((row) => row.map(String))];
    const widths = headings.map((_, column) => Math.max(3, ...cells.map((row) => row[column]!.length)));
    const isText = headings.map((_, column) => !rows.every((row) => /^-?\d|^-$/.test(String(row[column]))));
    const line = (row: readonly string[]): string =>
      `| ${row.map((cell, column) => (isText[column] ? cell.padEnd(widths[column]!) : cell.padStart(widths[column]!))).join(' | ')} |`;
    const rule = `|${widths.map((width, column) => (isText[column] ? `${'-'.repeat(width + 2)}` : `${'-'.repeat(width + 1)}:`)).join('|')}|`;
    this.#add(`${line(headings)}\n${rule}\n${cells.slice(1).map(line).join('\n')}\n`);
  }

  chart(chart: Chart, show = round): void {
    this.picture(chart.title, drawChart(chart, show));
  }

  picture(title: string, svg: string): void {
    const file = `${this.part}${this.files.size === 0 ? '' : `-${this.files.size + 1}`}.svg`;
    this.files.set(file, svg);
    this.#parts.push(`![${title}](${file})\n`);
  }

  /** Keeps a figure that the docs can quote by its name (results.ts). */
  figure(name: string, text: string): void {
    this.figures.set(name, text);
  }

  get markdown(): string {
    return this.#parts.join('\n');
  }

  #add(text: string): void {
    console.log(text);
    this.#parts.push(text);
  }
}

/** Returns a number with three digits, and as many decimals as that takes. */
export function round(value: number): string {
  if (!Number.isFinite(value)) return '-';
  const digits = Math.abs(value) >= 100 ? 0 : Math.abs(value) >= 10 ? 1 : 2;
  return value.toFixed(digits);
}

/** Returns the median of the rounds' values, and half their range as a share of it, such as `1.20 ±4%`. */
export function spread(values: readonly number[], show = round): string {
  const middle = median(values);
  if (values.length < 2 || !(middle > 0)) return show(middle);
  return `${show(middle)} ±${percent((Math.max(...values) - Math.min(...values)) / 2 / middle)}`;
}

export function geometricMean(ratios: readonly number[]): number {
  return Math.exp(ratios.reduce((sum, ratio) => sum + Math.log(ratio), 0) / ratios.length);
}

/** Returns a share as text, such as `97%` for `0.973`. */
export function percent(share: number): string {
  return Number.isFinite(share) ? `${Math.round(share * 100)}%` : '-';
}

/** Returns a ratio as text, such as `1.20×` for `1.2`; `-` if one of the two took too little time to be measured. */
export function times(ratio: number): string {
  return Number.isFinite(ratio) ? `${ratio.toFixed(2)}×` : '-';
}

/** Returns a number with its digits in groups, such as `1,234,567`. */
export function grouped(value: number): string {
  return Number.isFinite(value) ? Math.round(value).toString().replaceAll(/\B(?=(\d{3})+$)/g, ',') : '-';
}
