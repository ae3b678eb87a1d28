/** Whoever answers at a member's address has to be that member, and of this group. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { defaultValues } from '../../../src/config/options.ts';
import type { GroupRoute } from '../../../src/forward/view.ts';
import { Member, type MemberParts } from '../../../src/group/member.ts';
import type { Kept, Roster, Status } from '../../../src/group/status.ts';
import { MemberCalls } from '../../../src/server/group/member-calls.ts';
import { Scout } from '../../../src/server/group/scout.ts';
import type { Host } from '../../../src/server/host.ts';

/** Nobody connects to this member. */
const me = '127.0.0.1:1';
const hourMs = 3_600_000;
const config = { values: { ...defaultValues(), 'group-timeout': hourMs } };
const strangers: [string, Partial<Roster>][] = [
  ['a group with other founders', { origin: 'other' }],
  ['a group that was formed anew at the same addresses', { id: 'bb' }],
];

function keptOf(primary: string, changes: Partial<Roster> = {}): Kept {
  const roster = { origin: 'own', id: 'aa', idEpoch: 1, epoch: 1, version: 1, primary, members: [me, primary] };
  return {
    epoch: changes.epoch ?? 1,
    votedFor: primary,
    roster: { ...roster, witnesses: [], inSync: [], ...changes },
  };
}

function primaryStatus(name: string, changes?: Partial<Roster>): Status {
  const holdings = { copyId: '', isEligible: true, offset: 0, hasKeys: true, isFromLog: false, lags: {} };
  const standing = { kept: keptOf(name, changes), role: 'leading', hearsPrimary: true, successor: '' } as const;
  return { name, run: 'run', serial: 1, list: [me, name], ...holdings, ...standing };
}

/** Starts a server that answers GROUP TELL with a status, and notes all other commands. */
async function imitate(statusOf: (name: string) => Status | string): Promise<{ name: string; executed: string[] }> {
  const executed: string[] = [];
  const answer = (request: string): string => {
    const command = request
      .replaceAll(/\$\d+\r\n/g, '')
      .replaceAll('\r\n', ' ')
      .trim();
    if (command !== 'GROUP TELL') return `:${executed.push(command)}\r\n`;
    const status = statusOf(name);
    return typeof status === 'string' ? status : `$${JSON.stringify(status).length}\r\n${JSON.stringify(status)}\r\n`;
  };
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.on('data', (chunk) =>
      socket.write(
        String(chunk)
          .split(/^\*\d+\r\n/m)
          .slice(1)
          .map(answer)
          .join(''),
      ),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const name = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { name, executed };
}

async function callOf(statusOf: (name: string) => Status | string) {
  const { name, executed } = await imitate(statusOf);
  const parts: Partial<MemberParts> = { name: me, run: 'own', list: [me, name], kept: keptOf(name) };
  const calls = new MemberCalls({ config, clock: { uptimeMs: () => 0 } } as Host, me, new Member(parts as MemberParts));
  return { result: await calls.call(name, ['SCRIPT', 'FLUSH'], hourMs), executed };
}

describe('a call to another member', () => {
  test('is executed by the member that is meant', async () => {
    expect(await callOf(primaryStatus)).toEqual({ result: Buffer.from(':1\r\n'), executed: ['SCRIPT FLUSH'] });
  });

  test.each<[string, (name: string) => Status | string]>([
    ['another member of the group', () => primaryStatus('127.0.0.1:2')],
    ['a server that is in no group', () => '-ERR unknown command\r\n'],
    ['a server that answers with no status', () => '+OK\r\n'],
  ])('is not sent to %s', async (_, statusOf) => {
    expect(await callOf(statusOf)).toMatchObject({ result: { wasSent: false }, executed: [] });
  });

  test.each(strangers)('is not sent to a member of %s', async (_, changes) => {
    const outcome = await callOf((name) => primaryStatus(name, changes));
    expect(outcome).toMatchObject({ result: { wasSent: false }, executed: [] });
  });
});

/** Resolves with the route that the doors get after the first round of questions. */
function firstRoute(primary: string, others: readonly string[]): Promise<GroupRoute> {
  return new Promise((resolve, onFault) => {
    const doors = { each: (_: string, route: GroupRoute) => resolve(route) };
    const host = { config, doors, onFault, clock: { now: () => 0, uptimeMs: () => 0 } } as unknown as Host;
    const { roster } = keptOf(primary);
    const settings = { key: undefined, logins: () => [[]], stamp: '', revision: undefined };
    const scout = new Scout(host, { me, members: [me, primary, ...others], roster, ...settings });
    onTestFinished(() => scout.end());
  });
}

describe('a member that loads its data', () => {
  test.each(strangers)('follows its own primary, and not the later one of %s', async (_, changes) => {
    const own = await imitate(primaryStatus);
    const stranger = await imitate((name) => primaryStatus(name, { ...changes, epoch: 9 }));
    const { standing, reachable } = await firstRoute(own.name, [stranger.name]);
    expect(standing).toMatchObject({ kind: 'following', primary: { address: own.name } });
    expect([...reachable]).toEqual([own.name]);
  });
});
