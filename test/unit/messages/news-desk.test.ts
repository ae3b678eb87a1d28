import { Control } from '../../../src/channel/control.ts';
import { Request } from '../../../src/protocol/request.ts';
import { describe, expect, it } from 'vitest';
import { NewsKind, NewsReader, NewsWriter } from '../../../src/channel/news.ts';
import { KeyEvent } from '../../../src/effects/key-events.ts';
import type { Subscriber } from '../../../src/messages/broker.ts';
import { NewsDesk } from '../../../src/messages/news-desk.ts';
import { SubscriptionKind } from '../../../src/messages/subscriptions.ts';
import type { TrackedClient } from '../../../src/messages/tracking.ts';
import { inOrder } from './at-once.ts';

type Client = Subscriber & TrackedClient;

function clientOf(id: number): Client {
  return { id, index: id, subscriptions: undefined, connection: { isClosed: false }, modes: { resp: 3, tracking: undefined, isCachingSwitched: false } };
}

/** Returns what subscribers, caches and monitors are told of the news that `write` makes, and a message behind them. */
function tell(
  write: (writer: NewsWriter, trackedKeys: Control['trackedKeys']) => void, isVoid = false, isNoLoop = false,
) {
  const [told, defects]: string[][] = [[], []];
  const note = (client: Client, bytes: Uint8Array): void => { told!.push(`${client.id} ${Buffer.from(bytes).toString().split('\r\n').filter((word) => /^[a-z_]/.test(word)).join(' ')}`); };
  const { audience, trackedKeys } = Control.create(1);
  const desk = new NewsDesk<Client>({
    door: 0, audience, trackedKeys, inOrder,
    deliver: (client, bytes, length) => note(client, bytes.subarray(0, length)), passOn() {}, onBroken() {}, onLeft() {},
    onCommands: (lines) => told!.push(`monitors ${Buffer.from(lines)}`),
    onMissed: ({ id }) => told!.push(`${id} is closed`),
    onScriptCall: () => { throw new Error('broken'); },
    onLost: () => told!.push('all are closed'),
    onDefect: (error) => defects!.push((error as Error).message),
  });
  const [subscriber, cache] = [clientOf(1), clientOf(2)];
  desk.broker.subscribe(subscriber, SubscriptionKind.channel, 'news');
  desk.tracking.begin(cache, { door: 0, redirect: undefined, redirectId: 0, isBroadcast: true, prefixes: [''], option: 'none', isNoLoop: false, isBroken: false });
  desk.notifications.configure('EA');
  desk.broker.subscribe(clientOf(3), SubscriptionKind.channel, '__keyevent@0__:del');
  desk.tracking.begin(clientOf(4), { ...cache.modes.tracking!, isBroadcast: false, prefixes: [], isNoLoop });

  const writer = new NewsWriter(() => false);
  write(writer, trackedKeys);
  writer.arguments(NewsKind.message, Request.of(0, ['PUBLISH', 'news', 'hello'].map((word) => Buffer.from(word))));
  const reader = new NewsReader();
  const bytes = writer.bytes.slice();
  reader.start(new Int32Array(bytes.buffer), bytes, 0, writer.length);
  reader.connection = 4;
  reader.isVoid = isVoid;
  desk.take(reader);
  return { told, defects };
}

it('hands on the rest after a defect, and has caches forget what they may not have heard of', () => {
  expect(tell((writer) => writer.text(NewsKind.scriptCall, 'get a'))).toEqual({
    told: ['2 invalidate _', '4 invalidate _', '1 message news hello'], defects: ['broken'],
  });
});

it.each([false, true])('tells a client with NOLOOP of expiry behind its command (unrelated: %s)', (isByNoClient) => {
  const key = Buffer.from('key');
  const { told } = tell((writer, trackedKeys) => {
    trackedKeys.add(0, key, 0, 3);
    writer.read(0, key, 0, 3);
    writer.isByNoClient = isByNoClient;
    writer.keyEvent(KeyEvent.expired.index, 0, key, 0, 3);
  }, false, true);
  expect(told!.includes('4 invalidate key')).toBe(isByNoClient);
});

function publish(writer: NewsWriter, channel: string, bytes: number): void {
  const words = [Buffer.from('PUBLISH'), Buffer.from(channel), Buffer.alloc(bytes)];
  writer.arguments(NewsKind.message, Request.of(0, words));
}

describe('news for which the process has no room', () => {
  it('close the subscribers that miss a message, and take no more memory', () => {
    const { told } = tell((writer) => {
      for (let i = 0; i < 50; i++) publish(writer, 'other', 2 ** 20);
      expect(writer.length).toBeLessThan(5 * 2 ** 20);
    });
    expect(told).toEqual(['1 is closed']);
  });

  it.each<[string, (writer: NewsWriter) => void]>([
    ['an event', (writer) => writer.keyEvent(KeyEvent.del.index, 0, Buffer.from('key'), 0, 3)],
    ['very many channels', (writer) => Array.from({ length: 2000 }, (_, i) => publish(writer, `c${i}`, 1))],
  ])('close all listeners, and empty caches, if they are about %s', (_, write) => {
    const { told } = tell((writer) => {
      publish(writer, 'other', 5 * 2 ** 20);
      write(writer);
    });
    expect(told!.slice(0, 3)).toEqual(['2 invalidate _', '4 invalidate _', 'all are closed']);
  });
});

describe('news of commands that may be lost, and may also stay,', () => {
  const key = Buffer.from('key');

  it('close the subscribers that they are for, and no others', () => {
    expect(tell(() => {}, true).told).toEqual(['1 is closed']);
    expect(tell((writer) => writer.keyEvent(KeyEvent.del.index, 0, key, 0, 3), true).told).toEqual(['3 is closed', '1 is closed', '2 invalidate key']);
  });

  it('count for caches, also reads, whose replies may have left', () => {
    const { told } = tell((writer, trackedKeys) => {
      trackedKeys.add(0, key, 0, 3);
      writer.read(0, key, 0, 3);
      writer.keyEvent(KeyEvent.set.index, 0, key, 0, 3);
    }, true);
    expect(told).toEqual(['4 invalidate key', '1 is closed', '2 invalidate key']);
  });

  it('reach monitors', () => {
    expect(tell((writer) => writer.arguments(NewsKind.commands, Request.of(0, [Buffer.from('PUBLISH'), key])), true).told).toEqual(['monitors key', '1 is closed']);
  });
});
