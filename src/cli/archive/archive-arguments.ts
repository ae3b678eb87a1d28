/** Reads the words after `tessera archive` and `tessera restore`. */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import type { Environment } from '../../archive/credentials.ts';
import { endpointForm, isEndpoint, parseArchiveUrl, urlForms } from '../../config/archive-url.ts';
import { suggestion } from '../../config/nearest-name.ts';
import { accessOptions, integer, inWords, localPath, wholeServerOf } from '../arguments.ts';
import type { Access, Address } from '../connect.ts';
import { parseKeyName, parseKeyPattern } from '../key-arguments.ts';
import { serverUsage } from '../server-usage.ts';
import { pathForChildren } from '../standard-streams.ts';
import { type SettingsMode, settingsModeOf } from '../move/settings-mode.ts';
import { UsageError } from '../usage.ts';
import { parseMoment } from './parse-moment.ts';

/** The archive that is meant. What is not given is ''. */
export interface Place {
  readonly url: string;
  readonly endpoint: string;
  readonly region: string;
  readonly keyFile: string;
  readonly usesInstanceMetadata: boolean;
}

export interface HistoryQuestion {
  /** One character for each byte. */
  readonly key: string;
  readonly db: number;
  readonly sinceMs: number;
  readonly limit: number;
}

const actions = ['list', 'verify', 'release', 'history'] as const;

export type ArchiveRequest = { readonly place: Place; readonly asJson: boolean } &
  ({ readonly action: 'list' | 'verify' | 'release' } | ({ readonly action: 'history' } & HistoryQuestion));

export interface RestoreRequest {
  readonly place: Place;
  /** Infinity for the latest moment. */
  readonly atMs: number;
  /** One character for each byte. */
  readonly pattern: string | undefined;
  readonly to: { readonly path: string } | { readonly address: Address; readonly access: Access };
  readonly replaces: boolean;
  readonly settings: SettingsMode;
  readonly isDryRun: boolean;
  readonly allowsMissingSlots: boolean;
}

const placeHelp = `  --archive-endpoint URL, --archive-region NAME, --archive-key-file FILE, --archive-instance-metadata yes
                    as the server's directives; keys for a bucket come from the usual variables and files`;

export const archiveUsage = `Usage: tessera archive list URL [--json]
       tessera archive verify URL
       tessera archive release URL
       tessera archive history URL KEY [--db 0] [--since TIME] [--limit 20] [--json]

URL is a server's archive-url: s3://BUCKET/PATH or file:///PATH. In KEY, \\xNN is a byte.

  list              shows which moments can be restored, the gaps between them, and the size
  verify            reads and checks every object, and loads the latest moment
  release           lets a server with other data go on with this archive; earlier moments stay
  history           lists when a key was written, deleted or flushed, and how to restore it
  --since TIME      reads only from this time on, such as "2 hours ago"; else all of the archive
  --limit N         shows the last N removals, and the last N other changes
${placeHelp}

Exit codes: 0 done, 1 failed, 2 wrong arguments. "tessera restore --help" tells how to restore.`;

export const restoreUsage = `Usage: tessera restore URL [--at TIME] [--match PATTERN] --output FILE
       tessera restore URL [--at TIME] [--match PATTERN] --into SERVER [--replace] [--dry-run]

Restores the data of one moment from a server's archive-url: s3://BUCKET/PATH or file:///PATH.

  --at TIME         2026-12-27T09:14:03Z or as PostgreSQL and date print it, "10 minutes ago", or seconds since 1970;
                    the latest moment by default
  --match PATTERN   only these keys, as in KEYS, and no functions or indexes; \\xNN is a byte
  --output FILE     writes an RDB file; - is standard output
  --into SERVER     sends the keys to a server, a member of a group, or a cluster of any size
  --replace         overwrites keys, functions and indexes that are there, or the file
  --settings MODE   add the users and settings that the target lacks (add), overwrite its own too (replace), or skip.
                    With --match the default is skip
  --dry-run         says what would be done, and changes nothing
  --partial         restores a cluster even if the archive lacks some slots, or the last writes of a shard
${placeHelp}

${serverUsage}

It needs memory for all data of one server, and room in TMPDIR for its snapshot.
Exit codes: 0 done, 1 failed or nothing to restore, 2 wrong arguments.`;

const [text, flag] = [{ type: 'string', default: '' }, { type: 'boolean', default: false }] as const;
const placeOptions = { 'archive-endpoint': text, 'archive-region': text, 'archive-key-file': text, 'archive-instance-metadata': { type: 'string', default: 'no' } } as const;

/** Throws UsageError. */
export function parseArchiveArguments(argv: readonly string[], nowMs = Date.now()): ArchiveRequest {
  const options = { ...placeOptions, json: flag, db: text, since: text, limit: text };
  const { values, positionals: [word, ...rest] } = inWords(() => parseArgs({ args: [...argv], allowPositionals: true, options }));
  const action = actions.find((each) => each === word);
  if (action === undefined) throw new UsageError(word === undefined ? 'what to do is missing' : `there is no '${word}'${suggestion(word, actions)}`);
  if (values.json && action !== 'list' && action !== 'history') throw new UsageError('--json is for list and history');
  if (action !== 'history') {
    if (values.db + values.since + values.limit !== '') throw new UsageError('--db, --since and --limit are for history');
    return { action, place: placeOf(values, rest), asJson: values.json };
  }
  const [place, key] = [placeOf(values, rest.toSpliced(1, 1)), rest[1]];
  if (key === undefined) throw new UsageError('the key is missing');
  return {
    action, place, key: parseKeyName(key), asJson: values.json,
    sinceMs: values.since === '' ? 0 : parseMoment(values.since, nowMs),
    db: integer('--db', values.db || '0', 0, 999_999), limit: integer('--limit', values.limit || '20', 1, 10_000),
  };
}

/** Throws UsageError. */
export function parseRestoreArguments(argv: readonly string[], environment: Environment, nowMs: number): RestoreRequest {
  const { values, positionals } = inWords(() => parseArgs({
    args: [...argv], allowPositionals: true,
    options: {
      ...placeOptions, ...accessOptions, at: { type: 'string' }, match: { type: 'string' }, settings: { type: 'string' }, output: text, into: text,
      replace: flag, 'dry-run': flag, partial: flag,
    },
  }));
  const place = placeOf(values, positionals);
  if ((values.output === '') === (values.into === '')) throw new UsageError('where to? Give one of --output FILE and --into HOST:PORT');
  return {
    place, atMs: parseMoment(values.at ?? 'latest', nowMs), pattern: values.match && parseKeyPattern(values.match),
    replaces: values.replace, isDryRun: values['dry-run'], allowsMissingSlots: values.partial,
    to: values.into === '' ? { path: localPath(values.output) } : wholeServerOf('restore', values.into, values, environment),
    settings: settingsModeOf(values.settings ?? (values.match === undefined ? 'add' : 'skip')),
  };
}

function placeOf(values: Readonly<Record<keyof typeof placeOptions, string>>, [url, surplus]: readonly string[]): Place {
  const { 'archive-endpoint': endpoint, 'archive-region': region, 'archive-key-file': keyFile, 'archive-instance-metadata': metadata } = values;
  if (url === undefined) throw new UsageError('the URL of the archive is missing');
  if (surplus !== undefined) throw new UsageError(`'${surplus}' is one word too many`);
  if (parseArchiveUrl(url) === undefined) throw new UsageError(`the URL is not valid. ${urlForms}`);
  if (endpoint !== '' && !isEndpoint(endpoint)) throw new UsageError(`--archive-endpoint is not valid. ${endpointForm}`);
  if (!/^[\w-]*$/.test(region)) throw new UsageError(`'${region}' is no region`);
  if (metadata !== 'yes' && metadata !== 'no') throw new UsageError('--archive-instance-metadata is yes or no');
  return { url, endpoint, region, keyFile: keyFile && resolve(pathForChildren(keyFile)), usesInstanceMetadata: metadata === 'yes' };
}
