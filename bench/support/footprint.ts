/** Derives a chart and figures from the table of bench/results/footprint.md, which has a row for each set of data. */
import { colourOf, label, margin, picture, width } from '../../src/benchmark/chart.ts';
import { round } from './report.ts';
import { meanOf, withFigures } from './suite.ts';

interface DataSet {
  readonly name: string;
  /** Tessera's growth and its whole process, as multiples of the better peer's. */
  readonly growth: number;
  readonly total: number;
}

const [left, right, top, rowHeight] = [margin + 290, width - margin - 40, 64, 22];
const totalColour = '#1f5fa8';
const legend = "Resident memory with default settings. The line is the smaller of Redis's and Valkey's.";

/** Returns the page with the figures that follow from its table, and its chart, by the names of their files. */
export function footprintFiles(page: string): Map<string, string> {
  const rows = page.matchAll(/^\| ([^|]+) \|.* \| ([\d.]+) \| ([\d.]+) \|$/gm);
  const sets = Array.from(rows, ([, name, total, growth]) => ({ name: name!, total: +total!, growth: +growth! }));
  const [, title] = /^!\[(.*)\]\(footprint\.svg\)$/m.exec(page)!;
  const figures = {
    'mean growth': round(meanOf(sets.map(({ growth }) => ({ ratio: growth })))),
    'mean total': round(meanOf(sets.map(({ total }) => ({ ratio: total })))),
    'least total': round(Math.min(...sets.map(({ total }) => total))),
    'most total': round(Math.max(...sets.map(({ total }) => total))),
  };
  const sorted = sets.toSorted((one, other) => one.growth - other.growth);
  return new Map([
    ['footprint.md', withFigures(page, figures)],
    ['footprint.svg', drawSets(title!, sorted)],
  ]);
}

function drawSets(title: string, sets: readonly DataSet[]): string {
  const highest = Math.max(1, ...sets.map(({ total }) => total));
  const xOf = (ratio: number): number => Math.round(left + (ratio / highest) * (right - left));
  const bar = (ratio: number, y: number, colour: string): string =>
    `<rect x="${left}" y="${y}" width="${xOf(ratio) - left}" height="9" fill="${colour}"/>` +
    label(xOf(ratio) + 4, y + 8, ratio.toFixed(2), ' font-size="9"');
  const rows = sets.flatMap(({ name, growth, total }, at) => [
    label(margin, top + at * rowHeight + 13, name),
    bar(growth, top + at * rowHeight, colourOf('Tessera')),
    bar(total, top + at * rowHeight + 9, totalColour),
  ]);
  const bottom = top + sets.length * rowHeight;
  const keys = [
    label(left, top - 12, '■ what the data adds', ` fill="${colourOf('Tessera')}"`),
    label(left + 160, top - 12, '■ the whole process', ` fill="${totalColour}"`),
  ];
  const peer = `<path d="M${xOf(1)} ${top - 6}V${bottom}" stroke="${colourOf('Valkey')}" stroke-width="2"/>`;
  return picture(title, bottom + 30, [peer, ...rows, ...keys], legend);
}
