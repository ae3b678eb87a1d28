/** Keyspace notifications as subscribers get them: names, classes, databases and order of redis-server. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isLong, longOnly } from '../../support/long-run.ts';
import { decodeReply } from '../../support/resp-reply.ts';
import { splitWords } from '../../support/quoting.ts';
import { hasReference } from '../../support/redis-binary.ts';
import type { Server } from '../../support/server.ts';
import { borrowSubject } from '../../support/server-pool.ts';
import { connect } from '../../support/start-server.ts';
import { eventsOfRedis, eventsOfServer, readEventLines } from '../../agreement/commands/redis-events.ts';

test.each([...longOnly(1), 3])('subscribers are told of every event as by redis-server, with %i shards', async (shards) => {
  // test/agreement/commands/key-events.test.ts has all lines, without a server.
  const lines = readEventLines().filter((_, i) => isLong || i % 4 === 0);
  const events = await eventsOfServer(await borrowSubject({ shards }), lines);
  const told = lines.map(({ before, commands }, i) => `${[...before, '|', ...commands].join('; ')} => ${events[i]}`);
  expect(told).toEqual(lines.map((line) => `${[...line.before, '|', ...line.commands].join('; ')} => ${line.events}`));
});

test.runIf(isLong && hasReference())('new keys are told of at the same moments as by the reference', async () => {
  const lines = readEventLines();
  const server = await borrowSubject();
  expect(await eventsOfServer(server, lines, 'An')).toEqual(await eventsOfRedis(lines, 'An'));
});

describe('a server', () => {
  let server: Server;
  beforeAll(async () => {
    server = await borrowSubject();
  });
  afterAll(() => server.stop());

  test('reads of keys that are not there have a class of their own', async () => {
    expect(await tell('Em', ['GET none', 'SET a 1', 'MGET a x y', 'TTL none', 'DEL none'])).toEqual(['keymiss none', 'keymiss x', 'keymiss y', 'keymiss none']);
  });

  /**
   * The order is that of Redis from version 8.2 on: these events come before the event of a command that stores a result, and after
   * the event of a command that first removes what was there.
   */
  test('keys that get another value as a whole are told of, and whether it is of another type', async () => {
    expect(await tell('Eoc$gszln', [
      'SET s 1', 'SET s 2', 'SET s 3 EX 100', 'GETSET s 4', 'MSET s 5 t 6 t 7', 'INCR s', 'APPEND s 1', 'SETRANGE s 0 12345678901234567890', 'BITOP NOT s t',
      'SADD m 1 2', 'SUNIONSTORE s m', 'SUNIONSTORE s m', 'ZUNIONSTORE s 1 m', 'ZRANGESTORE s s 0 0', 'SORT m STORE s',
      'RENAME s t', 'RENAME t u', 'COPY m u REPLACE', 'COPY m u REPLACE', 'SET m string',
    ])).toEqual([
      'new s', 'set s',
      'overwritten s', 'set s',
      'overwritten s', 'set s', 'expire s',
      'overwritten s', 'set s',
      'overwritten s', 'set s', 'new t', 'set t', 'overwritten t', 'set t',
      'incrby s', 'append s', 'setrange s',
      'overwritten s', 'set s',
      'new m', 'sadd m',
      'overwritten s', 'type_changed s', 'sunionstore s',
      'overwritten s', 'sunionstore s',
      'overwritten s', 'type_changed s', 'zunionstore s',
      'overwritten s', 'zrangestore s',
      'overwritten s', 'type_changed s', 'sortstore s',
      'new t', 'rename_from s', 'rename_to t', 'overwritten t', 'type_changed t',
      'new u', 'rename_from t', 'rename_to u',
      'new u', 'copy_to u', 'overwritten u', 'type_changed u',
      'new u', 'copy_to u', 'overwritten u',
      'overwritten m', 'type_changed m', 'set m',
    ]);
  });

  test('a value that is restored over another is told of as new and as overwritten', async () => {
    const payload = String.raw`"\x00\x01v\n\x00\x91\b\xce\xb2\x198\x8a\xce"`;
    expect(await tell('Eocgn', [`RESTORE k 0 ${payload}`, `RESTORE k 0 ${payload} REPLACE`, 'DEL k', 'SADD k 1', `RESTORE k 0 ${payload} REPLACE`])).toEqual([
      'new k', 'restore k',
      'new k', 'restore k', 'overwritten k',
      'del k', 'new k',
      'new k', 'restore k', 'overwritten k', 'type_changed k',
    ]);
  });

  /** Returns the events of the classes `kinds` that a subscriber is told of while the commands are executed. */
  async function tell(kinds: string, commands: readonly string[]): Promise<string[]> {
    const [client, subscriber] = [await connect(server), await connect(server)];
    await client.pipeline([['FLUSHALL'], ['CONFIG', 'SET', 'notify-keyspace-events', kinds]]);
    await subscriber.call('PSUBSCRIBE', '__keyevent@*');
    for (const command of commands) await client.call(...splitWords(command));
    await client.call('PUBLISH', '__keyevent@0__:end', 'x');
    const told: string[] = [];
    while (told.at(-1) !== 'end x') told.push((decodeReply(await subscriber.readReply() as Buffer) as string[]).slice(2).join(' ').replace('__keyevent@0__:', ''));
    for (const one of [client, subscriber]) one.close();
    return told.slice(0, -1);
  }
});
