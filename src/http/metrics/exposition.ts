/**
 * Collects figures and writes them in the text format of Prometheus, in which all lines of a name stand together. Prometheus drops a whole
 * scrape for one invalid name, so names are made valid here, whatever they come from.
 */
import { helpOf } from './help-texts.ts';

export type Labels = Readonly<Record<string, string>>;
type Kind = 'counter' | 'gauge' | 'summary' | 'histogram';

export class Exposition {
  readonly #families = new Map<string, { readonly kind: Kind; readonly series: Map<string, number> }>();

  /** Adds a figure, unless its series has one. `part` is what a summary or histogram puts behind its name, such as `_sum`. */
  add(kind: Kind, rawName: string, value: number, labels: Labels = {}, part = ''): void {
    if (Number.isNaN(value)) return;
    const name = this.#families.has(rawName) ? rawName : rawName.replaceAll(/\W/g, '_');
    let family = this.#families.get(name);
    if (family === undefined) this.#families.set(name, family = { kind, series: new Map() });
    let pairs = '';
    for (const label of Object.keys(labels)) pairs += `${pairs && ','}${label}="${escaped(labels[label]!)}"`;
    const series = `${name}${part}${pairs === '' ? '' : `{${pairs}}`}`;
    if (!family.series.has(series)) family.series.set(series, value);
  }

  toString(): string {
    let text = '';
    for (const [name, { kind, series }] of this.#families) {
      text += `# HELP ${name} ${helpOf(name) ?? 'A field of INFO or CLUSTER INFO.'}\n# TYPE ${name} ${kind}\n`;
      for (const [each, value] of series) text += `${each} ${value === Infinity ? '+Inf' : value}\n`;
    }
    return text;
  }
}

function escaped(text: string): string {
  if (!/[\\"\n]/.test(text)) return text;
  return text.replaceAll('\\', String.raw`\\`).replaceAll('"', String.raw`\"`).replaceAll('\n', String.raw`\n`);
}
