/** The Helm chart, as helm and a real API server see it. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { describe, expect, test } from 'vitest';
import { tesseraVersion } from '../../src/config/version.ts';
import { isLong } from '../support/long-run.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { canIsolate, chart, has, helm, isolated, render } from './tools.ts';

test('the chart has the version of the program', () => {
  expect(readFileSync(`${chart}/Chart.yaml`, 'utf8')).toContain(`\nversion: ${tesseraVersion}\nappVersion: ${tesseraVersion}\n`);
});

describe.runIf(isLong && has('helm'))('with helm', () => {
  test.each(['single', 'group', 'cluster'])('the mode %s passes lint', (mode) => {
    expect(helm('lint', '--strict', chart, '--set', `mode=${mode}`)).toContain('0 chart(s) failed');
  });

  test.each([
    ['cores=2', 'maxmemory 1306mb'], ['resources.limits.memory=1.5G', 'maxmemory 843mb'], ['cores=4', 'maxmemory 1081mb'], ['config.maxmemory=0', 'maxmemory 0'],
    ['config.appendonly=false', 'appendonly no'], ['config.save=', 'save ""'], ['config.maxmemory=null', 'maxmemory 1306mb'],
    ['archive.url=s3://bucket/shop,config.archive-buffer-size=1gb', 'maxmemory 538mb'], ['config.maxmemory=1000000000', 'maxmemory 1000000000'],
  ])('%s gives %s', (setting, line) => {
    expect(render(setting).find(({ kind }) => kind === 'ConfigMap').data['tessera.conf'].split('\n')).toContain(line);
  });

  test.each([
    ['mode=sentinel', 'mode'], ['group.members=4', 'members'], ['resources.limits.memory=256Mi', 'has to be at least 370Mi'], ['mode=single,witness=true', 'witness needs'],
    ['mode=cluster,cluster.primaries=2', 'needs witness=true'], ['config.port=7000', 'the chart decides it'], ['config.requirepass-file=/x', 'the chart decides it'],
    ['mode=cluster,persistence.enabled=false', 'would lose all data'], ['cluster.primaries=5', 'need mode=cluster'], ['archive.keySecret=key', 'need archive.url'],
    ['archive.url=file:///backups', 'a volume of its own'], ['config.shards=16', 'set cores'], ['config.user=app', 'ACL SETUSER'], ['config.maxmemory=4gb', 'has to be below'],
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

  test.runIf(has('kubectl', 'kube-apiserver', 'etcd') && canIsolate())('an API server accepts each mode as restricted, and upgrades that would lose data are refused', async () => {
    const { stdout } = await promisify(execFile)('unshare', [...isolated, 'bash', `${import.meta.dirname}/api-server.sh`, chart, makeTempDir('api')]);
    expect(stdout.match(/^accepted/gm)).toHaveLength(6);
    for (const text of [
      'the password is kept', 'the mode cannot change from cluster to group', 'with and without TLS', 'upgraded after scaling',
      'cluster add localhost:6379 shop-tessera-6.shop-tessera-pods:6379 --replica shop-tessera-7.shop-tessera-pods:6379\n',
      'cluster remove localhost:6379 shop-tessera-3.shop-tessera-pods:6379 shop-tessera-4',
    ]) expect(stdout).toContain(text);
  });
});
