/** The directives and values that Redis up to 8.12 and Valkey up to 9.2 have added. None of them is unknown. */
import { expect, test } from 'vitest';
import { loadText, local, messageOf } from './support.ts';

const reasonOf = (content: string) =>
  messageOf(() => loadText(content))
    .split('\n')
    .at(-1)!;

test.each([
  ['cluster-bus-port-protected-mode no', 'no'],
  ['cluster-bus-port-protected-mode yes', 'yes'],
  ['cluster-replica-no-failover if-empty', 'if-empty'],
  ['commandlog-reply-larger-than 2mb', '2097152'],
  ['commandlog-request-larger-than -1', '-1'],
  ['rdbcompression lzf', 'lzf'],
  ['repl-diskless-load flush-before-load', 'flush-before-load'],
  ['repl-diskless-load flushdb', 'flushdb'],
  ['tls-groups X25519:prime256v1', 'X25519:prime256v1'],
  // These ask for nothing.
  ['hash-min-template-entries 0', '0'],
  ['repl-compression 0', '0'],
  ['repl-compression no', 'no'],
  ['tls-expected-peer-name ""', ''],
])('%s is taken without a warning', (line, value) => {
  const { config, warnings } = loadText(line);
  expect([config.configGet([line.split(' ')[0]!])[0]![1], ...warnings]).toEqual([value]);
});

test.each([
  'aof-load-broken yes',
  'aof-load-broken-max-size 4096',
  'auto-failover-on-shutdown yes',
  'bgsave-default-method forkless',
  'bitmap-default-roaring yes',
  'cluster-replica-priority 5',
  'enable-debug-assert yes',
  'forkless-policy prefer-forkless',
  'gopher-enabled no',
  'hash-max-template-entries 64',
  'hash-min-template-entries 4',
  'hash-rdb-load-max-template-entries 64',
  'hash-rdb-load-min-template-entries 4',
  'hash-rdb-load-template-disassembly-threshold 2',
  'json-legacy-rdb-depth-limit yes',
  'lazyexpire-nested-arbitrary-keys no',
  'log-format json',
  'maxclients-reserved 10',
  'maxmemory-scripts 5%',
  'module.option two words',
  'priority-preemptive-poll-interval-us 500',
  'priority-subnets "127.0.0.0/8 ::1/128"',
  'rdbcompression lz4',
  'rdbcompression zstd',
  'rdma-bind 127.0.0.1 127.0.0.2',
  'repl-compression 22',
  'repl-compression lz4',
  'repl-compression-max-latency 10',
  'repl-throttling-enabled yes',
  'req-res-logfile requests.log',
  'slot-migration-max-failover-repl-bytes 1mb',
  'stream-stats yes',
])('%s is logged as having no effect', (line) => {
  expect(loadText(line).warnings).toEqual([
    expect.stringContaining(`'${line.split(' ')[0]}' is accepted without effect`),
  ]);
});

test.each([
  ['client-default-resp 3', 'other default protocol'],
  ['tls-alt-cert-file other.crt', 'second certificate'],
  ['tls-alt-key-file other.key', 'second certificate'],
  ['tls-alt-key-file-pass secret', 'second certificate'],
  ['tls-expected-peer-name node.example', "check of the names in other nodes' certificates"],
])('%s is refused with the reason', (line, feature) => {
  expect(reasonOf(line)).toContain(`this version has no ${feature}: `);
});

test('a protected cluster bus needs TLS, at the start and afterwards', async () => {
  const protectedBus = 'cluster-bus-port-protected-mode yes\ncluster-enabled yes';
  expect(reasonOf(protectedBus)).toMatch(/^cluster-bus-port-protected-mode is enabled but tls-cluster is disabled/);
  const { config } = loadText(`${protectedBus}\ntls-cluster yes`);
  await expect(config.configSet([['tls-cluster', 'no']], local)).rejects.toThrow("can't disable tls-cluster");
  await config.configSet(
    [
      ['tls-cluster', 'no'],
      ['cluster-bus-port-protected-mode', 'no'],
    ],
    local,
  );
  await expect(config.configSet([['cluster-bus-port-protected-mode', 'yes']], local)).rejects.toThrow("can't enable");
  expect([config.values['tls-cluster'], config.values['cluster-bus-port-protected-mode']]).toEqual([false, 'no']);
});
