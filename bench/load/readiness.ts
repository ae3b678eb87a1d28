/** Measures the time from the start of the process until it accepts connections, and the CPU time of all its threads until then. */
import { claimPort } from '../../test/support/free-port.ts';
import type { Contestant } from '../support/contestants.ts';
import { processorSeconds } from '../support/processor-time.ts';
import { type Report, spread } from '../support/report.ts';
import { byTurns } from '../support/workloads.ts';

export async function measureReadiness(contestants: readonly Contestant[], startCount: number, report: Report): Promise<void> {
  report.section(`Time until an empty server is ready: ${startCount} starts`);
  const port = await claimPort();
  const starts = await byTurns(contestants, startCount, async ({ start }) => {
    const startedMs = performance.now();
    const server = await start({}, port);
    const took = { ms: performance.now() - startedMs, cpuMs: processorSeconds(server.pid) * 1000 };
    await server.stop();
    return took;
  });
  report.table(['server', 'ms', 'CPU ms'], contestants.map(({ name }, i) => [name, spread(starts[i]!.map(({ ms }) => ms)), spread(starts[i]!.map(({ cpuMs }) => cpuMs))]));
}
