/** Draws what requests wait for (live/waits.ts). A member of a group adds the primary, where its forwarded requests spend their time. */
import { make, note, table } from './elements.js';
import { percent, shortTime } from './units.js';

/** @param {any} frame */
export function drawWaits({ figures: { waits, group }, members = [], latencies }) {
  const primary = members.find((/** @type {any} */ { address }) => address === group?.primary && address !== group.myself);
  return [
    ...drawNode(waits),
    ...(primary === undefined ? [] : [make('h3', {}, `On the primary, ${primary.address}`), ...drawNode(primary.waits)]),
    note('From the read of a request to the write of its reply, in the last 10 seconds.',
      latencies ? ` A single command executes in ${shortTime(latencies.medianUs)} here, with a p99 of ${shortTime(latencies.p99Us)}.` : ''),
  ];
}

/** @param {{ total?: any, causes: any[], replicas: any[] }} waits */
function drawNode({ total, causes, replicas }) {
  if (total === undefined) return [note('No request has been answered.')];
  return [table(['Cause', 'Share>', 'p50>', 'p99>', 'Longest>'], [
    ...causes.toSorted((a, b) => b.us - a.us).map((row) => [row.name, percent(row.us / total.us), ...timesOf(row)]),
    ...replicas.map((row) => [`replica ${row.name}`, '', ...timesOf(row)]),
  ])];
}

/** @param {{ medianUs: number, p99Us: number, maxUs: number }} row */
function timesOf({ medianUs, p99Us, maxUs }) {
  return [medianUs, p99Us, maxUs].map(shortTime);
}
