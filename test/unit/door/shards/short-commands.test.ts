/** Tests that each command of the table stays in its door on small values, or has a reason why it does not. */
import { expect, it } from 'vitest';
import { Random } from '../../../../src/base/random.ts';
import { Setting } from '../../../../src/channel/control.ts';
import { fullNames, Place, placeOf, rows } from '../../../../src/commands/table/table.ts';
import { goesToShard, needsMainThread } from '../../../../src/door/judge/main-commands.ts';
import { familyDirectives } from '../../../../src/families/list.ts';
import { shortCallsMin } from '../../../../src/scripting/placement.ts';
import { isScript } from '../../../../src/shard/work-bound.ts';
import { commandsOf, type Example, examples, keyOf, withoutExample } from '../../../examples/example-calls.ts';
import { commandsToMake, small } from '../../../examples/values.ts';
import { encodeCommand, type Word } from '../../../support/resp-client.ts';
import { seed } from '../../base/seed.ts';
import { DoorRig, type RigClient } from '../door-rig.ts';

/** The commands for shards that are not direct even on small values, by the reason. */
const queued: Readonly<Record<string, string>> = {
  'only the filter tells which series are read': 'ts.mget ts.mrange ts.mrevrange ts.queryindex ts.querylabels',
  'they compile or forget code, which all threads have to follow':
    'function|delete function|flush function|load script|flush script|load',
  'it is queued with the names of its fields, and the door executes it at the end of the turn': 'himport|set',
  'they are rare, and are for operators':
    'bless|scan flushall json.debug script|show swapdb ts.createrule ts.deleterule',
};

/** The commands that any user may send and the main thread executes, by the reason. */
const ofMainThread: Readonly<Record<string, RegExp>> = {
  'they tell of the whole node': /^(info|lastsave|role|memory\|(?!usage)|pubsub\||function\|(dump|list|stats)$)/,
  'they wait for replicas or files': /^wait(aof)?$/,
  'the main thread has the index of commands, and the search thread': /^(command\||acl\|(cat|genpass)$|ft\.)/,
};

const nameOf = (id: number): string => fullNames[id]!.toLowerCase();
const listed = Object.values(queued).flatMap((names) => names.split(' '));
const isForShards = (id: number): boolean =>
  placeOf[id] === Place.shard || placeOf[id] === Place.everyShard || goesToShard[id] === 1;
const shown = new Set(examples.flatMap(({ ids }) => ids));

it('has an example of each command, or a reason why not', () => {
  const isExcused = (id: number): boolean => Object.values(withoutExample).some((names) => names.test(nameOf(id)));
  const missing = [...rows.keys()].filter((id) => placeOf[id] !== Place.container && !shown.has(id) && !isExcused(id));
  expect([shown.has(-1), missing.map(nameOf)]).toEqual([false, []]);
});

it('leaves commands to the main thread only for a reason', () => {
  const asked = [...shown].filter((id) => needsMainThread[id] === 1 && !isForShards(id));
  const names = asked.filter((id) => !rows[id]!.flags.includes('admin')).map(nameOf);
  expect(names.filter((name) => !Object.values(ofMainThread).some((each) => each.test(name)))).toEqual([]);
});

it('executes each command for shards directly, unless it is listed', async () => {
  const rig = openRig();
  const client = rig.connect();
  const notDirect = new Set<string>();
  for (const example of examples.filter(({ ids }) => ids.every((id) => needsMainThread[id] === 0 || isForShards(id)))) {
    if (!example.ids.some(isForShards)) continue;
    for (const name of await queuedCommandsOf(rig, client, example)) notDirect.add(name);
  }
  expect([...notDirect].toSorted()).toEqual(listed.toSorted());
});

it('weighs calls with wrong arguments and keys of other types without a defect', async () => {
  const rig = openRig();
  const client = rig.connect();
  const random = new Random(seed);
  const values = [...new Set(examples.flatMap((example) => example.values))];
  const making = values.flatMap((value) => commandsToMake(value, keyOf(value, 0), small));
  const others = ['', '-1', '0', '2', '9'.repeat(19), 'nan', 'x', ...values.map((value) => keyOf(value, 0))];
  const use = { size: small, keySet: 0, callNumber: 1, payloads: new Map<string, Uint8Array>() };
  await send(rig, client, [['MULTI'], ...making, ['EXEC']]);
  for (const { ids, text, dumped } of examples) {
    const row = rows[ids[0]!]!;
    if (ids.length > 1 || dumped.length > 0 || !('weigh' in row) || 'mayWait' in row) continue;
    const words = commandsOf(text, use)[0]!;
    for (let at = 1; at < words.length; at++) {
      const changed = [
        words.slice(0, at),
        words.with(at, others[random.below(7)]!),
        words.with(at, others[random.below(others.length)]!),
      ];
      await ask(rig, client, changed);
    }
  }
  expect([rig.defects, client.isClosed, /internal error/i.test(client.received)]).toEqual([[], false, false]);
});

it('leaves a search in a graph to a worker once the set is not small', async () => {
  const rig = openRig();
  const client = rig.connect();
  const adding = Array.from({ length: 100 }, (_, i): Word[] => ['VADD', 'v', 'VALUES', 2, i, 1, `e${i}`]);
  await send(rig, client, [['MULTI'], ...adding, ['EXEC']]);
  const areAnswered = ['VREM v e1', 'VADD v VALUES 2 1 1 new', 'VSIM v ELE e2'].map((line) => {
    const other = rig.connect();
    other.send(line);
    return other.session.replies.isSettled;
  });
  expect(areAnswered).toEqual([false, false, false]);
});

it('answers SCRIPT LOAD of a loaded script and UNWATCH without a queue', async () => {
  const rig = openRig();
  const client = rig.connect();
  const load = ['SCRIPT', 'LOAD', 'return 1'];
  const digest = await send(rig, client, [load]);
  await send(rig, client, [['WATCH', 'a', 'b', 'c']]);
  const answered = send(rig, client, [load, ['UNWATCH']]);
  expect([client.session.replies.isSettled, await answered]).toEqual([true, `${digest}+OK\r\n`]);
  expect(rig.node.keyspaces.map(({ watches }) => watches.count)).toEqual([0, 0, 0, 0]);
});

function openRig(): DoorRig {
  const rig = new DoorRig(4, { doorsExecute: true });
  for (const [i, directive] of familyDirectives.entries()) {
    const usual =
      directive.kind === 'choice'
        ? directive.choices.indexOf(directive.usual)
        : 'usual' in directive
          ? directive.usual
          : 0;
    rig.control.settings[Setting.familyDirectives + i] = usual;
  }
  return rig;
}

async function queuedCommandsOf(rig: DoorRig, client: RigClient, example: Example): Promise<string[]> {
  const payloads = new Map<string, Uint8Array>();
  for (const value of example.dumped) {
    await send(rig, client, [['DEL', value], ...commandsToMake(value, value, small)]);
    const reply = await send(rig, client, [['DUMP', value]]);
    payloads.set(value, Buffer.from(reply.slice(reply.indexOf('\n') + 1, -2), 'latin1'));
  }
  const use = { size: small, keySet: 0, callNumber: 1, payloads };
  const making = example.values.flatMap((value) => commandsToMake(value, keyOf(value, 0), small));
  const names: string[] = [];
  // The rig takes no steps of long commands, but a transaction executes them at once.
  await send(rig, client, [['FLUSHDB'], ['MULTI'], ...making, ['EXEC'], ...commandsOf(example.preparation, use)]);
  const commands = commandsOf(example.text, use);
  // Doors get a script once workers have seen it to be short.
  for (let left = isScript(example.ids[0]!) ? shortCallsMin : 0; left > 0; left--) await send(rig, client, commands);
  for (const [i, command] of commands.entries()) {
    const answered = send(rig, client, [command]);
    if (!client.session.replies.isSettled) names.push(nameOf(example.ids[i]!));
    await answered;
  }
  return names;
}

/** Returns the replies, of which none may be an error. */
async function send(rig: DoorRig, client: RigClient, commands: readonly Word[][]): Promise<string> {
  const received = await ask(rig, client, commands);
  if (/^-[A-Z]/m.test(received)) throw new Error(`${commands.join(' ')} is answered with ${received}`);
  return received;
}

async function ask(rig: DoorRig, client: RigClient, commands: readonly Word[][]): Promise<string> {
  const from = client.received.length;
  client.sendBytes(Buffer.concat(commands.map(encodeCommand)));
  const { replies, connection, wait } = client.session;
  for (let turn = 0; !replies.isSettled || connection.input.length > 0 || wait.held !== undefined; turn++) {
    if (turn === 50) throw new Error(`no reply to ${commands.join(' ')}`);
    await rig.drain();
  }
  return client.received.slice(from);
}
