/** The options for the process: threads, start, logs, title and shutdown. */
import { int32Max, integer, memory, oneOf, text, uint64Max, yesNo } from '../kinds.ts';
import { oomScores, shutdownFlags } from '../list-kinds.ts';
import { isTitleTemplate } from '../title-template.ts';
import { thisHost, threadCountMax, usualShards } from '../thread-counts.ts';
import { always, atStart, foreign, groupWide } from './traits.ts';

/** A lower limit leaves no room for data, so all keys would be evicted. */
const processBytesMin = 192 * 2 ** 20;
const syslog = { ...atStart, ...foreign('logs go to a file or to standard output') };

export const processOptions = {
  /** The number of cores to plan for. The defaults of `shards` and `io-threads` follow from it. */
  cores: integer(thisHost().cores, 1, int32Max, { ...atStart, isDerived: true }),
  /** The number of shards. Each has its own memory and lock, and slots are distributed over them. */
  shards: integer(usualShards(thisHost()), 1, threadCountMax, { ...atStart, isDerived: true }),
  /** It is each member's own, like the size of its host. */
  'maxmemory-process': memory(0, 0, uint64Max, {
    check: (bytes) => (bytes === 0 || bytes >= processBytesMin ? undefined : 'argument must be 0 or at least 192mb'),
  }),
  'scripts-stay-in-slot': yesNo(false, groupWide),
  daemonize: yesNo(false, atStart),
  pidfile: text('', atStart),
  supervised: oneOf('no', ['upstart', 'systemd', 'auto', 'no'], atStart),
  loglevel: oneOf('notice', ['debug', 'verbose', 'notice', 'warning', 'nothing']),
  logfile: text('', atStart),
  'log-format': oneOf('legacy', ['legacy', 'logfmt', 'json'], {
    ...atStart, ...foreign('logs are readable lines on a terminal and JSON elsewhere'),
  }),
  'log-timestamp-format': oneOf('legacy', ['legacy', 'iso8601', 'milliseconds'], { ...atStart, ...foreign('log times are ISO 8601') }),
  'hide-user-data-from-log': yesNo(false),
  'syslog-enabled': yesNo(false, syslog),
  'syslog-ident': text('redis', syslog),
  'syslog-facility': oneOf('local0', ['user', 'local0', 'local1', 'local2', 'local3', 'local4', 'local5', 'local6', 'local7'], syslog),
  'crash-log-enabled': yesNo(true, foreign('a fault is always logged')),
  'crash-memcheck-enabled': yesNo(true, foreign('memory is not tested after a fault')),
  'use-exit-on-panic': yesNo(false, { hidden: true, ...foreign('a fault always exits') }),
  'debug-context': text('', { hidden: true, ...foreign('a fault is always logged') }),
  'enable-debug-assert': yesNo(false, { ...atStart, hidden: true, ...foreign('there are no further assertions') }),
  'req-res-logfile': text('', { ...atStart, hidden: true, ...foreign('requests and replies are not logged') }),
  'always-show-logo': yesNo(false, atStart),
  'set-proc-title': yesNo(true, atStart),
  'proc-title-template': text('{title} {listen-addr} {server-mode}', {
    check: (template) => (isTitleTemplate(template) ? undefined : 'template format is invalid or contains unknown variables'),
  }),
  'shutdown-timeout': integer(10, 0, int32Max),
  'shutdown-on-sigint': shutdownFlags(),
  'shutdown-on-sigterm': shutdownFlags(),
  'locale-collate': text('', foreign('texts are sorted by their bytes')),

  'oom-score-adj': oneOf('no', ['no', 'yes', 'relative', 'absolute'], foreign('set it with the service manager'), { relative: 'yes' }),
  'oom-score-adj-values': oomScores([0, 200, 800], foreign('set it with the service manager')),
  'disable-thp': yesNo(true, { ...atStart, ...always(false, 'shards of more than 64 MB use huge pages unless the system has them off') }),
  'server-cpulist': text('', { ...atStart, aliases: ['server_cpulist'], ...foreign('threads are not pinned') }),
  'bio-cpulist': text('', { ...atStart, aliases: ['bio_cpulist'], ...foreign('threads are not pinned') }),
  'aof-rewrite-cpulist': text('', { ...atStart, aliases: ['aof_rewrite_cpulist'], ...foreign('threads are not pinned') }),
  'bgsave-cpulist': text('', { ...atStart, aliases: ['bgsave_cpulist'], ...foreign('threads are not pinned') }),
  'ignore-warnings': text('', foreign('there are no system warnings to ignore')),
  'watchdog-period': integer(0, 0, int32Max, { hidden: true, ...foreign('each shard is watched by the main thread') }),
};
