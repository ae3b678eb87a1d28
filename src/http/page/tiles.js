/** The figures at the top of the overview, each with its chart. */
import { Chart } from './charts.js';
import { byId, make, show } from './elements.js';
import { brief, count, percent, rate, shortTime, size } from './units.js';

const keptMs = 3_600_000;

/**
 * `value` reads a point of the history (live/history.ts), and `remark` the frame of this second.
 * @type {{ title: string, value: (point: any) => number | null, format: (value: number) => string, axis?: (value: number) => string,
 *   remark: (frame: any) => string, isTrouble?: boolean }[]}
 */
const tiles = [
  {
    title: 'Commands a second',
    value: (point) => point.commands,
    format: rate,
    axis: brief,
    remark: ({ figures: { commands } }) => (commands.length === 0 ? 'idle' : `most time: ${commands[0].name}`),
  },
  {
    title: 'Errors a second',
    value: (point) => point.errors,
    format: rate,
    axis: brief,
    remark: errorsRemark,
    isTrouble: true,
  },
  {
    title: 'Mean latency',
    value: (point) => point.requestUs,
    format: shortTime,
    remark: ({
      figures: {
        waits: { total },
      },
    }) => (total ? `p50 ${shortTime(total.medianUs)}, p99 ${shortTime(total.p99Us)}` : ''),
  },
  {
    title: 'Traffic a second',
    value: (point) => point.receivedBytes + point.sentBytes,
    format: size,
    remark: ({ figures: { point } }) =>
      `${size(Math.round(point.receivedBytes))} in, ${size(Math.round(point.sentBytes))} out`,
  },
  {
    title: 'Memory',
    value: (point) => point.usedBytes,
    format: size,
    remark: ({ figures: { memory } }) =>
      `${percent(memory.fullness)} full at a limit of ${size(memory.maxBytes)}` +
      (memory.savedBytes > 0 ? `, ${size(memory.savedBytes)} saved by compression` : ''),
  },
  {
    title: 'Keys',
    value: (point) => point.keys,
    format: count,
    axis: brief,
    remark: ({ figures: { expiring, memory } }) =>
      `${count(expiring)} with a TTL` +
        (memory.evictedPerSecond > 0 ? `, ${rate(memory.evictedPerSecond)} evicted a second` : ''),
  },
  {
    title: 'Hit rate',
    value: (point) => point.hitPercent,
    format: (value) => `${Math.floor(value + 1e-9)}%`,
    remark: ({ figures: { point } }) => (point.hitPercent === null ? 'no reads executed' : 'reads that find their key'),
  },
  {
    title: 'Clients',
    value: (point) => point.clients,
    format: count,
    axis: brief,
    remark: ({ figures: { clients } }) => `${count(clients.blocked)} blocked, ${count(clients.subscribed)} subscribed`,
  },
];

const drawn = tiles.map((tile) => ({
  ...tile,
  head: make('div'),
  chart: new Chart(tile.axis ?? tile.format, tile.format === size ? 1024 : 1000),
}));
/** @type {any[]} */
let points = [];
/** When the last point arrived. The charts keep this time while the server is silent. */
let arrivalMs = Date.now();

export function prepareTiles() {
  byId('tiles').append(
    ...drawn.map(({ head, chart, isTrouble }) =>
      make('div', { class: isTrouble ? 'tile trouble' : 'tile' }, head, chart.element),
    ),
  );
  byId('span').addEventListener('change', drawCharts);
}

/** @param {any} frame */
export function showTiles(frame) {
  const { point } = frame.figures;
  arrivalMs = Date.now();
  points = [
    ...(frame.history ?? points).filter(
      (/** @type {any} */ { atMs }) => atMs > point.atMs - keptMs && atMs < point.atMs,
    ),
    point,
  ];
  for (const { title, value, format, remark, head, isTrouble } of drawn) {
    const amount = value(point);
    const figure = make(
      'strong',
      { class: isTrouble && amount ? 'failed' : '' },
      amount === null ? '–' : format(amount),
    );
    show(head, [make('h2', {}, title), figure, make('small', {}, remark(frame))]);
  }
  drawCharts();
}

function drawCharts() {
  const spanMs = 60_000 * Number(/** @type {HTMLSelectElement} */ (byId('span')).value);
  for (const { value, chart } of drawn) {
    chart.draw(
      points.map((point) => ({ atMs: point.atMs, value: value(point) })),
      spanMs,
      arrivalMs,
    );
  }
}

/** @param {any} frame */
function errorsRemark({
  figures: {
    errors: [commonest],
    point,
  },
}) {
  const parts = [
    commonest?.perSecond > 0 && `mostly ${commonest.kind}`,
    point.redirects > 0 && `${rate(point.redirects)} redirects besides`,
  ];
  return parts.filter((part) => part).join(', ') || 'none';
}
