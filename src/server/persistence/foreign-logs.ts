/**
 * Loads the append-only files of a Redis. Redis saves after its last write whether its AOF is on or off, so a newer
 * snapshot does not show that they are outdated. Their keys and values are compared with the snapshot's instead.
 */
import { diskFiles } from '../../persistence/files.ts';
import { LeftOut } from '../../persistence/rdb/left-out.ts';
import type { ForeignPlan } from '../../persistence/recovery-plan.ts';
import { openForeign } from '../../persistence/recovery.ts';
import { encodeRequest } from '../../protocol/encode-request.ts';
import { InternalClient } from '../doors/internal-client.ts';
import type { Host } from '../host.ts';
import { DumpFile } from './dump-file.ts';
import { beginLoading, type LoadingHost, loadThroughDoor } from './foreign-loader.ts';
import { newerDumpError } from './ignored-dump.ts';
import { loadInPlace } from './load-in-place.ts';

type Surroundings = LoadingHost & Pick<Host, 'clock' | 'workers'>;

/** Throws PersistenceError, also if `newerDump` has other data. */
export async function loadForeignLogs(host: Surroundings, plan: ForeignPlan, newerDump?: string): Promise<void> {
  if (newerDump === undefined) return await load(host, plan);
  const { door, logger, persistence } = host;
  logger.notice(`${newerDump} is newer than those files, so both are loaded and compared`);
  const client = new InternalClient(door, { mayDebug: true });
  const digest = async (): Promise<string> => String(await client.execute(encodeRequest('DEBUG', 'DIGEST')));
  // No key may expire between a load and its digest.
  const endLoading = beginLoading(host);
  try {
    await new DumpFile(host, logger, persistence.watch).loadWhole(newerDump);
    const ofDump = await digest();
    await loadInPlace(host, () => Promise.resolve());
    await load(host, plan);
    if ((await digest()) === ofDump) return;
  } finally {
    client.close();
    endLoading();
  }
  throw newerDumpError(newerDump, plan.paths.find((path) => !path.startsWith(`${plan.root}/`)) ?? plan.root);
}

async function load(host: Surroundings, plan: ForeignPlan): Promise<void> {
  const stream = openForeign(diskFiles, plan, new LeftOut(host.config.values['skip-unreadable-keys']));
  try {
    await host.persistence.watch.during(
      plan.paths,
      () => stream.readBytes,
      () => loadThroughDoor(host, stream),
    );
  } finally {
    stream.close();
  }
}
