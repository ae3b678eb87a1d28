/** The rows of `tessera archive`, `tessera restore` and `tessera rewind` in the command table. */
import { resolve } from 'node:path';
import { endpointForm, isEndpoint, parseArchiveUrl, urlForms } from '../../config/archive-url.ts';
import { settingsOption } from '../arguments.ts';
import { parseKeyName, parseKeyPattern } from '../key-arguments.ts';
import { type Argument, flag, integer, oneOf, parsed, path, text } from '../line/argument.ts';
import { type Command, command, type Values } from '../line/command.ts';
import { addressOptionNames, connectionOptions, wholeServerOf } from '../server-arguments.ts';
import { pathForChildren } from '../standard-streams.ts';
import type { Terminal } from '../terminal.ts';
import { UsageError } from '../usage.ts';
import { parseMoment } from './parse-moment.ts';
import type { ArchiveRequest, Place, RestoreRequest } from './requests.ts';

const timeForms = '2026-12-27T09:14:03Z or as PostgreSQL and date print it, "10 minutes ago", or seconds since 1970';
const json = flag('print the result as JSON');
const historyOptions = ['db', 'since', 'limit'];

const placeArguments = {
  ARCHIVE: text('ARCHIVE', "a server's archive-url, s3://BUCKET/PATH or file:///PATH").required(),
  'archive-endpoint': text('URL', 'the S3 service. Its credentials come from the usual variables and files').default(
    '',
  ),
  'archive-region': text('NAME', "the bucket's region").default(''),
  'archive-key-file': text('FILE', 'the key of an encrypted archive').default(''),
  'archive-instance-metadata': oneOf(['yes', 'no'], 'ask the instance metadata service for credentials').default('no'),
};

export const archiveCommands: readonly Command[] = [
  command({
    name: 'archive list',
    summary: 'shows which moments can be restored, gaps, and the size',
    arguments: { json, ...placeArguments },
    ignoredIfEmpty: historyOptions,
    read: (values) => ({ action: 'list', place: placeOf(values), asJson: values.json }),
    run,
  }),
  command({
    name: 'archive verify',
    summary: 'checks every object, and loads the latest moment',
    arguments: placeArguments,
    ignoredIfEmpty: historyOptions,
    read: (values) => ({ action: 'verify', place: placeOf(values), asJson: false }),
    run,
  }),
  command({
    name: 'archive history',
    summary: 'lists the changes of a key, and how to restore it',
    arguments: {
      db: integer('N', 0, 999_999, "the key's database").default(0).with({ ignoresEmpty: true }),
      since: moment('read the archive only from this time on, such as "2 hours ago"').with({ ignoresEmpty: true }),
      limit: integer('N', 1, 10_000, 'show the last N removals, and the last N other changes')
        .default(20)
        .with({ ignoresEmpty: true }),
      json,
      ...placeArguments,
      KEY: parsed('KEY', parseKeyName, "the key's name, in which \\xNN is a byte").required(),
    },
    read(values): ArchiveRequest {
      const { KEY: key, db, since: sinceMs = 0, limit } = values;
      return { action: 'history', place: placeOf(values), key, db, sinceMs, limit, asJson: values.json };
    },
    run,
  }),
  command({
    name: 'archive release',
    summary: 'lets a server with other data continue the archive',
    details: 'Earlier moments stay.',
    arguments: placeArguments,
    ignoredIfEmpty: historyOptions,
    read: (values) => ({ action: 'release', place: placeOf(values), asJson: false }),
    run,
  }),
  command({
    name: 'restore',
    summary: 'restores one moment of an archive, to a file or a server',
    details: `It needs memory for all data of one server, and room in TMPDIR for its snapshot. The exit code is 1 if
      there is nothing to restore.`,
    arguments: {
      at: moment(timeForms).with({ fallback: 'latest' }),
      match: parsed('PATTERN', parseKeyPattern, 'only these keys, and no functions or indexes; \\xNN is a byte'),
      output: path('FILE', 'write an RDB file; - is standard output').with({
        ignoresEmpty: true,
        excludes: addressOptionNames,
      }),
      into: text('SERVER', 'send the keys to a server, a group, or a cluster of any size').with({
        ignoresEmpty: true,
        excludes: addressOptionNames,
      }),
      replace: flag('overwrite existing keys, functions and indexes, or the file'),
      settings: settingsOption.with({ fallback: 'add, or skip with --match' }),
      'dry-run': flag('say what would be done, and change nothing'),
      partial: flag('restore even if the archive ends before --at, or lacks slots or last writes of a cluster'),
      ...placeArguments,
      ...connectionOptions,
    },
    read(values, environment): RestoreRequest {
      const { at: atMs = Infinity, match: pattern, output, into } = values;
      const hasServer = into !== undefined || addressOptionNames.some((name) => values[name] !== undefined);
      if (hasServer === (output !== undefined))
        throw new UsageError('where to? Give one of --output FILE and --into HOST:PORT');
      return {
        place: placeOf(values),
        atMs,
        pattern,
        replaces: values.replace,
        isDryRun: values['dry-run'],
        allowsMissingSlots: values.partial,
        to: output ? { path: output } : wholeServerOf('restore', { ...values, SERVER: into }, environment),
        settings: values.settings ?? (pattern === undefined ? 'add' : 'skip'),
      };
    },
    run,
  }),
  command({
    name: 'rewind',
    summary: "takes a stopped server's AOF back in time",
    details: `It rewinds all shards or none. The server must have run with aof-timestamp-enabled. The writes of that
      second and all later ones move to the folder "dropped". The exit code is 1 if there is nothing to undo.`,
    arguments: {
      DIR: path('DIR', "the server's dir, or the folder of its appenddirname").required(),
      at: moment(timeForms).required(),
    },
    read({ DIR, at }) {
      if (at === Infinity) throw new UsageError('to which time? Give --at TIME');
      return { dir: resolve(DIR), second: Math.floor(at / 1000) };
    },
    run: async ({ dir, second }, { say }) => say(await (await import('../rewind-command.ts')).runRewind(dir, second)),
  }),
];

async function run(request: ArchiveRequest | RestoreRequest, terminal: Terminal): Promise<boolean> {
  return (await import('./archive-command.ts')).runArchive(request, terminal);
}

function moment(help: string): Argument<number | undefined> {
  return parsed('TIME', (word) => parseMoment(word, Date.now()), help);
}

function placeOf(values: Values<typeof placeArguments>): Place {
  const { ARCHIVE: url, 'archive-endpoint': endpoint, 'archive-region': region, 'archive-key-file': keyFile } = values;
  if (parseArchiveUrl(url) === undefined) throw new UsageError(`the URL is not valid. ${urlForms}`);
  if (endpoint !== '' && !isEndpoint(endpoint))
    throw new UsageError(`--archive-endpoint is not valid. ${endpointForm}`);
  if (!/^[\w-]*$/.test(region)) throw new UsageError(`'${region}' is no region`);
  const usesInstanceMetadata = values['archive-instance-metadata'] === 'yes';
  return { url, endpoint, region, keyFile: keyFile && resolve(pathForChildren(keyFile)), usesInstanceMetadata };
}
