/** The rows of `tessera group` in the command table. */
import {
  createArguments,
  dirArguments,
  dirOf,
  localPlanOf,
  parseAddress,
  planOptions,
  planRequestOf,
  portMax,
  restoreArguments,
  restoreTaskOf,
  startOverOption,
} from '../arguments.ts';
import { type Argument, flag, oneOf, parseInteger, path, text } from '../line/argument.ts';
import { type Command, command, type Environment, type Values } from '../line/command.ts';
import { nodeNameOf, sourceArguments, sourceOf } from '../server-arguments.ts';
import type { Terminal } from '../terminal.ts';
import type { ChangeRequest, CreateGroupRequest, GroupRequest, OperateRequest } from './requests.ts';

const reportArguments = { ...sourceArguments, json: flag('print the result as JSON') };
const operateArguments = { ...sourceArguments, ...planOptions };

export const groupCommands: readonly Command[] = [
  command({
    name: 'group create',
    summary: 'makes a group on this machine',
    details: `A group is one primary and its replicas, which elect a new primary and lose no acknowledged write. DIR
      must be empty or absent.`,
    arguments: {
      members: oneOf(['3', '5'], 'how many members').default('3').with({ short: 'n' }),
      witness: flag('the last member votes and holds no data'),
      ...createArguments,
    },
    read(values): CreateGroupRequest {
      const memberCount = Number(values.members);
      const basePort = parseInteger('--base-port', String(values['base-port']), 1, portMax - memberCount + 1);
      return { action: 'create', memberCount, hasWitness: values.witness, basePort, ...localPlanOf(values) };
    },
    run,
  }),
  command({
    name: 'group stop',
    summary: 'stops the members of a directory, and keeps their files',
    arguments: dirArguments,
    read: (values) => ({ action: 'stop', dir: dirOf(values) }),
    run,
  }),
  command({
    name: 'group start',
    summary: 'starts the members of a directory that do not run',
    arguments: dirArguments,
    read: (values) => ({ action: 'start', dir: dirOf(values) }),
    run,
  }),
  command({
    name: 'group status',
    summary: 'shows who leads, who is in sync, and the lag',
    details: 'The exit code is 0 only if the group is healthy.',
    arguments: reportArguments,
    read: (values, environment) => ({
      action: 'status',
      ...sourceOf('status', values, environment),
      asJson: values.json,
    }),
    run,
  }),
  changeCommand(
    'add',
    'makes a server a member',
    text('MEMBER', 'HOST:PORT of a server that runs with a --group of all members and itself').required(),
  ),
  changeCommand('remove', 'takes a member out', text('MEMBER', 'its HOST:PORT; it may be down').required()),
  changeCommand(
    'failover',
    'makes another member the primary',
    text('MEMBER', 'its HOST:PORT; without it, any member that is in sync'),
  ),
  command({
    name: 'group diff',
    summary: "compares each member's files with the running settings",
    details: 'The exit code is 0 only if all users and directives that the files name are in force.',
    arguments: reportArguments,
    read: (values, environment) => ({
      action: 'diff',
      ...sourceOf('diff', values, environment),
      prunes: false,
      isConfirmed: false,
      asJson: values.json,
    }),
    run,
  }),
  command({
    name: 'group apply',
    summary: "puts one member's files in force now",
    details: `The users and the group's directives in the files of SERVER win, also over CONFIG SET. It lets everybody
      or nobody in only with --yes, or after asking at a terminal.`,
    arguments: {
      ...reportArguments,
      prune: flag('remove the users and reset the directives that the files do not name'),
      yes: flag('go on if the files let everybody or nobody in').with({ short: 'y' }),
    },
    read: (values, environment) => ({
      action: 'apply',
      ...sourceOf('apply', values, environment),
      prunes: values.prune,
      isConfirmed: values.yes,
      asJson: values.json,
    }),
    run,
  }),
  command({
    name: 'group restart',
    summary: 'restarts one member after the other',
    details: `The primary comes last. It stops each member, and waits until its supervisor has started it again and it
      is in sync. The members of --dir need no supervisor. After an interruption, run it again.`,
    arguments: { ...operateArguments, 'start-over': startOverOption },
    read: (values, environment) =>
      operation({ action: 'restart', startsOver: values['start-over'] }, values, environment),
    run,
  }),
  command({
    name: 'group backup',
    summary: "saves the group's data as an RDB file",
    details: 'The file has all keys, functions, indexes, users and settings.',
    arguments: {
      ...operateArguments,
      FILE: path('FILE', 'the RDB file, or - for standard output').required(),
      replace: flag('replace FILE, once the new one is complete'),
    },
    read: (values, environment) =>
      operation({ action: 'backup', path: values.FILE, replaces: values.replace }, values, environment),
    run,
  }),
  command({
    name: 'group restore',
    summary: 'loads a backup while the group serves clients',
    details: 'Without --keep or --replace the group must be empty.',
    arguments: { ...operateArguments, ...restoreArguments },
    read: (values, environment) => operation(restoreTaskOf(values), values, environment),
    run,
  }),
];

async function run(request: GroupRequest, terminal: Terminal): Promise<boolean> {
  return (await import('./group-command.ts')).runGroup(request, terminal);
}

function changeCommand(
  action: ChangeRequest['action'],
  summary: string,
  MEMBER: Argument<string | undefined>,
): Command {
  return command({
    name: `group ${action}`,
    summary,
    arguments: { ...sourceArguments, MEMBER },
    read(values, environment): ChangeRequest {
      const source = sourceOf(action, values, environment);
      const member = values.MEMBER && nodeNameOf(values.MEMBER, source.access);
      if (member !== undefined) parseAddress(member);
      return { action, ...source, member };
    },
    run,
  });
}

function operation(
  task: OperateRequest['task'],
  values: Values<typeof operateArguments>,
  environment: Environment,
): OperateRequest {
  return { action: 'operate', task, ...sourceOf(task.action, values, environment), ...planRequestOf(values) };
}
