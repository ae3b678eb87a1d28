/** The main thread leaves the disk to others. The fault `main-thread-aborts` ends the process if it does not. */
import { existsSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { claimPort } from '../../support/free-port.ts';
import { ReplyError } from '../../support/resp-reply.ts';
import { connect, startFromFile } from '../../support/start-server.ts';
import { canInjectFaults, faultEnvironment, inject } from '../../support/system-faults.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

test.runIf(canInjectFaults)('no command has it sync, rename or remove a file, and replies wait for syncs', async () => {
  const [dir, port] = [makeTempDir(), await claimPort()];
  writeFileSync(`${dir}/users.acl`, '');
  writeFileSync(
    `${dir}/tessera.conf`,
    [
      'bind 127.0.0.1',
      `port ${port}`,
      `dir ${dir}`,
      `aclfile ${dir}/users.acl`,
      'shards 1',
      'enable-debug-command yes',
      'cluster-enabled yes',
      `cluster-port ${await claimPort()}`,
      'sync-replication yes',
      'disk-timeout 0',
    ].join('\n'),
  );
  vi.stubEnv('LD_PRELOAD', faultEnvironment()['LD_PRELOAD']);
  onTestFinished(() => void vi.unstubAllEnvs());
  const server = await startFromFile(`${dir}/tessera.conf`, port);
  const [client, other] = [await connect(server), await connect(server)];
  inject(server, 'main-thread-aborts');

  const repair = inject(server, 'syncs-hang');
  const saving = other.call('CLUSTER', 'SET-CONFIG-EPOCH', 5);
  await until('nodes.conf is being saved', () => existsSync(`${dir}/nodes.conf.synced`));
  expect(await Promise.race([saving, client.call('CONFIG', 'SET', 'timeout', 99).then(() => 'served')])).toBe('served');
  repair();
  expect(await saving).toBe('OK');

  for (const line of [
    'CLUSTER ADDSLOTSRANGE 0 16383',
    'CONFIG SET appendonly yes appendfsync always',
    'SET a 1',
    'SET a 2',
    'SAVE',
    'CLUSTER SAVECONFIG',
    'CONFIG REWRITE',
    'ACL SAVE',
    'BACKUP START',
    'BACKUP SEAL',
    'BACKUP CLEANUP',
    'BGREWRITEAOF',
    'CONFIG SET appendonly no',
  ]) {
    await until(line, async () => !((await client.call(...line.split(' '))) instanceof ReplyError));
  }
  await server.kill();
});
