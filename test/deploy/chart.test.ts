/** The Helm chart, as helm and a real API server see it. */
import { execFile, execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { describe, expect, test } from 'vitest';
import { tesseraVersion } from '../../src/config/version.ts';
import { isLong } from '../support/long-run.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { canIsolate, chart, has, helm, isolated, render, root } from './tools.ts';

test('the chart has the version of the program', () => {
  expect(readFileSync(`${chart}/Chart.yaml`, 'utf8')).toContain(`\nversion: ${tesseraVersion}\nappVersion: ${tesseraVersion}\n`);
});

test.each(['alerts.yml', 'dashboard.json'])('the chart, which can read only its own files, has a copy of deploy/monitoring/%s', (name) => {
  expect(readFileSync(`${chart}/files/${name}`, 'utf8')).toBe(readFileSync(`${root}/deploy/monitoring/${name}`, 'utf8'));
});

const policyOf = (setting: string) => render(setting).find(({ kind }) => kind === 'NetworkPolicy');

describe.runIf(isLong && has('helm'))('with helm', () => {
  test.each(['single', 'group', 'cluster'])('the mode %s passes lint', (mode) => {
    expect(helm('lint', '--strict', chart, '--set', `mode=${mode}`)).toContain('0 chart(s) failed');
  });

  test("a cluster's bus without TLS is only open to its own pods", () => {
    expect(policyOf('mode=cluster').spec.ingress).toEqual([
      { from: [{ podSelector: { matchLabels: expect.any(Object) } }], ports: [{ port: 6379 }, { port: 16379 }] },
      { ports: [{ port: 6379 }, { port: 8080 }] },
    ]);
    const { ingress } = policyOf('mode=cluster,networkPolicy.enabled=true').spec;
    expect(ingress.map(({ from }: { from: unknown[] }) => from.length)).toEqual([1, 1, 1]);
    expect([policyOf('mode=group'), policyOf('mode=cluster,tls.existingSecret=tls')]).toEqual([undefined, undefined]);
  });

  test("a container that fails a probe does not get the pod's grace period", () => {
    const [container] = render().find(({ kind }) => kind === 'StatefulSet').spec.template.spec.containers;
    const probes = [container.startupProbe, container.livenessProbe];
    expect(probes.map((probe) => probe.terminationGracePeriodSeconds)).toEqual([120, 120]);
  });

  test.each([
    ['cores=2', 'maxmemory 1536mb'], ['resources.limits.memory=1.5G', 'maxmemory 1011mb'],
    ['cores=4', 'maxmemory 1332mb'], ['config.maxmemory=0', 'maxmemory 0'],
    ['config.appendonly=false', 'appendonly no'], ['config.save=', 'save ""'],
    ['config.maxmemory=null', 'maxmemory 1536mb'],
    ['archive.url=s3://bucket/shop,config.archive-buffer-size=1gb', 'maxmemory 666mb'],
    ['config.maxmemory=1000000000', 'maxmemory 1000000000'],
    ['mode=group', 'group-present-as-primary yes'], ['group.presentAsPrimary=false', 'group-present-as-primary no'],
    ['users.a.rules=,users.a.existingSecret=all,users.a.passwordKey=k', 'user-password-file a /secrets/users/a/k /secrets/users/a/second-k'],
  ])('%s gives %s', (setting, line) => {
    expect(render(setting).find(({ kind }) => kind === 'ConfigMap').data['tessera.conf'].split('\n')).toContain(line);
  });

  test.each([
    ['mode=sentinel', 'mode'], ['group.members=4', 'members'],
    ['resources.limits.memory=256Mi', 'has to be at least 288Mi'], ['mode=single,witness=true', 'witness needs'],
    ['mode=cluster,cluster.primaries=2', 'needs witness=true'], ['config.port=7000', 'the chart decides it'], ['config.requirepass-file=/x', 'the chart decides it'],
    ['mode=cluster,persistence.enabled=false', 'would lose all data'], ['cluster.primaries=5', 'need mode=cluster'], ['archive.keySecret=key', 'need archive.url'],
    ['archive.url=file:///backups', 'a volume of its own'], ['config.shards=16', 'set cores'], ['config.maxmemory=4gb', 'has to be below'],
    ['users.app.rules=+@all', 'existingSecret'], ['users.app.existingSecret=app,users.app.rules=+get >secret', 'cannot have a password'],
    ['alerts.enabled=true', 'need serviceMonitor.enabled'], ['preflight.enabled=false', 'no password is generated'],
    ['resources.limit.memory=4Gi', 'not allowed'],
    ['auth.existingSecret=all,auth.passwordKey=admin,users.app.rules=+get,users.app.existingSecret=all', 'app could log in as default'],
  ])('%s is refused', (setting, reason) => {
    expect(() => render(setting)).toThrow(reason);
  });

  test.each([['--set', '20261228'], ['--set-json', '20261228'], ['--set', '1.10']])('%s takes the tag %s', (option, tag) => {
    expect(helm('template', chart, option, `image.tag=${tag}`)).toContain(`image: "tessera:${tag}"`);
  });

  test("pods keep apart beside a rule of the operator's own", () => {
    const kind = 'requiredDuringSchedulingIgnoredDuringExecution';
    const { spec } = render('spread.hosts=required', `affinity.podAntiAffinity.${kind}[0].topologyKey=rack`).find((object) => object.kind === 'StatefulSet');
    expect(spec.template.spec.affinity.podAntiAffinity[kind]).toMatchObject([{ topologyKey: 'rack' }, { topologyKey: 'kubernetes.io/hostname' }]);
  });

  test('Prometheus can log in as a user of an aclfile', () => {
    const objects = render('config.aclfile=/acl/users,serviceMonitor.enabled=true,serviceMonitor.existingSecret=scraper');
    expect(objects.find(({ kind }) => kind === 'ServiceMonitor').spec.endpoints[0].basicAuth.password.name).toBe('scraper');
    expect(objects.find(({ kind }) => kind === 'ConfigMap').data['tessera.conf']).not.toMatch(/^user/m);
  });

  test("a group does not start on a cluster's volume", () => {
    const dir = makeTempDir('volume');
    const script: string = render().find(({ kind }) => kind === 'ConfigMap').data['start.sh'].replaceAll('/data', dir).replace('exec tessera', 'echo');
    const start = (): string => execFileSync('sh', ['-c', script], { encoding: 'utf8', stdio: 'pipe', env: { POD_NAME: 'shop-tessera-0' } });
    writeFileSync(`${dir}/nodes.conf`, '');
    expect(start).toThrow(/^This volume belongs to a cluster/m);
    writeFileSync(`${dir}/group-6379.json`, '');
    expect(start()).toContain('tessera.conf');
  });

  test('without lookup the same values give the same objects', () => {
    expect(render('serviceMonitor.enabled=true')).toEqual(render('serviceMonitor.enabled=true'));
  });

  test.runIf(has('promtool'))("a release's alerts miss its pods without ever having seen them, and leave other releases alone", () => {
    const { spec } = render('serviceMonitor.enabled=true,alerts.enabled=true').find(({ kind }) => kind === 'PrometheusRule');
    const tests = Object.entries({ other: ['TesseraGone'], default: ['TesseraDown', 'TesseraPodsMissing'] }).map(([namespace, alerts]) => ({
      interval: '1m',
      input_series: [{ series: `up{namespace="${namespace}",job="shop-tessera-pods"}`, values: '0x20' }],
      promql_expr_test: [{
        expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: '15m',
        exp_samples: alerts.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
      }],
    }));
    const dir = makeTempDir('rules');
    writeFileSync(`${dir}/rules.yml`, JSON.stringify(spec));
    writeFileSync(`${dir}/test.yml`, JSON.stringify({ rule_files: ['rules.yml'], tests }));
    expect(execFileSync('promtool', ['test', 'rules', `${dir}/test.yml`], { encoding: 'utf8' })).toContain('SUCCESS');
  });

  const hasKubernetes = has('kubectl', 'kube-apiserver', 'kube-controller-manager', 'etcd') && canIsolate();

  test.runIf(hasKubernetes)('releases on an API server keep their passwords and their data', { timeout: 600_000 }, async () => {
    const { stdout } = await promisify(execFile)('unshare', [...isolated, 'bash', `${import.meta.dirname}/releases.sh`, chart, makeTempDir('api')]);
    expect(stdout).toContain('all checks have passed');
  });
});
