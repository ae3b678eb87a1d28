/** What becomes of requests, and which of several guards has the first word. */
import { beforeEach, describe, expect, it, test } from 'vitest';
import { SlotHold, SlotOpen, SlotOwner } from '../../../../src/cluster/slot-table.ts';
import { fullNames } from '../../../../src/commands/table/table.ts';
import { Judge } from '../../../../src/door/judge/judge.ts';
import { Outcome } from '../../../../src/door/judge/outcome.ts';
import { Wait } from '../../../../src/door/clients/wait.ts';
import { Subscriptions } from '../../../../src/messages/subscriptions.ts';
import { Request } from '../../../../src/protocol/request.ts';
import { DoorRig, type RigClient } from '../door-rig.ts';

let rig: DoorRig;
let client: RigClient;
let judge: Judge;

beforeEach(() => {
  rig = new DoorRig(2);
  client = rig.connect();
  const { shardCount, locks, pause, scripts, refusals, services, alone } = rig.door;
  const { settings } = rig.control;
  judge = new Judge({
    rollCall: { holds: () => false, letsPass: () => true },
    shardCount,
    locks,
    pause,
    scripts,
    settings,
    refusals,
    services,
    alone,
    control: rig.control,
  });
});

/** Returns the outcome's name, with the error or the reason to wait. */
function outcomeOf(line: string): string {
  const outcome = judge.judge(client.session, Request.of(-1, line.split(' ').map((word) => Buffer.from(word))));
  const name = nameIn(Outcome, outcome);
  if (outcome === Outcome.refusal) return `${name}: ${judge.verdict.text}`;
  return outcome === Outcome.wait ? `${name}: ${nameIn(Wait, judge.verdict.reason)}` : name;
}

function nameIn(table: Record<string, number>, value: number): string {
  return Object.keys(table).find((name) => table[name] === value)!;
}

function redirectWith(situation: number): string {
  judge.keys.situations = new Uint8Array(16384).fill(situation);
  return judge.redirectOf(client.session, fullNames.indexOf('blpop'), 7);
}

function moveAllSlots(): void {
  judge.keys.situations = new Uint8Array(16384).fill(SlotOwner.me | SlotOpen.migrating);
}

test.each([
  ['GET k', 'shard'],
  ['MGET a b', 'shards'],
  ['DBSIZE', 'shards'],
  ['PING', 'door'],
  ['NOSUCH', "refusal: ERR unknown command 'NOSUCH'"],
  ['EXEC', 'refusal: ERR EXEC without MULTI'],
  ['POST / HTTP/1.1', 'foreign'],
])('%s alone: %s', (line, outcome) => {
  expect(outcomeOf(line)).toBe(outcome);
});

test('within a transaction commands are queued, and EXEC stands for them', () => {
  client.session.beginTransaction();
  expect(['GET k', 'PING', 'GET', 'EXEC'].map(outcomeOf)).toEqual(['queue', 'queue', "refusal: ERR wrong number of arguments for 'get' command", 'transaction']);
});

test('EXEC tells why it is refused in its own words', () => {
  client.session.subscriptions = new Subscriptions();
  expect(outcomeOf('EXEC')).toMatch(/^refusal: EXECABORT Transaction discarded because of: Can't execute 'exec': only /);
  expect(outcomeOf('GET k')).toMatch(/^refusal: ERR Can't execute 'get': only /);
});

test("a blocked client is redirected only once its slot's new owner is saved", () => {
  expect(redirectWith(SlotOwner.other | SlotHold.all)).toBe('');
  expect(redirectWith(SlotOwner.other)).toMatch(/^MOVED 7 /);
});

describe('of several guards', () => {
  it('a refusal comes before the end of a pause', () => {
    rig.door.pause.begin('client', Infinity, true);
    expect(outcomeOf('SET k v')).toBe('wait: pause');
    rig.door.refusals.set({ unsaved: 'MISCONF' });
    expect(outcomeOf('SET k v')).toBe('refusal: MISCONF');
    expect(outcomeOf('SET k')).toBe("refusal: ERR wrong number of arguments for 'set' command");
  });

  it('a slot that moves away lets no write pass that cannot be saved', () => {
    moveAllSlots();
    expect(outcomeOf('SET k v')).toBe('shardsDecide');
    rig.door.refusals.set({ unsaved: 'MISCONF' });
    expect(outcomeOf('SET k v')).toBe('refusal: MISCONF');
    expect(outcomeOf('GET k')).toBe('shardsDecide');
  });
});
