/** Tests that commands tell the same of keys, and in the same order, as redis-server tells subscribers of keyspace notifications. */
import { expect, test } from 'vitest';
import { hasReference } from '../../support/redis-binary.ts';
import { CommandBench } from '../../unit/commands/command-bench.ts';
import { type EventLine, eventsOfRedis, readEventLines } from './redis-events.ts';

const lines = readEventLines();

function eventsOf(bench: CommandBench, { before, commands }: EventLine): string {
  for (const command of before) bench.run(command);
  bench.events();
  for (const command of commands) {
    if (command.startsWith('@')) bench.nowMs += Number(command.slice(1));
    else bench.run(command);
  }
  const events = bench.events().join(', ');
  bench.checkAndFlush();
  return events;
}

test.each([1, 3])('commands tell the same as redis-server (%i shards)', (shards) => {
  const bench = new CommandBench({ shards });
  const told = lines.map((line) => ({ ...line, events: eventsOf(bench, line) }));
  expect(told).toEqual(lines);
});

test('commands that redis-server 7.0 does not have tell what later versions do', () => {
  const bench = new CommandBench();
  const told = (before: string, command: string): string =>
    eventsOf(bench, { before: before === '' ? [] : before.split(';'), commands: command.split(';'), events: '' });
  expect([
    told('HSET k f v', 'HEXPIRE k 100 FIELDS 1 f'),
    told('HSET k f v', 'HEXPIRE k 0 FIELDS 1 f'),
    told('HSET k f v;HEXPIRE k 100 FIELDS 1 f', 'HPERSIST k FIELDS 1 f'),
    told('HSET k f v g w', 'HGETDEL k FIELDS 1 f'),
    told('', 'HSETEX k EX 100 FIELDS 1 f v'),
    told('HSET k f v g w;HPEXPIRE k 20 FIELDS 1 f', '@40;HLEN k'),
    told('HSET k f v;HPEXPIRE k 20 FIELDS 1 f', '@40;HLEN k'),
    told('SADD k a', 'SEXPIRE k 100 MEMBERS 1 a'),
    told('SADD k a', 'SEXPIRE k 0 MEMBERS 1 a'),
    told('SADDEX k EX 100 MEMBERS 1 a', 'SPERSIST k MEMBERS 1 a'),
    told('', 'SADDEX k EX 100 MEMBERS 1 a'),
    told('SADD k a b;SPEXPIRE k 20 MEMBERS 1 a', '@40;SCARD k'),
    told('', 'ARSET k 0 a b;ARMSET k 0 a;ARINSERT k v;ARSEEK k 3;ARRING k 9 v'),
    told('ARSET k 0 a b', 'ARDEL k 1;ARDELRANGE k 0 9'),
    told('PHSET k a FIELDS 1 f v', 'PHMSET k b FIELDS 1 f v;PHDEL k a;PHSET k b FIELDS 1 f w;PHPATHDEL k b'),
    told('', 'MSETEX 2 a 1 b 2 EX 100'),
    told('SET k v', 'DELEX k'),
    told('XADD s 1 f v', 'XDELEX s IDS 1 1'),
    told('XADD s 1 f v', 'XDELEX s DELREF IDS 1 2'),
    told('XADD s 1 f v;XGROUP CREATE s g 0;XGROUP CREATE s h 0;XREADGROUP GROUP g c STREAMS s >', 'XACKDEL s g ACKED IDS 1 1'),
    told('ZADD s 1 a 2 b 3 c 4 d 5 e', 'ZMOVE s t MIN;BZMOVE s t MAX 0;ZMOVE s t BYSCORE 2 2'),
    told('ZADD s 1 a 2 b;ZADD t 1 a', 'ZMOVE s t MIN;ZMOVEMEMBER s t MEMBERS 1 b'),
  ]).toEqual([
    'h hexpire k', 'h hdel k, g del k', 'h hpersist k', 'h hdel k', 'h hset k, h hexpire k', 'h hexpired k', 'h hexpired k, g del k',
    's sexpire k', 's srem k, g del k', 's spersist k', 's sadd k, s sexpire k', 's sexpired k',
    'a arset k, a armset k, a arinsert k, a arseek k, a arring k', 'a ardel k, a ardelrange k, g del k',
    'p phmset k, p phdel k, p phset k, p phpathdel k, g del k',
    '$ set a, g expire a, $ set b, g expire b', 'g del k', 't xdel s', '', '',
    'z zpopmin s, z zadd t, z zpopmax s, z zadd t, z zrem s, z zadd t', 'z zpopmin s, z zrem s, g del s, z zadd t',
  ]);
});

test.runIf(hasReference())('the table says what the reference tells', async () => {
  expect(await eventsOfRedis(lines)).toEqual(lines.map(({ events }) => events));
});
