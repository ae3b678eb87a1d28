/** Plays the StatefulSet controller, the Services and the DNS for a rendered chart. It has to run in a network of its own (tools.ts). */
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { Pod } from './pod.ts';
import { render, root } from './tools.ts';

const readyMsMax = 90_000;

export class StatefulSet {
  readonly pods: Pod[] = [];
  /** The folders of the Secrets and ConfigMaps, and of the claimed volumes. */
  readonly #folders = new Map<string, string>();
  readonly #image = makeTempDir('image');
  readonly #hostsFile = join(makeTempDir('dns'), 'hosts');
  readonly #resolved = new Set<Pod>();
  #spec: any;
  #lastAddress = 1;

  constructor() {
    execFileSync('sh', ['-ec', 'ip link set lo up; ip link add pods up type bridge; ip addr add 10.77.0.1/24 dev pods']);
    execFileSync('sh', [join(root, 'container/install.sh'), this.#image]);
    copyFileSync(process.execPath, join(this.#image, 'usr/local/bin/node'));
    // The image's redis-cli runs this host's valkey-cli. Without that, pods use the host's redis-cli.
    if (!existsSync('/usr/bin/valkey-cli')) rmSync(join(this.#image, 'usr/local/bin/redis-cli'));
    this.#publish();
  }

  /** The pods that the Service for clients sends to. */
  get endpoints(): Pod[] {
    return this.pods.filter((pod) => pod.readySinceMs !== undefined && !pod.isTerminating && !pod.hasExited);
  }

  /** Writes files of a Secret or ConfigMap, each at once. */
  write(name: string, files: Readonly<Record<string, string>>): void {
    const folder = this.#folder(name);
    for (const [file, text] of Object.entries(files)) {
      writeFileSync(join(folder, '.next'), text);
      renameSync(join(folder, '.next'), join(folder, file));
    }
  }

  /** Installs or upgrades. Pods that are there are replaced from the last to the first, each when all are available. Surplus pods stop meanwhile. */
  async apply(...settings: readonly string[]): Promise<void> {
    const objects = render(...settings);
    for (const { metadata, data } of objects.filter(({ kind }) => kind === 'ConfigMap')) this.write(metadata.name, data);
    this.#spec = objects.find(({ kind }) => kind === 'StatefulSet').spec;
    const outdated = [...this.pods.keys()].slice(0, this.#spec.replicas).toReversed();
    const surplus = this.pods.splice(this.#spec.replicas).map((pod) => pod.delete(true));
    await this.scale(this.#spec.replicas);
    for (const ordinal of outdated) await this.replace(ordinal, 'deleted');
    await Promise.all(surplus);
  }

  async scale(count: number): Promise<void> {
    await Promise.all(this.pods.splice(count).map((pod) => pod.delete(true)));
    while (this.pods.length < count) this.#start(this.pods.length);
    await this.#available();
  }

  /** Ends a pod, and starts its successor at a new address. */
  async replace(ordinal: number, how: 'deleted' | 'killed', losesVolume = false): Promise<void> {
    await this.pods[ordinal]!.delete(how === 'deleted');
    if (losesVolume) this.#folders.delete(`data-${ordinal}`);
    this.#start(ordinal);
    await this.#available();
  }

  #start(ordinal: number): void {
    const { containers: [container], volumes, terminationGracePeriodSeconds: gracePeriodSeconds } = this.#spec.template.spec;
    const folders = volumes.map(({ name, secret, configMap }: any) => [name, (secret ?? configMap) === undefined ? makeTempDir(name) : this.#folder(secret?.secretName ?? configMap.name)]);
    const pod = new Pod({
      name: `shop-tessera-${ordinal}`, ip: `10.77.0.${++this.#lastAddress}`, zone: `zone-${ordinal % 3}`, container, gracePeriodSeconds, image: this.#image, hostsFile: this.#hostsFile,
      volumes: { data: this.#folder(`data-${ordinal}`), ...Object.fromEntries(folders) },
    });
    this.pods[ordinal] = pod;
    this.#publish();
    // A name resolves only some time after its pod has started.
    setTimeout(() => {
      this.#resolved.add(pod);
      this.#publish();
    }, 2000 + 500 * ordinal);
  }

  #publish(): void {
    const lines = this.pods.filter((pod) => this.#resolved.has(pod)).flatMap(({ plan: { ip, name } }) => {
      const domain = `${this.#spec.serviceName}.default.svc.cluster.local`;
      return [`${ip} ${name}.${domain} ${name}.${this.#spec.serviceName}`, `${ip} ${domain}`];
    });
    // The file is written over, and never empty meanwhile.
    writeFileSync(this.#hostsFile, `127.0.0.1 localhost\n${lines.join('\n')}\n`.padEnd(4096, '\n'), { flag: this.#spec === undefined ? 'w' : 'r+' });
  }

  async #available(): Promise<void> {
    await until('all pods are available', () => this.pods.every(({ hasExited, readySinceMs = Infinity, plan }) => {
      if (hasExited) throw new Error(`${plan.name} has ended`);
      return performance.now() - readySinceMs >= 1000 * this.#spec.minReadySeconds;
    }), readyMsMax);
  }

  #folder(name: string): string {
    if (!this.#folders.has(name)) this.#folders.set(name, makeTempDir('volume'));
    return this.#folders.get(name)!;
  }
}
