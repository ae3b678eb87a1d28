/** Plays a kubelet for one pod of a rendered StatefulSet: its command, volumes, probes and hook, in a network and on a read-only root of its own. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs';
import { request as plainRequest } from 'node:http';
import { request as tlsRequest } from 'node:https';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { makeTempDir } from '../support/temp-dir.ts';

export interface PodPlan {
  readonly name: string;
  readonly ip: string;
  readonly zone: string;
  readonly container: any;
  readonly gracePeriodSeconds: number;
  /** The folders of the volumes by their names. */
  readonly volumes: Readonly<Record<string, string>>;
  /** What container/install.sh has made, and the file that stands for the cluster's DNS. */
  readonly image: string;
  readonly hostsFile: string;
}

/** A command that hangs is to fail with its output, before the test's own limit. */
const commandMsMax = 120_000;

export class Pod {
  readonly plan: PodPlan;
  log = '';
  /** When it became ready; undefined while it is not. */
  readySinceMs: number | undefined;
  isTerminating = false;
  readonly #root = makeTempDir('pod');
  readonly #environment: NodeJS.ProcessEnv;
  readonly #child: ChildProcess;
  readonly #exited: Promise<unknown>;

  constructor(plan: PodPlan) {
    const { name, zone, container } = plan;
    const fields: Record<string, string> = { 'metadata.name': name, 'spec.nodeName': `host-${name}`, "metadata.labels['topology.kubernetes.io/zone']": zone };
    this.plan = plan;
    this.#environment = {
      PATH: '/usr/local/bin:/usr/sbin:/usr/bin', ...Object.fromEntries(container.env.map((variable: any) => [variable.name, fields[variable.valueFrom.fieldRef.fieldPath]])),
    };
    this.#child = spawn('unshare', ['--net', '--mount', 'sh', '-ec', this.#setUp(), 'sh', ...container.command], { env: this.#environment });
    for (const stream of [this.#child.stdout!, this.#child.stderr!]) stream.on('data', (bytes) => { this.log += String(bytes); });
    this.#exited = once(this.#child, 'exit');
    void this.#probe();
  }

  get hasExited(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  /** Resolves with the output of a command in the container, and rejects if it fails. */
  async exec(...words: readonly string[]): Promise<string> {
    const child = spawn('nsenter', ['--target', String(this.#child.pid), '--net', '--mount', 'chroot', this.#root, ...words], { env: this.#environment, timeout: commandMsMax });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes) => { output += String(bytes); });
    const [code] = await once(child, 'close');
    if (code !== 0) throw new Error(`${words.join(' ')}: ${output}`);
    return output;
  }

  /** Rejects if a graceful end fails, or if hook and shutdown together take longer than the grace period. */
  async delete(isGraceful: boolean): Promise<void> {
    const { name, container, gracePeriodSeconds } = this.plan;
    this.isTerminating = true;
    let stage = 'its preStop hook';
    const stop = async (): Promise<void> => {
      await this.exec(...container.lifecycle.preStop.exec.command);
      stage = 'its shutdown';
      this.#child.kill('SIGTERM');
      await this.#exited;
    };
    if (isGraceful) await Promise.race([stop(), delay(1000 * gracePeriodSeconds, undefined, { ref: false })]);
    this.#child.kill('SIGKILL');
    await this.#exited;
    if (isGraceful && this.#child.exitCode !== 0) throw new Error(`${name} has not ended ${stage} in order within ${gracePeriodSeconds} s:\n${this.log}`);
  }

  /** Returns the script that makes the network and the root, and becomes the container's command. */
  #setUp(): string {
    const { ip, image, hostsFile, volumes, container } = this.plan;
    const root = this.#root;
    const mounts: [from: string, to: string, isReadOnly?: boolean][] = [
      ['/usr', '/usr'], ['/dev', '/dev'], ['/proc', '/proc'], [`${image}/usr/local`, '/usr/local', true], [`${image}/opt`, '/opt', true],
      ...container.volumeMounts.map(({ name, mountPath, readOnly }: any) => [volumes[name], mountPath, readOnly]),
    ];
    for (const [, to] of mounts) mkdirSync(root + to, { recursive: true });
    for (const name of ['bin', 'lib', 'lib64']) symlinkSync(`usr/${name}`, join(root, name));
    for (const [name, text] of Object.entries({ hosts: '', 'nsswitch.conf': 'hosts: files\n', 'host.conf': 'multi on\n' })) writeFileSync(join(root, 'etc', name), text);
    return [
      'read -r go', 'ip link set lo up', `ip addr add ${ip}/24 dev eth0`, 'ip link set eth0 up', `mount --bind -o ro ${root} ${root}`, `mount --bind ${hostsFile} ${root}/etc/hosts`,
      ...mounts.map(([from, to, isReadOnly]) => `mount ${isReadOnly ? '--bind -o ro' : '--rbind'} ${from} ${root}${to}`),
      `exec chroot ${root} "$@"`,
    ].join('\n');
  }

  async #probe(): Promise<void> {
    const { ip, container: { startupProbe, readinessProbe } } = this.plan;
    while (readlinkSync(`/proc/${this.#child.pid}/ns/net`) === readlinkSync('/proc/self/ns/net')) await delay(5);
    const link = `pod${ip.split('.').at(-1)}`;
    execFileSync('ip', ['link', 'add', link, 'master', 'pods', 'up', 'type', 'veth', 'peer', 'name', 'eth0', 'netns', String(this.#child.pid)]);
    this.#child.stdin!.end('\n');
    while (!this.hasExited && !await this.#passes(startupProbe)) await delay(1000 * startupProbe.periodSeconds);
    for (let failureCount = 0; !this.hasExited; await delay(1000 * readinessProbe.periodSeconds)) {
      failureCount = await this.#passes(readinessProbe) ? 0 : failureCount + 1;
      if (failureCount === 0) this.readySinceMs ??= performance.now();
      else if (failureCount >= readinessProbe.failureThreshold) this.readySinceMs = undefined;
    }
  }

  #passes({ httpGet: { path, port: name, scheme }, timeoutSeconds }: any): Promise<boolean> {
    const { containerPort: port } = this.plan.container.ports.find((known: any) => known.name === name);
    const options = { host: this.plan.ip, port, path, agent: false, rejectUnauthorized: false, signal: AbortSignal.timeout(1000 * timeoutSeconds) };
    return new Promise((resolve) => {
      (scheme === 'HTTPS' ? tlsRequest : plainRequest)(options, (response) => resolve(response.resume().statusCode === 200)).on('error', () => resolve(false)).end();
    });
  }
}
