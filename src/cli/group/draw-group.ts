/** Draws a group for a terminal: who leads, who is in sync, the lag, and each member's load. */
import { formatAmount, formatCount, plural } from '../amounts.ts';
import { problemLines, warningLines } from '../cluster/draw-cluster.ts';
import { type Column, type Part, paintParts, type StretchCell, tableLines } from '../table.ts';
import type { Terminal } from '../terminal.ts';
import type { GroupStatus, MemberStatus } from './collect-group.ts';

const roles = ['primary', 'replica', 'witness'];
const columns: readonly Column[] = [
  { title: 'MEMBER' }, { title: 'ROLE' }, { title: 'STATE' },
  ...['LAG', 'KEYS', 'MEMORY', 'OPS/S', 'CLIENTS'].map((title) => ({ title, align: 'right' as const })), { title: 'VERSION' },
];

export function drawGroup(status: GroupStatus, { width, paint }: Pick<Terminal, 'width' | 'paint'>): string[] {
  const rows = status.members.toSorted((a, b) => roles.indexOf(a.role) - roles.indexOf(b.role)).map(rowOf);
  const hasZones = status.members.some(({ figures }) => figures?.zone !== undefined);
  const notes = warningLines(status.warnings, paint, status.differences.map((text) => `  Note: ${text}`));
  return [paintParts(headLine(status), paint), '', ...tableLines(hasZones ? [...columns, { title: 'ZONE' }] : columns, rows, width, paint), ...problemLines(status.problems, paint), ...notes];
}

function headLine({ name, isWell, primary, members, epoch }: GroupStatus): Part[] {
  const [style, words] = isWell ? ['green', 'ok'] as const : primary === null ? ['red', 'down'] as const : ['yellow', 'degraded'] as const;
  const copies = members.filter(({ role }) => role !== 'witness');
  const count = copies.filter(({ isReachable, isInSync, canWrite }) => isReachable && isInSync && canWrite).length;
  const inSync = `${count} of ${copies.length} copies in sync`;
  const facts = [name, plural(members.length, 'member'), inSync, `epoch ${epoch}`];
  return [[style, '●'], ' Group ', [style, words], ['dim', ` · ${facts.join(' · ')}`]];
}

function rowOf({ address, role, condition, lagBytes, figures }: MemberStatus): StretchCell[] {
  const style = ['unreachable', 'cannot vote', 'cannot write'].includes(condition) ? 'red' : condition === 'not in sync' ? 'yellow' : 'green';
  // The others count a dead member as reachable for group-timeout.
  if (figures === null && style === 'green') return [address, role, ['yellow', `${condition}?`]];
  const lag = role === 'replica' && lagBytes !== null ? formatAmount(lagBytes) : '';
  const about: StretchCell[] = [condition === 'leads' ? ['bold', address] : address, role, [style, condition], lag];
  if (figures === null) return about;
  const data = role === 'witness' ? ['', ''] : [formatCount(figures.keys), formatAmount(figures.usedBytes)];
  return [...about, ...data, formatCount(figures.opsPerSecond), formatCount(figures.clients), figures.server, ...(figures.zone === undefined ? [] : [figures.zone])];
}
