import { expect, test } from 'vitest';
import { counters, gauges } from '../../../src/http/metrics/exporter-names.ts';
import { Exposition } from '../../../src/http/metrics/exposition.ts';
import { helpOf } from '../../../src/http/metrics/help-texts.ts';
import { addInfo } from '../../../src/http/metrics/info-metrics.ts';

function metricsOf(...lines: string[]): string[] {
  const metrics = new Exposition();
  addInfo(metrics, lines.join('\r\n'), 1000).toArray();
  return metrics.toString().split('\n');
}

test('lines of a name stand together below its kind, and labels cannot break out of their quotes', () => {
  const metrics = new Exposition();
  metrics.add('gauge', 'a', 1, { name: 'x"\n\\' });
  metrics.add('counter', 'b', 2.5);
  metrics.add('gauge', 'a', Infinity);
  metrics.add('gauge', 'a', Number.NaN);
  expect(metrics.toString().replaceAll(/^# HELP [ab] .+\n/gm, '')).toBe('# TYPE a gauge\na{name="x\\"\\n\\\\"} 1\na +Inf\n# TYPE b counter\nb 2.5\n');
});

test('a name is made valid, and a series is there once', () => {
  const metrics = new Exposition();
  metrics.add('gauge', 'redis_cluster_stats_messages_auth-req_sent', 1);
  metrics.add('gauge', 'redis_cluster_stats_messages_auth_req_sent', 2);
  expect(metrics.toString().split('\n')).toEqual([
    '# HELP redis_cluster_stats_messages_auth_req_sent Messages of type auth_req sent on the cluster bus.',
    '# TYPE redis_cluster_stats_messages_auth_req_sent gauge', 'redis_cluster_stats_messages_auth_req_sent 1', '',
  ]);
});

test('every name of redis_exporter has a help text of its own', () => {
  expect([...gauges.values(), ...counters.values()].filter((name) => helpOf(name) === undefined)).toEqual([]);
});

test('a replica tells of its primary, and a primary of its replicas', () => {
  const replica = metricsOf('role:slave', 'master_host:10.0.0.1', 'master_port:6379', 'master_link_status:down', 'master_last_io_seconds_ago:-1', 'slave_repl_offset:77');
  expect(replica).toContain('redis_master_link_up{master_host="10.0.0.1",master_port="6379"} 0');
  expect(replica).toContain('redis_slave_repl_offset{master_host="10.0.0.1",master_port="6379"} 77');
  const primary = metricsOf('role:master', 'slave0:ip=10.0.0.2,port=6379,state=online,offset=70,lag=1');
  expect(primary).toContain('redis_connected_slave_offset_bytes{slave_ip="10.0.0.2",slave_port="6379",slave_state="online"} 70');
  expect(primary).toContain('redis_connected_slave_lag_seconds{slave_ip="10.0.0.2",slave_port="6379",slave_state="online"} 1');
});

test('words are figures, and what is neither is left out', () => {
  const lines = metricsOf('aof_last_write_status:err', 'rdb_last_bgsave_status:ok', 'maxmemory_policy:noeviction', 'uptime_in_seconds:10');
  expect(lines).toContain('redis_aof_last_write_status 0');
  expect(lines).toContain('redis_rdb_last_bgsave_status 1');
  expect(lines).toContain('redis_start_time_seconds 990');
  expect(lines.join('\n')).not.toContain('NaN');
});
