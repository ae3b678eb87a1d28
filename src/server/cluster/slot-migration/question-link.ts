/** A second connection to the other node of a migration, for questions that its own link cannot carry. */
import type { ConfigValues } from '../../../config/options.ts';
import { identityGreetings } from '../../../forward/identity.ts';
import { Link, noPassword } from '../../../forward/link.ts';
import { connectToNode, loginWords } from '../../../socket/node-connection.ts';
import type { JobHost, Peer } from './job.ts';

/** Returns the AUTH command for a node; no words if there is no password. */
export function loginAt({ login }: Peer, values: ConfigValues): (string | Uint8Array)[] {
  return login?.map((word) => Buffer.from(word, 'latin1')) ?? loginWords(values);
}

export function openQuestionLink(
  { server }: { readonly server: Pick<JobHost['server'], 'config'> },
  node: Peer,
  onClose: (reason: string | undefined) => void,
): Link {
  const { values } = server.config;
  const port = values['tls-cluster'] ? node.tlsPort || node.port : node.port || node.tlsPort;
  const link = new Link(
    {
      connect: (_, onConnected) => connectToNode(values, node.ip, port, onConnected),
      soon: setImmediate,
      onClose: (_, reason) => onClose(reason),
    },
    { id: node.id, host: node.ip, port, address: `${node.ip}:${port}`, isUp: true },
    0,
  );
  const login = loginAt(node, values);
  const first = login.length === 0 ? { words: ['PING'] } : { words: login, tolerates: noPassword };
  link.open([first, ...identityGreetings(link.peer)]);
  return link;
}
