/** Shows how busy the threads of each node are, so that an operator sees which kind needs more threads. */
import type { NodeFigures, ThreadFigures } from './node-figures.ts';
import { paintParts, tableLines } from '../table.ts';
import type { Cell, Paint } from '../table.ts';

/** A thread that is busy for this share of the time has none to spare. */
const fullPercent = 90;
/** Up to this many threads are listed one by one. */
const listedMax = 4;

interface BusyNode {
  readonly address: string;
  readonly threads: ThreadFigures;
}

export function busyTable(nodes: readonly { readonly address: string; readonly figures: NodeFigures }[], width: number, paint: Paint): string[] {
  const known = nodes.flatMap(({ address, figures: { threads } }): BusyNode[] => (threads === undefined ? [] : [{ address, threads }]));
  if (known.length === 0) return [];
  const rows = known.map(({ address, threads: { door, sockets, shards } }) => [
    ['bold', address] as Cell, cellOf([door]), cellOf(sockets), cellOf(shards),
  ]);
  const hints = known.flatMap(({ address, threads }) =>
    hintsOf(threads).map((hint) => paintParts(['  ', ['yellow', '!'], ` ${address}: ${hint}`], paint)));
  return [
    '', ...tableLines([{ title: 'BUSY THREADS' }, { title: 'MAIN' }, { title: 'I/O' }, { title: 'SHARDS' }], rows, width, paint),
    ...(hints.length === 0 ? [] : ['', ...hints]),
  ];
}

function cellOf(percents: readonly number[]): Cell {
  const text = percents.length > listedMax
    ? `${percents.length} at ${Math.min(...percents)}-${Math.max(...percents)}%`
    : percents.map((percent) => `${percent}%`).join(' ');
  return [isFull(percents) ? 'yellow' : 'dim', text === '' ? '-' : text];
}

/** Returns advice on what to change if threads are at their limit. When the main thread is at its own limit, so is the node. */
function hintsOf({ door, sockets, shards }: ThreadFigures): string[] {
  return [
    ...(isFull(sockets) ? ['the I/O threads are at their limit: raise io-threads, or add nodes'] : []),
    ...(isFull(shards) ? ['the shards are at their limit: raise shards, or add nodes'] : []),
    ...(door >= fullPercent ? [sockets.length === 0 ? 'the main thread is at its limit: raise io-threads, or add nodes' : 'the main thread is at its limit: add nodes'] : []),
  ];
}

/** Whether the threads are at their limit on average. A single busy thread only has a client or a key that is used a lot. */
function isFull(percents: readonly number[]): boolean {
  return percents.length > 0 && percents.reduce((sum, percent) => sum + percent, 0) / percents.length >= fullPercent;
}
