/**
 * An operator's first day, on four hosts, over TLS and as an ACL user with the rights that docs/cluster.md lists. A node is killed while the
 * cluster forms, and each command is killed once in the middle and run again, while a client writes. No write may fail, and none may be lost.
 * The nodes keep no data on disk, so only the order of the steps protects it.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { countSlots } from '../../src/cli/slot-ranges.ts';
import { runProgram } from '../support/cluster-command.ts';
import { certificates } from '../support/certificates.ts';
import { claimPort } from '../support/free-port.ts';
import { isLong } from '../support/long-run.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { fill, form, killingAt, missing, Node, Writer } from './support.ts';

const { caFile, certFile, keyFile, clientCertFile, clientKeyFile } = certificates();
const rights = /^user operator on \S+ (.*)/m.exec(readFileSync(new URL('../../docs/cluster.md', import.meta.url), 'utf8'))![1]!;
const seeds = await Promise.all([2, 3, 4].map(async (host) => ({ host: `127.0.0.${host}`, port: await claimPort() })));
const config = {
  'cluster-seeds': seeds.map(({ host, port }) => `${host}:${port}`).join(), 'cluster-primaries': '3', 'cluster-replicas': '1',
  requirepass: 'open sesame', masterauth: 'open sesame', user: ['operator', 'on', '>secret', ...rights.split(' ')],
  'tls-cluster': 'yes', 'tls-replication': 'yes', 'tls-cert-file': certFile, 'tls-key-file': keyFile, 'tls-ca-cert-file': caFile,
};
const access = {
  login: { user: undefined, password: 'open sesame' },
  tls: { insecure: false, caFile, certFile: clientCertFile, keyFile: clientKeyFile, serverName: undefined, anyName: true },
};
const login = ['--user', 'operator', '--tls', '--cacert', caFile, '--cert', clientCertFile, '--key', clientKeyFile, '--sni', 'localhost'];
const environment = { REDISCLI_AUTH: 'secret', XDG_STATE_HOME: makeTempDir('state') };

async function tessera(...words: string[]): Promise<string> {
  const { code, output, errors } = await runProgram(['cluster', ...words, ...login], undefined, environment);
  expect(code, `${words.join(' ')}\n${output}${errors}`).toBe(0);
  return output;
}

/** Runs a command until it has written a line with `text`, kills it there, and runs it again. */
async function killedOnce(text: string, ...words: string[]): Promise<string> {
  const { code, output, errors } = await runProgram(['cluster', ...words, ...login], undefined, { ...environment, ...killingAt(text) });
  expect(code, `${words.join(' ')}\n${output}${errors}`).toBeNull();
  return await tessera(...words);
}

async function startOn(...hosts: number[]): Promise<Node[]> {
  return await Promise.all(hosts.map((host) => Node.start({ host: `127.0.0.${host}`, config, access })));
}

async function slotCounts(node: Node): Promise<number[]> {
  return (await node.lines()).map(({ slots }) => countSlots(slots)).filter((count) => count > 0);
}

test.runIf(isLong)('form 3 + 3, add, rebalance, remove, back up, restore into 2 nodes, restart', { timeout: 600_000 }, async () => {
  const nodes = [...await Promise.all(seeds.map((seed) => Node.start({ ...seed, config, access }))), ...await startOn(2, 3)];
  await until('five nodes have met', async () => (await nodes[0]!.lines()).length === 5, 120_000);
  await nodes[1]!.crash();
  nodes.push(...await startOn(4));
  await until('the cluster is formed', async () => {
    const states = await Promise.all(nodes.map((node) => node.call('CLUSTER', 'INFO').catch(() => '')));
    return states.every((state) => String(state).includes('cluster_state:ok'));
  }, 120_000);
  const owner = (await nodes[0]!.lines()).find(({ slots }) => slots.length > 0)!;
  const first = nodes.find(({ port }) => port === owner.port)!;
  const stored = await fill(first, 'stored', 2000);
  const writer = new Writer(first, 'written');

  const [primary, replica] = await startOn(5, 5) as [Node, Node];
  await killedOnce('is a member', 'add', first.name, primary.name, '--replica', replica.name);
  expect((await replica.line()).primaryId).toBe((await primary.line()).id);

  await killedOnce('Moved', 'rebalance', first.name);
  const counts = await slotCounts(first);
  expect(counts).toHaveLength(4);
  for (const count of counts) expect(Math.abs(count - 4096)).toBeLessThan(400);
  const lines = await first.lines();
  expect(lines.filter(({ host, primaryId }) => lines.find(({ id }) => id === primaryId)?.host === host)).toEqual([]);

  const leaving = [primary.name, ...lines.filter(({ primaryId }) => primaryId === lines.find(({ port }) => port === primary.port)!.id).map(({ host, port }) => `${host}:${port}`)];
  await killedOnce('Moved', 'remove', replica.name, ...leaving);
  const all = [...nodes, primary, replica];
  const [gone, members] = [all.filter(({ name }) => leaving.includes(name)), all.filter(({ name }) => !leaving.includes(name))];
  for (const node of gone) expect([(await node.lines()).length, await node.call('DBSIZE')]).toEqual([1, 0]);
  expect(await slotCounts(replica)).toHaveLength(3);

  const backup = join(makeTempDir('backup'), 'today');
  const saved = [...stored, ...writer.keys];
  await killedOnce('Received', 'backup', replica.name, backup);

  await form(gone);
  const otherWriter = new Writer(gone[0]!, 'other');
  await killedOnce('Loaded', 'restore', gone[0]!.name, backup, '--keep');
  expect(await missing(gone[0]!, [...saved, ...await otherWriter.stop()])).toEqual([]);
  await Promise.all(gone.map((node) => node.end()));

  const roles = async (): Promise<unknown[]> => await Promise.all(members.map(async (node) => (await node.line()).primaryId));
  const [rolesBefore, startsBefore] = [await roles(), members.map(({ startCount }) => startCount)];
  await killedOnce('has taken over', 'restart', replica.name);
  expect(members.map(({ startCount }, at) => startCount - startsBefore[at]!)).toEqual([1, 1, 1, 1, 1, 1]);
  expect(await roles()).toEqual(rolesBefore);

  const written = await writer.stop();
  expect(written.length).toBeGreaterThan(saved.length - stored.length);
  expect(await missing(replica, [...stored, ...written])).toEqual([]);
  expect(await tessera('status', replica.name)).toMatch(/Tessera \d\S+ +all\n/);
});
