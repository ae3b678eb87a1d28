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
    ['config.appendonly=false', 'appendonly no'], ['config.save=', 'save ""'],
  ])('%s gives %s', (setting, line) => {
    expect(render(setting).find(({ kind }) => kind === 'ConfigMap').data['tessera.conf'].split('\n')).toContain(line);
  });

  test.each([
    ['mode=sentinel', 'mode'], ['group.members=4', 'members'], ['resources.limits.memory=256Mi', 'has to be at least 370Mi'], ['mode=single,witness=true', 'witness needs'],
    ['mode=cluster,cluster.primaries=2', 'needs witness=true'], ['config.port=7000', 'the chart decides it'],
  ])('%s is refused', (setting, reason) => {
    expect(() => render(setting)).toThrow(reason);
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
