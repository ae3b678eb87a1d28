/** Reads and checks the arguments of `tessera group`. The result is what is asked for, or a UsageError that says what is wrong. */
import { parseArgs } from 'node:util';
import {
  createOptions, type Environment, integer, inWords, type LocalPlan, localPlanOf, nodeNameOf, parseAddress, parseDirAction, portMax,
  sourceOf, sourceOptions, type StatusRequest,
} from '../arguments.ts';
import { UsageError } from '../usage.ts';
import { type OperateRequest, parseOperate } from './operate-arguments.ts';

export interface CreateGroupRequest extends LocalPlan {
  readonly action: 'create';
  readonly memberCount: number;
  /** Whether the last member is a witness. */
  readonly hasWitness: boolean;
  readonly basePort: number;
}

type Source = Pick<StatusRequest, 'from' | 'access'>;

export interface ChangeRequest extends Source {
  readonly action: 'add' | 'remove' | 'failover';
  /** The member that it is about; undefined for a failover to any replica. */
  readonly member: string | undefined;
}

export interface FilesRequest extends Source {
  readonly action: 'diff' | 'apply';
  readonly prunes: boolean;
  /** Whether `apply` goes on without asking, even if it lets everybody or nobody in. */
  readonly isConfirmed: boolean;
  readonly asJson: boolean;
}

export type GroupRequest =
  | { readonly action: 'help' }
  | CreateGroupRequest
  | (Source & { readonly action: 'status'; readonly asJson: boolean })
  | ChangeRequest
  | FilesRequest
  | OperateRequest
  | { readonly action: 'start' | 'stop'; readonly dir: string };

/** Reads `argv`, the words after `tessera group`. Throws UsageError. */
export function parseGroupArguments(argv: readonly string[], environment: Environment): GroupRequest {
  return parseDirAction(argv, ['failover', 'diff', 'apply'], (action, words, directives) => {
    if (action === 'create') return parseCreate(words, directives);
    if (action === 'status') return parseStatus(words, environment);
    if (action === 'diff' || action === 'apply') return parseFiles(action, words, environment);
    if (action === 'backup' || action === 'restore' || action === 'restart') return parseOperate(action, words, environment);
    return action === 'add' || action === 'remove' || action === 'failover' ? parseChange(action, words, environment) : undefined;
  });
}

function parseCreate(words: readonly string[], directives: readonly string[]): CreateGroupRequest {
  const { values, positionals } = inWords(() => parseArgs({
    args: [...words], allowPositionals: true,
    options: { ...createOptions, members: { type: 'string', short: 'n', default: '3' }, witness: { type: 'boolean', default: false } },
  }));
  if (values.members !== '3' && values.members !== '5') throw new UsageError(`--members is 3 or 5, not '${values.members}'`);
  const memberCount = Number(values.members);
  const basePort = integer('--base-port', values['base-port'], 1, portMax - memberCount + 1);
  return { action: 'create', memberCount, hasWitness: values.witness, basePort, ...localPlanOf(values, positionals, directives) };
}

function parseStatus(words: readonly string[], environment: Environment): GroupRequest {
  const { values, positionals } = inWords(() => parseArgs({
    args: [...words], allowPositionals: true, options: { ...sourceOptions, json: { type: 'boolean', default: false } },
  }));
  return { action: 'status', ...sourceOf('status', values, positionals, environment), asJson: values.json };
}

function parseFiles(action: FilesRequest['action'], words: readonly string[], environment: Environment): FilesRequest {
  const flag = { type: 'boolean', default: false } as const;
  const options = { ...sourceOptions, json: flag, prune: flag, yes: { ...flag, short: 'y' } };
  const { values, positionals } = inWords(() => parseArgs({ args: [...words], allowPositionals: true, options }));
  if (action === 'diff' && values.prune) throw new UsageError('diff has no option --prune');
  if (action === 'diff' && values.yes) throw new UsageError('diff has no option --yes');
  const source = sourceOf(action, values, positionals, environment);
  return { action, ...source, prunes: values.prune, isConfirmed: values.yes, asJson: values.json };
}

function parseChange(action: ChangeRequest['action'], words: readonly string[], environment: Environment): ChangeRequest {
  const { values, positionals } = inWords(() => parseArgs({ args: [...words], allowPositionals: true, options: sourceOptions }));
  const sourceCount = values.dir === undefined && values.socket === undefined ? 1 : 0;
  const source = sourceOf(action, values, positionals.slice(0, sourceCount), environment);
  const [member, surplus] = positionals.slice(sourceCount).map((word) => nodeNameOf(word, source.access));
  if (surplus !== undefined) throw new UsageError(`'${surplus}' is one word too many`);
  if (member === undefined && action !== 'failover') throw new UsageError(`${action} needs the group and the member: ${action} HOST:PORT MEMBER:PORT`);
  if (member !== undefined) parseAddress(member);
  return { action, ...source, member };
}
