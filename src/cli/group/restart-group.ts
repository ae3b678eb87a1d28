/**
 * `tessera group restart`: restarts one member after the other, each while all are well. The primary comes last, so that after an upgrade no
 * older version has to follow a newer one, and it hands its role over as it stops.
 */
import { rmSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { FilesReport } from '../../commands/call/group.ts';
import { needsPlainMemory, plainExcessText } from '../../health/fullness.ts';
import { fieldsOf } from '../../health/info-fields.ts';
import { olderVersionInstalled } from '../../protocol/group-errors.ts';
import { plural } from '../amounts.ts';
import { addressText } from '../cluster/cluster-view.ts';
import type { Seed } from '../cluster/collect-cluster.ts';
import { isErrorReply, withClient } from '../connect.ts';
import type { Plan, Report } from '../cluster/report.ts';
import { journalPath, type KeptJournal, readJournal, restartedText, stopWithJournal } from '../cluster/restart-journal.ts';
import { startLocal, startStopped } from '../cluster/restart.ts';
import { WrongNode } from '../link-errors.ts';
import { type LocalNode, readLocalNodes } from '../local/local-nodes.ts';
import { reasonOf } from '../reason.ts';
import { CommandError } from '../usage.ts';
import {
  collectGroup,
  contact,
  type GroupStatus,
  isCopyingData,
  type MemberStatus,
  seedsOf,
  wayTo,
} from './collect-group.ts';
import type { OperateRequest } from './requests.ts';

interface Restart extends OperateRequest {
  readonly startsOver: boolean;
  readonly report: Report;
  readonly signal: AbortSignal;
}

const askAgainMs = 200;
/** A full member has all the data, and a restart into another version may be what makes room. */
const harmlessProblems = ['out-of-memory'];
/** Errors in files that may have been written for the version that the restart brings. */
const unknownName = /unknown (directive|command)|must be one of/i;

export async function planRestart(restart: Restart): Promise<Plan> {
  const { from, report, isDryRun, startsOver } = restart;
  const localNodes = 'dir' in from ? readLocalNodes(from.dir, 'group') : [];
  const named = seedsOf(restart);
  const path = journalPath(named.map(({ address }) => ('socketPath' in address ? { host: address.socketPath, port: 0 } : { host: address.host, port: address.port })), process.env);
  const earlier = startsOver ? undefined : readJournal(path, false);
  const isResumed = earlier !== undefined && !isDryRun;
  if (isResumed) await startStopped(restart, localNodes);
  const status = isResumed ? await untilWell(restart, named) : await collectGroup(named, harmlessProblems);
  if (!status.isWell) throw new CommandError(`all members have to be well before one is stopped:\n    ${status.problems.join('\n    ')}`);
  if (!status.members.some(({ condition }) => condition === 'in sync')) throw new CommandError('no replica is in sync, so none could take over from the primary');
  const first = await contact(named);
  const seeds = new Map(status.members.map(({ address: name }) => {
    const [address, access] = wayTo(name, first);
    return [name, { address, access }];
  }));
  const left = status.members.filter(({ address, runId }) => (earlier?.runIds[address] ?? runId) === runId);
  // A restart that has come to its end is not continued.
  const runIds = left.length === 0 ? {} : { ...earlier?.runIds };
  const kept = { report, path, journal: { runIds, primaryIds: [], isPrimariesFirst: false } };
  const due = (left.length === 0 ? status.members : left)
    .toSorted((a, b) => Number(a.role === 'primary') - Number(b.role === 'primary'));
  for (const { address } of due) await checkFiles(report, address, seeds.get(address)!);
  if (due.length < status.members.length) report.note(`this continues an interrupted restart, with ${plural(due.length, 'member')} left; --start-over restarts all`);
  return {
    steps: due.map(({ address, role, figures }) => ({ step: 'restart', node: address, server: figures?.server, text: `restart the ${role} ${address} (${figures?.server})` })),
    async run() {
      let now = status;
      for (const [index, member] of due.entries()) {
        const restarted = now.members.filter(
          ({ address }) => !due.slice(index).some((other) => other.address === address),
        );
        await checkRollback(restarted, member.address, seeds.get(member.address)!);
        const local = localNodes.find(({ host, port }) => addressText(host, port) === member.address);
        now = await restartMember(restart, member.address, seeds, local, kept);
      }
      rmSync(path, { force: true });
      const versions = [...new Set(now.members.map(({ figures }) => figures!.server))];
      const summary = restartedText(due.length, status.members.length, 'member');
      const text = `${summary}; they run ${versions.join(' and ')}. The primary is ${now.primary}.`;
      return { text, versions, restartCount: due.length };
    },
  };
}

async function restartMember(
  restart: Restart, name: string, seeds: ReadonlyMap<string, Seed>, local: LocalNode | undefined, kept: KeptJournal,
): Promise<GroupStatus> {
  const { report, signal, timeoutMs } = restart;
  const { address, access } = seeds.get(name)!;
  const before = (await untilWell(restart, [...seeds.values()])).members.find((member) => member.address === name);
  if (before === undefined) throw new CommandError(`${name} is no longer a member`);
  const { runId, figures } = before;
  signal.throwIfAborted();
  await withClient(address, { ...access, silenceMsMax: timeoutMs }, async (client) => {
    await stopWithJournal(kept, name, runId ?? '', async () => {
      await client.call('SHUTDOWN').catch((error: unknown) => {
        // A member that stops closes the connection instead of answering.
        if (isErrorReply(error)) throw new CommandError(`${name} does not stop: ${reasonOf(error)}`, { cause: error });
      });
    });
  }).catch(failingAt(name));
  report.progress(`Stopped ${name}`);
  if (local !== undefined) await startLocal(local, figures!.processId, timeoutMs);
  const after = await untilWell(restart, [...seeds.values()], ({ members }) => {
    const now = members.find((member) => member.address === name)?.runId ?? null;
    if (now === runId) return `${name} is still stopping`;
    return now === null ? `${name} is not back yet${local === undefined ? '; its supervisor has to start it also after exit code 0' : ''}` : undefined;
  });
  report.progress(`${name} is back`);
  return after;
}

/**
 * Refuses a member that would not start again. One that cannot be asked for its files, as one with its own settings,
 * passes.
 */
async function checkFiles(report: Report, name: string, { address, access }: Seed): Promise<void> {
  const { error } = await withClient(address, access, async (client) => JSON.parse(await client.text('GROUP', 'DIFF')) as FilesReport)
    .catch(() => ({ error: '' }));
  // GROUP DIFF has checked the TLS files anew, also on a member that has its own settings.
  const info = await withClient(address, access, (client) => client.text('INFO', 'group')).catch(failingAt(name));
  const tlsError = /^group_tls_files_error:(.+)/m.exec(info)?.[1];
  if (tlsError !== undefined) {
    throw new CommandError(`${name} cannot use its TLS files, so it would not come back: ${tlsError}`);
  }
  if (error === '') return;
  if (error.startsWith(olderVersionInstalled)) throw new CommandError(`the data of ${name} would not fit: ${error}`);
  if (!unknownName.test(error)) throw new CommandError(`${name} cannot read its files, so it would not start again: ${error}`);
  report.note(`${name} starts again only if the installed version knows what the running one does not, and the rest of its files is unchecked: ${error}`);
}

/** A member in a container cannot see which image comes next. The members that have restarted show it. */
export async function checkRollback(
  restarted: readonly MemberStatus[],
  name: string,
  { address, access }: Seed,
): Promise<void> {
  const older = restarted.find(({ figures }) => needsPlainMemory(figures?.server.replace(/^Tessera /, '') ?? ''));
  if (older === undefined) return;
  const info = fieldsOf(
    await withClient(address, access, (client) => client.text('INFO', 'server', 'memory')).catch(failingAt(name)),
  );
  const excess = plainExcessText(info);
  if (excess === undefined || needsPlainMemory(info.get('tessera_version') ?? '')) return;
  throw new CommandError(
    `${older.address} has come back as ${older.figures!.server}, which needs the memory for the plain ` +
      `data, so ${name} is not restarted: ${excess}. Raise the limit, or delete keys`,
  );
}

/** Returns a handler that names the member whose connection has failed. */
function failingAt(name: string): (error: unknown) => never {
  return (error) => {
    if (error instanceof CommandError) throw error;
    const advice = error instanceof WrongNode ? '; name a member, and no load balancer' : '';
    throw new CommandError(`${name}: ${reasonOf(error)}${advice}`, { cause: error });
  };
}

/** Waits until the group is well and `findMore` finds nothing. The time does not count while a member loads data. */
async function untilWell({ report, signal, timeoutMs }: Restart, seeds: readonly Seed[], findMore?: (status: GroupStatus) => string | undefined): Promise<GroupStatus> {
  for (let sinceMs = performance.now(); ; await delay(askAgainMs, undefined, { signal })) {
    const status = await collectGroup(seeds, harmlessProblems).catch(reasonOf);
    const obstacle = typeof status === 'string' ? status : findMore?.(status) ?? status.problems[0];
    if (obstacle === undefined) return status as GroupStatus;
    if (typeof status !== 'string' && isCopyingData(status)) sinceMs = performance.now();
    if (performance.now() - sinceMs > timeoutMs) throw new CommandError(`gave up after ${timeoutMs / 1000} s: ${obstacle}`);
    report.heartbeat(`Waiting: ${obstacle}`);
  }
}
