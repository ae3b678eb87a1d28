/** A report as a line of channel/report-queue.ts. It names its client, who may have gone when the line is read. */
import type { ClientLabel } from '../../door/clients/label.ts';
import { latin1 } from '../../protocol/ascii.ts';
import type { LargeCommand, SlowCommand } from '../../shard/command-reports.ts';

export function printReport(report: SlowCommand | LargeCommand, client: ClientLabel): string {
  return JSON.stringify([{ ...report, args: undefined }, report.args.map((arg) => latin1(arg, 0, arg.length)), client]);
}

export function parseReport(line: string): [SlowCommand | LargeCommand, ClientLabel] {
  const [report, args, client] = JSON.parse(line) as [SlowCommand | LargeCommand, string[], ClientLabel];
  return [{ ...report, args: args.map((arg) => Buffer.from(arg, 'latin1')) }, client];
}
