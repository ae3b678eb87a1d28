import { expect, test } from 'vitest';
import { backlogBlockBytes } from '../../../src/base/capacities.ts';
import { familyTypes } from '../../../src/keyspace/family-types.ts';
import { moduleId } from '../../../src/persistence/rdb/module-data.ts';
import { encodeRequest } from '../../../src/protocol/encode-request.ts';
import { Backlog } from '../../../src/replication/backlog.ts';
import { NeedScanner } from '../../../src/server/replication/command-needs.ts';

const streamOf = (lines: string): Buffer =>
  Buffer.concat(lines.split('; ').map((line) => encodeRequest(...line.split(' '))));

/** Returns all that a stream needs, and checks that the scanner then passes it. It arrives byte by byte. */
function needsOf(stream: Buffer): string[] {
  const backlog = new Backlog(100);
  const scanner = new NeedScanner(backlog, 100);
  const met = new Set<string>();
  for (let at = 0; at < stream.length; at++) {
    backlog.append(stream, at, 1);
    for (let need; (need = scanner.advance(Infinity, met)) !== undefined;) met.add(need);
  }
  expect(scanner.position).toBe(backlog.end);
  return [...met];
}

test.each([
  ['SELECT 1; MULTI; SET k json.set PXAT 5; HSET h a b; EXEC; FLUSHALL; PING; REPLCONF GETACK *', ''],
  ['json.set k $ 1; HPEXPIREAT k 5 FIELDS 1 a; XDELEX k IDS 1 1-1', 'JSON.SET HPEXPIREAT XDELEX'],
  ['XADD k MINID = 1-1 2-1 status acked; XADD k 3-1 IDMP 1; XTRIM k MAXLEN = 1', ''],
  ['XADD k delref MINID = 1-1 IDMP 1 2 2-1 a b', 'XDELEX XCFGSET'],
  ['XADD k IDMP acked 2 2-1 a b; XIDMPRECORD k p i 2-1', 'XCFGSET'],
  ['XTRIM k ACKED MAXLEN = 1', 'XDELEX'],
  ['XGROUP CREATE k g 0 MKSTREAM; XSETID k 1-1', ''],
  ['XGROUP SETID k g 1-1 ENTRIESREAD 1', 'FUNCTION'],
  ['_FT._SETVERSION 1; FT._CREATEIFNX i SCHEMA a TEXT', 'FT.CREATE'],
  ['MULTI; EXEC; BLESS SET k NO-EVICT', ''],
  ['MULTI; BLESS SET k NO-EVICT; EXEC', 'BLESS'],
  ['RESTORE k 0 \x10rest REPLACE; RESTORE k 0 \x1brest; RESTORE k 0  REPLACE JOIN', 'FUNCTION XNACK GROUP'],
])('%j needs %j', (lines, needs) => {
  expect(needsOf(streamOf(lines)).join(' ')).toBe(needs);
});

test.each(familyTypes.map(({ facts, family }) => [facts.name, facts, family] as const))(
  'a payload of the type %s needs a command of its family',
  (name, facts, family) => {
    const payload = Buffer.alloc(20, 'rdbType' in facts ? facts.rdbType % 256 : 7);
    payload.writeBigUInt64BE(moduleId(name.padEnd(9, '-'), 1), 2);
    const head = encodeRequest('RESTORE', 'k', '0', 'p'.repeat(20));
    payload.copy(head, head.length - 22);
    const names = family.commands.flatMap(({ rows }) => Object.keys(rows));
    expect(names).toContain(needsOf(head).join().toLowerCase());
  },
);

test('it stops right before the command, which may lie in two blocks of the backlog', () => {
  const first = encodeRequest('SET', 'k', 'v'.repeat(backlogBlockBytes - 45));
  const backlog = new Backlog(0);
  for (const bytes of [first, streamOf('JSON.SET k $ 1')]) backlog.append(bytes, 0, bytes.length);
  const scanner = new NeedScanner(backlog, 0);
  expect([first.length < backlogBlockBytes, backlog.end > backlogBlockBytes]).toEqual([true, true]);
  expect([scanner.advance(Infinity, new Set()), scanner.position]).toEqual(['JSON.SET', first.length]);
});

test('bytes that are no command do not hold the stream up', () => {
  const backlog = new Backlog(0);
  backlog.append(Buffer.from('PING\r\n'), 0, 6);
  const scanner = new NeedScanner(backlog, 0);
  expect([scanner.advance(6, new Set()), scanner.position]).toEqual([undefined, Infinity]);
});
