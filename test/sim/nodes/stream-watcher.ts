/** Follows a node as a tool does that sends SYNC, and notes the order in which the stream for replicas has the clients' writes. */
import { Connection, encodeAll } from './connection.ts';
import type { Node } from './node.ts';
import type { Task, World } from './world.ts';

const historyKey = /\b(text|list|register|cached|queue|jobs)\d$/;
const token = /^t\w+/;

export class StreamWatcher {
  /** The tokens that each connection has brought, in order. */
  readonly orders: string[][] = [];
  #connection: Connection | undefined;
  #isStopped = false;

  *run(world: World, node: Node): Task {
    while (!this.#isStopped) {
      const connection = this.#connection = yield* Connection.open(world, node.machine.ip);
      if (connection !== undefined && !this.#isStopped) yield* this.#follow(connection);
      connection?.close();
      yield* world.sleep(200);
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#connection?.close();
  }

  *#follow(connection: Connection): Task {
    connection.send(encodeAll([['SYNC']]));
    if (!(yield* connection.skipDataSet())) return;
    const order: string[] = [];
    this.orders.push(order);
    for (let command = yield* connection.reply(); Array.isArray(command); command = yield* connection.reply()) {
      const [, key, value] = command as string[];
      if (historyKey.test(key ?? '')) order.push(...token.exec(value ?? '') ?? []);
    }
  }
}
