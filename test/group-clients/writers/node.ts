/** Writes with ioredis, node-redis, or the valkey-glide at a path. */
import { createRequire } from 'node:module';
import { host, key, library, mode, ports, type Write, writeForEver } from './loop.ts';

const [name, port] = ['mymaster', ports[0]!];
const sentinels = ports.map((each) => ({ host, port: each }));

async function ioredis(): Promise<Write> {
  const { Redis } = await import('ioredis');
  const client = mode === 'address' ? new Redis(port, host) : new Redis({ name, sentinels });
  client.on('error', () => {});
  return (value) => client.rpush(key, value);
}

async function nodeRedis(): Promise<Write> {
  const { createClient, createSentinel } = await import('@redis/client');
  const client =
    mode === 'address'
      ? createClient({ socket: { host, port } })
      : createSentinel({ name, sentinelRootNodes: sentinels });
  client.on('error', () => {});
  await client.connect();
  return (value) => client.rPush(key, value);
}

async function glide(): Promise<Write> {
  const { GlideClient, Logger } = createRequire(import.meta.url)(library);
  Logger.init('off');
  const client = await GlideClient.createClient({ addresses: [{ host, port }] });
  return (value) => client.rpush(key, [value]);
}

await writeForEver(await (library === 'ioredis' ? ioredis : library === 'node-redis' ? nodeRedis : glide)());
