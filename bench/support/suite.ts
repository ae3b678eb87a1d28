/** Derives a chart and figures from the table of bench/results/suite.md, which has a row for each compared load. */
import { colourOf, label, margin, picture, width } from '../../src/benchmark/chart.ts';
import { geometricMean, round } from './report.ts';

interface Load {
  /** Tessera's CPU time as a multiple of Redis's. */
  readonly ratio: number;
  readonly isPipeline: boolean;
  readonly commands: readonly string[];
}

const figuresStart = '<!-- Figures that the docs can quote:\n';
const [left, right, top, bottom] = [margin + 40, width - margin, 60, 240];
const pipelineColour = '#1f5fa8';
const legend = 'A bar for each load, sorted, on a logarithmic scale. Below 1× Tessera takes less CPU time than Redis.';

/** Returns the page with the figures that follow from its table, and its chart, by the names of their files. */
export function suiteFiles(page: string): Map<string, string> {
  const loads = loadsOf(page).toSorted((one, other) => one.ratio - other.ratio);
  const [, title] = /^!\[(.*)\]\(suite\.svg\)$/m.exec(page)!;
  const figures = { version: /^- Tessera: (?:[\d.]+-)?(\S+),/m.exec(page)![1]!, ...figuresOf(loads) };
  return new Map([
    ['suite.md', withFigures(page, figures)],
    ['suite.svg', drawRatios(title!, loads)],
  ]);
}

function withFigures(page: string, figures: Readonly<Record<string, string | number>>): string {
  const lines = Object.entries(figures).map(([name, text]) => `${name} = ${text}\n`);
  return `${page.split(figuresStart)[0]}${figuresStart}${lines.join('')}-->\n`;
}

function loadsOf(page: string): Load[] {
  return Array.from(page.matchAll(/^\| ([\d.]+) \| (\d+) \| ([^|]*) \|/gm), ([, ratio, depth, commands]) => ({
    ratio: Number(ratio),
    isPipeline: Number(depth) > 1,
    commands: commands!.split(', '),
  }));
}

function figuresOf(sorted: readonly Load[]): Record<string, string | number> {
  const commands = commandsByMean(sorted);
  const mean = (loads: readonly Load[]): string => round(meanOf(loads));
  return {
    loads: sorted.length,
    'loads ahead': sorted.filter(({ ratio }) => ratio < 1).length,
    mean: mean(sorted),
    'mean without pipelines': mean(sorted.filter(({ isPipeline }) => !isPipeline)),
    'mean of pipelines': mean(sorted.filter(({ isPipeline }) => isPipeline)),
    fastest: firstThree(commands),
    slowest: firstThree(commands.toReversed()),
  };
}

function meanOf(loads: readonly Load[]): number {
  return geometricMean(loads.map(({ ratio }) => ratio));
}

/** Sorts the commands by the mean of the loads that have no other command, the fastest first. */
function commandsByMean(loads: readonly Load[]): string[] {
  const byCommand = Map.groupBy(
    loads.filter(({ commands }) => commands.length === 1),
    ({ commands }) => commands[0]!,
  );
  return [...byCommand].toSorted(([, one], [, other]) => meanOf(one) - meanOf(other)).map(([command]) => command);
}

function firstThree([first, second, third]: readonly string[]): string {
  return `${first}, ${second} and ${third}`;
}

function drawRatios(title: string, sorted: readonly Load[]): string {
  const lowest = Math.min(-1, Math.floor(Math.log2(sorted[0]!.ratio)));
  const highest = Math.max(1, Math.ceil(Math.log2(sorted.at(-1)!.ratio)));
  const yOf = (ratio: number): number =>
    Math.round(bottom - ((Math.log2(ratio) - lowest) / (highest - lowest)) * (bottom - top));
  const step = (right - left) / sorted.length;
  const bars = sorted.map(({ ratio, isPipeline }, at) => {
    const [y, height] = [Math.min(yOf(ratio), yOf(1)), Math.max(1, Math.abs(yOf(ratio) - yOf(1)))];
    const place = `x="${(left + at * step).toFixed(1)}" y="${y}" width="${(0.8 * step).toFixed(1)}" height="${height}"`;
    return `<rect ${place} fill="${isPipeline ? pipelineColour : colourOf('Tessera')}"/>`;
  });
  const grid = Array.from({ length: highest - lowest + 1 }, (_, at) => gridLine(2 ** (lowest + at), yOf));
  const keys = [key('one command at a time', colourOf('Tessera'), left), key('pipelines', pipelineColour, left + 180)];
  const sides = [
    label(left + 4, yOf(1) - 6, 'Tessera is faster'),
    label(right - 4, yOf(1) + 16, 'Redis is faster', ' text-anchor="end"'),
  ];
  return picture(title, bottom + 36, [...grid, ...bars, ...keys, ...sides], legend);
}

function gridLine(ratio: number, yOf: (ratio: number) => number): string {
  const text = label(left - 6, yOf(ratio) + 4, `${ratio}×`, ' text-anchor="end" font-size="11"');
  return `<path d="M${left} ${yOf(ratio)}H${right}" stroke="${ratio === 1 ? colourOf('Redis') : '#d5d8dc'}"/>${text}`;
}

function key(name: string, colour: string, x: number): string {
  return `<rect x="${x}" y="${top - 22}" width="12" height="12" fill="${colour}"/>${label(x + 18, top - 12, name)}`;
}
