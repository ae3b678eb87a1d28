/** Runs `create` for a cluster or a group. Everything is checked first, and a failure leaves neither processes nor files behind. */
import { accessSync, constants, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { makeDirectory } from '../../base/make-directory.ts';
import { quoteIfNeeded } from '../../base/words.ts';
import { plural } from '../amounts.ts';
import { portMax } from '../arguments.ts';
import type { LocalPlan, TlsFiles } from '../arguments.ts';
import { addressText } from '../cluster/cluster-view.ts';
import { checkPorts } from './free-ports.ts';
import { launch, type Settle } from './launcher.ts';
import {
  checkDirectives, confPathIn, defaultShardCount, hostOf, nodeConfText, readLocalNode, withAbsolutePaths,
} from './local-nodes.ts';
import type { Kind, LocalNode, NodeConf, Place } from './local-nodes.ts';
import { nextSteps } from './next-steps.ts';
import { reasonOf } from '../reason.ts';
import type { Terminal } from '../terminal.ts';
import { CommandError } from '../usage.ts';

/** Makes a node for each place, and starts them. */
export async function createNodes(kind: Kind, plan: LocalPlan, places: readonly Place[], { say, paint }: Terminal, settle: Settle): Promise<void> {
  const { dir, tls } = plan;
  checkDirectory(dir);
  const given = plan.directives.map((line) => withAbsolutePaths(line, dir));
  const { bind, requirepass, masterauth, 'requirepass-file': passwordFile, 'http-port': baseHttpPort, 'tls-http': isHttps } = checkDirectives(['bind 127.0.0.1', ...given]);
  const host = hostOf(bind);
  const ports = places.map((place, index) => ({ ...place, httpPort: baseHttpPort === 0 ? undefined : baseHttpPort + index }));
  if (baseHttpPort + places.length - 1 > portMax) throw new CommandError(`http-port is at most ${portMax - places.length + 1}: each node needs one`);
  // Replicas have to log in at their primaries, and each node may become a replica.
  const login = passwordFile === '' ? `masterauth ${quoteIfNeeded(requirepass)}` : `masterauth-file ${quoteIfNeeded(passwordFile)}`;
  const directives = requirepass === '' || masterauth !== '' ? given : [...given, login];
  checkReadable(tls);
  await checkPorts(kind, host, ports);
  const shardCount = plan.shardCount ?? defaultShardCount(directives, places.length);
  say(`Starting ${plural(places.length, 'node')} with ${plural(shardCount, 'shard')} each in ${dir}`);
  const { nodes, remove } = makeNodes(dir, ports.map((own) => ({ ...own, host, shardCount, tls, directives })));
  const lines = await launch(nodes, settle).catch((error: unknown) => {
    remove();
    throw error;
  });
  const files = `Each node has its files in ${join(dir, '<port>')}: node.conf, tessera.log and what it keeps.`;
  for (const line of [...lines, '', files, '', ...nextSteps(nodes[0]!, dir, paint)]) say(line);
  const page = `${isHttps ? 'https' : 'http'}://${addressText(host, baseHttpPort)}/`;
  if (baseHttpPort !== 0) say(`\nThe live page of the first node is at ${page}; the other nodes have the next ports.`);
}

function checkDirectory(dir: string): void {
  if (!existsSync(dir)) return;
  const names = readdirSync(dir);
  if (names.length === 0) return;
  const nodeName = names.find((name) => existsSync(confPathIn(join(dir, name))));
  if (nodeName === undefined) throw new CommandError(`${dir} is not empty: there is ${names[0]} in it`);
  const { kind } = readLocalNode(join(dir, nodeName));
  throw new CommandError(`${dir} holds a ${kind} already: start it with "tessera ${kind} start --dir ${dir}", or choose another directory`);
}

function checkReadable(tls: TlsFiles | undefined): void {
  for (const path of tls === undefined ? [] : [tls.certFile, tls.keyFile, tls.caFile]) {
    try {
      accessSync(path, constants.R_OK);
    } catch (error) {
      throw new CommandError(`cannot read ${path}: ${reasonOf(error)}`, { cause: error });
    }
  }
}

/** Makes the directories and files of the nodes. `remove` deletes what was made, and no more. */
function makeNodes(dir: string, confs: readonly NodeConf[]): { nodes: LocalNode[]; remove: () => void } {
  const root = resolve(dir);
  const made = makeDirectory(root);
  const directories = confs.map(({ port }) => join(root, String(port)));
  const remove = (): void => {
    for (const path of made === undefined ? directories : [made]) rmSync(path, { recursive: true, force: true });
  };
  try {
    for (const [index, directory] of directories.entries()) {
      mkdirSync(directory);
      writeFileSync(confPathIn(directory), nodeConfText(confs[index]!, directory), { mode: 0o600 });
    }
    return { nodes: directories.map(readLocalNode), remove };
  } catch (error) {
    remove();
    throw error;
  }
}
