/** Counts the clients of all doors that get a message. */
import { type Audience, Topic } from '../channel/audience.ts';
import { Glob } from '../structures/glob.ts';

const glob = new Glob();

/** The channel is `bytes[offset, offset + length)`. `audience.doors` has the doors of the clients afterwards. */
export function countReceivers(audience: Audience, isSharded: boolean, bytes: Uint8Array, offset: number, length: number): number {
  return isSharded ? audience.count(Topic.shardChannel, bytes, offset, length) : audience.count(Topic.channel, bytes, offset, length, matches);
}

function matches(pattern: Uint8Array, offset: number, length: number, channel: Uint8Array): boolean {
  return glob.of(pattern, offset, length).matches(channel);
}
