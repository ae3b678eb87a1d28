/** Reads the arguments of `tessera group backup`, `restore` and `restart`. */
import { parseArgs } from 'node:util';
import { type Environment, integer, inWords, localPath, sourceOf, sourceOptions, type StatusRequest } from '../arguments.ts';
import type { BackupTask, RestoreTask } from '../cluster/fleet-arguments.ts';
import { settingsModeOf } from '../move/settings-mode.ts';
import { UsageError } from '../usage.ts';

export interface OperateRequest extends Pick<StatusRequest, 'from' | 'access'> {
  readonly action: 'operate';
  readonly task: BackupTask | RestoreTask | { readonly action: 'restart'; readonly startsOver: boolean };
  readonly isDryRun: boolean;
  readonly asJson: boolean;
  /** How long to wait for something that makes no progress. */
  readonly timeoutMs: number;
}

const flag = { type: 'boolean' } as const;
const sharedOptions = { ...sourceOptions, 'dry-run': flag, json: flag, timeout: { type: 'string' } } as const;
const ownOptions: Readonly<Record<OperateRequest['task']['action'], readonly string[]>> = { backup: ['replace'], restore: ['keep', 'replace', 'settings'], restart: ['start-over'] };
const secondsMax = 86_400;

/** Throws UsageError. */
export function parseOperate(action: OperateRequest['task']['action'], words: readonly string[], environment: Environment): OperateRequest {
  const options = { ...sharedOptions, keep: flag, replace: flag, settings: { type: 'string' }, 'start-over': flag } as const;
  const { values, positionals } = inWords(() => parseArgs({ args: [...words], allowPositionals: true, options }));
  const foreign = Object.keys(values).find((name) => !(name in sharedOptions) && !ownOptions[action].includes(name));
  if (foreign !== undefined) throw new UsageError(`${action} has no option --${foreign}`);
  const source = sourceOf(action, values, positionals.splice(0, values.dir === undefined && values.socket === undefined ? 1 : 0), environment);
  const path = action === 'restart' ? '' : localPath(positionals.shift() ?? '');
  const { keep = false, replace = false } = values;
  if (positionals.length > 0) throw new UsageError(`'${positionals[0]}' is one word too many`);
  if (action !== 'restart' && path === '') throw new UsageError(`${action} needs the group and the file: ${action} HOST:PORT FILE`);
  if (keep && replace) throw new UsageError('--keep and --replace exclude each other');
  const tasks = {
    backup: { action: 'backup', path, replaces: replace },
    restore: { action: 'restore', path, existingKeys: keep ? 'keep' : replace ? 'replace' : 'refuse', settings: settingsModeOf(values.settings) },
    restart: { action: 'restart', startsOver: values['start-over'] === true },
  } as const;
  return {
    action: 'operate', task: tasks[action], ...source, isDryRun: values['dry-run'] === true, asJson: values.json === true,
    timeoutMs: 1000 * integer('--timeout', values.timeout ?? '300', 1, secondsMax),
  };
}
