import { beforeEach, describe, expect, it } from 'vitest';
import { Control } from '../../../src/channel/control.ts';
import { Broker, type Subscriber } from '../../../src/messages/broker.ts';
import { Message } from '../../../src/messages/message.ts';
import { SubscriptionKind, type Subscriptions } from '../../../src/messages/subscriptions.ts';
import { sized } from '../../support/long-run.ts';
import { stepsOf } from '../../support/steps.ts';
import { inOrder } from './at-once.ts';

const { channel, pattern, shardChannel } = SubscriptionKind;

class Client implements Subscriber {
  readonly modes: { readonly resp: 2 | 3 };
  subscriptions: Subscriptions | undefined;
  readonly told: string[] = [];

  constructor(resp: 2 | 3 = 2) {
    this.modes = { resp };
  }
}

let broker: Broker<Client>;
const publish = (name: string, isSharded = false): number => broker.publish(messageTo(name, isSharded));

function messageTo(name: string, isSharded = false): Message {
  const message = new Message().to(Buffer.from(name)).of(Buffer.from('text'));
  message.isSharded = isSharded;
  return message;
}

beforeEach(() => {
  broker = new Broker<Client>({
    door: 0, audience: Control.create(1).audience, inOrder, passOn() {}, onMissed() {},
    deliver: (client, bytes, length) => client.told.push(Buffer.from(bytes).toString('latin1', 0, length)),
  });
});

describe('a broker', () => {
  it('hands one message to clients of both protocols', () => {
    const [two, three, again] = [new Client(2), new Client(3), new Client(2)];
    for (const client of [two, three, again]) broker.subscribe(client, channel, 'news');
    expect(publish('news')).toBe(3);
    const body = '3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$4\r\ntext\r\n';
    expect([two.told, three.told, again.told]).toEqual([[`*${body}`], [`>${body}`], [`*${body}`]]);
  });

  it('tells a client once for its channel and once for each pattern that matches', () => {
    const client = new Client();
    broker.subscribe(client, channel, 'news');
    for (const name of ['n*', '[a-z]ews', 'x*']) broker.subscribe(client, pattern, name);
    expect(publish('news')).toBe(3);
    expect(client.told.map((text) => text.split('\r\n')[2])).toEqual(['message', 'pmessage', 'pmessage']);
  });

  it('keeps sharded channels apart from the others', () => {
    const client = new Client();
    broker.subscribe(client, shardChannel, 'news');
    broker.subscribe(client, pattern, '*');
    expect(publish('news', true)).toBe(1);
    expect(publish('news')).toBe(1);
    expect(client.told.map((text) => text.split('\r\n')[2])).toEqual(['smessage', 'pmessage']);
  });

  it('forgets who leaves, and every name without subscribers', () => {
    const clients = [new Client(), new Client()];
    for (const client of clients) {
      for (const kind of [channel, pattern, shardChannel]) for (const name of ['a', 'b']) broker.subscribe(client, kind, name);
    }
    expect([broker.clientCount, ...[channel, pattern, shardChannel].map((kind) => broker.nameCount(kind))]).toEqual([2, 2, 2, 2]);
    for (const client of clients) broker.leave(client);
    expect([broker.clientCount, ...[channel, pattern, shardChannel].map((kind) => broker.nameCount(kind))]).toEqual([0, 0, 0, 0]);
    expect(clients.map(({ subscriptions }) => subscriptions)).toEqual([undefined, undefined]);
    expect(publish('a')).toBe(0);
  });

  it('ends sharded channels that have gone, and tells how many are left', () => {
    const [one, two] = [new Client(), new Client(3)];
    for (const name of ['a', 'b', 'c']) broker.subscribe(one, shardChannel, name);
    broker.subscribe(two, shardChannel, 'b');
    broker.endShardChannels((name) => name !== 'a');
    expect(one.told).toEqual(['b', 'c'].map((name, i) => `*3\r\n$12\r\nsunsubscribe\r\n$1\r\n${name}\r\n:${2 - i}\r\n`));
    expect(two.told).toEqual(['>3\r\n$12\r\nsunsubscribe\r\n$1\r\nb\r\n:0\r\n']);
    expect([[...one.subscriptions!.shardChannels], two.subscriptions]).toEqual([['a'], undefined]);
  });

  it('tells listeners what is published here, not what comes from elsewhere', () => {
    const heard: string[] = [];
    broker.onPublish(({ channel: name, content, isSharded }) => heard.push(`${Buffer.from(name)} ${Buffer.from(content)} ${isSharded}`));
    publish('a');
    publish('b', true);
    broker.deliver(messageTo('c'));
    expect(heard).toEqual(['a text false', 'b text true']);
  });
});

/** Returns the steps of many subscriptions that end at once. */
function churnSteps(kind: SubscriptionKind, pair: (i: number) => [Client, string]): number {
  return stepsOf(() => {
    for (let i = 0; i < sized(2000, 8000); i++) {
      const [client, name] = pair(i);
      broker.subscribe(client, kind, name);
      broker.unsubscribe(client, kind, name);
    }
  });
}

describe('leaving and joining again costs no more than a first time', () => {
  it.each([channel, pattern, shardChannel])('among many names of kind %i', (kind) => {
    const client = new Client();
    for (let i = 0; i < 17_000; i++) broker.subscribe(client, kind, `user:${i}`);
    const firstSteps = churnSteps(kind, (i) => [client, `lock:${i}`]);
    expect(churnSteps(kind, () => [client, 'lock'])).toBeLessThan(2 * firstSteps + 10);
  });

  it('among many subscribers, and whoever has left hears nothing', () => {
    const [stays, leaves] = [new Client(), new Client()];
    for (let i = 0; i < 17_000; i++) broker.subscribe(i === 0 ? stays : new Client(), channel, 'news');
    const firstSteps = churnSteps(channel, () => [new Client(), 'news']);
    expect(churnSteps(channel, () => [leaves, 'news'])).toBeLessThan(2 * firstSteps + 10);
    expect([publish('news'), stays.told.length, leaves.told.length]).toEqual([17_000, 1, 0]);
  });
});

it('hands a large message whole to channels and patterns of both protocols', () => {
  const [two, three] = [new Client(2), new Client(3)];
  const text = 'x'.repeat(2 ** 20);
  broker.subscribe(two, channel, 'news');
  broker.subscribe(three, pattern, 'n?w*');
  broker.publish(new Message().to(Buffer.from('news')).of(Buffer.from(`-${text}-`), 1, text.length));
  const end = `$4\r\nnews\r\n$${text.length}\r\nTEXT\r\n`;
  expect([two, three].map(({ told }) => told.join('').replace(text, 'TEXT'))).toEqual([
    `*3\r\n$7\r\nmessage\r\n${end}`,
    `>4\r\n$8\r\npmessage\r\n$4\r\nn?w*\r\n${end}`,
  ]);
});
