/** Draws a bar chart as SVG. Each group of bars has its own scale from zero, and each bar shows the median and the range of its values. */
import { median } from './statistics.ts';

export interface Chart {
  readonly title: string;
  /** The names of the bars of a group. */
  readonly series: readonly string[];
  /** The values are by series and round. */
  readonly groups: readonly { readonly name: string; readonly values: readonly (readonly number[])[] }[];
}

const [width, margin, labelWidth, barsWidth] = [820, 16, 250, 480];
const [barHeight, groupGap, headHeight] = [14, 12, 68];
const ourColours = ['#0b6bcb', '#7db7f0', '#063a70'];
const peerColours = ['#d9822b', '#8a8f98'];

export function drawChart({ title, series, groups }: Chart, show: (value: number) => string): string {
  const [ours, others] = [[...ourColours], [...peerColours]];
  const colours = series.map((name) => (name.startsWith('Tessera') ? ours : others).shift() ?? '#444');
  const groupHeight = series.length * barHeight + groupGap;
  const height = headHeight + groups.length * groupHeight + margin;
  const legend = series.map((name, i) => {
    const x = margin + i * Math.floor((width - 2 * margin) / Math.max(4, series.length));
    return `<rect x="${x}" y="40" width="11" height="11" fill="${colours[i]}"/>${label(x + 16, 50, name)}`;
  });
  const bars = groups.flatMap(({ name, values }, at) => {
    const top = headHeight + at * groupHeight;
    const most = Math.max(...values.flat(), Number.MIN_VALUE);
    const xOf = (value: number): number => Math.round(labelWidth + (Math.max(0, value) / most) * barsWidth);
    return [label(labelWidth - 10, top + (series.length * barHeight) / 2 + 4, name, ' text-anchor="end"'), ...values.map((own, i) => {
      const [y, high] = [top + i * barHeight, xOf(Math.max(...own))];
      return `<rect x="${labelWidth}" y="${y}" width="${xOf(median(own)) - labelWidth}" height="${barHeight - 2}" fill="${colours[i]}"/>` +
        `<path d="M${xOf(Math.min(...own))} ${y + barHeight / 2 - 1}H${high}" stroke="#1c1e21"/>${label(high + 6, y + barHeight - 4, show(median(own)), ' font-size="11"')}`;
    })];
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="12" fill="#1c1e21">`,
    `<rect width="${width}" height="${height}" fill="#fff"/>`, label(margin, 26, title, ' font-size="15" font-weight="bold"'), ...legend, ...bars,
    label(margin, height - 10, 'Bars are medians, and lines the range of the rounds. Each group has its own scale, from zero.', ' font-size="11" fill="#666"'), '</svg>\n',
  ].join('\n');
}

function label(x: number, y: number, text: string, attributes = ''): string {
  return `<text x="${x}" y="${y}"${attributes}>${text.replaceAll('&', '&amp;').replaceAll('<', '&lt;')}</text>`;
}
