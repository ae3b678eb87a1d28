/**
 * Executes the commands of the key browser and the console, with the rights of the page's user, on this node or another member of its
 * cluster. The request is JSON and the response RESP2, so that bytes and digits stay exact both ways.
 *
 *   db         the database
 *   node       a member's id, or its address as MOVED gives it; '' for this node
 *   commands   each a list of words with one character for each byte, or a line as it is typed for redis-cli
 *   isDryRun   if true, nothing is executed, and each reply is 1 if the user may execute the command here, or else 0
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { byteText } from '../../base/text-file.ts';
import { splitWords } from '../../base/words.ts';
import { type Member, membersOf } from '../../health/members.ts';
import { jsonBytesMax } from '../commands/read-commands.ts';
import { forServer } from '../commands/redis-api.ts';
import type { HttpClient } from '../http-client.ts';
import { HttpError } from '../http-error.ts';
import type { HttpHost, Words } from '../http-host.ts';
import { PeerLink } from '../peer-link.ts';
import { readBody } from '../read-body.ts';
import { errorOf } from '../replies.ts';
import { allowedOf, rejectionsOf } from '../rights.ts';
import { sendBytes } from '../send-body.ts';
import { withVisibleKeys } from './visible-keys.ts';

interface PageRequest {
  readonly db: number;
  readonly node: string;
  readonly commands: readonly Words[];
  readonly isDryRun: boolean;
  /** Whether each is a line of the console, whose reply is shown as redis-cli would get it. */
  readonly isTyped: readonly boolean[];
}

/** Makes a node answer for its own keys alone, though it has `cluster-forward`. The page goes from node to node by itself. */
const noForwarding = ['CLIENT', 'CAPA', 'redirect'];
/** Commands that a node may allow only from its own host. Another node on that host would lend its address to a remote user. */
const hostBound = /^(debug |module |config set$)/i;
/** Dry runs are executed in the node's own name, so no limit for clients bounds them. */
const dryRunsMax = 1000;

export async function answerPageCommands(host: HttpHost, client: HttpClient, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const asked = requestOf(await readBody(client, request, jsonBytesMax));
  const replies = await (asked.isDryRun ? dryRun(host, client, asked) : execute(host, client, asked));
  response.writeHead(200, { 'Content-Type': 'application/octet-stream' });
  await sendBytes(client, response, replies);
}

async function dryRun(host: HttpHost, { user }: HttpClient, { db, commands }: PageRequest): Promise<Buffer[]> {
  if (commands.length > dryRunsMax) throw new HttpError(400, `ERR a dry run has at most ${dryRunsMax} commands`);
  const rejections = await rejectionsOf(host, user, commands, db);
  return rejections.map((rejection) => Buffer.from(rejection === undefined ? ':1\r\n' : ':0\r\n'));
}

async function execute(host: HttpHost, client: HttpClient, asked: PageRequest): Promise<Buffer[]> {
  const { db, node, commands, isTyped } = asked;
  const member = node === '' ? undefined : await memberNamed(host, node);
  const setup = host.config.values['cluster-forward'] && host.config.values['cluster-enabled'] ? await allowedOf(host, client.user, [noForwarding]) : [];
  const all = [...setup, ...commands];
  const replies = member === undefined || member.flags.includes('myself') ? await executeHere(client, db, all) : await executeOn(member, host, client, all);
  return replies.slice(setup.length).map((reply, i) =>
    (String(commands[i]![0]).toLowerCase() === 'scan' && !isTyped[i] ? withVisibleKeys(reply, host.access.find(client.user), db) : reply));
}

function requestOf(body: Buffer): PageRequest {
  const malformed = new HttpError(400, 'ERR the request has to be JSON with db, node and commands');
  let parsed: { db?: unknown; node?: unknown; commands?: unknown; isDryRun?: unknown } | null;
  try {
    parsed = JSON.parse(String(body)) as typeof parsed;
  } catch {
    throw malformed;
  }
  const { db, node, commands, isDryRun } = parsed ?? {};
  if (typeof db !== 'number' || typeof node !== 'string' || !Array.isArray(commands) || commands.length === 0) throw malformed;
  return {
    db, node, isDryRun: isDryRun === true,
    isTyped: commands.map((command) => typeof command === 'string'),
    commands: commands.map((command: unknown) => {
      const words: unknown = typeof command === 'string' ? splitWords(command)?.map(byteText) : command;
      if (words === undefined) throw new HttpError(400, 'ERR Protocol error: unbalanced quotes in request');
      if (!Array.isArray(words) || words.length === 0 || !words.every((word) => typeof word === 'string')) throw malformed;
      return forServer(words.map((word) => Buffer.from(word, 'latin1')));
    }),
  };
}

/** Only members are ever connected to. */
async function memberNamed({ ask }: HttpHost, node: string): Promise<Member> {
  const [nodes] = await ask(['CLUSTER', 'NODES']);
  const member = (nodes instanceof Error ? [] : membersOf(String(nodes)))
    .find(({ id, ip, port, hostname }) => [id, `${ip}:${port}`, `${hostname || ip}:${port}`].includes(node));
  if (member === undefined) throw new HttpError(400, `ERR Unknown node ${node.slice(0, 128)}`);
  return member;
}

async function executeHere(client: HttpClient, db: number, commands: readonly Words[]): Promise<readonly Buffer[]> {
  const rejection = db === 0 ? undefined : errorOf((await client.execute([['SELECT', String(db)]]))[0]!);
  if (rejection !== undefined) throw new HttpError(400, rejection);
  return await client.execute(commands);
}

/** The user needs the rights on this node as well, so that the page is no way around its rules. If one command lacks them, none is sent. */
async function executeOn({ id, address }: Member, host: HttpHost, client: HttpClient, commands: readonly Words[]): Promise<readonly Buffer[]> {
  if (commands.some(([name, subcommand = '']) => hostBound.test(`${String(name)} ${String(subcommand)}`))) {
    throw new HttpError(403, `ERR DEBUG, MODULE and CONFIG SET are not passed on to other nodes: open the page of ${address}`);
  }
  const rejection = (await rejectionsOf(host, client.user, commands)).find((text) => text !== undefined);
  if (rejection !== undefined) throw new HttpError(403, rejection);
  let link: PeerLink | undefined;
  try {
    link = await PeerLink.open(host, id, client.login);
    client.onClose = () => link!.close();
    if (client.socket.destroyed) link.close();
    const replies = await link.execute(commands);
    client.requestBytes += replies.reduce((sum, { length }) => sum + length, 0);
    return replies;
  } catch (error) {
    throw new HttpError(502, `ERR no reply from ${address}: ${(error as Error).message}`);
  } finally {
    link?.close();
  }
}
