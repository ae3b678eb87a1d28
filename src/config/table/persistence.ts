/** The options for append-only files and snapshots. */
import { int32Max, int32Min, int64Max, integer, memory, oneOf, text, yesNo, yesNoOr } from '../kinds.ts';
import { directory } from '../directory.ts';
import { savePoints } from '../list-kinds.ts';
import { atStart, foreign, refuses } from './traits.ts';

const noFork = foreign('snapshots never fork');

export const persistenceOptions = {
  dir: directory({ isProtected: true, denyLoading: true, alwaysWritten: true }),
  appendonly: yesNo(false, { denyLoading: true, isDerived: true }),
  appendfsync: oneOf('everysec', ['everysec', 'always', 'no']),
  'disk-timeout': integer(10_000, 0, 3_600_000),
  appenddirname: text('appendonlydir', { ...atStart, check: (name) => baseNameReason('appenddirname', 'dirname', name) }),
  appendfilename: text('appendonly.aof', { ...atStart, check: (name) => baseNameReason('appendfilename', 'filename', name) }),
  'aof-load-truncated': yesNo(true),
  'aof-load-incomplete': yesNo(false),
  'aof-load-corrupt-tail-max-size': memory(0, 0, int64Max, foreign('a corrupt record never loads')),
  'aof-use-rdb-preamble': yesNo(true),
  'aof-timestamp-enabled': yesNo(false),
  'aof-disable-auto-gc': yesNo(false, foreign('what a compaction has replaced is removed at once')),
  'aof-rewrite-incremental-fsync': yesNo(true),
  'auto-aof-rewrite-min-size': memory(64 * 2 ** 20, 0, int64Max),
  'auto-aof-rewrite-percentage': integer(100, 0, int32Max),
  'no-appendfsync-on-rewrite': yesNo(false, foreign('files are synced in small steps while they are rewritten')),

  backupdirname: text('backupdir', { ...atStart, check: (name) => baseNameReason('backupdirname', 'dirname', name) }),
  'backup-sealed-ttl': integer(0, 0, int32Max),
  'preload-file': text('', { ...atStart, ...refuses('file to load at every start', '', 'put the files of a backup into an empty data directory') }),

  dbfilename: text('dump.rdb', {
    isProtected: true,
    check: (name) => (isBaseName(name) ? undefined : "dbfilename can't be a path, just a filename"),
  }),
  save: savePoints([
    { seconds: 3600, changeCount: 1 }, { seconds: 300, changeCount: 100 }, { seconds: 60, changeCount: 10000 },
  ], { isDerived: true }),
  rdbcompression: yesNoOr(true, ['lzf', 'lz4', 'zstd'], {
    unusedValue: (value) => (value === 'lz4' || value === 'zstd' ? 'strings are compressed with LZF' : undefined),
  }),
  'forkless-infrastructure-enabled': yesNo(false, { ...atStart, ...noFork, idle: true }),
  'forkless-policy': oneOf('require-fork', ['require-fork', 'prefer-forkless', 'require-forkless'], noFork),
  rdbchecksum: yesNo(true, atStart),
  'skip-unreadable-keys': yesNo(false),
  'rdb-save-incremental-fsync': yesNo(true),
  'rdb-del-sync-files': yesNo(false, foreign('replicas are sent snapshots without a file')),
  'rdb-version-check': oneOf('strict', ['strict', 'relaxed'], foreign('files of unknown versions are never loaded')),
  'rdb-key-save-delay': integer(0, int32Min, int32Max, { hidden: true, ...foreign('snapshots are as quick as they can be') }),
  'key-load-delay': integer(0, int32Min, int32Max, { hidden: true }),
  'loading-process-events-interval-bytes': integer(2 * 2 ** 20, 1024, int32Max, {
    hidden: true, ...foreign('I/O threads answer while shards load'),
  }),
  'stop-writes-on-bgsave-error': yesNo(true),
  'sanitize-dump-payload': oneOf('no', ['no', 'yes', 'clients'], foreign('what RESTORE is given is always checked')),
};

function baseNameReason(option: string, kind: string, name: string): string | undefined {
  if (name === '') return `${option} can't be empty`;
  return isBaseName(name) ? undefined : `${option} can't be a path, just a ${kind}`;
}

function isBaseName(name: string): boolean {
  return !/[/\\]/.test(name);
}
