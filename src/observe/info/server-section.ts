/** Writes the sections `server`, `cpu` and `cluster` of INFO, which are about the node itself. */
import { machine, platform, release, type } from 'node:os';
import type { ConfigValues } from '../../config/options.ts';
import { tesseraCommit, tesseraVersion } from '../../config/version.ts';
import type { Field, InfoContext } from './section.ts';

const secondsPerDay = 86_400;
const usPerSecond = 1_000_000;
let system: string | undefined;

export function serverFields({ source, replication: { stopsAtMs }, nowMs }: InfoContext): readonly Field[] {
  const { values, filePath } = source.config;
  const uptimeSeconds = Math.floor((nowMs - source.startedMs) / 1000);
  return [
    ['redis_version', source.version],
    ['tessera_version', tesseraVersion],
    ['tessera_commit', tesseraCommit],
    ['node_version', process.versions.node],
    ['redis_mode', values['cluster-enabled'] ? 'cluster' : 'standalone'],
    ['server_mode', values['cluster-enabled'] ? 'cluster' : 'standalone'],
    ['os', (system ??= `${type()} ${release()} ${machine()}`)],
    ['arch_bits', 64],
    ['monotonic_clock', 'POSIX clock_gettime'],
    ['multiplexing_api', source.wire?.driverName ?? (platform() === 'linux' ? 'epoll' : 'kqueue')],
    ['socket_driver', source.wire?.driverName ?? 'node'],
    ['process_id', process.pid],
    ['process_supervised', source.supervisedBy],
    ['run_id', source.runId],
    ['tcp_port', values.port || values['tls-port']],
    ['tcp_fast_open', source.listeners?.fastOpen ?? 'off'],
    ['server_time_usec', Math.floor(nowMs * 1000)],
    ['uptime_in_seconds', uptimeSeconds],
    ['uptime_in_days', Math.floor(uptimeSeconds / secondsPerDay)],
    ['hz', values.hz],
    ['configured_hz', values.hz],
    ['lru_clock', Math.floor(nowMs / 1000) & 0xffffff],
    ['executable', process.execPath],
    ['config_file', filePath ?? ''],
    ['io_threads_active', Number(source.doors.links.length > 0)],
    ...(stopsAtMs === undefined ? [] : [['shutdown_in_milliseconds', Math.max(0, Math.floor(stopsAtMs - nowMs))] as const]),
    ['availability_zone', values['availability-zone']],
    ...listenerFields(values),
  ];
}

function listenerFields(values: ConfigValues): readonly Field[] {
  const addresses = values.bind.map((address) => `,bind=${address}`).join('');
  const listeners = [
    values.port > 0 && `name=tcp${addresses},port=${values.port}`,
    values.unixsocket !== '' && `name=unix,bind=${values.unixsocket}`,
    values['tls-port'] > 0 && `name=tls${addresses},port=${values['tls-port']}`,
    values['http-port'] > 0 && `name=${values['tls-http'] ? 'https' : 'http'}${addresses},port=${values['http-port']}`,
  ].filter((listener) => listener !== false);
  return listeners.map((listener, i) => [`listener${i}`, listener]);
}

export function cpuFields(): readonly Field[] {
  const all = process.cpuUsage();
  const door = process.threadCpuUsage();
  return [
    ['used_cpu_sys', seconds(all.system)],
    ['used_cpu_user', seconds(all.user)],
    // These are 0, since the server has no child processes.
    ['used_cpu_sys_children', seconds(0)],
    ['used_cpu_user_children', seconds(0)],
    ['used_cpu_sys_main_thread', seconds(door.system)],
    ['used_cpu_user_main_thread', seconds(door.user)],
  ];
}

export function clusterFields({ source }: InfoContext): readonly Field[] {
  return [['cluster_enabled', source.config.values['cluster-enabled'] ? 1 : 0]];
}

function seconds(us: number): string {
  return (us / usPerSecond).toFixed(6);
}

/** Tells of the session of HOTKEYS until it is forgotten, and of the windows while there are any. */
export function hotKeyFields({ source: { hotKeys, keyWindows } }: InfoContext): readonly Field[] {
  const session: readonly Field[] = hotKeys.isThere
    ? [['hotkeys-tracking-active', Number(hotKeys.isActive)], ['hotkeys-cmd-cpu-time', Math.floor(hotKeys.countingMs)]]
    : [];
  if (!keyWindows.isOn) return session;
  const { sampleCount, passedMs } = keyWindows.latest ?? { sampleCount: 0, passedMs: 0 };
  return [...session, ['hotkeys_last_window_samples', sampleCount], ['hotkeys_last_window_duration_ms', Math.floor(passedMs)]];
}
