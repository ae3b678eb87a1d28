/** Carries the configuration to where it takes effect: the shards' settings, the door's limits, the logs. */
import { assert } from '../base/assert.ts';
import { evictionPolicies } from '../base/eviction-policy.ts';
import type { ServerLogger } from '../base/server-logger.ts';
import { Setting, SlotMetric } from '../channel/control.ts';
import { renameForClients } from '../commands/table/table.ts';
import { misfitOf } from '../config/database-limits.ts';
import type { ConfigValues, OptionName } from '../config/options.ts';
import { shardsToHold } from '../config/thread-counts.ts';
import { applyLimits } from '../eviction/limits.ts';
import { familyDirectives } from '../families/list.ts';
import { valueLimits } from '../keyspace/value-limits.ts';
import type { Host } from './host.ts';
import type { Server } from './server.ts';

/** The parts in which the configuration takes effect. */
interface ConfiguredParts extends Pick<Server, 'services' | 'slotStatistics' | 'keyWindows'> {
  readonly node: Pick<Host, 'clock' | 'config' | 'pool' | 'commandLogs' | 'setting'>;
}

/** The numbers that shards read as they are. The limits of compact values are such numbers too. */
const shardNumbers = [
  ['hll-sparse-max-bytes', Setting.hllSparseMaxBytes],
  ['maxmemory-samples', Setting.evictionSamples],
  ['maxmemory-eviction-tenacity', Setting.evictionTenacity],
  ['lfu-log-factor', Setting.lfuLogFactor],
  ['lfu-decay-time', Setting.lfuDecayMinutes],
  ['active-defrag-ignore-bytes', Setting.defragIgnoredBytes],
  ['active-defrag-threshold-lower', Setting.defragThresholdLower],
  ['active-defrag-threshold-upper', Setting.defragThresholdUpper],
  ['active-defrag-cycle-min', Setting.defragPercentMin],
  ['active-defrag-cycle-max', Setting.defragPercentMax],
  ['active-defrag-cycle-us', Setting.defragStepUs],
] as const;

/** Applies every value once and again whenever CONFIG SET changes it. */
export function followSettings({ node, services, slotStatistics, keyWindows }: ConfiguredParts, logger: ServerLogger): void {
  renameForClients(node.config.commandNames);
  node.config.onIgnored = (text) => logger.warning(text);
  node.setting(Setting.activeExpire, 1);
  node.setting(Setting.allCold, Number(process.env['TESSERA_COMPRESS_ALL'] === 'yes'));
  node.setting(Setting.clusterEnabled, node.config.values['cluster-enabled'] ? 1 : 0);
  const follow = (names: readonly OptionName[], apply: (values: ConfigValues) => void): void => {
    apply(node.config.values);
    node.config.onChange(names, apply);
  };
  follow(['maxmemory'], ({ maxmemory }) => limitMemory(node, logger, maxmemory));
  follow(['maxmemory-cold'], (values) => node.setting(Setting.coldBytes, values['maxmemory-cold'] || Infinity));
  follow(['value-compression', 'value-compression-idle', 'value-compression-dictionary'], (values) => {
    if (values['value-compression']) node.setting(Setting.mayHaveCold, 1);
    node.setting(Setting.compressionIdleSeconds, values['value-compression-idle']);
    node.setting(Setting.compressionDictionary, Number(values['value-compression-dictionary']));
    node.setting(Setting.valueCompression, Number(values['value-compression']));
  });
  follow(['maxmemory-policy'], (values) => {
    const policy = values['maxmemory-policy'];
    node.setting(Setting.evictionPolicy, evictionPolicies.findIndex(({ name }) => name === policy));
  });
  follow(['database-maxmemory'], (values) => limitDatabases(node, values));
  follow(['replica-ignore-maxmemory', 'group'], (values) => {
    // It would count as in sync, and could be elected without the keys.
    const needsAllKeys = values.group.length > 0 || values['sync-replication'] === 'yes';
    node.setting(Setting.replicaEvicts, Number(!values['replica-ignore-maxmemory'] && !needsAllKeys));
  });
  follow(['maxmemory', 'maxmemory-policy', 'database-maxmemory', 'value-compression'], () => {
    applyLimits({ control: node.pool.control, keyspaces: node.pool.keyspaces, clock: node.clock });
  });
  follow(['active-expire-effort'], (values) => node.setting(Setting.activeExpireEffort, values['active-expire-effort']));
  for (const [name, setting] of shardNumbers) follow([name], (values) => node.setting(setting, values[name]));
  follow(['activedefrag'], (values) => node.setting(Setting.defrag, values.activedefrag ? 1 : 0));
  for (const [i, { directive }] of Object.values(valueLimits).entries()) {
    follow([directive], (values) => node.setting(Setting.valueLimits + i, values[directive]));
  }
  for (const [i, directive] of familyDirectives.entries()) {
    const name = directive.name as OptionName;
    follow([name], ({ [name]: value }) => {
      if (directive.kind !== 'text') {
        node.setting(Setting.familyDirectives + i, directive.kind === 'choice' ? directive.choices.indexOf(value as string) : value as number);
        return;
      }
      // Doors have to lock all shards before any shard acts on the text.
      if (directive.linksKeys === true && value !== '') node.setting(Setting.linksCrossSlots, 1);
      const { texts } = node.pool.control;
      assert(texts.set({ ...texts.value, [name]: value as string }), 'directives limit the length of their texts');
    });
  }
  follow(['lazyfree-lazy-user-flush'], (values) => node.setting(Setting.lazyUserFlush, values['lazyfree-lazy-user-flush'] ? 1 : 0));
  follow([
    'slowlog-log-slower-than', 'commandlog-request-larger-than', 'commandlog-reply-larger-than',
    'slowlog-max-len', 'commandlog-large-request-max-len', 'commandlog-large-reply-max-len',
  ], (values) => {
    const { commandLogs } = node;
    for (const log of Object.values(commandLogs)) log.heedOptions();
    node.setting(Setting.slowerThanUs, values['slowlog-log-slower-than']);
    node.setting(Setting.largeRequestBytes, commandLogs['large-request'].threshold);
    node.setting(Setting.largeReplyBytes, commandLogs['large-reply'].threshold);
  });
  follow(['latency-monitor-threshold'], (values) => node.setting(Setting.latencyThresholdMs, values['latency-monitor-threshold']));
  follow(['busy-reply-threshold'], (values) => node.setting(Setting.busyReplyThresholdMs, values['busy-reply-threshold']));
  follow(['scripts-stay-in-slot'], (values) => node.setting(Setting.scriptsStayInSlot, values['scripts-stay-in-slot'] ? 1 : 0));
  follow(['latency-tracking'], (values) => node.setting(Setting.latencyTracking, values['latency-tracking'] ? 1 : 0));
  follow(['cluster-slot-stats-enabled'], (values) => slotStatistics.count(slotMetricsOf(values)));
  follow(['hotkeys-top-k', 'hotkeys-sampling-percentage', 'hotkeys-window-seconds'], (values) => keyWindows.count({
    keysMax: values['hotkeys-top-k'], percentage: values['hotkeys-sampling-percentage'], seconds: values['hotkeys-window-seconds'],
  }));
  follow(['proto-max-bulk-len'], (values) => node.setting(Setting.maxBulkBytes, values['proto-max-bulk-len']));
  follow([
    'notify-keyspace-events', 'tracking-table-max-keys', 'proto-max-bulk-len', 'audit-log',
    'connections-per-second-per-address', 'commands-per-second-per-address', 'commands-per-second-per-user', 'beyond-rates',
  ], () => node.setting(Setting.eventClasses, services.heedConfig()));
  follow(['loglevel'], (values) => logger.setLevel(values.loglevel));
  follow(['hide-user-data-from-log'], (values) => (logger.hidesUserData = values['hide-user-data-from-log']));
}

/** Sets maxmemory. */
function limitMemory(node: Pick<Host, 'pool' | 'setting'>, logger: ServerLogger, limitBytes: number): void {
  node.setting(Setting.maxmemory, limitBytes);
  const { control } = node.pool;
  const neededShards = shardsToHold(limitBytes);
  if (neededShards > control.shardCount) {
    logger.warning(`A shard holds at most 16 GiB, so writes may be refused before maxmemory is reached. Restart with shards ${neededShards} or more.`);
  }
  if (limitBytes === 0 || node.pool.usedBytes <= limitBytes) return;
  logger.warning(`The new maxmemory of ${limitBytes} bytes is less than the ${node.pool.usedBytes} in use: keys are evicted, or writes refused, as maxmemory-policy says.`);
}

/** Sets database-maxmemory. */
function limitDatabases({ pool }: Pick<Host, 'pool'>, { 'database-maxmemory': limits, databases }: ConfigValues): void {
  const misfit = misfitOf(limits, databases);
  if (misfit !== undefined) throw new Error(misfit);
  pool.control.databaseLimits.replace(limits);
}

/** Returns the SlotMetric bits of what is to be counted. */
function slotMetricsOf(values: ConfigValues): number {
  const wanted = values['cluster-slot-stats-enabled'];
  if (!values['cluster-enabled']) return 0;
  return (wanted.includes('cpu') ? SlotMetric.cpu : 0) | (wanted.includes('net') ? SlotMetric.net : 0);
}
