/**
 * Performs one case of a script against one server and notes the reply bytes of every step.
 *
 * A step has several replies when its bytes hold several commands; they are joined, and a
 * connection that the server closed leaves CLOSED_MARK. In bursts, neighbouring commands of one
 * connection are sent in a single write: the replies must be the same.
 */
import { CLOSED, RespClient, encodeCommand } from '../support/resp-client.ts';
import { splitElements } from '../support/resp-reply.ts';
import { freeze, pass, unfreeze } from '../support/server-time.ts';
import type { Server } from '../support/server.ts';
import { connect } from '../support/start-server.ts';
import type { Transport } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { CLOSED_MARK } from './answer-text.ts';
import type { Case, Protocol, Script, Step } from './script.ts';

export interface Mode {
  readonly transport: Transport;
  readonly protocol: Protocol;
  readonly bursts: boolean;
}

/** Several nodes that stand for one server. The first has the data, and each connection goes to the one that `pick` returns. */
export interface Nodes {
  readonly all: readonly Server[];
  readonly pick: () => Server;
  /** The answers wanted. A message from another node may come behind the end of its step, and is waited for. */
  readonly expected?: readonly Buffer[];
}

/** A command that nobody has: it is answered by its name, before authentication too. */
const SENTINEL = 'this-is-the-end-of-the-raw-step';
const SCAN_CALLS_MAX = 10_000;

/** Returns the answers of the case's steps, in order. */
export async function performCase(server: Server | Nodes, script: Script, performed: Case, mode: Mode): Promise<Buffer[]> {
  const nodes: Nodes = 'all' in server ? server : { all: [server], pick: () => server };
  const operate: Operate = async (work, count = nodes.all.length) => {
    for (const node of nodes.all.slice(0, count)) await operateServer(node, script, work);
  };
  // Where a script says how much time passes, no other does.
  const isTimed = performed.steps.some(({ kind }) => kind === 'sleep');
  await operate(async (operator) => {
    await emptyServer(operator, script);
    if (isTimed) await freeze(operator);
  });
  const clients = new Clients(nodes, mode);
  try {
    const answers: Buffer[] = [];
    while (answers.length < performed.steps.length) {
      const burst = takeBurst(performed.steps, answers.length, mode.bursts);
      const client = await clients.named(burst[0]!.client);
      // What a node tells of its own state is asked of the one that has the data.
      if (nodes.all.length > 1 && burst[0]!.kind === 'until') await operate(async (operator) => void answers.push(await performStep(operator, burst[0]!, operate)), 1);
      else answers.push(...(burst.length > 1 ? await sendBurst(client, burst) : [await performStep(client, burst[0]!, operate)]));
      const last = answers.length - 1;
      const awaitedBytes = burst[0]!.kind === 'all' && burst[0]!.words.length === 0 ? nodes.expected?.[last]?.length ?? 0 : 0;
      while (answers[last]!.length < awaitedBytes) answers[last] = Buffer.concat([answers[last]!, await readAnswer(client, burst[0]!)]);
      if (burst[0]!.kind === 'close') clients.forget(burst[0]!.client);
    }
    return answers;
  } finally {
    clients.close();
    if (isTimed) await operate(unfreeze);
  }
}

class Clients {
  readonly #nodes: Nodes;
  readonly #mode: Mode;
  readonly #open = new Map<string, RespClient>();

  constructor(nodes: Nodes, mode: Mode) {
    this.#nodes = nodes;
    this.#mode = mode;
  }

  async named(name: string): Promise<RespClient> {
    let client = this.#open.get(name);
    if (client === undefined) {
      client = await connect(this.#nodes.pick(), this.#mode.transport);
      this.#open.set(name, client);
      if (this.#mode.protocol === 3) await client.call('HELLO', 3);
    }
    return client;
  }

  /** Forgets a client's connection, so that its next step is made over a new one. */
  forget(name: string): void {
    this.#open.delete(name);
  }

  close(): void {
    for (const client of this.#open.values()) client.close();
  }
}

/** Does something to the server, or to the first `count` nodes, over a connection of its own, apart from those of the case. */
type Operate = (work: (operator: RespClient) => Promise<void>, count?: number) => Promise<void>;

async function operateServer(server: Server, script: Script, work: (operator: RespClient) => Promise<void>): Promise<void> {
  const operator = await connect(server);
  try {
    const password = script.config['requirepass'];
    if (password !== undefined) await operator.call('AUTH', password);
    await work(operator);
  } finally {
    operator.close();
  }
}

async function emptyServer(client: RespClient, script: Script): Promise<void> {
  // A server may notice only now that subscribers of the case before have gone, and would count them as receivers.
  await until('there are no subscribers', async () => !/ (?:sub|psub|ssub)=[1-9]/.test(String(await client.call('CLIENT', 'LIST'))));
  const reply = await client.call('FLUSHALL');
  if (script.config['cluster-enabled'] === 'yes') await client.call('CLUSTER', 'FLUSHSLOTS');
  if (reply !== 'OK') throw new Error(`FLUSHALL before a case: ${JSON.stringify(reply)}`);
}

function takeBurst(steps: readonly Step[], from: number, bursts: boolean): readonly Step[] {
  const first = steps[from]!;
  let end = from + 1;
  if (bursts && first.kind === 'command') {
    while (steps[end]?.kind === 'command' && steps[end]?.client === first.client) end++;
  }
  return steps.slice(from, end);
}

async function sendBurst(client: RespClient, steps: readonly Step[]): Promise<Buffer[]> {
  client.write(Buffer.concat(steps.map((step) => encodeCommand(step.words))));
  const answers: Buffer[] = [];
  for (const step of steps) answers.push(await readAnswer(client, step));
  return answers;
}

async function performStep(client: RespClient, step: Step, operate: Operate): Promise<Buffer> {
  switch (step.kind) {
    case 'sleep':
      await operate((operator) => pass(operator, Number(step.words[0])));
      return Buffer.alloc(0);
    case 'until':
      await until(step.line, async () => (await client.callRaw(...step.words.slice(1))).includes(step.words[0]!));
      return Buffer.alloc(0);
    case 'raw':
      return await sendRaw(client, step.words, step);
    case 'all':
      return await sendRaw(client, step.words.length === 0 ? [] : [encodeCommand(step.words)], step);
    case 'send':
      client.write(encodeCommand(step.words));
      return Buffer.alloc(0);
    case 'read':
      return await readReplies(client, Number(step.words[0] ?? 1), step);
    case 'close':
      client.close();
      return Buffer.alloc(0);
    case 'scan':
      return await scanToEnd(client, step);
    case 'command':
      client.write(encodeCommand(step.words));
      return await readAnswer(client, step);
  }
}

async function readAnswer(client: RespClient, step: Step): Promise<Buffer> {
  try {
    const reply = await client.readReply();
    return reply === CLOSED ? Buffer.from(CLOSED_MARK) : reply;
  } catch (error) {
    throw new Error(`${(error as Error).message} (${step.line})`, { cause: error });
  }
}

async function readReplies(client: RespClient, count: number, step: Step): Promise<Buffer> {
  const replies: Buffer[] = [];
  while (replies.length < count) replies.push(await readAnswer(client, step));
  return Buffer.concat(replies);
}

/** Sends the bytes; every reply counts until that to the sentinel behind them. */
async function sendRaw(client: RespClient, bytes: readonly Uint8Array[], step: Step): Promise<Buffer> {
  client.write(Buffer.concat([...bytes, encodeCommand([SENTINEL])]));
  const replies: Buffer[] = [];
  for (;;) {
    const reply = await readAnswer(client, step);
    if (reply.includes(SENTINEL)) return Buffer.concat(replies);
    replies.push(reply);
    if (reply.equals(Buffer.from(CLOSED_MARK))) return Buffer.concat(replies);
  }
}

/** Returns the elements of every page as one reply, sorted, each once. */
async function scanToEnd(client: RespClient, step: Step): Promise<Buffer> {
  const words = [...step.words];
  const cursorAt = String(words[0]).toUpperCase() === 'SCAN' ? 1 : 2;
  const seen = new Set<string>();
  for (let call = 0; call < SCAN_CALLS_MAX; call++) {
    const reply = await client.callRaw(...words);
    const [cursor, page] = splitElements(reply)?.elements ?? [];
    if (cursor === undefined || page === undefined) return reply;
    for (const element of splitElements(page)?.elements ?? []) seen.add(element.toString('latin1'));
    words[cursorAt] = cursor.subarray(cursor.indexOf(10) + 1, -2);
    if (words[cursorAt].equals(Buffer.from('0'))) return Buffer.from(`~${seen.size}\r\n${[...seen].toSorted().join('')}`, 'latin1');
  }
  throw new Error(`no end after ${SCAN_CALLS_MAX} pages (${step.line})`);
}
