/** The order in which a door hands on the messages of several shards. */
import { describe, expect, it, vi } from 'vitest';
import { Interest } from '../../../../src/channel/audience.ts';
import { Setting } from '../../../../src/channel/control.ts';
import { KeyEvent } from '../../../../src/effects/key-events.ts';
import { sized } from '../../../support/long-run.ts';
import { replyRingBytes } from '../../shard/rig-node.ts';
import { DoorRig } from '../door-rig.ts';

/** `told` has the key of each SET that subscribers would be told of. */
function open(doorCount = 1) {
  const rig = new DoorRig(2, { doorCount });
  const told: string[] = [];
  rig.control.settings[Setting.eventClasses] = KeyEvent.set.classes;
  rig.control.audience.setInterest(Interest.keyEvents, 0, true);
  rig.onNews = (news) => { while (news.next()) told.push(Buffer.from(news.first()).toString()); };
  return { rig, told, a: rig.keyOf(0), b: rig.keyOf(1) };
}

describe('messages', () => {
  it.each([0, 1])('of a pipeline in door %i leave in the order of its commands, whichever shard is first', async (door) => {
    const { rig, told, a, b } = open(2);
    rig.connect('tcp', door).send(`SET ${a} 1`, `SET ${b} 1`, `SET ${a} 2`, `SET ${b} 2`);
    await rig.drain(1);
    expect(told).toEqual([]);
    await rig.drain(0);
    expect(told).toEqual([a, b, a, b]);
  });

  it('do not overtake the reply to an earlier read, which a client would cache for good', async () => {
    const { rig, a, b } = open();
    const reader = rig.connect();
    rig.onNews = () => rig.door.push(reader.session, Buffer.from('>changed'));
    reader.send(`GET ${a}`, `GET ${b}`);
    await rig.drain(1);
    rig.connect().send(`SET ${b} 1`);
    await rig.drain(1);
    await rig.drain(0);
    expect(reader.received).toBe('$-1\r\n$-1\r\n>changed');
  });

  it('come before a listener\'s reply that shows a later write, though its shard is first', async () => {
    const { rig, a, b } = open(2);
    const listener = rig.connect();
    listener.session.modes.isRedirectTarget = true;
    rig.onNews = (news) => { while (news.next()) rig.door.push(listener.session, Buffer.from(`>${Buffer.from(news.first())} `)); };
    rig.connect('tcp', 1).send(`SET ${a} 1`, `SET ${b} 1`);
    await rig.settle();
    listener.send(`GET ${b}`);
    await rig.drain(1);
    expect(listener.received).toBe('');
    await rig.drain(0);
    expect(listener.received).toBe(`>${a} >${b} $1\r\n1\r\n`);
  });

  it('fit in with a listener\'s replies in a batch that it shares with writers', async () => {
    const { rig, a } = open();
    const [first, listener, last] = [rig.connect(), rig.connect(), rig.connect()];
    listener.session.modes.isRedirectTarget = true;
    rig.onNews = () => rig.door.push(listener.session, Buffer.from('>changed '));
    first.send(`SET ${a} 1`);
    listener.send(`GET ${a}`);
    last.send(`SET ${a} 2`);
    await rig.drain();
    expect(listener.received).toBe('>changed $1\r\n1\r\n>changed ');
  });

  it('come before the reply to a listener\'s PING, if they are in the rings by then', async () => {
    const { rig, a } = open(2);
    const listener = rig.connect();
    listener.session.modes.isRedirectTarget = true;
    rig.onNews = () => rig.door.push(listener.session, Buffer.from('>changed '));
    rig.connect('tcp', 1).send(`SET ${a} 1`);
    await rig.settle();
    rig.node.work(0);
    listener.send('PING');
    await rig.settle();
    expect(listener.received).toBe('>changed +PONG\r\n');
  });

  it('do not wait for a batch of one shard, of which nobody knows yet', async () => {
    const { rig, told, a, b } = open();
    rig.connect().send(`SET ${a} 1`);
    await rig.settle();
    rig.connect().send(`SET ${b} 1`);
    await rig.drain(1);
    expect(told).toEqual([b]);
  });

  it('have the order in which their shards were done, also for a door that looks only after both', async () => {
    const { rig, told, a, b } = open();
    for (const key of [a, b]) {
      rig.connect().send(`SET ${key} 1`);
      await rig.settle();
    }
    rig.node.work(1);
    rig.node.work(0);
    await rig.settle();
    expect(told).toEqual([b, a]);
  });

  it('are written before the reply to their command leaves, also if a large reply follows it', async () => {
    const { rig, a } = open();
    const [writer, reader] = [rig.connect(), rig.connect()];
    writer.send(`SETRANGE ${a} 3000000 x`);
    await rig.drain();
    writer.send(`SET {${a}}2 1`);
    reader.send(`GET ${a}`);
    const wasAnswered: boolean[] = [];
    rig.node.onFullReplies = () => {
      rig.door.deliveries.deliverAll();
      wasAnswered.push(writer.session.replies.isSettled);
    };
    await rig.drain();
    expect([new Set(wasAnswered), writer.received]).toEqual([new Set([false]), ':3000001\r\n+OK\r\n']);
  });

  it('keep their order if they come while the door looks from one ring to the next', async () => {
    const { rig, told, a, b } = open();
    for (const key of [a, b]) {
      rig.connect().send(`SET ${key} 1`);
      await rig.settle();
    }
    // The first look misses the earlier message.
    vi.spyOn(rig.control, 'takeReplies').mockImplementationOnce(() => {
      rig.node.work();
      return 0b10;
    });
    rig.door.deliveries.deliverAll();
    await rig.settle();
    expect(told).toEqual([a, b]);
  });

  it('that are larger than a ring come whole', async () => {
    const keyBytes = sized(replyRingBytes + 100_000, 3_000_000);
    const { rig, told, a } = open();
    const client = rig.connect();
    client.send(`EVAL "redis.call('SET', KEYS[1] .. string.rep('x', ${keyBytes}), 1)" 1 {${a}}`);
    await rig.drain();
    expect(client.received).toBe('$-1\r\n');
    expect(told.map((key) => key === `{${a}}${'x'.repeat(keyBytes)}`)).toEqual([true]);
  });
});
