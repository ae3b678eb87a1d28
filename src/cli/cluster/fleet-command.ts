/**
 * Runs a command that operates a running cluster: connects, makes the plan, shows it, and carries it out. Each plan follows from the
 * state of the cluster, so a command that was interrupted does the rest when it is run again.
 */
import type { Environment } from '../line/command.ts';
import { interruptible } from '../interrupt.ts';
import { WrongNode } from '../link-errors.ts';
import { readLocalMembers } from '../local/local-nodes.ts';
import type { Terminal } from '../terminal.ts';
import { type Access, type Address, withClient } from '../connect.ts';
import { reasonOf } from '../reason.ts';
import { isMyself, parseNodeLines } from '../replies.ts';
import { CommandError, failureText } from '../usage.ts';
import { planAdd } from './add.ts';
import { planBackup } from './backup.ts';
import type { FleetRequest, HostPort } from './requests.ts';
import { Fleet } from './fleet.ts';
import { planRebalance } from './rebalance.ts';
import { planRemove } from './remove.ts';
import { Report } from './report.ts';
import type { Plan, Result } from './report.ts';
import { journalPath } from './restart-journal.ts';
import { planRestart } from './restart.ts';
import type { RestartSetting } from './restart.ts';
import { planRestore } from './restore.ts';

export interface Surroundings {
  readonly terminal: Terminal;
  readonly environment: Environment;
  /** Ends the command at the next point from which another run can go on. */
  readonly signal: AbortSignal;
}

/** Runs the command, and returns whether it has succeeded. */
export async function runFleetCommand(request: FleetRequest, surroundings: Surroundings): Promise<boolean> {
  const { terminal, environment, signal } = surroundings;
  const report = new Report(terminal, request.task.action, request);
  try {
    report.succeed(await interruptible(() => operate(request, report, signal, environment), signal));
    return true;
  } catch (error) {
    report.fail(failureText(error));
    return false;
  }
}

async function operate(request: FleetRequest, report: Report, signal: AbortSignal, environment: Environment): Promise<Result> {
  const { from, timeoutMs, isDryRun } = request;
  const localNodes = 'dir' in from ? readLocalMembers(from.dir) : [];
  const addresses = 'dir' in from
    ? localNodes.map(({ host, port }) => ({ host, port }))
    : await Promise.all(from.addresses.map((address) => hostPortOf(address, request.access)));
  const fleet = new Fleet({ access: { ...localNodes[0]?.access, ...request.access }, timeoutMs, report, signal });
  try {
    const plan = await makePlan(fleet, request, { addresses, localNodes, journalPath: journalPath(addresses, environment) });
    report.plan(plan.steps);
    return isDryRun ? { text: 'Dry run: nothing was changed.' } : await plan.run();
  } finally {
    fleet.close();
  }
}

/** Nodes are told of each other by their ports, so a node at a unix socket is asked for its own. */
async function hostPortOf(address: Address, access: Access): Promise<HostPort> {
  if ('host' in address) return address;
  const lines = await withClient(address, access, (client) => client.text('CLUSTER', 'NODES')).catch((error: unknown) => {
    throw new CommandError(`${address.socketPath}: ${reasonOf(error)}`, { cause: error });
  });
  const { id, host, port } = parseNodeLines(lines).find(isMyself)!;
  const own = { host: host || '127.0.0.1', port };
  await withClient(own, { ...access, identity: { is: 'node', id } }, async () => {}).catch((error: unknown) => {
    if (error instanceof WrongNode) throw new CommandError(`${address.socketPath}: ${error.message}`);
  });
  return own;
}

export async function makePlan(
  fleet: Fleet, { task, isDryRun }: FleetRequest, setting: RestartSetting,
): Promise<Plan> {
  // A restart finds its own way in, since it may have stopped the very node that was named.
  if (task.action === 'restart') return await planRestart(fleet, task, setting, isDryRun);
  const failure = await fleet.enter(setting.addresses);
  if (failure !== undefined) throw new CommandError(failure);
  if (task.action === 'add') return await planAdd(fleet, task);
  if (task.action === 'remove') return await planRemove(fleet, task, isDryRun);
  if (task.action === 'rebalance') return await planRebalance(fleet, task, isDryRun);
  return task.action === 'backup' ? await planBackup(fleet, task) : await planRestore(fleet, task);
}
