/** Draws the few kinds of pictures that the page has. */
import { make, show } from './elements.js';
import { clockTime } from './units.js';

const namespace = 'http://www.w3.org/2000/svg';
/** Points that are further apart are not joined: nothing is known of the time between them. */
const gapMs = 15_000;

/** A line over time, with an axis from zero for the values and one for the time. */
export class Chart {
  #line = document.createElementNS(namespace, 'path');
  #area = document.createElementNS(namespace, 'path');
  #valueAxis = make('div', { class: 'value-axis' });
  #timeAxis = make('div', { class: 'time-axis' });
  #format;
  #unitBase;

  /**
   * @param {(value: number) => string} format
   * @param {number} unitBase the factor from one unit to the next, so that the axis has round numbers
   */
  constructor(format, unitBase = 1000) {
    const plot = document.createElementNS(namespace, 'svg');
    plot.setAttribute('viewBox', '0 0 1000 100');
    plot.setAttribute('preserveAspectRatio', 'none');
    this.#line.setAttribute('class', 'line');
    this.#area.setAttribute('class', 'area');
    plot.append(this.#area, this.#line);
    this.#format = format;
    this.#unitBase = unitBase;
    this.element = make('div', { class: 'chart', role: 'img' }, this.#valueAxis, plot, this.#timeAxis);
  }

  /**
   * Draws the time up to the last point.
   * @param {{ atMs: number, value: number | null }[]} points
   * @param {number} spanMs
   * @param {number} endMs the clock time of the last point, whose `atMs` is the server's uptime
   */
  draw(points, spanMs, endMs) {
    const startMs = (points.at(-1)?.atMs ?? 0) - spanMs;
    const shown = points.flatMap(({ atMs, value }) => (value === null || atMs < startMs ? [] : [{ atMs, value }]));
    const highest = shown.reduce((most, { value }) => Math.max(most, value), 0);
    const top = this.#roundedUp(highest);
    /** @type {[x: string, y: string][][]} */
    const runs = [];
    for (const [i, { atMs, value }] of shown.entries()) {
      if (atMs - (shown[i - 1]?.atMs ?? -Infinity) > gapMs) runs.push([]);
      runs.at(-1)?.push([((1000 * (atMs - startMs)) / spanMs).toFixed(1), (100 - (100 * value) / top).toFixed(1)]);
    }
    this.#line.setAttribute('d', runs.map((run) => `M${run.join('L')}h0`).join(''));
    this.#area.setAttribute('d', runs.map((run) => `M${run[0]?.[0]},100L${run.join('L')}V100Z`).join(''));
    show(this.#valueAxis, [this.#format(top), this.#format(top / 2), '0'].map((text) => make('span', {}, text)));
    const times = [endMs - spanMs, endMs].map((ms) => clockTime(ms, spanMs));
    show(this.#timeAxis, times.map((text) => make('span', {}, text)));
    this.element.setAttribute('aria-label', `At most ${this.#format(highest)} from ${times.join(' to ')}`);
  }

  /**
   * Returns a round number, at least 2, whose half is round too.
   * @param {number} value
   */
  #roundedUp(value) {
    const unit = this.#unitBase ** Math.floor(Math.log(Math.max(1, value)) / Math.log(this.#unitBase));
    return unit * ([2, 4, 6, 10, 20, 40, 60, 100, 200, 400, 600].find((step) => step * unit >= value) ?? this.#unitBase);
  }
}

/**
 * Returns a line through the samples of a time series, between the least and the greatest of them.
 * @param {{ atMs: number, value: number }[]} samples in the order of time
 */
export function seriesChart(samples) {
  const [startMs = 0, endMs = 0] = [samples[0]?.atMs, samples.at(-1)?.atMs];
  const values = samples.map(({ value }) => value);
  const [least, greatest] = [Math.min(...values), Math.max(...values)];
  const [plot, line] = [document.createElementNS(namespace, 'svg'), document.createElementNS(namespace, 'path')];
  const points = samples.map(({ atMs, value }) => [1000 * (atMs - startMs) / (endMs - startMs || 1), least === greatest ? 50 : 100 * (greatest - value) / (greatest - least)]);
  plot.setAttribute('viewBox', '0 0 1000 100');
  plot.setAttribute('preserveAspectRatio', 'none');
  line.setAttribute('class', 'line');
  line.setAttribute('d', `M${points.map((point) => point.map((place) => place.toFixed(1))).join('L')}h0`);
  plot.append(line);
  const [top, bottom] = [greatest, least].map((value) => value.toLocaleString('en', { notation: 'compact', maximumSignificantDigits: 3 }));
  return make('div', { class: 'chart series', role: 'img', 'aria-label': `From ${bottom} to ${top}` },
    axis('value-axis', [top, bottom]), plot, axis('time-axis', [startMs, endMs].map((ms) => new Date(ms).toLocaleString())));
}

/**
 * @param {string} name
 * @param {unknown[]} texts
 */
function axis(name, texts) {
  return make('div', { class: name }, ...texts.map((text) => make('span', {}, String(text))));
}

/**
 * Returns a bar that is filled up to a share between 0 and 1.
 * @param {number} share
 * @param {boolean} warns whether a high share is shown as one
 */
export function bar(share, warns = true) {
  const filling = make('i', { class: !warns || share < 0.7 ? '' : share < 0.9 ? 'high' : 'full' });
  filling.style.width = `${Math.min(100, Math.max(0, 100 * share))}%`;
  return make('div', { class: 'bar' }, filling);
}

/**
 * Returns rows of a name, a bar and a text.
 * @param {{ name: string, share: number, text: string }[]} rows
 * @param {boolean} warns
 */
export function bars(rows, warns = true) {
  return make('dl', { class: 'bars' }, ...rows.flatMap(({ name, share, text }) => [
    make('dt', {}, name), make('dd', {}, bar(share, warns)), make('dd', { class: 'amount' }, text),
  ]));
}

/**
 * Returns one bar of several parts side by side.
 * @param {{ share: number, kind: string, title: string }[]} parts
 */
export function stack(parts) {
  // The line between two parts would cover one that is narrower than this.
  const thinShare = parts.reduce((sum, { share }) => sum + share, 0) / 100;
  return make('div', { class: 'stack' }, ...parts.map(({ share, kind, title }) => {
    const part = make('i', { class: `kind-${kind}${share < thinShare ? ' thin' : ''}`, title });
    part.style.flex = `${share} 0 0`;
    return part;
  }));
}

/** @param {{ kind: string, text: string }[]} entries */
export function legend(entries) {
  return make('ul', { class: 'legend' }, ...entries.map(({ kind, text }) => make('li', {}, make('i', { class: `kind-${kind}` }), text)));
}
