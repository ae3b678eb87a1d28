/** The end of the door: whatever clients send, and whatever has waited, nothing is executed any more. */
import { describe, expect, it } from 'vitest';
import { answerAll, endCommands, isAnswering } from '../../../src/door/closing.ts';
import { DoorRig } from './door-rig.ts';

describe('once the door takes up no more commands', () => {
  it('what was sent to the shards is answered, and nothing behind it is executed', async () => {
    const rig = new DoorRig();
    const [client, idle] = [rig.connect(), rig.connect()];
    client.send('SET k 1');
    endCommands(rig.door);
    const answered = answerAll(() => isAnswering(rig.door));
    client.send('SET k 2', 'PING');
    await rig.drain();
    await answered;
    expect(client.received).toBe('+OK\r\n');
    expect([client.isClosed, idle.isClosed]).toEqual([true, true]);
    expect(await valueOf(rig)).toBe('$1\r\n1\r\n');
  });

  it('a command that was held back is dropped when its wait is over', async () => {
    const rig = new DoorRig();
    const [writer, reader] = [rig.connect(), rig.connect()];
    rig.door.pause.begin('client', Infinity, true);
    writer.send('SET k 1');
    reader.send('ECHO a');
    await rig.settle();
    endCommands(rig.door);
    rig.door.pause.end('client');
    await rig.drain();
    expect([writer.received, reader.received]).toEqual(['', '']);
    expect(await valueOf(rig)).toBe('$-1\r\n');
  });

  it('clients that come are closed, and replicas are heard', async () => {
    const rig = new DoorRig();
    const replica = rig.connect();
    replica.session.who.isReplica = true;
    endCommands(rig.door);
    const late = rig.connect();
    late.send('SET k 1');
    replica.send('PING');
    await rig.drain();
    expect(late).toMatchObject({ received: '', isClosed: true });
    expect(replica).toMatchObject({ received: '+PONG\r\n', isClosed: false });
  });
});

/** Returns the reply to GET k of a client that may still ask. */
async function valueOf(rig: DoorRig): Promise<string> {
  const client = rig.connect();
  client.session.closing = false;
  client.send('GET k');
  await rig.drain();
  return client.received;
}
