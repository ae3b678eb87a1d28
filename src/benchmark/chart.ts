/** Draws a bar chart as SVG. Each group of bars has its own scale from zero. A bar shows a median and a range. */
import { median } from './statistics.ts';

export interface Chart {
  readonly title: string;
  /** The names of the bars of a group. */
  readonly series: readonly string[];
  readonly groups: readonly Group[];
}

interface Group {
  readonly name: string;
  /** By series and round. */
  readonly values: readonly (readonly number[])[];
  /** A few words behind the value of each series. */
  readonly remarks?: readonly string[];
}

export const [width, margin] = [900, 16];
const [labelWidth, barsWidth] = [210, 380];
const [rowHeight, groupGap, headHeight] = [17, 12, 44];
const [ourColour, peerColour, ink] = ['#5aa2ea', '#e6a15c', '#1c1e21'];
const barsLegend = 'Bars are medians, and lines the range of the rounds. Each group has its own scale, from zero.';

export function drawChart({ title, series, groups }: Chart, show: (value: number) => string): string {
  const groupHeight = (series.length + 1) * rowHeight + groupGap;
  const height = headHeight + groups.length * groupHeight + margin + groupGap;
  const bars = groups.flatMap((group, at) => drawGroup(group, series, headHeight + at * groupHeight, show));
  return picture(title, height, bars, barsLegend);
}

/** Returns a whole SVG file, with a title above the elements and a legend below them. */
export function picture(title: string, height: number, elements: readonly string[], legend: string): string {
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}"`,
    ` font-family="sans-serif" font-size="12" fill="${ink}">`,
    `<rect width="${width}" height="${height}" fill="#fff"/>`,
    label(margin, 26, title, ' font-size="15" font-weight="bold"'),
    ...elements,
    label(margin, height - 12, legend, ' font-size="11" fill="#666"'),
    '</svg>\n',
  ].join('\n');
}

function drawGroup(group: Group, series: readonly string[], top: number, show: (value: number) => string): string[] {
  const most = Math.max(...group.values.flat(), Number.MIN_VALUE);
  const xOf = (value: number): number => Math.round(labelWidth + (Math.max(0, value) / most) * barsWidth);
  const bars = group.values.flatMap((values, i) => {
    const [y, middle, high] = [top + (i + 1) * rowHeight, median(values), xOf(Math.max(...values))];
    const colour = colourOf(series[i]!);
    const remark = group.remarks?.[i] ? ` (${group.remarks[i]})` : '';
    return [
      label(labelWidth - 8, y + 11, series[i]!, ' text-anchor="end"'),
      `<rect x="${labelWidth}" y="${y}" width="${xOf(middle) - labelWidth}" height="14" fill="${colour}"/>`,
      `<path d="M${xOf(Math.min(...values))} ${y + 7}H${high}" stroke="${ink}"/>`,
      label(high + 6, y + 11, show(middle) + remark, ' font-size="11"'),
    ];
  });
  return [label(margin, top + 11, group.name, ' font-weight="bold"'), ...bars];
}

export function colourOf(server: string): string {
  return server.startsWith('Tessera') ? ourColour : peerColour;
}

export function label(x: number, y: number, text: string, attributes = ''): string {
  return `<text x="${x}" y="${y}"${attributes}>${text.replaceAll('&', '&amp;').replaceAll('<', '&lt;')}</text>`;
}
