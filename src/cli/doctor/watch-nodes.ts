/** Reads the activity of a server, or of all members of its group, again and again for some seconds. */
import { setTimeout as delay } from 'node:timers/promises';
import type { NodeActivity } from '../../health/activity.ts';
import { Watch } from '../../health/watch.ts';
import { type Client, isErrorReply } from '../connect.ts';

/** A node counts hot keys only while it is asked every few seconds. */
const [periodMsMin, periodMsMax] = [500, 2500];
const intervalCount = 6;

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
  const periodMs = Math.min(periodMsMax, Math.max(periodMsMin, (seconds * 1000) / intervalCount));
  const readings = await read();
  const endMs = performance.now() + seconds * 1000;
  // A trend needs three readings, however slowly the server answers.
  for (let count = 1; count < 3 || performance.now() < endMs; count++) {
    await delay(periodMs);
    readings.push(...await read());
  }
  // A slow member may be missing from some answers.
  const byNode = [...Map.groupBy(readings, ({ address }) => address).values()].filter(({ length }, i) => i === 0 || length > 1);
  return { watches: byNode.map((ofNode) => new Watch(ofNode, byNode)), refusal };
}
