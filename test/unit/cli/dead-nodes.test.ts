/** Each command that operates a cluster, with each kind of dead node: its plan can be finished, or it refuses. */
import { join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { planAdd } from '../../../src/cli/cluster/add.ts';
import { nameOf, noAddress } from '../../../src/cli/cluster/cluster-view.ts';
import { makePlan } from '../../../src/cli/cluster/fleet-command.ts';
import { Fleet } from '../../../src/cli/cluster/fleet.ts';
import { findUnsettled, type Member } from '../../../src/cli/cluster/members.ts';
import { figuresOf } from '../../../src/cli/cluster/node-figures.ts';
import type { Report } from '../../../src/cli/cluster/report.ts';
import type { FleetRequest } from '../../../src/cli/cluster/requests.ts';
import { parseInfo, parseNodeLines } from '../../../src/cli/replies.ts';
import { CommandError } from '../../../src/cli/usage.ts';
import { requestOf } from '../../support/command-line.ts';
import { halfOf } from '../../support/long-run.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { idOf, type SampleNode } from './cluster-sample.ts';

/** How a node is dead: why it cannot be asked, and the flags that the others give it. */
const deaths = {
  'has just died': ['Connection refused', ''],
  'has failed': ['the cluster has declared it failed', ',fail'],
  hangs: ['nothing came within 10 s', ',fail?'],
  'has just been replaced': ['another node answers at its address', ''],
  'has no address': [noAddress, ',noaddr'],
  'has no address and has failed': [noAddress, ',fail,noaddr'],
} as const;

/** The primary 7001 has too few slots, and 7003 has no replica. An empty node runs at 7009. */
const well: readonly SampleNode[] = [
  { port: 7001, slots: '0-4999' },
  { port: 7002, slots: '5000-10921' },
  { port: 7003, slots: '10922-16383' },
  { port: 7004, primaryPort: 7001 },
  { port: 7005, primaryPort: 7002 },
];
const directory = makeTempDir('dead-nodes');
const backup = new URL('../../formats/cluster-backup-1', import.meta.url).pathname;

/** The dead node of each case, and the cluster around it. */
const roles = {
  'a primary with a replica': [7001, well],
  'a primary without a replica': [7003, well],
  'a former primary': [7006, [...well, { port: 7006 }]],
  'a replica': [7004, well],
} as const;

const commands = {
  add: 'add 127.0.0.1:7009',
  'add a replica': 'add --replica 127.0.0.1:7009',
  'add it': 'add ADDRESS',
  'remove it': 'remove DEAD',
  'remove another': 'remove 127.0.0.1:7002',
  'remove it and another': 'remove DEAD 127.0.0.1:7002',
  rebalance: 'rebalance --by slots',
  restart: 'restart --allow-downtime',
  backup: 'backup NEW',
  restore: `restore ${backup}`,
};

/** The kinds of the steps of the plan, or the refusal. */
type Outcome = string | RegExp;

const unreachable = /^127.0.0.1:700\d: Connection refused$/;
const allHaveToAnswer = /All nodes have to answer before one is stopped/;
const wouldBringBack = /would bring removed nodes back: start it, or remove it too$/;
const failOver = /has slots and does not answer .* CLUSTER FAILOVER FORCE on 127.0.0.1:7004$/;
const giveUp = /has slots and does not answer .* send CLUSTER FORGET (7003){10} to all other nodes/;

function refusingAll(refusal: RegExp): Record<keyof typeof commands, Outcome> {
  const all = Object.fromEntries(Object.keys(commands).map((name) => [name, refusal]));
  return { ...all, 'add it': unreachable, restart: allHaveToAnswer } as never;
}

const withoutSlots = {
  add: 'join',
  'add a replica': 'join replicate',
  'add it': unreachable,
  'remove it': 'forget',
  'remove another': wouldBringBack,
  restart: allHaveToAnswer,
  backup: 'save',
  restore: 'load',
};

const outcomes: Record<keyof typeof roles, Record<keyof typeof commands, Outcome>> = {
  'a primary with a replica': refusingAll(failOver),
  'a primary without a replica': refusingAll(giveUp),
  'a former primary': { ...withoutSlots, 'remove it and another': 'move replicate forget', rebalance: 'move' },
  'a replica': {
    ...withoutSlots,
    'remove it and another': 'forget move replicate forget',
    rebalance: /^127.0.0.1:7001 cannot take slots while its replica \S+ does not answer/,
  },
};

describe.each(Object.keys(roles) as (keyof typeof roles)[])('%s', (role) => {
  const [deadPort, nodes] = roles[role];
  test.each(halfOf(Object.entries(deaths), Object.keys(roles).indexOf(role)))(
    'that %s',
    async (_, [failure, flags]) => {
      const dead = (node: SampleNode): SampleNode => ({ ...node, failure, flags: roleOf(node) + flags });
      const cluster = nodes.map((node: SampleNode) => (node.port === deadPort ? dead(node) : node));
      for (const [name, line] of Object.entries(commands) as [keyof typeof commands, string][]) {
        const words = line.replace('DEAD', idOf(deadPort)).replace('ADDRESS', `127.0.0.1:${deadPort}`);
        const expected = outcomes[role][name];
        const outcome = expect.stringMatching(typeof expected === 'string' ? `^${expected}$` : expected);
        // Of these seeds only the last is a member that answers.
        expect([name, await outcomeOf(cluster, words, [deadPort, 7009, 7005])]).toEqual([name, outcome]);
        expect(await outcomeOf(cluster, words, [deadPort])).toMatch(unreachable);
        expect(await outcomeOf(cluster, words, [7009])).toMatch(/^127.0.0.1:7009 is in no cluster/);
      }
    },
  );
});

describe('an open slot', () => {
  const failed = { failure: 'the cluster has declared it failed', flags: 'master,fail' };
  /** Slot 0 could be closed. */
  const opened: readonly SampleNode[] = [
    { port: 7001, slots: `0-8191 [0->-${idOf(7002)}] [1->-${idOf(7003)}]` },
    { port: 7002, slots: `8192-16383 [0-<-${idOf(7001)}]` },
    { port: 7003, ...failed },
  ];

  test.each([
    ['rebalance', /^slot 1 was moving to 127.0.0.1:7003, which does not answer/],
    ['remove 127.0.0.1:7003', /send CLUSTER SETSLOT 1 STABLE to 127.0.0.1:7001$/],
    ['remove 127.0.0.1:7002', wouldBringBack],
  ])('whose target is dead: %s', async (words, outcome) => {
    expect(await outcomeOf(opened, words, [7001])).toMatch(outcome);
  });

  test('is left open while a primary with slots is dead', async () => {
    const cluster = [{ port: 7001, slots: `0-8190 [0->-${idOf(7002)}]` }, opened[1]!, { ...opened[2]!, slots: '8191' }];
    expect(await outcomeOf(cluster, 'rebalance', [7001])).toMatch(giveUp);
  });
});

test.each([
  ['is not waited for', { flags: 'slave,fail,nofailover' }, [], 'rebalance --by slots', /^move$/],
  ['is needed for writes', {}, ['min_slaves_good_slaves:0'], `restore ${backup}`, /7001 refuses writes/],
])('a dead replica that %s', async (_, replica, info, words, outcome) => {
  const changes: Record<number, object> = { 7001: { info }, 7004: { failure: 'Connection refused', ...replica } };
  const cluster = well.map((node) => ({ ...node, ...changes[node.port] }));
  expect(await outcomeOf(cluster, words)).toMatch(outcome);
});

test('remove asks for the id of a member whose address an empty node has', async () => {
  const cluster = [...well, { port: 7006, flags: 'master,noaddr', failure: noAddress }];
  expect(await outcomeOf(cluster, 'remove 127.0.0.1:7009')).toContain('by its id (70067006)');
});

test('a dead voter is removed from a cluster that is down without it', async () => {
  const cluster = [
    { port: 7001, slots: '0-16383', info: ['cluster_state:fail'] },
    { port: 7002, flags: 'master,witness,fail?', failure: 'Connection refused' },
  ];
  expect(await outcomeOf(cluster, 'remove 127.0.0.1:7002', [7001])).toBe('forget');
  expect(await outcomeOf(cluster, 'rebalance', [7001])).toContain('says that the cluster is down');
});

test('only the removal of a dead voter begins before a synchronous primary serves', async () => {
  const waiting = well.with(0, { ...well[0]!, info: ['rejecting_commands:MASTERDOWN'] });
  for (const line of Object.values(commands).filter((words) => !/DEAD|ADDRESS/.test(words))) {
    expect(await outcomeOf(waiting, line)).toContain('7001 does not serve as a primary yet');
  }
  const dead = { port: 7006, flags: 'master,witness,fail?', failure: 'Connection refused' };
  expect(await outcomeOf([...waiting, dead], 'remove 127.0.0.1:7006')).toBe('forget');
});

test('add waits until a new node has loaded its files, and then sees its keys', async () => {
  const fleet = fleetOf(60_000);
  const [loading, loaded] = ['loading:1', 'db0:keys=1'].map((field) => membersOf([{ port: 7009, info: [field] }])[0]!);
  vi.spyOn(fleet, 'look').mockResolvedValue(membersOf(well));
  vi.spyOn(fleet, 'visit').mockResolvedValueOnce(loading!).mockResolvedValue(loaded!);
  const task = { action: 'add', primaries: [loaded!], replicas: [], primaryName: undefined } as const;
  await expect(planAdd(fleet, task)).rejects.toThrow('only an empty node can join');
});

test('add finishes although the new primary refuses the functions until it has a replica', async () => {
  const fleet = fleetOf(60_000);
  const members = membersOf([...well, { port: 7009 }]);
  vi.spyOn(fleet, 'look').mockResolvedValue(members);
  vi.spyOn(fleet, 'visit').mockResolvedValue(members.at(-1)!);
  fleet.pipeline = async (_, [words]) => {
    if (words![1] === 'LIST') return [[['library_code', 'code']]];
    const cause = Object.assign(new Error('NOREPLICAS Not enough good replicas to write.'), { name: 'ReplyError' });
    throw new CommandError('FUNCTION LOAD failed', { cause });
  };
  const task = { action: 'add', primaries: [members.at(-1)!], replicas: [], primaryName: undefined } as const;
  expect((await (await planAdd(fleet, task)).run()).text).toContain('4 primaries and 2 replicas agree');
});

test('add tells a member the address that it has lost', async () => {
  const [lost, found] = [membersOf([...well.slice(0, 4), { ...well[4]!, flags: 'slave,noaddr' }]), membersOf(well)];
  const fleet = fleetOf(60_000);
  let members = found.with(0, lost[0]!);
  vi.spyOn(fleet, 'look').mockImplementation(async () => members);
  vi.spyOn(fleet, 'visit').mockResolvedValue(members[0]!);
  fleet.pipeline = async ({ port }, [words]) => {
    if (port === 7001 && words!.join(' ') === 'CLUSTER MEET 127.0.0.1 7005 17005') members = found;
    return [[]];
  };
  expect(findUnsettled(members)).toContain('add 127.0.0.1:7001 again');
  const plan = await planAdd(fleet, { action: 'add', primaries: [found[0]!], replicas: [], primaryName: undefined });
  expect((await plan.run()).text).toContain('3 primaries and 2 replicas agree');
});

function fleetOf(timeoutMs: number): Fleet {
  const report = { progress() {}, heartbeat() {}, note() {} } as unknown as Report;
  return new Fleet({ access: {}, timeoutMs, report, signal: new AbortController().signal });
}

/** Makes the plan, and checks that this has changed nothing and asked no dead node. */
async function outcomeOf(nodes: readonly SampleNode[], line: string, seeds = [7005]): Promise<string> {
  const members = membersOf(nodes);
  const fleet = fleetOf(0);
  const misdeeds: string[] = [];
  vi.spyOn(fleet, 'look').mockResolvedValue(members);
  vi.spyOn(fleet, 'visit').mockImplementation(async ({ port }) => {
    const found = [...members, ...membersOf([{ port: 7009 }])].find((one) => one.port === port && !one.failure);
    return found ?? Promise.reject(new CommandError(`127.0.0.1:${port}: Connection refused`));
  });
  fleet.pipeline = async (node, sent) => {
    const text = sent[0]!.join(' ');
    const isRead = /^(GET|CONFIG GET|CLUSTER (GETSLOTMIGRATIONS|SLOT-STATS|COUNTKEYSINSLOT))/.test(text);
    if (!isRead || (node as Member).failure !== undefined) misdeeds.push(`${node.port}: ${text}`);
    if (text.includes('SLOT-STATS')) return [[[0, []]]];
    return sent.map(() => (text.startsWith('GET') ? null : text.includes('COUNTKEYS') ? 0 : []));
  };
  const [action, ...words] = line.replace('NEW', join(directory, 'backup')).split(' ');
  const request = requestOf<FleetRequest>(['cluster', action!, '127.0.0.1:1', ...words], {});
  const addresses = seeds.map((port) => ({ host: '127.0.0.1', port }));
  const setting = { addresses, localNodes: [], journalPath: join(directory, 'journal') };
  const outcome = await makePlan(fleet, request, setting).then(
    ({ steps }) =>
      steps
        .map(({ step }) => step)
        .filter((step, at, all) => step !== all[at - 1])
        .join(' '),
    (error: unknown) => (error instanceof CommandError ? error.message : Promise.reject(error)),
  );
  expect(misdeeds).toEqual([]);
  return outcome;
}

function membersOf(nodes: readonly SampleNode[]): Member[] {
  const view = nodes.flatMap((node) => {
    const { port, flags = roleOf(node), primaryPort, slots = '' } = node;
    const address = flags.includes('noaddr') ? ':0@0' : `127.0.0.1:${port}@1${port}`;
    const primary = primaryPort === undefined ? '-' : idOf(primaryPort);
    return parseNodeLines(`${idOf(port)} ${address} ${flags} ${primary} 0 0 1 connected ${slots}`);
  });
  return nodes.map(({ failure, primaryPort, info: fields = [] }, at) => {
    const own = ['tessera_version:1', ...(primaryPort ? ['role:slave', 'master_link_status:up'] : []), ...fields];
    const info = parseInfo(failure === undefined ? own.join('\n') : '');
    const isServing = !failure && info.get('cluster_state') !== 'fail';
    const state = { failure, view: failure ? [] : view, info, figures: figuresOf(info), isServing };
    return { ...view[at]!, name: nameOf(view[at]!), problems: [], ...state };
  });
}

function roleOf({ primaryPort }: SampleNode): string {
  return primaryPort === undefined ? 'master' : 'slave';
}
