/** Members whose disks are full. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { addressOf, type Settings } from '../../src/group/status.ts';
import { healthOf } from '../../src/health/health.ts';
import { readStateFile } from '../../src/server/group/state-file.ts';
import { canLimitFiles, limitFiles } from '../support/file-limit.ts';
import type { Server } from '../support/server.ts';
import { until } from '../support/until.ts';
import { ask, detectsFailures, nameOf, settled, startMembers, viewOf } from './members.ts';

const problemsAt = async (server: Server): Promise<string[]> =>
  healthOf({ info: String(await ask(server, 'INFO')) }).problems.filter(({ scope }) => scope === 'group').map(({ code, nodeId }) => `${code} ${nodeId}`);
const hasProblem = async (at: Server, code: string, of: Server): Promise<boolean> => (await problemsAt(at)).includes(`${code} ${nameOf(of)}`);
const savedAt = (server: Server): Settings => readStateFile(join(server.dir, `group-${addressOf(nameOf(server)).port}.json`))!.roster.settings!;

it.runIf(canLimitFiles)('shows a witness that cannot vote, and has a primary with a full disk give way and take new passwords', async () => {
  const servers = await startMembers({ appendonly: 'yes', shards: '1', ...detectsFailures }, { witness: 'yes' });
  const witness = servers.find((server) => nameOf(server) === servers.map(nameOf).toSorted()[2])!;
  limitFiles(witness, 0);
  await until('the witness is reported', () => hasProblem(servers[0], 'member-cannot-vote', witness));
  limitFiles(witness, 'unlimited');
  await until('the witness is well', async () => (await problemsAt(servers[0])).length === 0);

  const [primary] = await settled(servers) as [Server];
  const replica = servers.find((server) => server !== primary && server !== witness)!;
  expect(await ask(primary, 'SET', 'kept', 1)).toBe('OK');
  expect(await ask(primary, 'ACL', 'SETUSER', 'app', 'on', '>old')).toBe('OK');
  limitFiles(primary, 0);
  await ask(primary, 'SET', 'a', 1).catch(() => 'closed');
  await until('the former primary passes writes on', async () => await ask(primary, 'SET', 'a', 2).catch(() => 'closed') === 'OK');
  expect([(await viewOf(primary)).primary?.name, await ask(replica, 'GET', 'kept'), await hasProblem(replica, 'member-cannot-write', primary)]).toEqual([nameOf(replica), '1', true]);

  const { key } = savedAt(primary);
  expect(await ask(replica, 'ACL', 'SETUSER', 'app', '<old', '>new')).toBe('OK');
  await until('the new password works there', async () => await ask(primary, 'AUTH', 'app', 'new') === 'OK');
  expect(await ask(primary, 'AUTH', 'app', 'old')).not.toBe('OK');
  expect(savedAt(replica).key).toBe(key);

  limitFiles(primary, 'unlimited');
  await until("the members' key is replaced", () => savedAt(primary).key !== key);
  await until('all are well', async () => (await problemsAt(replica)).length === 0);
});
