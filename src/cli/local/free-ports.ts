/** Checks whether the ports of a new cluster or group are free, by listening on them for a moment. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { Kind } from './local-nodes.ts';
import { reasonOf } from '../reason.ts';
import { CommandError } from '../usage.ts';

export interface NodePorts {
  readonly port: number;
  readonly busPort?: number;
  readonly httpPort: number | undefined;
}

/** Throws a CommandError that names the ports that are not free. */
export async function checkPorts(kind: Kind, host: string, nodes: readonly NodePorts[]): Promise<void> {
  const wanted = nodes.flatMap(({ port, busPort, httpPort }) => [
    { port, what: `port ${port}` },
    ...(busPort === undefined ? [] : [{ port: busPort, what: `port ${busPort} (the bus port of node ${port})` }]),
    ...(httpPort === undefined ? [] : [{ port: httpPort, what: `port ${httpPort} (the HTTP port of node ${port})` }]),
  ]);
  const refusals: string[] = [];
  for (const { port, what } of wanted) {
    const isShared = wanted.find((other) => other.port === port)!.what !== what;
    const reason = isShared ? `the ${kind} needs it for something else` : await whyNot(host, port);
    if (reason !== undefined) refusals.push(`${what}: ${reason}`);
  }
  if (refusals.length > 0) throw new CommandError(`cannot listen on ${host}\n${refusals.map((refusal) => `    ${refusal}`).join('\n')}`);
}

async function whyNot(host: string, port: number): Promise<string | undefined> {
  const server = createServer();
  try {
    server.listen(port, host);
    await once(server, 'listening');
  } catch (error) {
    return reasonOf(error);
  }
  server.close();
  await once(server, 'close');
  return undefined;
}
