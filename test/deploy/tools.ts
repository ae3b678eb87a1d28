/** The programs that the tests of `deploy` need. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeTempDir } from '../support/temp-dir.ts';

export const root = join(import.meta.dirname, '../..');
export const chart = join(root, 'deploy/helm/tessera');
/** Words for unshare that give a command a network, mounts and processes of its own, all of which end with it. */
export const isolated = ['--user', '--map-root-user', '--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];

export function has(...programs: readonly string[]): boolean {
  return programs.every((program) => spawnSync('sh', ['-c', `command -v ${program}`]).status === 0);
}

export function canIsolate(): boolean {
  return spawnSync('unshare', [...isolated, 'ip', 'link', 'add', 'one', 'type', 'veth', 'peer', 'name', 'other']).status === 0;
}

/** Runs helm without any cluster. */
export function helm(...words: readonly string[]): string {
  return execFileSync('helm', words, { encoding: 'utf8', stdio: 'pipe', env: { PATH: process.env['PATH'], HOME: makeTempDir('helm'), KUBECONFIG: '/dev/null' } });
}

/** Returns the objects of the release `shop`. A second chart turns their YAML into JSON. */
export function render(...settings: readonly string[]): any[] {
  const reader = makeTempDir('chart');
  mkdirSync(join(reader, 'templates'));
  writeFileSync(join(reader, 'Chart.yaml'), 'apiVersion: v2\nname: reader\nversion: 1.0.0\n');
  writeFileSync(join(reader, 'objects'), helm('template', 'shop', chart, ...settings.flatMap((setting) => ['--set', setting])));
  writeFileSync(join(reader, 'templates/all.yaml'), 'all:\n{{- range splitList "\\n---\\n" (.Files.Get "objects") }}\n- {{ fromYaml . | toJson }}\n{{- end }}\n');
  return helm('template', reader).split('\n').filter((line) => line.startsWith('- {')).map((line) => JSON.parse(line.slice(2)));
}
