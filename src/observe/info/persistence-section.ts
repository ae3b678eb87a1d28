/** Writes the section `persistence` of INFO: snapshots, the append-only files and their compaction, and how far data is loaded. */
import { errnoText } from '../../base/errno-text.ts';
import { logBytesOf } from '../memory-figures.ts';
import { hundredths, nothingOf, type Field, type InfoContext } from './section.ts';

/** The value with which Redis says that something has not happened yet. */
const never = -1;

export function persistenceFields(context: InfoContext): readonly Field[] {
  const { source } = context;
  const { appendonly } = source.config.values;
  const errno = source.logControl.refusal;
  return [
    ['loading', source.door.loading ? 1 : 0],
    ['async_loading', !source.door.loading && source.persistence?.loading !== undefined ? 1 : 0],
    ...nothingOf('current_cow_peak', 'current_cow_size', 'current_cow_size_age'),
    ['current_fork_perc', '0.00'],
    ...nothingOf('current_save_keys_processed', 'current_save_keys_total'),
    ...saveFields(context),
    ['rdb_last_load_keys_expired', source.persistence?.dump?.expiredCount ?? 0],
    ['rdb_last_load_keys_loaded', source.persistence?.dump?.keyCount ?? 0],
    ['aof_enabled', appendonly ? 1 : 0],
    ...compactionFields(context),
    ['backup_in_progress', source.persistence?.backup.isRunning === true ? 1 : 0],
    ['aof_last_write_status', errno === 0 ? 'ok' : 'err'],
    ...(errno === 0 ? [] : [['aof_last_write_error', errnoText(errno)] as const]),
    ...nothingOf('aof_last_cow_size', 'module_fork_in_progress', 'module_fork_last_cow_size'),
    ...(appendonly ? logFields(context) : []),
    ['disk_stalled', Number(source.disk?.isStalled === true)],
    ['disk_holds_replies', Number(source.disk?.holdsReplies === true)],
    ...directoryFields(context),
    ...setAsideFields(context),
    ...loadingFields(context),
  ];
}

/** Returns the fields that are only there while something is wrong with the files in the data directory. */
function directoryFields({ source }: InfoContext): readonly Field[] {
  const directory = source.persistence?.directory;
  return Object.entries({ data_files_lost: directory?.loss })
    .flatMap(([name, text]) => (text ? [[name, text.replace(/[\r\n]+/g, ' ')] as const] : []));
}

function setAsideFields({ source }: InfoContext): readonly Field[] {
  const files = source.persistence?.directory?.setAside;
  if (files === undefined) return [];
  return [
    ['set_aside_files', files.names.join(' ').replace(/[\r\n]+/g, ' ')],
    ['set_aside_bytes', files.bytes],
    ['set_aside_disk_free_bytes', files.freeBytes],
  ];
}

function saveFields({ source, nowMs }: InfoContext): readonly Field[] {
  const saves = source.persistence?.saves;
  return [
    ['rdb_changes_since_last_save', saves?.changesSince ?? 0],
    ['rdb_bgsave_in_progress', saves?.startedMs === undefined ? 0 : 1],
    ['rdb_last_save_time', Math.floor((saves?.lastSavedMs ?? source.startedMs) / 1000)],
    ['rdb_last_bgsave_status', saves?.hasFailed === true ? 'err' : 'ok'],
    ...(saves?.hasFailed === true ? [['rdb_last_bgsave_error', saves.lastError.replace(/[\r\n]+/g, ' ')] as const] : []),
    ['rdb_last_bgsave_time_sec', seconds(saves?.lastDurationMs)],
    ['rdb_current_bgsave_time_sec', seconds(since(saves?.startedMs, nowMs))],
    ['rdb_saves', saves?.count ?? 0],
    ['rdb_saves_consecutive_failures', saves?.failureCount ?? 0],
    ['rdb_last_cow_size', 0],
  ];
}

function compactionFields({ source, nowMs }: InfoContext): readonly Field[] {
  const compaction = source.persistence?.compaction;
  const failureCount = compaction?.failureCount ?? 0;
  const isTurningOn = source.config.values.appendonly && source.persistence?.isLogging === false && !source.door.loading;
  return [
    ['aof_rewrite_in_progress', isTurningOn || compaction?.startedMs !== undefined ? 1 : 0],
    ['aof_rewrite_scheduled', 0],
    ['aof_last_rewrite_time_sec', seconds(compaction?.lastDurationMs)],
    ['aof_current_rewrite_time_sec', seconds(since(compaction?.startedMs, nowMs))],
    ['aof_last_bgrewrite_status', failureCount === 0 ? 'ok' : 'err'],
    ['aof_rewrites', compaction?.count ?? 0],
    ['aof_rewrites_consecutive_failures', failureCount],
  ];
}

function since(startedMs: number | undefined, nowMs: number): number | undefined {
  return startedMs === undefined ? undefined : nowMs - startedMs;
}

function seconds(ms: number | undefined): number {
  return ms === undefined ? never : Math.floor(ms / 1000);
}

/** Returns the fields about append-only files. As in Redis, they are only there while such files are written. */
function logFields({ source, logSizes }: InfoContext): readonly Field[] {
  return [
    ['aof_current_size', logSizes.totalBytes],
    ['aof_base_size', logSizes.baseBytes],
    ...nothingOf('aof_pending_rewrite'),
    ['aof_buffer_length', logBytesOf(source)],
    ['aof_pending_bio_fsync', source.logControl.keeper.isSyncing ? 1 : 0],
    ['aof_delayed_fsync', source.logControl.slowSyncCount],
  ];
}

/** Returns the fields about loading, which are only there while data is loaded. */
function loadingFields({ source, nowMs }: InfoContext): readonly Field[] {
  const load = source.persistence?.loading;
  if (load === undefined) return [];
  const { startMs, totalBytes, loadedBytes } = load;
  const tookSeconds = (nowMs - startMs) / 1000;
  // Clients such as ioredis sleep for as long as they are told, and a load's start says little about the rest.
  const isEarly = tookSeconds < 1 || loadedBytes === 0 || (tookSeconds < 10 && loadedBytes < totalBytes / 4);
  const etaSeconds = isEarly ? 1 : Math.round((tookSeconds * (totalBytes - loadedBytes)) / loadedBytes);
  return [
    ['loading_start_time', Math.floor(startMs / 1000)],
    ['loading_total_bytes', totalBytes],
    ['loading_loaded_bytes', Math.floor(loadedBytes)],
    ['loading_loaded_perc', hundredths(totalBytes === 0 ? 100 : (loadedBytes / totalBytes) * 100)],
    ['loading_eta_seconds', etaSeconds],
  ];
}
