/** Draws the chart of the part `footprint`, with two bars for each data set. */
import { colourOf, label, margin, picture, width } from '../../../src/benchmark/chart.ts';

interface Bars {
  readonly name: string;
  /** Tessera's growth and its whole process, as multiples of the better peer's. */
  readonly growth: number;
  readonly total: number;
}

const [left, right, top, rowHeight] = [margin + 290, width - margin - 40, 64, 22];
const totalColour = '#1f5fa8';
const legend = "Resident memory once the data has rested. The line is the smaller of Redis's and Valkey's.";

export function drawSets(title: string, sets: readonly Bars[]): string {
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
