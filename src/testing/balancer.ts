/** A TCP load balancer in the test's own process, so that an application has one address for a whole group. It keeps no process from ending. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';

interface Target {
  readonly host: string;
  readonly port: number;
}

export interface Balancer {
  readonly port: number;
  close(): void;
}

/** Passes each new connection to the next of the `targets` of that moment. */
export async function startBalancer(host: string, targets: () => readonly Target[]): Promise<Balancer> {
  const clients = new Set<Socket>();
  let turn = 0;
  const server = createServer({ noDelay: true }, (client) => {
    const healthy = targets();
    const target = healthy[turn++ % healthy.length];
    if (target === undefined) return void client.destroy();
    clients.add(client);
    client.once('close', () => clients.delete(client));
    const member = connect({ host: target.host, port: target.port, noDelay: true });
    for (const [from, to] of [[client, member], [member, client]] as const) {
      from.unref().on('error', () => undefined).once('close', () => to.destroySoon()).pipe(to);
    }
  }).listen(0, host).unref();
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    close() {
      server.close();
      for (const client of clients) client.destroy();
    },
  };
}
