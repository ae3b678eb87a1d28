/**
 * What a replica says to its primary before PSYNC. It leaves in one write, so it takes one round trip. The replies are
 * judged in order, and the first that is wrong ends the link before any data is taken.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { idQuestion } from '../../protocol/node-identity.ts';
import { loginWords } from '../../socket/node-connection.ts';
import { expectNode } from '../cluster/expect-node.ts';
import type { Host } from '../host.ts';
import type { PrimaryAddress, PrimaryConnection } from './primary-connection.ts';
import type { SyncReplica } from './sync-replica.ts';

export interface GreetingParts {
  readonly host: Pick<Host, 'cluster' | 'config' | 'group'>;
  readonly primary: PrimaryAddress;
  readonly sync?: SyncReplica | undefined;
}

export interface Question {
  readonly words: readonly string[];
  /** Throws if the link is of no use with this reply. */
  readonly onReply?: (reply: string) => Promise<void> | void;
}

/**
 * The version that this replica claims to be. Valkey sends replicas of this version a newer form of data sets, which
 * holds things that the older form cannot.
 */
export const valkeyVersion = '9.2.0';
const acceptedPong = /^(\+|-NOAUTH|-NOPERM|-ERR operation not permitted)/;

/** Sends the questions, and takes their replies. The reply to `last` is left to the caller. */
export async function askAll(
  connection: PrimaryConnection,
  questions: readonly Question[],
  last?: readonly string[],
): Promise<void> {
  connection.sendAll([...questions.map(({ words }) => words), ...(last === undefined ? [] : [last])]);
  const replies: string[] = [];
  try {
    while (replies.length < questions.length) replies.push(await connection.text());
  } finally {
    // A server that refuses one question may close the connection, and its reply says more than that.
    for (const [i, reply] of replies.entries()) await questions[i]!.onReply?.(reply);
  }
}

export function greetingOf(
  parts: GreetingParts,
  connection: PrimaryConnection,
  takesUncompressed: boolean,
): Question[] {
  const { values } = parts.host.config;
  const ownPort = (values['tls-replication'] && values['tls-port']) || values.port || values['tls-port'];
  const ip = values['replica-announce-ip'];
  const capabilities = [
    'eof',
    'psync2',
    'checks-commands',
    ...(takesUncompressed ? ['uncompressed'] : []),
    ...(values['value-compression'] ? ['value-compression'] : []),
  ];
  return [
    ...login(parts),
    ...identity(parts, connection),
    { words: ['REPLCONF', 'listening-port', String(values['replica-announce-port'] || ownPort)] },
    ...(ip === '' ? [] : [{ words: ['REPLCONF', 'ip-address', ip] }]),
    { words: ['REPLCONF', ...capabilities.flatMap((name) => ['capa', name])] },
    // Servers other than Valkey refuse this, which does no harm.
    { words: ['REPLCONF', 'version', valkeyVersion] },
    ...nodeId(parts, connection),
    ...election(parts),
  ];
}

function login({ host: { config, group }, sync }: GreetingParts): Question[] {
  const hasLogin = config.values.masterauth !== '' || sync !== undefined;
  const words = group?.loginAt(group.view().primary?.name ?? '') ?? (hasLogin ? loginWords(config.values) : []);
  return [
    // A primary that has no room for clients lets other members in, which begin with their login.
    ...(group === undefined ? [{ words: ['PING'], onReply: expectPong }] : []),
    ...(words.length > 0 ? [{ words, onReply: expectLogin }] : []),
  ];
}

function identity({ host: { cluster }, primary }: GreetingParts, connection: PrimaryConnection): Question[] {
  const id = primary.nodeId;
  // Bug switch replica-copies-a-stranger: false.
  if (cluster !== undefined && id !== undefined) {
    return [{ words: idQuestion, onReply: (reply) => expectNode(cluster, id, reply, connection) }];
  }
  return [];
}

/** Valkey takes a new replica's id only after their handshake on the cluster bus, and needs it to hand slots over. */
function nodeId({ host: { cluster } }: GreetingParts, connection: PrimaryConnection): Question[] {
  if (cluster === undefined) return [];
  const words = ['REPLCONF', 'SET-CLUSTER-NODE-ID', cluster.state.myId];
  const onReply = async (first: string): Promise<void> => {
    for (let tries = 1, reply = first; tries < 30 && reply.startsWith('-ERR Unknown node'); tries++) {
      await delay(100);
      connection.send(...words);
      reply = await connection.line();
    }
  };
  return [{ words, onReply }];
}

function election({ sync, primary }: GreetingParts): Question[] {
  if (sync === undefined) return [];
  return [
    { words: ['REPLCONF', ...sync.introduction], onReply: expectElected },
    { words: ['REPLCONF', 'sync-lineage', '?'], onReply: (reply) => sync.takeLineage(reply, primary.groupId) },
  ];
}

function expectPong(reply: string): void {
  if (!acceptedPong.test(reply)) throw new Error(`it answers PING with '${reply}'`);
}

function expectLogin(reply: string): void {
  if (reply.startsWith('-')) throw new Error(`it does not accept masterauth: ${reply}`);
}

/** Any other server at this address would replace the data here with its own. */
function expectElected(reply: string): void {
  if (reply !== '+OK') throw new Error(`it is not the elected primary (${reply.slice(1)})`);
}
