/** Runs `tessera group backup`, `restore` and `restart`: makes the plan, shows it, and carries it out. */
import { existsSync } from 'node:fs';
import { formatAmount, plural } from '../amounts.ts';
import { fetchSnapshot, streamSnapshot } from '../fetch-snapshot.ts';
import { type Contents, eachKey, readBackup, survey } from '../cluster/backup-files.ts';
import type { BackupTask, RestoreTask } from '../arguments.ts';
import { type Plan, Report } from '../cluster/report.ts';
import { interruptible, interruption } from '../interrupt.ts';
import { figuresOf } from '../cluster/node-figures.ts';
import { Restorer } from '../move/restorer.ts';
import { reasonOf } from '../reason.ts';
import { isStandardOutput } from '../standard-streams.ts';
import type { Terminal } from '../terminal.ts';
import { CommandError, failureText } from '../usage.ts';
import { askGroup } from './ask-group.ts';
import { findPrimary, type Primary, seedsOf } from './collect-group.ts';
import type { OperateRequest } from './requests.ts';
import { planRestart } from './restart-group.ts';

/** Resolves with whether the command has succeeded. */
export async function operateGroup(request: OperateRequest, terminal: Terminal): Promise<boolean> {
  const isPiped = request.task.action === 'backup' && isStandardOutput(request.task.path);
  const onStandardError: Terminal = { ...terminal, say: terminal.complain, paint: (_, text) => text };
  const report = new Report(isPiped ? onStandardError : terminal, request.task.action, request, 'group');
  try {
    report.succeed(await interruptible(async (signal) => {
      const plan = await makePlan(request, report, signal);
      report.plan(plan.steps);
      return request.isDryRun ? { text: 'Dry run: nothing was changed.' } : await plan.run();
    }, interruption(`run the same command again${request.task.action === 'restore' ? ' with --keep' : ''} to finish it`)));
    return true;
  } catch (error) {
    report.fail(failureText(error));
    return false;
  }
}

async function makePlan(request: OperateRequest, report: Report, signal: AbortSignal): Promise<Plan> {
  const { task } = request;
  if (task.action === 'restart') return await planRestart({ ...request, startsOver: task.startsOver, report, signal });
  const primary = await findPrimary(seedsOf(request));
  return task.action === 'backup' ? planBackup(task, primary, report, signal) : await planRestore(task, primary, report, signal);
}

function planBackup({ path, replaces }: BackupTask, { name, address, access }: Primary, report: Report, signal: AbortSignal): Plan {
  const isPiped = isStandardOutput(path);
  const [save, place] = isPiped ? [streamSnapshot, 'standard output'] : [fetchSnapshot, path];
  if (!replaces && !isPiped && existsSync(path)) {
    throw new CommandError(`${path} is there already: --replace overwrites it once the new backup is complete`);
  }
  return {
    steps: [{ step: 'save', node: name, file: path, text: `save a snapshot of ${name} into ${place}` }],
    async run() {
      const { bytes, sha256 } = await save({ from: address, access, path, signal, warn: (text) => report.note(text) }).catch((error: unknown) => {
        throw error instanceof CommandError ? error : new CommandError(`${name}: ${reasonOf(error)}`, { cause: error });
      });
      return { text: `Saved ${formatAmount(bytes)} into ${place}.`, bytes, sha256 };
    },
  };
}

async function planRestore(task: RestoreTask, primary: Primary, report: Report, signal: AbortSignal): Promise<Plan> {
  const { name, address, access } = primary;
  const { path, existingKeys, settings: mode } = task;
  report.progress(`Checking ${path}`);
  const { directory, parts } = await readBackup(path, signal);
  const contents: Contents[] = [];
  for (const part of parts) contents.push(await survey(directory, part, signal, false));
  const { info } = await askGroup(address, access).catch((error: unknown) => {
    throw new CommandError(`${name}: ${reasonOf(error)}`, { cause: error });
  });
  const keyCount = figuresOf(info).keys;
  if (keyCount > 0 && existingKeys === 'refuse') {
    throw new CommandError(`the group has ${plural(keyCount, 'key')}: say with --keep or --replace what becomes of those that the backup has too`);
  }
  return {
    steps: parts.map(({ file }, at) => ({ step: 'load', file, keys: contents[at]!.keys, text: `load ${plural(contents[at]!.keys, 'key')} of ${file}` })),
    async run() {
      const target = { name: 'the group', address, access, replaces: existingKeys === 'replace', signal, note: (text: string) => report.note(text) };
      const settings = { saved: contents.flatMap(({ saved }) => saved ?? []), mode };
      const { restored, kept, expired } = await Restorer.run({ ...target, settings }, async (restorer) => {
        await restorer.define(contents.flatMap(({ functions }) => functions), contents.flatMap(({ definitions }) => definitions));
        for (const part of parts) await eachKey(directory, part, (key) => restorer.add(key));
      });
      const rest = `${kept > 0 ? `; ${kept} were there already` : ''}${expired > 0 ? `; ${expired} have expired` : ''}`;
      return { text: `Restored ${plural(restored, 'key')}${rest}.`, restored, kept, expired };
    },
  };
}
