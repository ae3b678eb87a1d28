/** The options for the slow log, latencies, events and scripts. */
import { int32Max, int64Max, integer, memoryOrNone, yesNo } from '../kinds.ts';
import { eventFlags, percentiles, wordList } from '../list-kinds.ts';
import { foreign, groupWide } from './traits.ts';

export const observeOptions = {
  'slowlog-log-slower-than': integer(10_000, -1, int64Max, { aliases: ['commandlog-execution-slower-than'] }),
  'slowlog-max-len': integer(128, 0, int64Max, { aliases: ['commandlog-slow-execution-max-len'] }),
  'slowlog-entry-max-argc': integer(32, 2, int32Max),
  'slowlog-entry-max-string-len': integer(128, 1, int32Max),
  'commandlog-request-larger-than': memoryOrNone(2 ** 20),
  'commandlog-large-request-max-len': integer(128, 0, int64Max),
  'commandlog-reply-larger-than': memoryOrNone(2 ** 20),
  'commandlog-large-reply-max-len': integer(128, 0, int64Max),
  'hotkeys-top-k': integer(0, 0, 1000),
  'hotkeys-sampling-percentage': integer(1, 1, 100),
  'hotkeys-window-seconds': integer(1, 1, 300),
  'latency-monitor-threshold': integer(0, 0, int64Max),
  'latency-target': integer(50, 0, int32Max),
  'latency-tracking': yesNo(true),
  'latency-tracking-info-percentiles': percentiles([50, 99, 99.9]),
  'key-memory-histograms': yesNo(false),
  'stream-stats': yesNo(false, foreign('INFO has no section about streams')),
  'metrics-key-patterns': wordList([], 'patterns'),
  'notify-keyspace-events': eventFlags(groupWide),
  'busy-reply-threshold': integer(5000, 0, int64Max, { ...groupWide, aliases: ['lua-time-limit'] }),
  'lua-enable-insecure-api': yesNo(false, { aliases: ['lua-enable-deprecated-api'], ...foreign('scripts have what Redis gives them without it') }),
};
