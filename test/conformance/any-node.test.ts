/**
 * The scripts about connections, with each connection at a random member of a group, or at a random node that forwards. A group has to give the
 * recorded answers of one server. In a cluster all keys get one hash tag, and the answers wanted are those of a node that has all slots.
 * The short run plays a share of the cases.
 */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Random } from '../../src/base/random.ts';
import { join, startMember as startNode } from '../forward/support.ts';
import { lead } from '../group-clients/support.ts';
import { ask, claimPorts, never, startMember } from '../group/members.ts';
import { isLong, sized } from '../support/long-run.ts';
import type { Server } from '../support/server.ts';
import { ofCluster, ofGroup, type Exception } from './any-node-exceptions.ts';
import { Judge } from './judge.ts';
import { type Mode, performCase } from './perform.ts';
import { readRecording } from './recording.ts';
import { type Case, readScripts, type Script } from './script.ts';

const names = ['connection', 'client', 'pubsub', 'transactions', 'scripting', 'functions', 'blocking-lists', 'blocking-others', 'tracking'];
const scripts = readScripts().filter(({ name }) => names.includes(name));
const modes = sized<Mode[]>([{ transport: 'tcp', protocol: 3, bursts: true }], [{ transport: 'tcp', protocol: 3, bursts: true }, { transport: 'tcp', protocol: 2, bursts: false }]);
const seed = Number(process.env['TEST_SEED'] ?? 1);
const shortShare = 4;

type Expected = (script: Script, played: Case, index: number, mode: Mode) => Promise<{ played: Case; answers: readonly Buffer[] | undefined }>;

function describeScripts(exceptions: readonly Exception[], servers: () => readonly Server[], expected: Expected): void {
  const random = new Random(seed);
  const pick = (): Server => servers()[random.below(servers().length)]!;
  test.each(scripts)(`$name, with seed ${seed}`, async (script) => {
    const found: string[] = [];
    for (const mode of modes) {
      for (const [index, given] of script.cases.entries()) {
        const applying = exceptions.filter(({ cases }) => cases?.test(`${script.name}: ${given.title}`) ?? true);
        if (!given.protocols.includes(mode.protocol) || applying.some(({ lines }) => lines === undefined) || (!isLong && (index + seed) % shortShare !== 0)) continue;
        const { played, answers } = await expected(script, given, index, mode);
        const actual = await performCase({ all: servers(), pick, expected: answers! }, script, played, mode).catch((error: Error) => void found.push(`${given.title}\n  ${error.message}`));
        const judged = actual?.map((answer, i) => (applying.some(({ lines }) => lines!.test(played.steps[i]!.line)) ? answers![i]! : answer)).map(withoutIdentity);
        if (judged !== undefined) found.push(...new Judge().compare(script, played, answers!.map(withoutIdentity), judged));
      }
    }
    expect(found.join('\n')).toBe('');
  });
}

describe('a group', () => {
  let servers: Server[] = [];
  beforeAll(async () => {
    const ports = await claimPorts(3);
    servers = await Promise.all([{}, { 'io-threads': '2' }, { witness: 'yes' }].map((own, i) => startMember(ports[i]!, ports, { ...never, ...own }, { shards: 1 })));
    await lead(servers[0]!, servers);
  });
  afterAll(() => Promise.all(servers.map((server) => server.kill())));

  describeScripts(ofGroup, () => servers, (script, played, index, { protocol }) => Promise.resolve({ played, answers: readRecording(script)[index]!.get(protocol) }));
});

describe('nodes that forward', () => {
  let servers: Server[] = [];
  let single: Server;
  beforeAll(async () => {
    const members = await Promise.all([{}, { 'io-threads': '2' }, { 'cluster-forward': 'no' }].map((own) => startNode({ requirepass: '', masterauth: '', ...own })));
    await Promise.all([join(members.slice(0, 2)), join(members.slice(2))]);
    servers = members.slice(0, 2).map(({ server }) => server);
    single = members[2]!.server;
  });
  afterAll(() => Promise.all([...servers, single].map((server) => server.kill())));

  describeScripts(ofCluster, () => servers, async (script, given, _, mode) => {
    const played = await withOneSlot(single, given);
    return { played, answers: await performCase(single, script, played, mode) };
  });
});

test.each([['group-clients.md', ofGroup], ['forwarding.md', ofCluster]])('%s or a page behind it names each exception', (page, exceptions) => {
  const pages = [page, 'guarantees.md', 'internals/groups.md'];
  const text = pages.map((name) => readFileSync(new URL(`../../docs/${name}`, import.meta.url), 'utf8')).join('').replaceAll(/\s+/g, ' ');
  expect(exceptions.map(({ says }) => says).filter((says) => !text.includes(says))).toEqual([]);
});

/** Gives the reply to HELLO the same id and role on every node. */
function withoutIdentity(answer: Buffer): Buffer {
  const text = answer.toString('latin1').replaceAll(/(\$2\r\nid\r\n:)\d+/g, '$11').replaceAll('role\r\n$7\r\nreplica', () => 'role\r\n$6\r\nmaster');
  return Buffer.from(text, 'latin1');
}

/** Puts a hash tag of the first node before each word that some command of the case has as a key. */
async function withOneSlot(server: Server, given: Case): Promise<Case> {
  const found = await Promise.all(given.steps.filter(({ words }) => words.length > 1).map(({ words }) => ask(server, 'COMMAND', 'GETKEYS', ...words)));
  const keys = new Set(found.flatMap((each) => (Array.isArray(each) ? each.map(String) : [])));
  const tagged = (word: Buffer, i: number): Buffer => (i > 0 && keys.has(String(word)) ? Buffer.concat([Buffer.from('{b}'), word]) : word);
  return { ...given, steps: given.steps.map((step) => ({ ...step, words: step.words.map(tagged) })) };
}
