/** The scripts of a door and a worker, which share a store: what stays compiled, and how a suspended call is replayed. */
import { afterEach, expect, test, vi } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { crypto } from '../../../src/base/lazy-modules.ts';
import { Call } from '../../../src/commands/call/call.ts';
import type { ShardCommand } from '../../../src/commands/table/command.ts';
import { flagsOf, fullNames, rows } from '../../../src/commands/table/table.ts';
import { noEffects } from '../../../src/effects/effects.ts';
import { BufferSink } from '../../../src/protocol/buffer-sink.ts';
import { ReplyWriter } from '../../../src/protocol/reply-writer.ts';
import { Request } from '../../../src/protocol/request.ts';
import { scriptDefect } from '../../../src/protocol/script-errors.ts';
import { ScriptEngine } from '../../../src/scripting/script-engine.ts';
import type { ScriptsParts } from '../../../src/scripting/script-executor.ts';
import { Scripts } from '../../../src/scripting/scripts.ts';
import { sized } from '../../support/long-run.ts';
import { CommandBench } from '../commands/command-bench.ts';

afterEach(() => vi.restoreAllMocks());

/** A door suspends a script at DBSIZE. */
function openThread(bench: CommandBench, isOnDoor: boolean) {
  const { keyspaces, stats, control } = bench;
  const sink = new BufferSink();
  const context = { reply: new ReplyWriter(sink), keyspaces, stats, control, random: new Random(1), flagsOf, own: 0 };
  const call = new Call(context, noEffects);
  const log: string[] = [];
  const handover = {
    isOnDoor,
    resumed: undefined as unknown,
    suspended: undefined as unknown,
    admits: ({ id }: Request) => fullNames[id] !== 'dbsize',
    suspend: (script: unknown) => void (handover.suspended = structuredClone(script)),
  };
  const executePart = () => (rows[call.id] as ShardCommand).execute(call);
  call.host = { ...call.host, handover, executePart, refusalOfWrite: () => '' };
  const clock = { now: () => bench.nowMs, uptimeMs: () => 0 } as ScriptsParts['clock'];
  const scripts = new Scripts(
    {
      clock,
      store: control.scripts,
      askDoor: undefined,
      log: (_, text) => log.push(text),
      leavesStateToOther: () => false,
    },
    call,
  );
  const evaluate = (text: string, ...args: string[]): string => {
    const words = ['EVAL', text, '0', ...args].map((word) => Buffer.from(word));
    call.setTime(bench);
    call.pointAt(Request.of(fullNames.indexOf('eval'), words));
    scripts.evaluate(call, { isDigest: false, isReadOnly: false });
    return sink.take().toString();
  };
  return { evaluate, handover, log, scripts };
}

test('a script in use stays compiled from its second call on, however many others are evicted', () => {
  const bench = new CommandBench();
  const { evaluate } = openThread(bench, false);
  const compile = vi.spyOn(ScriptEngine.prototype, 'compile');
  const roundCount = sized(11, 16);
  for (let round = 0; round < roundCount; round++) {
    expect(evaluate('return "busy"')).toBe('$4\r\nbusy\r\n');
    for (let n = 0; n < 100; n++) evaluate(`return ${round * 100 + n}`);
  }
  expect(bench.control.scripts.evictedCount).toBe(sized(500, 1000));
  expect(compile.mock.calls.filter(([, text]) => text === 'return "busy"')).toHaveLength(2);
});

test('a further door compiles the scripts that doors run ahead of their calls, and no others', () => {
  const bench = new CommandBench();
  const [worker, door] = [openThread(bench, false), openThread(bench, true)];
  for (const text of ['return 1', 'return 2']) worker.evaluate(text);
  bench.control.scripts.setShort(crypto().hash('sha1', 'return 1', 'hex'), true);
  const compile = vi.spyOn(ScriptEngine.prototype, 'compile');
  door.scripts.compileShort(100);
  expect(compile.mock.calls.map(([, text]) => text)).toEqual(['return 1']);
  expect([door.evaluate('return 1'), compile.mock.calls.length]).toEqual([':1\r\n', 1]);
});

// Other arguments stand for anything that differs between threads.
test.each([
  ['another key', "redis.call('GET', ARGV[1])"],
  ['another end of a long value', "redis.call('SETNX', 'k', string.rep('x', 30000) .. ARGV[1])"],
  ['another command', "redis.pcall(ARGV[1] == 'door' and 'GET' or 'TTL', 'k')"],
  ['another refused command', 'pcall(redis.call, ARGV[1], {})'],
  [
    'arguments that are cut differently',
    "redis.call('MGET', unpack(ARGV[1] == 'door' and {'ab', 'c'} or {'a', 'bc'}))",
  ],
  ['another kind of input', "if ARGV[1] == 'door' then os.clock() else math.random() end"],
  ['an early end', "if ARGV[1] ~= 'door' then return 0 end redis.call('GET', 'k')"],
  ['an early error', "assert(ARGV[1] == 'door') redis.call('GET', 'k')"],
])('a replay fails, and is logged, if it comes to %s', (_, statement) => {
  const text = `redis.call('INCR', 'before') ${statement} redis.call('DBSIZE') return redis.call('INCR', 'after')`;
  const resume = (argument: string) => {
    const bench = new CommandBench();
    const [door, worker] = [openThread(bench, true), openThread(bench, false)];
    expect(door.evaluate(text, 'door')).toBe('');
    worker.handover.resumed = door.handover.suspended;
    return [worker.evaluate(text, argument), bench.read('MGET before after'), worker.log];
  };
  expect(resume('door')).toEqual([':1\r\n', ['1', '1'], []]);
  const line = expect.stringMatching(/the replay of [\da-f]{40} follows its record, but .* at step 2 of 2/);
  expect(resume('doom')).toEqual([`-${scriptDefect}\r\n`, ['1', null], [line]]);
});
