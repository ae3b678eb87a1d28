/** Reads the activity of a server, or of all members of its group, at the start and at the end of some seconds. */
import { setTimeout as delay } from 'node:timers/promises';
import type { NodeActivity } from '../../health/activity.ts';
import { Watch } from '../../health/watch.ts';
import { type Client, isErrorReply } from '../connect.ts';

/** A node counts hot keys only while it is asked again and again. */
const periodMs = 3000;

/** The server's own watch comes first. `refusal` is its error if it has no ACTIVITY for this user, as a Redis has none: then only INFO is read. */
export async function watchNodes(client: Client, seconds: number): Promise<{ watches: Watch[]; refusal: string | undefined }> {
  let refusal: string | undefined;
  const read = async (): Promise<NodeActivity[]> => {
    try {
      if (refusal === undefined) return JSON.parse(await client.text('ACTIVITY')) as NodeActivity[];
    } catch (error) {
      if (!isErrorReply(error)) throw error;
      refusal = error.message.replace(/, with args.*/, '');
    }
    return [{ address: '', info: await client.text('INFO', 'all'), atMs: performance.now() }];
  };
  const first = await read();
  let last = first;
  for (let leftMs = seconds * 1000; leftMs > 0; leftMs -= periodMs) {
    await delay(Math.min(leftMs, periodMs));
    last = await read();
  }
  const watches = last.flatMap((node, i) => {
    const before = i === 0 ? first[0] : first.find(({ address, atMs }) => address === node.address && atMs < node.atMs);
    return before === undefined ? [] : new Watch(before, node);
  });
  return { watches, refusal };
}
