/** Finds out about a bucket with an object that is written and removed again. */
import type { Reading } from '../../archive/archive-clock.ts';
import { parseTerm } from '../../archive/objects.ts';
import type { Vault } from '../../archive/vault.ts';
import type { Host } from '../host.ts';

const probeName = 'terms/probe.part';
/** Another member's probe may remove the object. */
const triesMax = 3;

/** Finds a wrong bucket, key or right now, and not when a replica has to take over. Resolves with whether a second object of a name is refused. */
export async function probeRights({ config, logger }: Pick<Host, 'config' | 'logger'>, vault: Vault): Promise<boolean> {
  const known = (await vault.list({ prefix: 'terms/' })).findLast(({ name }) => parseTerm(name) !== undefined);
  if (known !== undefined) await vault.get(known.name);
  await vault.put(probeName, {});
  // Some servers ignore the condition, and some refuse it.
  let isExclusive = false;
  for (let tries = 0; tries < triesMax && !isExclusive; tries++) isExclusive = !await vault.putIfNew(probeName, {}).catch(() => true);
  if (!isExclusive && config.values['archive-url'].startsWith('s3:')) {
    logger.notice('The bucket does not honor If-None-Match, so a server that begins to upload at the same time as another notices that only afterwards');
  }
  await vault.remove(probeName).catch(({ message }: Error) => logger.warning(`Old objects of the archive will stay: ${message}`));
  return isExclusive;
}

/** Resolves with undefined if the bucket does not tell when it has stored an object. */
export async function readBucketClock({ clock }: Pick<Host, 'clock'>, vault: Vault): Promise<Reading | undefined> {
  for (let tries = 0; tries < triesMax; tries++) {
    const sentMs = clock.uptimeMs();
    await vault.put(probeName, {});
    const entry = (await vault.list({ prefix: probeName })).find(({ name }) => name === probeName);
    if (entry === undefined) continue;
    const answeredMs = clock.uptimeMs();
    await vault.remove(probeName).catch(() => undefined);
    return entry.storedAtMs === undefined ? undefined : { storedAtMs: entry.storedAtMs, sentMs, answeredMs };
  }
  return undefined;
}
