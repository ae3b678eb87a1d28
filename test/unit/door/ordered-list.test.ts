/** What a door does for a listener by itself takes its place among the messages of shards. */
import { expect, it } from 'vitest';
import { Interest } from '../../../src/channel/audience.ts';
import { Setting } from '../../../src/channel/control.ts';
import { Behind } from '../../../src/door/deliveries.ts';
import { KeyEvent } from '../../../src/effects/key-events.ts';
import { Message } from '../../../src/messages/message.ts';
import { Request } from '../../../src/protocol/request.ts';
import { MainCalls } from '../../../src/server/doors/main-calls.ts';
import { DoorRig } from './door-rig.ts';

/** The listener is told "event" for each SET. */
async function open(doorsExecute = false) {
  const rig = new DoorRig(2, { doorsExecute });
  const listener = rig.connect();
  listener.send('SUBSCRIBE news');
  await rig.settle();
  const before = listener.received.length;
  const tell = (text: string) => (): void => rig.door.deliveries.push(listener.session, Buffer.from(`${text} `));
  rig.control.settings[Setting.eventClasses] = KeyEvent.set.classes;
  rig.control.audience.setInterest(Interest.keyEvents, 0, true);
  rig.onNews = tell('event');
  return { rig, listener, tell, heard: () => listener.received.slice(before).match(/[a-z]+/g)?.join(' ') ?? '' };
}

async function leaveEventInRing(rig: DoorRig): Promise<void> {
  rig.connect().send('SET a 1');
  await rig.settle();
  rig.node.work();
}

async function executeHalfABatch(rig: DoorRig): Promise<void> {
  rig.connect().send(`SET ${rig.keyOf(0)} 1`, `SET ${rig.keyOf(1)} 1`);
  await rig.drain(0);
}

it('nothing is pushed from outside the list', async () => {
  const { tell } = await open();
  expect(tell('around')).toThrow('an entry of the list');
});

it('a step runs between the messages of earlier and of later batches, and PING waits for no shard', async () => {
  const { rig, listener, tell, heard } = await open();
  await executeHalfABatch(rig);
  rig.door.deliveries.inOrder(tell('first'), Behind.batches);
  rig.door.deliveries.inOrder(tell('second'), Behind.batches);
  rig.connect().send(`SET ${rig.keyOf(0)} 2`);
  listener.send('PING');
  await rig.drain(0);
  expect(heard()).toBe('pong');
  await rig.drain();
  expect(heard()).toBe('pong event event first second event');
});

it('a step runs between two direct commands', async () => {
  const { rig, tell, heard } = await open(true);
  rig.connect().send('SET a 1');
  rig.door.deliveries.inOrder(tell('step'));
  rig.connect().send('SET a 2');
  await rig.drain();
  expect(heard()).toBe('event step event');
});

it('a message of another node waits as a copy', async () => {
  const { rig, heard } = await open();
  const content = Buffer.from('text');
  await leaveEventInRing(rig);
  rig.door.services.node.messages.deliver(new Message().to(Buffer.from('news')).of(content));
  content.fill('x');
  await rig.settle();
  expect(heard()).toBe('event message news text');
});

it('a subscriber is closed once too many of those wait', async () => {
  const { rig, listener } = await open();
  const message = new Message().to(Buffer.from('news')).of(Buffer.alloc(33 * 1024 * 1024));
  await leaveEventInRing(rig);
  const closed = [1, 2, 3].map(() => rig.door.services.node.messages.deliver(message) === 1 && listener.session.closing);
  expect(closed).toEqual([false, false, true]);
});

it('a reply of the main thread follows the messages that have come meanwhile', async () => {
  const { rig, listener: { session }, heard } = await open();
  const main = new MainCalls(() => rig.door, { post() {}, postShort() {} } as never);
  main.execute(session, Request.of(0, [Buffer.from('DEBUG')]));
  await leaveEventInRing(rig);
  main.append(session, Buffer.from('reply '), 0, 6);
  main.read(session, { kind: 'done', client: session.index });
  await rig.settle();
  expect(heard()).toBe('event reply');
});

it.each([false, true])('the end of a wait for keys follows earlier messages (the client leaves meanwhile: %s)', async (leaves) => {
  const { rig } = await open();
  const blocked = rig.connect();
  blocked.send('HELLO 3', 'SUBSCRIBE other', 'BLPOP jobs 0');
  await rig.drain();
  const before = blocked.received.length;
  rig.control.audience.setInterest(Interest.keyEvents, 0, true);
  rig.onNews = () => { if (!leaves) rig.door.deliveries.push(blocked.session, Buffer.from('event ')); };
  await leaveEventInRing(rig);
  expect(rig.door.keyWaits.stop(blocked.session)).toBe(true);
  if (leaves) rig.door.closeNow(blocked.session);
  await rig.drain();
  expect([blocked.received.slice(before), blocked.session.replies.owed, rig.defects]).toEqual([leaves ? '' : 'event _\r\n', 0, []]);
});

it('a PUBLISH during a load does not overtake the messages of a batch whose first half its client has read', async () => {
  const { rig, heard } = await open();
  await executeHalfABatch(rig);
  const publisher = rig.connect();
  publisher.send(`GET ${rig.keyOf(0)}`);
  rig.door.loading = true;
  publisher.send('PUBLISH news text');
  await rig.drain(0);
  expect(publisher.received).toMatch(/^\$1\r\n1\r\n/);
  await rig.drain();
  expect(heard()).toBe('event event message news text');
});

it('a PUBLISH during a load does not overtake a SUBSCRIBE that waits', async () => {
  const { rig } = await open();
  const [late, publisher] = [rig.connect(), rig.connect()];
  await executeHalfABatch(rig);
  late.send('SUBSCRIBE other');
  rig.door.loading = true;
  publisher.send('PUBLISH other text');
  await rig.drain();
  expect([publisher.received, late.received]).toEqual([':1\r\n', expect.stringContaining('text')]);
});

it('a client that leaves while its SUBSCRIBE waits leaves nothing behind', async () => {
  const { rig } = await open();
  const late = rig.connect();
  await executeHalfABatch(rig);
  late.send('SUBSCRIBE other');
  rig.door.closeNow(late.session);
  await rig.drain();
  expect([late.session.subscriptions, rig.control.audience.doorsWith(Interest.messages), rig.defects]).toEqual([undefined, 0, []]);
});
