/** Draws latency over time as SVG: a panel for each Tessera, with its peers behind it, on a logarithmic scale. */
import { colourOf, label, margin, picture, width } from '../../src/benchmark/chart.ts';

export interface TimeChart {
  readonly title: string;
  readonly legend: string;
  /** The names of the periods, in their order. */
  readonly periods: readonly string[];
  readonly series: readonly Series[];
}

interface Series {
  readonly name: string;
  /** The milliseconds at each step of the periods that the server has had. */
  readonly periods: ReadonlyMap<string, readonly number[]>;
}

/** A period is as wide as the slowest server has needed. */
interface Band {
  readonly name: string;
  readonly left: number;
  readonly right: number;
}

const [left, right] = [margin + 40, width - margin];
const [headHeight, panelHeight, plotHeight, footHeight] = [40, 220, 180, 84];
const leastMs = 0.1;

export function drawTimeChart({ title, legend, periods, series }: TimeChart): string {
  const lengths = periods.map((name) => Math.max(...series.map((one) => one.periods.get(name)?.length ?? 0)));
  const stepWidth = (right - left) / lengths.reduce((sum, length) => sum + length, 0);
  let edge = left;
  const bands = periods.map((name, i) => ({ name, left: edge, right: (edge += lengths[i]! * stepWidth) }));
  const mostMs = Math.max(1000, ...series.flatMap((one) => Array.from(one.periods.values(), (ms) => Math.max(...ms))));
  const decades = Math.ceil(Math.log10(mostMs / leastMs));
  const ours = series.filter(({ name }) => name.startsWith('Tessera'));
  const peers = series.filter((one) => !ours.includes(one));

  const panels = ours.flatMap((own, i) => {
    const bottom = headHeight + (i + 1) * panelHeight - margin;
    const yOf = (ms: number): number => bottom - (Math.log10(Math.max(1, ms / leastMs)) / decades) * plotHeight;
    return [
      ...bands.filter((_, at) => at % 2 === 0).map((band) => shade(band, bottom)),
      ...Array.from({ length: decades + 1 }, (_, decade) => gridLine(leastMs * 10 ** decade, yOf)),
      ...[...peers, own].map((one) => curve(one, bands, stepWidth, yOf)),
      ...[own, ...peers].map(({ name }, at) => key(name, left + at * 170, bottom - plotHeight - 8)),
    ];
  });
  const bottom = headHeight + ours.length * panelHeight;
  const names = bands.map((band) => {
    const [x, y] = [Math.round((band.left + band.right) / 2) + 4, bottom - 4];
    return label(x, y, band.name, ` text-anchor="end" font-size="11" transform="rotate(-45 ${x} ${y})"`);
  });
  return picture(title, bottom + footHeight, [...panels, ...names], legend);
}

function shade(band: Band, bottom: number): string {
  const [x, wide] = [band.left.toFixed(1), (band.right - band.left).toFixed(1)];
  return `<rect x="${x}" y="${bottom - plotHeight}" width="${wide}" height="${plotHeight}" fill="#f1f2f4"/>`;
}

function gridLine(ms: number, yOf: (ms: number) => number): string {
  const y = Math.round(yOf(ms));
  const text = label(left - 6, y + 4, `${Number(ms.toPrecision(1))}`, ' text-anchor="end" font-size="11"');
  return `<path d="M${left} ${y}H${right}" stroke="#d5d8dc"/>${text}`;
}

function curve(
  { name, periods }: Series,
  bands: readonly Band[],
  stepWidth: number,
  yOf: (ms: number) => number,
): string {
  const strokes = bands.flatMap((band) => {
    // A step in which nothing was due has no latency.
    const points = (periods.get(band.name) ?? []).flatMap((ms, step) =>
      ms === 0 ? [] : `${(band.left + (step + 0.5) * stepWidth).toFixed(1)} ${Math.round(yOf(ms))}`,
    );
    return points.length === 0 ? [] : `M${points.join(' ')}`;
  });
  return `<path d="${strokes.join('')}" fill="none" stroke="${colourOf(name)}" stroke-width="1.3"/>`;
}

function key(name: string, x: number, y: number): string {
  return `<path d="M${x} ${y - 4}h20" stroke="${colourOf(name)}" stroke-width="3"/>${label(x + 26, y, name)}`;
}
