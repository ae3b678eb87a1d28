/** Draws a cluster for a terminal: slots, nodes, shards and load. The input is data, the result lines of text. */
import { SLOT_COUNT } from '../../base/crc16.ts';
import { shareBar, slotBar } from '../bars.ts';
import { formatAmount, formatCount, plural } from '../amounts.ts';
import { busyTable } from './busy-table.ts';
import type { ClusterView, NodeState, NodeView } from './cluster-view.ts';
import type { NodeFigures } from './node-figures.ts';
import { countSlots, rangesText } from '../slot-ranges.ts';
import { paintParts, tableLines } from '../table.ts';
import type { Column, Paint, Part, StretchCell, Style } from '../table.ts';

export interface Canvas {
  /** The number of characters in a line. */
  readonly width: number;
  readonly paint: Paint;
  /** Whether each shard has a line, however many there are. */
  readonly showsShards: boolean;
}

/** If the cluster has more shards than these, their lines are only shown when they are asked for. */
const shardLinesMax = 12;
const rangeTextLengthMax = 40;
/**
 * A shard is reported as hot if it has at least `hotPart` of the load, `hotFactor` times an even share, and `hotOpsPerSecond`
 * operations.
 */
const [hotPart, hotFactor, hotOpsPerSecond] = [0.25, 3, 1000];
/** A node with fewer operations counts as idle, since most of them come from asking for the status itself. */
const idleOpsPerSecond = 10;
const stateStyles: Readonly<Record<NodeState, Style>> = {
  'ok': 'green', 'suspected': 'yellow', 'joining': 'yellow', 'failed': 'red', 'no address': 'red', 'no answer': 'red',
};
/** The words at the top for each state when not all is well. */
const headWords: Readonly<Record<ClusterView['state'], readonly [Style, string]>> = {
  ok: ['yellow', 'ok, see below'], fail: ['red', 'down'], down: ['red', 'not running'],
};
const primaryStyles = ['cyan', 'magenta', 'green', 'blue'] as const satisfies readonly Style[];

export function drawCluster(view: ClusterView, canvas: Canvas): string[] {
  return [
    headLine(view, canvas.paint), '', ...slotTable(view, canvas), ...versionLines(view, canvas), ...zoneLines(view, canvas), ...loadTable(view, canvas),
    ...moveTable(view, canvas), ...problemLines(view.problems, canvas.paint),
    ...warningLines(view.warnings, canvas.paint),
  ];
}

function headLine({ state, isWell, nodes, slotsAssigned, slotsCovered, epoch }: ClusterView, paint: Paint): string {
  const countOf = (role: NodeView['role']): number => nodes.filter((node) => node.role === role).length;
  const replicas = countOf('replica') === 0 ? '' : `, ${plural(countOf('replica'), 'replica')}`;
  const witnesses = countOf('witness') === 0 ? '' : `, ${plural(countOf('witness'), 'witness', 'witnesses')}`;
  const [count, word] = state === 'down' ? [slotsAssigned, ''] : [slotsCovered, ' covered'];
  const slots = count === SLOT_COUNT ? `all ${SLOT_COUNT} slots` : `${count} of ${SLOT_COUNT} slots${word}`;
  const facts = [slots, `${plural(countOf('primary'), 'primary', 'primaries')}${replicas}${witnesses}`, `epoch ${epoch}`];
  // The nodes call the cluster ok until the node timeout is over, and always without cluster-require-full-coverage.
  const trouble = state === 'ok' && slotsCovered < slotsAssigned ? (['red', 'partly down'] as const) : headWords[state];
  const [style, words] = isWell ? (['green', 'ok'] as const) : trouble;
  return paintParts([[style, '●'], ' Cluster ', [style, words], ['dim', ` · ${facts.join(' · ')}`]], paint);
}

function slotTable({ nodes, slotsWithoutNode }: ClusterView, { width, paint }: Canvas): string[] {
  const columns: Column[] = [
    { title: 'NODE' }, { title: 'ID' }, { title: 'ROLE' }, { title: 'STATE' }, { title: 'SLOTS', align: 'right' },
    { title: slotScale, stretch: [10, 64] },
  ];
  const styles = stylesOf(nodes);
  const rows = nodes.map((node): StretchCell[] => {
    const { id, role, state, slots, slotCount } = node;
    const about: StretchCell[] = [nameCell(node), ['dim', id.slice(0, 8)], role, [stateStyles[state], state]];
    if (role === 'witness') return [...about, '', ''];
    if (role === 'replica') return [...about, '', copyCell(node)];
    return [...about, String(slotCount), (places) => slotBar(slots, places, state === 'ok' ? styles.get(id)! : stateStyles[state])];
  });
  const nobody: StretchCell[] = [
    ['red', 'no node'], '', '', '', String(countSlots(slotsWithoutNode)), (places) => slotBar(slotsWithoutNode, places, 'red'),
  ];
  return tableLines(columns, slotsWithoutNode.length === 0 ? rows : [...rows, nobody], width, paint);
}

function zoneLines({ nodes }: ClusterView, { width, paint }: Canvas): string[] {
  const zones = [...Map.groupBy(nodes.filter(({ figures }) => figures?.zone !== undefined), ({ figures }) => figures!.zone!)];
  const rows = zones.flatMap(([zone, group]) => group.map(({ address }, at) => [at === 0 ? zone : '', address]));
  return rows.length === 0 ? [] : ['', ...tableLines([{ title: 'ZONE' }, { title: 'NODES' }], rows, width, paint)];
}

/** Names the version that all nodes run, or the nodes of each version. */
function versionLines({ nodes }: ClusterView, { width, paint }: Canvas): string[] {
  const answering = nodes.filter(({ figures }) => figures !== undefined);
  const versions = [...Map.groupBy(answering, ({ figures }) => figures!.server)];
  if (versions.length === 0) return [];
  const everyone = answering.length === nodes.length ? 'all' : 'all that answer';
  const rows = versions.flatMap(([server, group]) =>
    (versions.length === 1 ? [[server, everyone]] : group.map(({ address }, at) => [at === 0 ? server : '', address])));
  return ['', ...tableLines([{ title: 'VERSION' }, { title: 'NODES' }], rows, width, paint)];
}

/** Says how far a replica is behind, and whether it is the next to lead. */
function copyCell({ figures, lagBytes, isNext, isInSync }: NodeView): StretchCell {
  if (figures?.isLinked === undefined) return '';
  if (figures.isSyncing) return ['yellow', 'in a full sync'];
  if (!figures.isLinked) return ['red', 'not connected to its primary'];
  if (isInSync === false) return ['yellow', 'not in sync'];
  const lag: Part = isInSync === true ? ['dim', 'in sync'] : lagBytes === undefined || lagBytes === 0 ? ['dim', 'up to date'] : ['yellow', `${formatAmount(lagBytes)} behind`];
  return isNext === true ? [lag, ['dim', ', next to lead']] : [lag];
}

function slotScale(places: number): Part {
  return ['dim', `0${String(SLOT_COUNT - 1).padStart(places - 1)}`];
}

function loadTable({ nodes }: ClusterView, { width, paint, showsShards }: Canvas): string[] {
  const answering = nodes.filter(({ figures }) => figures !== undefined) as (NodeView & { readonly figures: NodeFigures })[];
  if (answering.length === 0) return [];
  const shardCount = answering.reduce((sum, { figures }) => sum + (figures.shards?.length ?? 0), 0);
  const hasShardLines = showsShards || shardCount <= shardLinesMax;
  const summedOps = answering.reduce((sum, { figures }) => sum + figures.opsPerSecond, 0);
  const allOps = summedOps < answering.length * idleOpsPerSecond ? 0 : summedOps;
  const styles = stylesOf(nodes);
  const columns: Column[] = [
    { title: 'NODE' }, { title: 'KEYS', align: 'right' }, { title: 'MEMORY', align: 'right' }, { title: 'OPS/S', align: 'right' },
    { title: 'CLIENTS', align: 'right' }, { title: 'SHARE OF LOAD', stretch: [14, 40] },
  ];
  const rows = answering.flatMap((node): StretchCell[][] => {
    const { figures, id } = node;
    const style = styles.get(id) ?? 'cyan';
    const shards = figures.shards ?? [];
    const shardOps = shards.reduce((sum, { opsPerSecond }) => sum + opsPerSecond, 0);
    return [
      [
        nameCell(node), figures.isLoading ? ['yellow', 'loading'] : formatCount(figures.keys), memoryText(figures), formatCount(figures.opsPerSecond),
        formatCount(figures.clients), share(figures.opsPerSecond, allOps, style),
      ],
      ...coldLine(figures),
      ...(hasShardLines && shards.length > 1 ? shards : []).map(({ keys, usedBytes, opsPerSecond }, index): StretchCell[] => [
        ['dim', `  shard ${index}`], ['dim', formatCount(keys)], ['dim', formatAmount(usedBytes)], ['dim', formatCount(opsPerSecond)], '',
        share((opsPerSecond / (shardOps || 1)) * figures.opsPerSecond, allOps, 'dim'),
      ]),
    ];
  });
  return [
    '', ...tableLines(columns, rows, width, paint), ...hiddenShards(answering, hasShardLines, paint), ...hotSpot(answering, allOps, paint),
    ...busyTable(answering, width, paint),
  ];
}

/** Tells of values that are on disk, how many of them are read in a second, and how long one read takes. */
function coldLine({ cold }: NodeFigures): StretchCell[][] {
  if (cold === undefined) return [];
  const reads = `${formatCount(cold.readsPerSecond)} reads/s, ${cold.readUs} µs each`;
  return [[['dim', '  on disk'], ['dim', formatCount(cold.keys)], ['dim', formatAmount(cold.bytes)], '', '', ['dim', reads]]];
}

/** Reports a shard, or a node without shards, that does much more than its share. */
function hotSpot(nodes: readonly (NodeView & { readonly figures: NodeFigures })[], allOps: number, paint: Paint): string[] {
  const units = nodes.flatMap(({ address, figures: { shards = [], opsPerSecond } }) => (shards.length > 1
    ? shards.map((shard, index) => ({ name: `shard ${index} of ${address}`, ops: shard.opsPerSecond }))
    : [{ name: address, ops: opsPerSecond }]));
  const hottest = units.toSorted((a, b) => b.ops - a.ops)[0]!;
  const part = Math.min(1, hottest.ops / (allOps || 1));
  if (hottest.ops < hotOpsPerSecond || part < Math.max(hotPart, hotFactor / units.length)) return [];
  return ['', paintParts(['  ', ['yellow', '!'], ` ${hottest.name} has ${percentText(part)} of the load; an even share would be ${percentText(1 / units.length)}`], paint)];
}

function percentText(part: number): string {
  return `${Math.round(part * 100)}%`;
}

function hiddenShards(nodes: readonly { readonly figures: NodeFigures }[], hasShardLines: boolean, paint: Paint): string[] {
  if (hasShardLines) return [];
  const count = nodes.reduce((sum, { figures }) => sum + (figures.shards?.length ?? 0), 0);
  return [paintParts(['  ', ['dim', `${count} shards; --shards shows each`]], paint)];
}

function moveTable({ moves }: ClusterView, { width, paint }: Canvas): string[] {
  if (moves.length === 0) return [];
  return ['', ...tableLines([
    { title: 'SLOTS ON THE MOVE' }, { title: 'FROM' }, { title: 'TO' }, { title: 'STAGE' },
  ], moves.map(({ slots, from, to, stage }) =>
    [shortened(rangesText(slots)), from, to, [stage.startsWith('open') ? 'red' : 'yellow', stage]]), width, paint)];
}

export function warningLines(warnings: readonly string[], paint: Paint, notes: readonly string[] = []): string[] {
  const lines = [...warnings.map((text) => `  ${paint('yellow', 'Warning')}: ${text}`), ...notes];
  return lines.length === 0 ? [] : ['', ...lines];
}

export function problemLines(problems: readonly string[], paint: Paint): string[] {
  return problems.length === 0 ? [] : ['', ...problems.map((problem) => paintParts(['  ', ['red', '✗'], ` ${problem}`], paint))];
}

/** Returns a colour for each primary, which its replicas share. */
function stylesOf(nodes: readonly NodeView[]): ReadonlyMap<string, Style> {
  const primaries = nodes.filter(({ role }) => role === 'primary')
    .map(({ id }, at): [string, Style] => [id, primaryStyles[at % primaryStyles.length]!]);
  const styles = new Map(primaries);
  for (const { id, primaryId } of nodes) if (primaryId !== undefined) styles.set(id, styles.get(primaryId) ?? 'cyan');
  return styles;
}

function nameCell({ role, address }: NodeView): StretchCell {
  return role === 'replica' ? [['dim', '└ '], address] : ['bold', address];
}

function memoryText({ usedBytes, maxBytes }: NodeFigures): string {
  return maxBytes === 0 ? formatAmount(usedBytes) : `${formatAmount(usedBytes)} of ${formatAmount(maxBytes)}`;
}

function share(ops: number, allOps: number, style: Style): StretchCell {
  return (places) => (allOps === 0 ? ['dim', 'idle'] : shareBar(ops / allOps, places, style));
}

function shortened(text: string): string {
  return text.length <= rangeTextLengthMax ? text : `${text.slice(0, rangeTextLengthMax - 1)}…`;
}
