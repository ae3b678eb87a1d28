/** A second connection to the other node of a migration, for questions that its own link cannot carry. */
import type { NodeInfo } from '../../../cluster/node-info.ts';
import { identityGreetings } from '../../../forward/identity.ts';
import { Link, noPassword } from '../../../forward/link.ts';
import { connectToNode, loginWords } from '../../../socket/node-connection.ts';
import type { JobHost } from './job.ts';

export function openQuestionLink(
  { server }: JobHost,
  node: NodeInfo,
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
  const login = loginWords(values);
  const first = login.length === 0 ? { words: ['PING'] } : { words: login, tolerates: noPassword };
  link.open([first, ...identityGreetings(link.peer)]);
  return link;
}
