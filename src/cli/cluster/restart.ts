/**
 * `tessera cluster restart`: restarts one node after the other. A node is stopped only while all others are well, and only as a
 * replica if it has one to hand over to. Replicas come first, so that after an upgrade no older version has to follow a newer one.
 *
 * A change of `sync-replication` needs the other order, without failovers: a replica with it does not follow a primary without it, and
 * one without it is not elected in the place of a primary with it.
 */
import { rmSync } from 'node:fs';
import { plural } from '../amounts.ts';
import { isErrorReply } from '../connect.ts';
import { Launcher } from '../local/launcher.ts';
import type { LocalNode } from '../local/local-nodes.ts';
import { stateOfNode, untilGone } from '../local/local-process.ts';
import { nodeFailure } from '../local/node-failure.ts';
import { reasonOf } from '../reason.ts';
import { CommandError } from '../usage.ts';
import type { HostPort, RestartTask } from './requests.ts';
import { ignoring } from './fleet.ts';
import type { Fleet } from './fleet.ts';
import { answers, findStaleRole, findUnsettled, hasSlots, isCatchingUp, isPrimary, isReplica, memberOf, silenceText } from './members.ts';
import type { Member } from './members.ts';
import { refuseOpenSlots } from './move-by-key.ts';
import { untilNoneMigrates } from './move-slots.ts';
import type { Plan, Step } from './report.ts';
import { type Journal, keepJournal, type KeptJournal, readJournal, restartedText, stopWithJournal } from './restart-journal.ts';

export interface RestartSetting {
  readonly addresses: readonly HostPort[];
  /** The nodes of --dir, which this command starts itself. */
  readonly localNodes: readonly LocalNode[];
  readonly journalPath: string;
}

/** A replica gives a failover up after 5 seconds by default, so it is asked again after this time. */
const failOverAgainMs = 12_000;
const otherOrderAdvice = 'restart with --primaries-first --allow-downtime';

export async function planRestart(fleet: Fleet, task: RestartTask, setting: RestartSetting, isDryRun: boolean): Promise<Plan> {
  const earlier = task.startsOver ? undefined : readJournal(setting.journalPath, task.isPrimariesFirst);
  if (earlier !== undefined && !isDryRun) await startStopped(fleet, setting.localNodes);
  const members = await findAllWell(fleet, task, setting, earlier !== undefined && !isDryRun);
  const isResumed = earlier !== undefined && hasWorkLeft(earlier, members);
  const journal: Journal = isResumed ? earlier : {
    runIds: {}, primaryIds: members.filter(hasSlots).map(({ id }) => id), isPrimariesFirst: task.isPrimariesFirst,
  };
  const kept = { report: fleet.report, path: setting.journalPath, journal };
  const wasPrimary = ({ id }: Member): boolean => journal.primaryIds.includes(id);
  const isDue = (member: Member): boolean => isDueBy(journal, member);
  const nodes = task.isPrimariesFirst
    ? members.filter((member) => !isReplica(member)).flatMap((primary) => [primary, ...replicasOf(members, primary)]).filter(isDue)
    : members.filter((member) => isDue(member) || (wasPrimary(member) && !isPrimary(member))).toSorted((a, b) => Number(wasPrimary(a)) - Number(wasPrimary(b)));
  if (isResumed) fleet.report.note(`this continues an interrupted restart, with ${plural(members.filter(isDue).length, 'node')} left; --start-over restarts all`);
  for (const node of nodes.filter(isDue)) refuseDowntime(members, node, task);
  return {
    steps: nodes.map((node) => stepOf(members, node, task, isDue(node))),
    async run() {
      let restartCount = 0;
      for (const [at, node] of nodes.entries()) {
        keepJournal(fleet.report, setting.journalPath, journal);
        if (isDue(node) && await restartNode(fleet, node, task, setting.localNodes, kept)) restartCount++;
        if (wasPrimary(node) && !task.isPrimariesFirst) await promote(fleet, node);
        fleet.report.progress(`Done with ${at + 1} of ${plural(nodes.length, 'node')}`);
      }
      // A replica is elected if its primary takes long to come back.
      if (task.isPrimariesFirst) for (const node of members.filter(wasPrimary)) await promote(fleet, node);
      const checked = await fleet.check(findUnwell);
      rmSync(setting.journalPath, { force: true });
      const versions = [...new Set((await fleet.look()).map(({ figures }) => figures.server))];
      const restarted = restartedText(restartCount, members.length, 'node');
      return { text: `${restarted}; they run ${versions.join(' and ')}. ${checked}`, versions, restartCount };
    },
  };
}

/** A journal of another cluster, or of a restart that has come to its end, is not continued. */
function hasWorkLeft(journal: Journal, members: readonly Member[]): boolean {
  const primaries = members.filter(({ id }) => journal.primaryIds.includes(id));
  const mustPromote = !journal.isPrimariesFirst && !primaries.every(isPrimary);
  return primaries.length > 0 && (mustPromote || members.some((member) => isDueBy(journal, member)));
}

function isDueBy({ runIds }: Journal, member: Member): boolean {
  return (runIds[member.id] ?? runIdOf(member)) === runIdOf(member);
}

/** Returns the members once all are well. A node that is down is waited for only if an interrupted run may have stopped it. */
async function findAllWell(fleet: Fleet, task: RestartTask, { addresses, localNodes }: RestartSetting, isResumed: boolean): Promise<Member[]> {
  await fleet.wait(async () => {
    const failure = await fleet.enter(addresses);
    if (failure !== undefined && !isResumed) throw new CommandError(failure);
    return failure;
  });
  const silent = (await fleet.look()).find((member) => !answers(member));
  if (silent !== undefined && !isResumed) {
    const advice = localNodes.length > 0 ? 'start it with "tessera cluster start"' : 'start it, or remove it';
    throw new CommandError(`${silenceText(silent)}. All nodes have to answer before one is stopped: ${advice}`);
  }
  await fleet.until((seen) => findObstacle(seen, task));
  await untilNoneMigrates(fleet);
  const members = await fleet.until((seen) => findObstacle(seen, task));
  refuseOpenSlots(members);
  return members;
}

/** Returns what keeps the next node from being stopped. Throws CommandError if waiting cannot help. */
function findObstacle(members: readonly Member[], { isPrimariesFirst }: RestartTask): string | undefined {
  const ahead = members.filter((replica) => replica.inSyncIds !== undefined &&
    members.some((primary) => primary.id === replica.primaryId && answers(primary) && !isCatchingUp(primary) && primary.inSyncIds === undefined));
  if (ahead.length > 0 && !isPrimariesFirst) {
    throw new CommandError(`${ahead[0]!.name} has sync-replication yes, and does not follow its primary until that has it too: ${otherOrderAdvice}`);
  }
  return findUnwell(members, ahead);
}

function findUnwell(members: readonly Member[], ignored: readonly Member[] = []): string | undefined {
  const silent = members.find((member) => !answers(member));
  return silent === undefined ? findUnsettled(members, ignored) : silenceText(silent);
}

function refuseDowntime(members: readonly Member[], node: Member, { allowsDowntime }: RestartTask): void {
  if (allowsDowntime || !hasSlots(node) || heirOf(members, node) !== undefined) return;
  throw new CommandError(`${node.name} has no replica, so its slots would not be served while it restarts: add one, or --allow-downtime`);
}

/** Returns the replica that is to take a primary's slots: one that may lead, and of these the one with the newest data. */
function heirOf(members: readonly Member[], primary: Member): Member | undefined {
  return replicasOf(members, primary).toSorted((a, b) =>
    Number(isOutOfSync(a)) - Number(isOutOfSync(b)) || Number(mayLead(b)) - Number(mayLead(a)) || b.figures.replicationOffset - a.figures.replicationOffset)[0];
}

function replicasOf(members: readonly Member[], primary: Member): Member[] {
  return members.filter(({ primaryId }) => primaryId === primary.id);
}

function isOutOfSync({ id, inSyncIds }: Member): boolean {
  return inSyncIds?.includes(id) === false;
}

function mayLead({ flags }: Member): boolean {
  return !flags.includes('nofailover');
}

function stepOf(members: readonly Member[], node: Member, { isPrimariesFirst }: RestartTask, isDue: boolean): Step {
  const { name, figures: { server } } = node;
  if (!isDue) return { step: 'promote', node: name, text: `give ${name} its slots back` };
  const heir = isPrimariesFirst ? undefined : heirOf(members, node)?.name;
  const how = heir === undefined ? ', whose slots are not served meanwhile' : `, while ${heir} serves its slots`;
  return { step: 'restart', node: name, server, heir, text: `restart ${name} (${server})${hasSlots(node) ? how : ''}` };
}

/** Returns false if the node has been restarted since the plan was made. */
async function restartNode(
  fleet: Fleet, planned: Member, task: RestartTask, localNodes: readonly LocalNode[], kept: KeptJournal,
): Promise<boolean> {
  const members = await fleet.until((seen) => findObstacle(seen, task));
  const before = memberOf(members, planned);
  // An interrupted run may have told it to stop just before this one has made its plan.
  if (runIdOf(before) !== runIdOf(planned)) return false;
  refuseDowntime(members, before, task);
  const heir = hasSlots(before) && !task.isPrimariesFirst ? heirOf(members, before) : undefined;
  if (heir !== undefined && before.inSyncIds !== undefined && heir.inSyncIds === undefined) {
    throw new CommandError(`${heir.name} lacks sync-replication yes, so it cannot take over from ${before.name}: ${otherOrderAdvice}`);
  }
  const node = heir === undefined ? before : memberOf(await promote(fleet, heir), planned);
  const local = await findLocal(localNodes, node);
  fleet.signal.throwIfAborted();
  await stopWithJournal(kept, node.id, runIdOf(node), () => shutDown(fleet, node));
  fleet.report.progress(`Stopped ${node.name}`);
  if (local !== undefined) await startLocal(local, node.figures.processId, fleet.timeoutMs);
  const after = await fleet.until((seen) => {
    const now = memberOf(seen, node);
    if (now.flags.includes('noaddr')) return `${node.name} is not back: ${now.failure}`;
    if (!answers(now)) return `${node.name} is not back yet${local === undefined ? '; its supervisor has to start it also after exit code 0' : ''}`;
    return runIdOf(now) === runIdOf(node) ? `${node.name} is still stopping` : findObstacle(seen, task);
  });
  fleet.report.progress(`${memberOf(after, node).name} is back, with ${memberOf(after, node).figures.server}`);
  return true;
}

/** Makes a replica the primary, without losing a write. Returns the members once all have followed. */
async function promote(fleet: Fleet, node: Member): Promise<Member[]> {
  let askedMs = -Infinity;
  await fleet.wait(async () => {
    const members = await fleet.look();
    const now = memberOf(members, node);
    if (isPrimary(now)) return undefined;
    if (isOutOfSync(now)) return `${node.name} is not in sync yet`;
    // A primary votes only for a node that it knows as a replica.
    const stale = findStaleRole(members.filter(hasSlots), [now]);
    if (stale !== undefined) return stale;
    if (performance.now() - askedMs > failOverAgainMs) {
      askedMs = performance.now();
      // It may have been elected since the look. Or its bus link to a primary that has just started is not up yet, and it is asked again.
      await fleet.call(now, 'CLUSTER', 'FAILOVER').catch(ignoring(/FAILOVER to a replica|Master is down or failed/));
    }
    return `${node.name} has not taken over the slots yet`;
  });
  if (askedMs > -Infinity) fleet.report.progress(`${node.name} has taken over the slots`);
  return await fleet.until(findUnwell);
}

async function shutDown(fleet: Fleet, node: Member): Promise<void> {
  // Slots that no replica serves have to come back from the disk. SAFE refuses if the node has been elected in the last moment.
  const saves = hasSlots(node) && node.info.get('aof_enabled') !== '1';
  const isGuarded = !hasSlots(node) && node.info.has('tessera_version');
  await (await fleet.client(node)).call('SHUTDOWN', ...(saves ? ['SAVE'] : []), ...(isGuarded ? ['SAFE'] : [])).catch((error: unknown) => {
    // A node that stops closes the connection instead of answering.
    if (isErrorReply(error)) throw new CommandError(`${node.name} does not stop: ${reasonOf(error)}`, { cause: error });
  });
}

/** Returns the node of the directory that is this member, if there is one. */
async function findLocal(localNodes: readonly LocalNode[], member: Member): Promise<LocalNode | undefined> {
  const states = await Promise.all(localNodes.map(stateOfNode));
  return localNodes.find((_, at) => {
    const state = states[at]!;
    return state.is === 'running' && state.pid === member.figures.processId && state.node.port === member.port;
  });
}

/** Starts the node of the directory that a killed run has stopped. */
export async function startStopped({ timeoutMs }: Pick<Fleet, 'timeoutMs'>, localNodes: readonly LocalNode[]): Promise<void> {
  for (const local of localNodes) {
    const state = await stateOfNode(local);
    if (state.is === 'stopped' || state.is === 'silent') await startLocal(local, state.is === 'silent' ? state.pid : undefined, timeoutMs);
  }
}

/** Starts a node once its former process has ended. A signal does not interrupt this, since nobody else would start it. */
export async function startLocal(local: LocalNode, formerPid: number | undefined, timeoutMs: number): Promise<void> {
  if (formerPid !== undefined && !await untilGone(formerPid, timeoutMs)) throw nodeFailure(local, `still runs after ${timeoutMs / 1000} s`);
  const launcher = new Launcher();
  try {
    await launcher.start(local, new AbortController().signal);
  } finally {
    launcher.letGo();
  }
}

function runIdOf({ info }: Member): string {
  return info.get('run_id') ?? '';
}
