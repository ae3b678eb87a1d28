/** A wire that accepts clients, for the tests of each driver. */
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Server, Socket } from 'node:net';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll } from 'vitest';
import { acceptOn, idleSocketOver, stopAccepting, takeDescriptor } from '../../../../src/socket/accept.ts';
import type { ConnectionOwner } from '../../../../src/socket/connection.ts';
import { addressesOf } from '../../../../src/socket/peer-address.ts';
import { Wire } from '../../../../src/socket/wire/wire.ts';
import type { WireConnection } from '../../../../src/socket/wire/wire-connection.ts';

/** What became of a connection, as its owner was told. */
export class Owner implements ConnectionOwner {
  readonly connection: WireConnection;
  readonly received: Buffer[] = [];
  hasEnded = false;
  isClosed = false;
  writableCount = 0;
  answer: (bytes: Buffer) => void = () => undefined;

  constructor(connection: WireConnection) {
    this.connection = connection;
  }

  onBytes(bytes: Uint8Array, start: number, end: number): void {
    const copy = Buffer.from(bytes.subarray(start, end));
    this.received.push(copy);
    this.answer(copy);
  }

  onWritable(): void {
    this.writableCount++;
  }

  onEnd(): void {
    this.hasEnded = true;
  }

  onClose(): void {
    this.isClosed = true;
  }

  send(bytes: Uint8Array): void {
    this.connection.output.append(bytes, 0, bytes.length);
    this.connection.output.flush();
  }
}

/** Listens during the tests of the current suite. */
export function listenOn(wire: Wire) {
  const owners: Owner[] = [];
  let server: Server;
  let port = 0;

  const take = (handle: Parameters<typeof idleSocketOver>[0]): void => {
    const accepted = idleSocketOver(handle);
    const addresses = addressesOf(accepted, 'tcp', '');
    const connection = wire.adopt(takeDescriptor(accepted), addresses);
    const owner = new Owner(connection);
    owners.push(owner);
    connection.start(owner);
  };

  beforeAll(async () => {
    server = await acceptOn({ host: '127.0.0.1', port: 0 }, { take, failed: () => undefined });
    port = (server.address() as { port: number }).port;
  });

  afterAll(async () => {
    for (const { connection } of owners) connection.closeNow();
    await stopAccepting(server);
  });

  /** Connects a client. Returns it with the owner of its connection. */
  async function join(): Promise<{ client: Socket; owner: Owner }> {
    const client = connect({ host: '127.0.0.1', port, allowHalfOpen: true });
    client.on('error', () => undefined);
    await once(client, 'connect');
    const address = `127.0.0.1:${client.localPort}`;
    const find = (): Owner | undefined =>
      owners.findLast(({ connection, isClosed }) => !isClosed && connection.peerAddress === address);
    await until(() => find() !== undefined);
    return { client, owner: find()! };
  }

  /** Has the owner answer with last words and close. Resolves with what the client has got by the end. */
  async function quit({ client, owner }: { client: Socket; owner: Owner }): Promise<string> {
    owner.answer = () => {
      owner.send(Buffer.from('bye'));
      owner.connection.closeAfterFlush();
    };
    let received = '';
    client.on('data', (bytes) => (received += bytes));
    client.write('QUIT');
    await once(client, 'end');
    return received;
  }

  /** Gives Node six kinds of work while the wire sleeps. Resolves with their names once all are done. */
  async function leaveWorkBehind(): Promise<string[]> {
    await sleep(30);
    await nextTurn();
    await Promise.resolve();
    const { client, owner } = await join();
    // Each of these is left behind by a client's bytes, while the thread serves sockets.
    const seen: string[] = [];
    owner.answer = () => {
      void Promise.resolve().then(() => seen.push('promise'));
      process.nextTick(() => seen.push('tick'));
      setImmediate(() => seen.push('immediate'));
      setTimeout(() => seen.push('timer'), 5);
      const another = connect(port, '127.0.0.1', () => {
        seen.push('socket');
        another.destroy();
      });
      wire.soon(() => seen.push('soon'));
    };
    client.write('x');
    await until(() => seen.length === 6);
    client.destroy();
    return seen;
  }

  return { owners, join, quit, leaveWorkBehind };
}

export async function until(isSo: () => boolean): Promise<void> {
  while (!isSo()) await sleep(2);
}
