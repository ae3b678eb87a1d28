/** Finds the keys of `tessera keys` on every primary, a page of SCAN at a time. */
import { randomUUID } from 'node:crypto';
import { ErrorReply, type Value } from '../move/resp-reader.ts';
import type { Node, Side } from '../move/side.ts';
import { CommandError } from '../usage.ts';
import type { KeysRequest } from './requests.ts';

/** SCAN looks at about so many keys for a page. */
export const scanCount = 1000;
/** Has a node with `cluster-forward` scan its own keys alone. */
const noForwarding = ['CLIENT', 'CAPA', 'redirect'];

/** Pages may be empty. Throws StartOver if keys may have been missed, because a node has restarted or slots have moved. */
export async function* matchingKeys(side: Side, request: KeysRequest): AsyncGenerator<string[]> {
  for (const node of side.nodes) yield* keysOfNode(side, node, request);
  await side.checkLayout();
}

/** SCAN shows a user all names. This leaves out those of keys that the user may not touch. */
export async function* visibleKeys(side: Side, request: KeysRequest): AsyncGenerator<string[]> {
  // Only the pattern `*` fits both of these.
  const refusal = (await side.askEach(request.db, 'EXISTS', ['', randomUUID()])).find((reply) => reply instanceof ErrorReply);
  if (refusal?.text.includes("'exists'") === true) throw new CommandError(`${side.name} says: ${refusal.text}`);
  for await (const keys of matchingKeys(side, request)) {
    const replies = refusal === undefined ? [] : await side.askEach(request.db, 'EXISTS', keys);
    yield keys.filter((_, i) => !(replies[i] instanceof ErrorReply));
  }
}

async function* keysOfNode(side: Side, node: Node, { db, match, type }: KeysRequest): AsyncGenerator<string[]> {
  const options = ['MATCH', match, 'COUNT', String(scanCount), ...(type === undefined ? [] : ['TYPE', type])];
  const mayForward = side.kind === 'cluster' && node.info.has('tessera_version');
  const setup = mayForward && await side.tryCall(node, db, ...noForwarding) !== undefined ? [noForwarding] : [];
  const pageAt = async (at: string): Promise<Value> => (await side.use(node, db, (link) => link.ask([...setup, ['SCAN', at, ...options]]))).at(-1)!;
  await side.tryCall(node, db, 'CLIENT', 'SETNAME', 'tessera-keys');
  let cursor = '0';
  do {
    const reply = await pageAt(cursor);
    if (reply instanceof ErrorReply) throw new CommandError(`${side.name} says: ${reply.text}`);
    const [next, keys] = reply as [string, string[]];
    if (keys.some((key) => typeof key !== 'string')) throw new CommandError(`${side.name} has a key whose name is longer than 4 MB`);
    yield mayForward && setup.length === 0 ? keys.filter((key) => side.nodeOf(key) === node) : keys;
    cursor = next;
  } while (cursor !== '0');
}
