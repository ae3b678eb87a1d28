/** Plays the recordings of Redis's modules (recordings/README.md) on a server, and returns the differences as lines of text. */
import { copyFileSync, readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { isLong } from '../support/long-run.ts';
import type { RespClient } from '../support/resp-client.ts';
import { decodeReply } from '../support/resp-reply.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

export interface Step {
  readonly c: readonly string[];
  readonly r2: string;
  readonly r3?: string;
  readonly events?: readonly (readonly [event: string, key: string])[];
}

export interface Replay {
  readonly protocol: 2 | 3;
  /** Returns the form in which a reply is compared. It gets both the recorded reply and ours, in Latin-1, where they differ. */
  readonly comparable?: (reply: string, step: Step) => string;
  /** Whether a reply that differs is one of those that are meant to. */
  readonly isExcepted?: (step: Step, reply: string) => boolean;
  /** Whether each key's events are compared. */
  readonly withEvents?: boolean;
  /** A replica of the server, whose digest has to be the same after each scene. */
  readonly replica?: Server | undefined;
  /** Whether the scenes are played on the data that the server has, and not on an empty one. */
  readonly keepsData?: boolean;
}

const folder = `${import.meta.dirname}/recordings`;

/** Reads the scenes of a recording, such as `redis-8.8-json`. */
export function readScenes(name: string): Step[][] {
  return gunzipSync(readFileSync(`${folder}/${name}.jsonl.gz`)).toString().trim().split('\n').map((line) => JSON.parse(line) as Step[]);
}

/** Starts a server with three shards, and in the long run its replica. */
export async function startWithReplica(): Promise<{ server: Server; replica?: Server }> {
  const server = await startTessera({ shards: 3, config: { 'repl-diskless-sync-delay': '0' } });
  if (!isLong) return { server };
  const replica = await startTessera({ shards: 2, config: { replicaof: `127.0.0.1 ${server.address.port}` } });
  const client = await connect(replica);
  await until('the replica is in sync', async () => String(await client.call('INFO', 'replication')).includes('master_link_status:up'));
  client.close();
  return { server, replica };
}

/** Replaces the server's data with that of a recorded RDB file, such as `redis-8.8-modules`. */
export async function loadRecordedFile(server: Server, name: string): Promise<void> {
  copyFileSync(`${folder}/${name}.rdb`, `${server.dir}/dump.rdb`);
  const client = await connect(server);
  const reply = await client.call('DEBUG', 'RELOAD', 'NOSAVE');
  client.close();
  if (reply !== 'OK') throw new Error(`${name}.rdb does not load: ${JSON.stringify(reply)}\n${server.log.slice(-500)}`);
}

export async function replayScenes(server: Server, scenes: readonly (readonly Step[])[], replay: Replay): Promise<string[]> {
  const [client, listener, follower] = await Promise.all([connect(server), connect(server), connect(replay.replica ?? server)]);
  const differences: string[] = [];
  await client.pipelineRaw([['HELLO', replay.protocol], ['CONFIG', 'SET', 'notify-keyspace-events', replay.withEvents === true ? 'EA' : '']]);
  await listener.call('PSUBSCRIBE', '__keyevent@*');
  for (const [i, scene] of scenes.entries()) {
    if (replay.keepsData !== true) await client.pipelineRaw([['SELECT', 0], ['FLUSHALL']]);
    const found = await replyDifferences(client, scene, replay);
    if (replay.withEvents === true) found.push(...await eventDifferences(client, listener, scene));
    if (replay.replica !== undefined) found.push(...await replicaDifferences(client, follower));
    differences.push(...found.map((text) => `scene ${i}: ${text}`));
  }
  for (const each of [client, listener, follower]) each.close();
  return differences;
}

async function replyDifferences(client: RespClient, scene: readonly Step[], { protocol, comparable, isExcepted }: Replay): Promise<string[]> {
  const replies = await client.pipelineRaw(scene.map(({ c }) => c.map((word) => Buffer.from(word, 'latin1'))));
  return scene.flatMap((step, i) => {
    const [wanted, got] = [protocol === 3 ? step.r3 ?? step.r2 : step.r2, replies[i]!.toString('latin1')];
    if (wanted === got || (comparable !== undefined && comparable(wanted, step) === comparable(got, step)) || isExcepted?.(step, got) === true) return [];
    const from = Math.max(0, [...wanted].findIndex((letter, at) => letter !== got[at]) - 60);
    return [`step ${i}: ${shown(step.c.join(' '))}\n  recorded ${shown(wanted.slice(from))}\n  ours     ${shown(got.slice(from))}`];
  });
}

/** Events of different shards have no order, so they are compared key by key. */
async function eventDifferences(client: RespClient, listener: RespClient, scene: readonly Step[]): Promise<string[]> {
  await client.call('PUBLISH', '__keyevent@0__:end', '');
  const heard: (readonly [string, string])[] = [];
  for (;;) {
    const [, , channel, key] = decodeReply(await listener.readReply() as Buffer) as string[];
    const event = channel!.slice(channel!.indexOf(':') + 1);
    if (event === 'end') break;
    heard.push([event, key!]);
  }
  const recorded = scene.flatMap(({ events = [] }) => events);
  const ofKey = (events: typeof heard, key: string): string => events.filter((pair) => pair[1] === key).map(([event]) => event).join(' ');
  return [...new Set([...heard, ...recorded].map(([, key]) => key))].filter((key) => ofKey(heard, key) !== ofKey(recorded, key))
    .map((key) => `events of ${key}\n  recorded ${ofKey(recorded, key)}\n  ours     ${ofKey(heard, key)}`);
}

async function replicaDifferences(client: RespClient, follower: RespClient): Promise<string[]> {
  const [, digest] = await client.pipeline([['WAIT', 1, 10_000], ['DEBUG', 'DIGEST']]);
  return digest === await follower.call('DEBUG', 'DIGEST') ? [] : ['the replica has other data'];
}

function shown(text: string): string {
  return JSON.stringify(text.slice(0, 240));
}
