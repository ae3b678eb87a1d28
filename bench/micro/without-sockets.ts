/** Stand-ins for what surrounds a door that is fed from memory. */
import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { AccessControl } from '../../src/acl/access-control.ts';
import type { DoorServices } from '../../src/door/door-services.ts';
import type { Door } from '../../src/door/door.ts';
import { DirectConnection } from '../../src/socket/direct-connection.ts';

export function connectTo(door: Door): DirectConnection {
  const connection = new DirectConnection(new SwiftSocket() as unknown as Socket, 'tcp', '');
  connection.start(door.welcome(connection));
  return connection;
}

/** A socket whose system takes everything that is written. */
class SwiftSocket extends EventEmitter {
  readonly writableLength = 0;
  readonly destroyed = false;
  readonly remoteAddress = '127.0.0.1';
  readonly localAddress = '127.0.0.1';
  allowHalfOpen = false;

  write(): boolean {
    return true;
  }

  pause(): void {}

  resume(): void {}
}

/** With ACL `rules`, the clients belong to a user who has them. */
export function services(rules: readonly string[]): DoorServices {
  const access = new AccessControl({
    filePath: '', hasAllChannels: () => false, onChange: () => undefined, onRefusal: () => { throw new Error('the rules forbid a command of the load'); },
    log: () => undefined, shared: { write: () => undefined },
  });
  access.setUser('worker', rules);
  const outputLimits = { normal: { hardBytes: 0, softBytes: 0 } };
  const values = { 'latency-tracking': true, 'latency-target': 50, 'client-output-buffer-limit': outputLimits };
  return {
    node: { access, config: { values } } as unknown as DoorServices['node'],
    authenticationRequired: () => false,
    onConnect: (session) => { if (rules.length > 0) session.authenticate(access.find('worker')!); },
    onDisconnect: () => undefined,
    onDoorCommand: () => undefined,
    onWaitEnd: () => undefined,
    checkMemory: () => undefined,
    queryBufferLimitBytes: () => Infinity,
    onQueryBufferLimit: () => undefined,
    onForeignProtocol: () => undefined,
    outputLimitReached: () => false,
    endpointOf: () => '',
    countPresent: () => Promise.resolve(0),
    whenFreed: () => undefined,
    isOutOfMemory: () => false,
    noteArrival: () => performance.timeOrigin + performance.now(),
    beforeTurn: () => undefined,
    afterReplies: () => undefined,
    onSlots: () => undefined,
    showAtOnce: () => undefined,
  };
}
