/**
 * Stands in for the libraries that no package source of the tests has. Each replay greets, looks the primary up, and
 * reconnects as the library's sources do by default, with one command at a time. None of a library's code runs.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { CLOSED, RespClient, type Word } from '../../support/resp-client.ts';
import { decodeReply, ReplyError } from '../../support/resp-reply.ts';
import { host, key, library, mode, ports, type Write, writeForEver } from './loop.ts';

const lookUp = ['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster'];
const hello = ['HELLO', 3];
const lettuceGreetings = [hello, ['CLIENT', 'SETINFO', 'lib-name', 'Lettuce']];

class Refusal extends Error {}

/** Rejects at an error reply, which leaves the connection open, and at a timeout, which does not. */
async function call(client: RespClient, ...words: Word[]) {
  const reply = await client.call(...words).catch((error: unknown) => {
    client.close();
    throw error;
  });
  if (reply instanceof ReplyError) throw new Refusal(reply.text);
  return reply;
}

async function dial(port: number, replyTimeoutMs: number, ...greetings: Word[][]) {
  const client = await RespClient.connect({ host, port }, { replyTimeoutMs });
  for (const words of greetings) {
    await call(client, ...words).catch((error: unknown) => {
      client.close();
      throw error;
    });
  }
  return client;
}

function dialer(replyTimeoutMs: number, ...greetings: Word[][]) {
  return (port: number) => dial(port, replyTimeoutMs, ...greetings);
}

async function primaryAt(sentinel: RespClient) {
  const address = await call(sentinel, ...lookUp);
  if (!Array.isArray(address)) throw new Error('no primary is named');
  return Number(address[1]);
}

/** Returns the first result that one of the ports gives. */
async function firstOf<T>(order: readonly number[], attempt: (port: number) => Promise<T>) {
  for (const port of order) {
    const result = await attempt(port).catch(() => undefined);
    if (result !== undefined) return result;
  }
  throw new Error('no Sentinel answers');
}

async function askOnce(sentinel: RespClient) {
  return await primaryAt(sentinel).finally(() => sentinel.close());
}

/** Calls back with each new primary's port, until the connection ends. */
async function listen(sentinel: RespClient, onSwitch: (port: number) => void) {
  sentinel.write('SUBSCRIBE +switch-master\r\n');
  for (let reply = await sentinel.readReply(1e6); reply !== CLOSED; reply = await sentinel.readReply(1e6)) {
    const [kind, , text] = decodeReply(reply) as string[];
    if (kind === 'message') onSwitch(Number(text!.split(' ')[4]));
  }
}

/** Returns a function that gives a connection to the port of the moment, and keeps that while it lasts. */
function pool(portNow: () => number, open: (port: number) => Promise<RespClient>) {
  let kept: { port: number; client: RespClient } | undefined;
  return async () => {
    const port = portNow();
    if (kept?.port !== port || kept.client.closed) {
      kept?.client.close();
      kept = undefined;
      kept = { port, client: await open(port) };
    }
    return kept.client;
  };
}

/** Asks only the first Sentinel that takes its handshake, doubles its delay from 1 ms, and resends commands. */
async function lettuce(): Promise<Write> {
  const open = dialer(60_000, ...lettuceGreetings);
  const find = async () => (mode === 'address' ? ports[0]! : await askOnce(await firstOf(ports, open)));
  const connect = async () => await open(await find());
  let client = await connect();
  return async (value) => {
    for (;;) {
      for (let attempt = 0; client.closed; attempt++) {
        await delay(Math.min(2 ** attempt, 30_000));
        client = await connect().catch(() => client);
      }
      try {
        return await call(client, 'RPUSH', key, value);
      } catch (error) {
        if (error instanceof Refusal || !client.closed) throw error;
      }
    }
  };
}

/** Listens at every Sentinel, again 5 s after a loss. It repeats no command. */
async function jedis(): Promise<Write> {
  const open = dialer(2000);
  let primary = mode === 'address' ? ports[0]! : await firstOf(ports, async (port) => await askOnce(await open(port)));
  const follow = async (port: number) => {
    const sentinel = await open(port);
    primary = await primaryAt(sentinel).catch(() => primary);
    await listen(sentinel, (next) => (primary = next));
  };
  for (const port of mode === 'address' ? [] : ports) void repeat(() => follow(port), 5000);
  const borrow = pool(() => primary, open);
  return async (value) => await call(await borrow(), 'RPUSH', key, value);
}

/** Asks the Sentinels every second. It tries 3 more times to send, 1.5 s apart, and waits 3 s for a reply. */
async function redisson(): Promise<Write> {
  const open = dialer(3000);
  const scan = () => firstOf(ports, async (port) => await askOnce(await open(port)));
  let primary = await scan();
  void repeat(async () => (primary = await scan()), 1000);
  const borrow = pool(() => primary, open);
  return async (value) => {
    let client = borrow();
    for (let retry = 0; retry < 3; retry++) client = client.catch(() => delay(1500).then(() => borrow()));
    const [sender, timeout] = [await client, delay(3000)];
    return await call(sender, 'RPUSH', key, value).catch(async (error: unknown) => {
      if (!(error instanceof Refusal)) await timeout;
      throw error;
    });
  };
}

/** Reconnects at once, and then with its heartbeat of 1 s. It does not write to a server that is a replica. */
async function stackExchange(): Promise<Write> {
  const open = dialer(5000, ['ECHO', 'tracer']);
  const connect = async () => {
    const client = await open(ports[0]!);
    return { client, isPrimary: String(await call(client, 'INFO', 'replication')).includes('role:master') };
  };
  let server = await connect();
  return async (value) => {
    for (let attempt = 0; server.client.closed; attempt++) {
      if (attempt > 0) await delay(1000 - (performance.now() % 1000));
      server = await connect().catch(() => server);
    }
    if (!server.isPrimary) throw new Error('no connection to a primary is available');
    return await call(server.client, 'RPUSH', key, value);
  };
}

/** Listens at one Sentinel, and looks the primary up again only when that connection ends. It repeats no write. */
async function rueidis(): Promise<Write> {
  const open = dialer(10_000, hello);
  let primary = 0;
  const refresh = () =>
    firstOf(ports, async (port) => {
      const sentinel = await open(port);
      const named = await primaryAt(sentinel);
      const candidate = await open(named).catch((error: unknown) => {
        sentinel.close();
        throw error;
      });
      const [role] = (await call(candidate, 'ROLE').finally(() => candidate.close())) as string[];
      if (role !== 'master') return void sentinel.close();
      primary = named;
      return sentinel;
    });
  const follow = async (sentinel: Promise<RespClient>) => await listen(await sentinel, (next) => (primary = next));
  const first = refresh();
  await first;
  void follow(first).then(() => repeat(() => follow(refresh()), 10));
  const borrow = pool(() => primary, open);
  return async (value) => await call(await borrow(), 'RPUSH', key, value);
}

async function repeat(task: () => Promise<unknown>, pauseMs: number) {
  for (;;) {
    await task().catch(() => {});
    await delay(pauseMs);
  }
}

const replays: Record<string, () => Promise<Write>> = {
  lettuce,
  jedis,
  redisson,
  'stack-exchange': stackExchange,
  rueidis,
};
await writeForEver(await replays[library]!());
