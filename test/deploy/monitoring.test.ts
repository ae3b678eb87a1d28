/** The alerts, the dashboard, the Compose file, the unit and the workflows, each judged by the program that reads it. */
import { execFileSync, spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { ask, claimPorts, killMembers, settled, startMember } from '../group/members.ts';
import { isLong } from '../support/long-run.ts';
import { startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { has, root } from './tools.ts';

const read = (path: string): string => readFileSync(join(root, 'deploy', path), 'utf8');
/** Otherwise promtool spends much of its time on garbage collection. */
const env = { ...process.env, GOGC: '800' };
const run = (program: string, ...words: string[]): string => execFileSync(program, words, { cwd: root, encoding: 'utf8', env });

afterEach(killMembers);

/** Returns files with the alerts' tests. Those that span hours have one of their own, in which the rules are evaluated less often. */
function writeQuickTests(): string[] {
  const [, ...cases] = read('monitoring/alerts.test.yml').split(/^(?= {2}- name: )/m);
  return Array.from(Map.groupBy(cases, (text) => (/eval_time: \d+h/.test(text) ? '10m' : '1m')), ([interval, texts]) => {
    const path = join(makeTempDir('alerts'), 'alerts.test.yml');
    writeFileSync(path, `rule_files: ["${join(root, 'deploy/monitoring/alerts.yml')}"]\nevaluation_interval: ${interval}\ntests:\n${texts.join('')}`);
    return path;
  });
}

test.runIf(has('promtool'))('each alert has a test, and they pass', () => {
  const names = Array.from(read('monitoring/alerts.yml').matchAll(/alert: (\w+)/g), ([, name]) => name);
  expect(names.filter((name) => !read('monitoring/alerts.test.yml').includes(`"${name}"`))).toEqual([]);
  const paths = isLong ? ['deploy/monitoring/alerts.test.yml'] : writeQuickTests();
  expect(run('promtool', 'test', 'rules', ...paths)).toContain('SUCCESS');
});

test.runIf(has('systemd-analyze'))("the unit's exposure is below 3", () => {
  expect(Number(/exposure level for \S+ ([\d.]+)/.exec(run('systemd-analyze', 'security', '--offline=true', 'deploy/systemd/tessera.service'))![1])).toBeLessThan(3);
});

test.runIf(isLong && has('docker-compose'))('the Compose file is valid', () => {
  expect(run('docker-compose', '--file', 'deploy/compose/compose.yaml', 'config', '--services').trim().split('\n')).toHaveLength(5);
});

test.runIf(isLong && has('actionlint'))('the workflows are valid', () => {
  expect(run('actionlint')).toBe('');
});

test.runIf(isLong && has('prometheus'))('Prometheus has data for each query of the dashboard, and a group that is well raises no alert', async () => {
  const dir = makeTempDir('prometheus');
  writeFileSync(join(dir, 'password'), 'secret\n');
  const [ports, httpPorts, [port, nodePort]] = [await claimPorts(3), await claimPorts(3), await claimPorts(2)];
  const members = await settled(await Promise.all(ports.map((own, i) => startMember(own, ports, { requirepass: 'secret', 'http-port': String(httpPorts[i]) }, { shards: 1 }))));
  const node = await startTessera({ shards: 1, config: { 'cluster-enabled': 'yes', 'sync-replication': 'yes', 'http-port': String(nodePort) } });
  await ask(node, 'CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
  await ask(members[1]!, 'SET', 'key', 'value');
  const config = read('compose/prometheus.yml').replaceAll('5s', '1s').replace('alerts.yml', join(root, 'deploy/monitoring/alerts.yml')).replace('/run/secrets', dir)
    .replaceAll(/tessera-(\d):8080/g, (_, n: string) => `127.0.0.1:${httpPorts[Number(n) - 1]}`);
  writeFileSync(join(dir, 'prometheus.yml'), `${config}  - { job_name: cluster, static_configs: [{ targets: ['127.0.0.1:${nodePort}'] }] }\n`);
  const prometheus = spawn('prometheus', [`--config.file=${dir}/prometheus.yml`, `--storage.tsdb.path=${dir}/data`, `--web.listen-address=127.0.0.1:${port}`], { stdio: 'ignore' });
  onTestFinished(async () => {
    prometheus.kill('SIGKILL');
    await node.kill();
  });
  const query = (text: string): Promise<unknown[]> => fetch(`http://127.0.0.1:${port}/api/v1/query?query=${encodeURIComponent(text)}`)
    .then(async (response) => ((await response.json()) as any).data.result, () => []).catch(() => []);
  let job = 'tessera';
  for (const { type, title, targets = [] } of JSON.parse(read('monitoring/dashboard.json')).panels) {
    if (type === 'row' && title === 'Cluster') job = 'cluster';
    for (const { expr } of targets) {
      const text = expr.replaceAll('$job', job).replaceAll('$namespace', '.*').replaceAll('$__rate_interval', '1m');
      await until(`there is data for ${text}`, async () => (await query(text)).length > 0);
    }
  }
  const copies = JSON.parse(read('monitoring/dashboard.json')).panels.find(({ title }: any) => title === 'Copies of each acknowledged write').targets[0].expr;
  expect(await query(copies.replaceAll('$job', 'cluster').replaceAll('$namespace', '.*'))).toHaveLength(1);
  // A name that no server has would keep its alert silent for ever. These are only there with an archive, TLS, cold values or a problem.
  const names = new Set(read('monitoring/alerts.yml').match(/\b(redis|tessera)_\w+/g)!.filter((name) => !/archive|certificate|cold_keys|cluster_can_vote|health_problem/.test(name)));
  for (const name of names) await until(`there is ${name}`, async () => (await query(name)).length > 0);
  expect(await query('ALERTS{job="tessera", alertname!="TesseraDiskNearlyFull"}')).toEqual([]);
});
