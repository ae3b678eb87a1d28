/**
 * `tessera cluster restore`: sends each key of a backup to the owner of its slot, with RESTORE, behind its functions and search indexes.
 * All files are checked before the first key is sent. While it runs, the cluster holds a marker key with the backup's checksum, by which a run
 * after an interruption knows that the keys in the cluster are its own.
 */
import { createHash } from 'node:crypto';
import { formatKeys, plural } from '../amounts.ts';
import { indexesOf, isDictionary, shownName } from '../move/indexes.ts';
import { needsAllNodes } from '../move/restore-settings.ts';
import { Restorer, type RestoreTarget } from '../move/restorer.ts';
import { restoreMarker, restoreMarkerSlot } from './restore-marker.ts';
import { CommandError } from '../usage.ts';
import { eachKey, readBackup, survey } from './backup-files.ts';
import type { Contents } from './backup-files.ts';
import type { RestoreTask } from '../arguments.ts';
import type { Fleet } from './fleet.ts';
import { answers, hasSlots, isPrimary, isReplica, lacksReplicas, memberOf, silenceText } from './members.ts';
import type { Member } from './members.ts';
import { refuseOpenSlots } from './move-by-key.ts';
import { untilNoneMigrates } from './move-slots.ts';
import type { Plan } from './report.ts';

const marker = Buffer.from(restoreMarker);
const keysPerHeartbeat = 1000;

export async function planRestore(fleet: Fleet, { path, existingKeys, settings: mode }: RestoreTask): Promise<Plan> {
  fleet.report.progress(`Checking ${path}`);
  const { directory, parts } = await readBackup(path, fleet.signal);
  const contents: Contents[] = [];
  for (const part of parts) contents.push(await survey(directory, part, fleet.signal, false));
  if (contents.some(({ foreignKeys }) => foreignKeys > 0)) throw new CommandError(`${path} has keys outside database 0, and a cluster has no other`);
  const backupId = createHash('sha256').update(parts.map(({ sha256 }) => sha256).join()).digest('hex');

  await untilNoneMigrates(fleet);
  const members = await fleet.settled();
  refuseOpenSlots(members);
  const settings = { saved: contents.flatMap(({ saved }) => saved ?? []), mode };
  refuseUnfit(members, needsAllNodes(settings));
  const markerNode = members.find(({ slots }) => slots.some(({ start, end }) => start <= restoreMarkerSlot && restoreMarkerSlot <= end))!;
  const unfinishedId = (await fleet.call(markerNode, 'GET', marker))?.toString();
  const isResumed = unfinishedId === backupId;
  const keyCount = members.filter(hasSlots).reduce((sum, { figures }) => sum + figures.keys, 0);
  if (isResumed) fleet.report.note('this continues a restore of the same backup that was interrupted');
  else if (unfinishedId !== undefined) fleet.report.note(`the cluster holds a part of another backup, whose restore was not finished (key ${restoreMarker})`);
  if (!isResumed && keyCount > 0 && existingKeys === 'refuse') {
    throw new CommandError(`the cluster has ${plural(keyCount, 'key')}: say with --keep or --replace what becomes of those that the backup has too`);
  }
  const total = contents.reduce((sum, { keys }) => sum + keys, 0);
  const definitions = contents.flatMap((part) => part.definitions);
  const indexes = indexesOf(definitions).filter((index) => !isDictionary(index)).map(shownName);
  return {
    steps: [
      ...indexes.map((name) => ({ step: 'index', name, text: `create the search index ${name}` })),
      ...parts.map(({ file }, at) => ({ step: 'load', file, keys: contents[at]!.keys, text: `load ${formatKeys(contents[at]!.keys)} of ${file}` })),
    ],
    async run() {
      await fleet.call(markerNode, 'SET', marker, backupId);
      const counts = await Restorer.run({ ...await targetOf(fleet, members, existingKeys === 'replace'), settings }, async (restorer) => {
        await restorer.define(contents.flatMap(({ functions }) => functions), definitions);
        for (const part of parts) {
          await eachKey(directory, part, (key) => {
            if (restorer.keyCount % keysPerHeartbeat === 0) fleet.report.heartbeat(`  ${restorer.keyCount} of ${total} keys`);
            // A backup that was made during a restore has the marker of that one.
            return marker.equals(key.key) ? undefined : restorer.add(key);
          });
          await restorer.flush();
          fleet.report.progress(`Loaded ${restorer.keyCount} of ${plural(total, 'key')}`);
        }
      });
      const checked = await checkKept(fleet, members);
      await fleet.call(markerNode, 'DEL', marker);
      const { restored, kept, expired, indexes: indexCount } = counts;
      const rest = [kept > 0 ? `; ${kept} were there already` : '', expired > 0 ? `; ${expired} have expired` : ''].join('');
      const indexed = indexes.length === 0 ? '' : ` Search indexes: ${indexCount} of ${indexes.length} created.`;
      return { text: `Restored ${plural(restored, 'key')}${rest}.${indexed} ${checked}`, restored, kept, expired, indexes: indexCount };
    },
  };
}

/** Throws CommandError if the restore would stop halfway. */
function refuseUnfit(members: readonly Member[], needsAll: boolean): void {
  const lacking = members.find((member) => hasSlots(member) && lacksReplicas(member));
  if (lacking !== undefined) throw new CommandError(`${lacking.name} refuses writes until it has more replicas`);
  const silent = needsAll ? members.find((member) => !answers(member)) : undefined;
  if (silent === undefined) return;
  throw new CommandError(`--settings replace has to reach every node, but ${silenceText(silent)}`);
}

/** Primaries without slots come last, and get only functions. */
async function targetOf(fleet: Fleet, members: readonly Member[], replaces: boolean): Promise<RestoreTarget> {
  const primaries = [...members.filter(hasSlots), ...members.filter((member) => answers(member) && isPrimary(member) && !hasSlots(member))];
  const routes = await Promise.all(primaries.map(async (member) => {
    const { from, access } = await fleet.routeTo(member);
    return { address: from, access, slots: member.slots.map(({ start, end }) => [start, end] as const) };
  }));
  return { ...routes[0]!, name: 'the cluster', routes, replaces, signal: fleet.signal, note: (text) => fleet.report.note(text) };
}

/** Waits until the replicas have all that was sent. Throws CommandError if a node has lost some of it. */
async function checkKept(fleet: Fleet, before: readonly Member[]): Promise<string> {
  const loaded = await fleet.look();
  for (const node of before.filter(hasSlots)) {
    const now = memberOf(loaded, node);
    if (!isPrimary(now) || now.info.get('run_id') !== node.info.get('run_id')) {
      throw new CommandError(`${node.name} has failed during the restore, and may have lost keys: run it again`);
    }
  }
  return await fleet.check((members) => {
    const behind = members.find((member) => answers(member) && isReplica(member) &&
      member.figures.replicationOffset < (loaded.find(({ id }) => id === member.primaryId)?.figures.replicationOffset ?? 0));
    return behind && `${behind.name} does not have all keys of its primary yet`;
  });
}
