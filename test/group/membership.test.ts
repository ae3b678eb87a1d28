/** How a group begins, and how its members change. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterEach, expect, it } from 'vitest';
import { notPrimary } from '../../src/protocol/forward-errors.ts';
import { tessera } from '../archive/support.ts';
import { certificates } from '../support/certificates.ts';
import { isLong } from '../support/long-run.ts';
import { ReplyError } from '../support/resp-reply.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { ask, claimPorts, killMembers, listOf, nameAt, nameOf, never, refusalOf, settled, startMember, viewOf } from './members.ts';

afterEach(killMembers);

it('makes a running server the first primary, and replaces a member, while a client writes', async () => {
  const [b, c, a, d] = await claimPorts(4) as [number, number, number, number];
  const first = await startTessera({ shards: 2, port: a, config: never });
  const client = await connect(first);
  const writing = { count: 0, isOn: true };
  const writer = (async () => {
    while (writing.isOn) {
      expect(await client.call('INCR', 'count')).toBe(++writing.count);
      if (!isLong) await delay(40);
    }
  })();
  expect((await ask(first, 'CONFIG', 'SET', 'group', listOf([a, b, c])) as ReplyError).text).toContain(`Start the other members first: ${nameAt(b)} does not answer`);
  const [second, third] = await Promise.all([b, c].map((port) => startMember(port, [a, b, c], never)));
  expect(await ask(first, 'CONFIG', 'SET', 'group', listOf([a, b, c]))).toBe('OK');
  expect((await settled([first, second!, third!]))[0]).toBe(first);

  const removedRun = /run_id:(\w+)/.exec(String(await ask(third!, 'INFO', 'server')))![1]!;
  await third!.kill();
  expect((await ask(first, 'GROUP', 'ADD', nameAt(d)) as ReplyError).text).toMatch(/^ERR Can't add .*ECONNREFUSED/);
  expect(await ask(first, 'GROUP', 'REMOVE', nameAt(a))).toEqual(new ReplyError('ERR The primary cannot be removed. Use GROUP FAILOVER first'));
  expect(await ask(first, 'GROUP', 'REMOVE', nameAt(c))).toBe('OK');
  // A member that has not noticed its removal checks logins against outdated users.
  expect(await ask(first, 'ACL', 'SETUSER', 'job', 'on', '>new', '+@all')).toBe('OK');
  const relay = ['CLIENT', 'RELAY', removedRun, '1', 'job', 'name', '0', '2', '0', '0'];
  expect(await ask(first, ...relay)).toEqual(new ReplyError(notPrimary));
  const fourth = await startMember(d, [a, b, d], never);
  await until('it waits to be added', async () => (await viewOf(fourth)).trouble.includes(`GROUP ADD ${nameAt(d)}`));
  expect(await ask(first, 'GROUP', 'ADD', nameAt(d))).toBe('OK');
  await settled([first, second!, fourth]);
  writing.isOn = false;
  await writer;
  await expect.poll(() => ask(second!, 'CONFIG', 'GET', 'group')).toEqual(['group', listOf([b, a, d])]);
  expect((await ask(first, 'CONFIG', 'SET', 'group', listOf([a, b])) as ReplyError).text).toContain('GROUP ADD and GROUP REMOVE');
  expect(await ask(first, 'GROUP', 'FAILOVER', nameOf(fourth))).toBe('OK');
  expect(await ask(fourth, 'GET', 'count')).toBe(String(writing.count));

  await first.kill();
  expect(await refusalOf({ port: a, dir: first.dir })).toContain('says that this server is a member of a group');
});

it.runIf(isLong)('stops the start with one sentence where lists or directives do not fit', async () => {
  const [a, b, c, d] = await claimPorts(4) as [number, number, number, number];
  await startMember(a, [a, b, c], never, { shards: 1 });
  const refusals = [
    [{ group: listOf([a, b, d]) }, `The group is '${listOf([a, b, d])}' here, but '${listOf([a, b, c])}' at ${nameAt(a)}`],
    [{ group: listOf([a, c, d]) }, `The group '${listOf([a, c, d])}' lacks this server`],
    [{ group: listOf([a, b, b]) }, `names ${nameAt(b)} twice`],
    [{ group: listOf([a, b, c]), 'cluster-enabled': 'yes' }, 'group and cluster-enabled exclude each other'],
    [{ 'sync-replication': 'yes' }, 'sync-replication yes needs group or cluster-enabled yes'],
  ] as const;
  for (const [config, sentence] of refusals) expect(await refusalOf({ port: b, config: { ...never, ...config } })).toContain(sentence);
});

it.runIf(isLong)('has members talk over TLS, and log in as a user of their own; tools notice unusable TLS files', async () => {
  const ports = await claimPorts(3);
  const { certFile, keyFile, caFile, clientCertFile, clientKeyFile } = certificates();
  const members = await Promise.all(ports.map((port) => startTessera({
    shards: 1,
    config: {
      ...never, group: listOf(ports), 'tls-port': String(port), 'tls-replication': 'yes', 'tls-cert-file': certFile, 'tls-key-file': keyFile, 'tls-ca-cert-file': caFile,
      masteruser: 'member', masterauth: 'secret', user: ['member', 'on', '>secret', '~*', '&*', '+@all'],
    },
  })));
  await until('all are in sync', async () => (await viewOf(members[0]!)).members.every(({ isInSync }) => isInSync));
  for (const [i, member] of members.entries()) expect(await ask(member, 'INCR', 'count')).toBe(i + 1);
  expect(await ask(members[0]!, 'CLIENT', 'LIST')).toMatch(new RegExp(`laddr=${nameAt(ports[0]!)} .*cmd=group\\|tell user=member`));

  const target = [nameAt(ports[0]!), '--tls', '--cacert', caFile, '--cert', clientCertFile, '--key', clientKeyFile];
  const dryRun = async (): Promise<string> => (await tessera('group', 'restart', ...target, '--dry-run')).text;
  for (const [path, content, reason] of [
    [certFile, readFileSync(certFile).subarray(0, 300), 'Failed to load certificate'],
    [keyFile, readFileSync(clientKeyFile), 'Failed to load private key'],
  ] as const) {
    const original = readFileSync(path);
    writeFileSync(path, content);
    expect(await dryRun()).toContain(`cannot use its TLS files, so it would not come back: ${reason}: ${path}`);
    expect((await tessera('group', 'status', ...target)).text).toContain(`the TLS files cannot be used: ${reason}`);
    writeFileSync(path, original);
  }
  expect(await dryRun()).toContain('restart the primary');
});

it('warns of a member whose certificate the others refuse, and does not make it the primary', async () => {
  const ports = await claimPorts(3);
  const { certFile, keyFile, caFile } = certificates();
  const foreign = join(makeTempDir(), 'foreign.crt');
  execFileSync('openssl', ['req', '-x509', '-key', keyFile, '-subj', '/CN=other', '-out', foreign]);
  const files = { 'tls-key-file': keyFile, 'tls-ca-cert-file': caFile };
  const config = { ...never, ...files, 'tls-replication': 'yes', 'tls-auth-clients': 'no', group: listOf(ports) };
  const dirs = ports.map(() => makeTempDir());
  const start = (i: number, cert = certFile) =>
    startTessera({ shards: 1, config: { ...config, dir: dirs[i]!, 'tls-port': `${ports[i]}`, 'tls-cert-file': cert } });
  const members = await Promise.all([start(0), start(1), start(2)]);
  const seen = async () => (await viewOf(members[0]!)).members;
  await until('all are in sync', async () => (await seen()).every(({ isInSync }) => isInSync));
  await members[2].stop();
  members[2] = await start(2, foreign);
  const errorAt = async (i: number) => /tls_files_error:(.*)/.exec(String(await ask(members[i]!, 'INFO', 'group')))![1];
  await until('the member warns', async () => await errorAt(2) !== '');
  expect([await errorAt(0), await errorAt(2)]).toEqual(['', expect.stringContaining('against tls-ca-cert-file')]);
  const unfit = async () => (await seen()).filter(({ isEligible }) => !isEligible).map(({ name }) => name);
  await expect.poll(unfit).toEqual([nameAt(ports[2]!)]);
});

it('opens the file of format 1, also as an editor saves it', async () => {
  const [port] = await claimPorts(1) as [number];
  const dir = makeTempDir();
  const text = readFileSync(new URL('../formats/group-1/group-7001.json', import.meta.url), 'utf8').replaceAll('7001', String(port));
  writeFileSync(join(dir, `group-${port}.json`), `\ufeff${text.replaceAll('\n', '\r\n')}\r\n`);
  const server = await startMember(port, [port], never, { dir, shards: 1 });
  await settled([server]);
  expect((await viewOf(server)).epoch).toBe(4);
});
