/** The status of a server that is in no group or cluster, with its primary and its replicas as it sees them. */
import { healthOf } from '../../health/health.ts';
import { fieldsOf, rowsNamed } from '../../health/info-fields.ts';
import { needsRepair } from '../../health/problem.ts';
import { isShownAsWarning } from '../../health/slow-links.ts';
import { formatAmount, formatCount, plural } from '../amounts.ts';
import { addressText } from '../cluster/cluster-view.ts';
import { problemLines, warningLines } from '../cluster/draw-cluster.ts';
import { figuresOf, type NodeFigures } from '../cluster/node-figures.ts';
import { type Column, paintParts, type StretchCell, tableLines } from '../table.ts';
import type { Terminal } from '../terminal.ts';

export interface ServerStatus {
  readonly address: string;
  /** Whether it serves data, and whether nothing needs to be repaired. */
  readonly isReady: boolean;
  readonly isWell: boolean;
  /** The server that it follows, if any. */
  readonly primary: string | null;
  /** `lagBytes` is null during a full sync. */
  readonly replicas: readonly { readonly address: string; readonly lagBytes: number | null }[];
  readonly figures: NodeFigures;
  readonly problems: readonly string[];
  /** Slow links and disks, and replicas that may be too small. They need no repair. */
  readonly warnings: readonly string[];
}

const columns: readonly Column[] = [
  { title: 'SERVER' }, { title: 'ROLE' },
  ...['LAG', 'KEYS', 'MEMORY', 'OPS/S', 'CLIENTS'].map((title) => ({ title, align: 'right' as const })), { title: 'VERSION' },
];

export function serverStatusOf(address: string, infoText: string): ServerStatus {
  const info = fieldsOf(infoText);
  const [health, figures] = [healthOf({ info: infoText }), figuresOf(info)];
  const replicas = rowsNamed(info, /^slave\d+$/).map((row) => ({
    address: addressText(row.get('ip') ?? '', Number(row.get('port'))),
    lagBytes: row.get('state') === 'online' ? Math.max(0, figures.replicationOffset - Number(row.get('offset'))) : null,
  }));
  const problems = health.problems.filter(({ level }) => needsRepair(level)).map(({ summary }) => summary);
  const primary = info.get('role') === 'slave' ? addressText(info.get('master_host') ?? '', Number(info.get('master_port'))) : null;
  const warnings = health.problems.filter(isShownAsWarning).map(({ summary }) => summary);
  return { address, isReady: health.isReady, isWell: health.isWell, primary, replicas, figures, problems, warnings };
}

export function drawServer(status: ServerStatus, { width, paint }: Pick<Terminal, 'width' | 'paint'>): string[] {
  const { address, isReady, isWell, primary, replicas, figures, problems } = status;
  const [style, state] = isWell ? ['green', 'ok'] as const : isReady ? ['yellow', 'degraded'] as const : ['red', 'down'] as const;
  const [title, role, fact] = primary === null ? ['Server', 'primary', plural(replicas.length, 'replica')] : ['Replica', 'replica', `of ${primary}`];
  const load = [formatCount(figures.keys), formatAmount(figures.usedBytes), formatCount(figures.opsPerSecond), formatCount(figures.clients)];
  const rows: StretchCell[][] = [
    [['bold', address], role, '', ...load, figures.server],
    ...replicas.map((replica) => [replica.address, 'replica', replica.lagBytes === null ? 'full sync' : formatAmount(replica.lagBytes)]),
  ];
  const head = paintParts([[style, '●'], ` ${title} `, [style, state], ['dim', ` · ${fact}`]], paint);
  const remarks = [...problemLines(problems, paint), ...warningLines(status.warnings, paint)];
  return [head, '', ...tableLines(columns, rows, width, paint), ...remarks];
}
