/**
 * Asks redis-server what it tells subscribers of keyspace notifications, command by command. Run by itself it writes anew what
 * stands behind the arrows of key-events.txt:
 *
 *     node test/agreement/commands/redis-events.ts
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { splitWords } from '../../support/quoting.ts';
import type { RespClient } from '../../support/resp-client.ts';
import { pass } from '../../support/server-time.ts';
import type { Server } from '../../support/server.ts';
import { connect, startReference } from '../../support/start-server.ts';

/** A line `before | commands => events`; `@20` among the commands lets so many milliseconds pass. */
export interface EventLine {
  readonly before: readonly string[];
  readonly commands: readonly string[];
  /** `class event key`, with the database and a colon before the key unless that is 0; separated by commas. */
  readonly events: string;
}

export const eventsFile = new URL('key-events.txt', import.meta.url);
/** The classes by their letters in notify-keyspace-events, where `A` stands for all of them. */
const classes = ['g', '$', 'l', 's', 'h', 'z', 't', 'x', 'n'];
const endMark = 'end of events';

export function readEventLines(): EventLine[] {
  return readFileSync(eventsFile, 'utf8').trim().split('\n').map((line) => {
    const [script, events] = line.split(/ => ?/) as [string, string | undefined];
    const [commands, before] = script.split(' | ').toReversed() as [string, string | undefined];
    return { before: before?.split(';') ?? [], commands: commands.split(';'), events: events ?? '' };
  });
}

/** The events of each line's commands, as a redis-server that is started for it tells them. */
export async function eventsOfRedis(lines: readonly EventLine[], kinds = 'A'): Promise<string[]> {
  return await eventsOfServer(await startReference(), lines, kinds);
}

/** The events of each line's commands of the classes `kinds`, as a server tells them, which is stopped then. */
export async function eventsOfServer(server: Server, lines: readonly EventLine[], kinds = 'A'): Promise<string[]> {
  const [client, subscriber] = [await connect(server), await connect(server)];
  try {
    await client.call('DEBUG', 'SET-ACTIVE-EXPIRE', 0);
    await subscriber.call('PSUBSCRIBE', '__keyevent@*');
    const classOf = new Map<string, string>();
    const all: string[] = [];
    for (const line of lines) {
      const events = await eventsOf(line, kinds, client, subscriber);
      for (const { name } of events) if (!classOf.has(name)) classOf.set(name, await classOfEvent(line, name, client, subscriber));
      all.push(events.map(({ name, key }) => `${classOf.get(name)!} ${name} ${key}`).join(', '));
    }
    return all;
  } finally {
    client.close();
    subscriber.close();
    await server.stop();
  }
}

interface Event {
  readonly name: string;
  readonly key: string;
}

async function eventsOf({ before, commands }: EventLine, kinds: string, client: RespClient, subscriber: RespClient): Promise<Event[]> {
  await client.pipeline([['CONFIG', 'SET', 'notify-keyspace-events', ''], ['FLUSHALL']]);
  for (const command of before) await client.callRaw(...splitWords(command));
  await client.call('CONFIG', 'SET', 'notify-keyspace-events', `E${kinds}`);
  for (const command of commands) {
    if (command.startsWith('@')) await pass(client, Number(command.slice(1)));
    else await client.callRaw(...splitWords(command));
  }
  await client.call('PUBLISH', '__keyevent@0__:mark', endMark);
  const events: Event[] = [];
  for (;;) {
    const [, , channel, key] = (await readMessage(subscriber));
    if (key === endMark) return events;
    const [, db, name] = /^__keyevent@(\d+)__:(.*)$/.exec(channel!)!;
    events.push({ name: name!, key: db === '0' ? key! : `${db}:${key}` });
  }
}

async function readMessage(subscriber: RespClient): Promise<string[]> {
  return ((await subscriber.readReply()) as Buffer).toString('latin1').split('\r\n').filter((_, i) => i > 0 && i % 2 === 0);
}

async function classOfEvent(line: EventLine, name: string, client: RespClient, subscriber: RespClient): Promise<string> {
  for (const kind of classes) {
    if ((await eventsOf(line, kind, client, subscriber)).some((event) => event.name === name)) return kind;
  }
  throw new Error(`the event ${name} has no class`);
}

if (process.argv[1] === import.meta.filename) {
  const lines = readFileSync(eventsFile, 'utf8').trim().split('\n').map((line) => line.split(/ => ?/)[0]!);
  const events = await eventsOfRedis(readEventLines());
  writeFileSync(eventsFile, lines.map((line, i) => `${line} => ${events[i]!}`.trimEnd() + '\n').join(''));
}
