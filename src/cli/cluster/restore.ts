/**
 * `tessera cluster restore`: sends each key of a backup to the owner of its slot, with RESTORE, behind its functions and search indexes.
 * All files are checked before the first key is sent. While it runs, the cluster holds a marker key with the backup's checksum, by which a run
 * after an interruption knows that the keys in the cluster are its own.
 */
import { createHash } from 'node:crypto';
import { SLOT_COUNT } from '../../base/crc16.ts';
import { quoteWord } from '../../base/words.ts';
import type { RdbKey } from '../../persistence/rdb/rdb-file.ts';
import { formatKeys, plural } from '../amounts.ts';
import type { Word } from '../connect.ts';
import { reasonOf } from '../reason.ts';
import { restoreMarker, restoreMarkerSlot } from './restore-marker.ts';
import { CommandError } from '../usage.ts';
import { eachKey, readBackup, slotOfName, survey } from './backup-files.ts';
import type { Contents } from './backup-files.ts';
import type { RestoreTask } from './fleet-arguments.ts';
import type { Fleet } from './fleet.ts';
import { loadFunctions } from './functions.ts';
import { createIndexes, indexesOf } from './indexes.ts';
import { answers, hasSlots, isPrimary, isReplica, memberOf } from './members.ts';
import type { Member } from './members.ts';
import { refuseOpenSlots } from './move-by-key.ts';
import { untilNoneMigrates } from './move-slots.ts';
import type { Plan } from './report.ts';

const marker = Buffer.from(restoreMarker);
/** Keys are sent when this many have been read, or this many bytes. */
const [batchKeysMax, batchBytesMax] = [2000, 4 * 2 ** 20];
const keyShownBytesMax = 128;

export async function planRestore(fleet: Fleet, { path, existingKeys }: RestoreTask): Promise<Plan> {
  fleet.report.progress(`Checking ${path}`);
  const { directory, parts } = await readBackup(path);
  const contents: Contents[] = [];
  for (const part of parts) contents.push(await survey(directory, part, fleet.signal, false));
  if (contents.some(({ foreignKeys }) => foreignKeys > 0)) throw new CommandError(`${path} has keys outside database 0, and a cluster has no other`);
  const backupId = createHash('sha256').update(parts.map(({ sha256 }) => sha256).join()).digest('hex');

  await untilNoneMigrates(fleet);
  const members = await fleet.settled();
  refuseOpenSlots(members);
  const writer = new KeyWriter(fleet, members, existingKeys === 'replace');
  const markerNode = writer.ownerOf(restoreMarkerSlot);
  const unfinishedId = (await fleet.call(markerNode, 'GET', marker))?.toString();
  const isResumed = unfinishedId === backupId;
  const keyCount = members.filter(hasSlots).reduce((sum, { figures }) => sum + figures.keys, 0);
  if (isResumed) fleet.report.note('this continues a restore of the same backup that was interrupted');
  else if (unfinishedId !== undefined) fleet.report.note(`the cluster holds a part of another backup, whose restore was not finished (key ${restoreMarker})`);
  if (!isResumed && keyCount > 0 && existingKeys === 'refuse') {
    throw new CommandError(`the cluster has ${plural(keyCount, 'key')}: say with --keep or --replace what becomes of those that the backup has too`);
  }
  const total = contents.reduce((sum, { keys }) => sum + keys, 0);
  const indexes = indexesOf(contents.flatMap(({ definitions }) => definitions));
  for (const what of contents.flatMap(({ leftOut }) => leftOut)) fleet.report.note(`the backup holds data of the module ${what}, which is left out`);
  return {
    steps: [
      ...indexes.map(({ name }) => ({ step: 'index', name, text: `create the search index ${name}` })),
      ...parts.map(({ file }, at) => ({ step: 'load', file, keys: contents[at]!.keys, text: `load ${formatKeys(contents[at]!.keys)} of ${file}` })),
    ],
    async run() {
      await fleet.call(markerNode, 'SET', marker, backupId);
      const functions = contents.flatMap((part) => part.functions);
      for (const node of members.filter((member) => answers(member) && isPrimary(member))) await loadFunctions(fleet, node, functions, existingKeys === 'replace');
      const indexCount = await createIndexes(fleet, markerNode, indexes, existingKeys === 'replace');
      for (const part of parts) {
        await eachKey(directory, part, (key) => writer.add(key, total));
        await writer.flush();
        fleet.report.progress(`Loaded ${writer.sentCount} of ${plural(total, 'key')}`);
      }
      const checked = await checkKept(fleet, members);
      await fleet.call(markerNode, 'DEL', marker);
      const { restored, kept, expired } = writer.counts;
      const rest = [kept > 0 ? `; ${kept} were there already` : '', expired > 0 ? `; ${expired} have expired` : ''].join('');
      const indexed = indexes.length === 0 ? '' : ` Search indexes: ${indexCount} of ${indexes.length} created.`;
      return { text: `Restored ${plural(restored, 'key')}${rest}.${indexed} ${checked}`, ...writer.counts, indexes: indexCount };
    },
  };
}

/** Waits until the replicas have all that was sent. Throws CommandError if a node has lost some of it. */
async function checkKept(fleet: Fleet, before: readonly Member[]): Promise<string> {
  const loaded = await fleet.look();
  for (const node of before.filter(hasSlots)) {
    const now = memberOf(loaded, node);
    if (!isPrimary(now) || now.info.get('run_id') !== node.info.get('run_id')) {
      throw new CommandError(`${node.name} has failed during the restore, and may have lost keys: run it again`);
    }
    const evicted = Number(now.info.get('evicted_keys') ?? 0) - Number(node.info.get('evicted_keys') ?? 0);
    if (evicted > 0) throw new CommandError(`${node.name} has evicted ${plural(evicted, 'key')} during the restore: raise its maxmemory, and run it again`);
  }
  return await fleet.check((members) => {
    const behind = members.find((member) => answers(member) && isReplica(member) &&
      member.figures.replicationOffset < (loaded.find(({ id }) => id === member.primaryId)?.figures.replicationOffset ?? 0));
    return behind && `${behind.name} does not have all keys of its primary yet`;
  });
}

/** Collects keys by node, and sends them to all nodes at once. */
class KeyWriter {
  readonly counts = { restored: 0, kept: 0, expired: 0 };
  readonly #fleet: Fleet;
  readonly #replaces: boolean;
  readonly #owners = Array.from<Member>({ length: SLOT_COUNT });
  #batch: RdbKey[] = [];
  #batchBytes = 0;

  constructor(fleet: Fleet, members: readonly Member[], replaces: boolean) {
    this.#fleet = fleet;
    this.#replaces = replaces;
    for (const member of members) for (const { start, end } of member.slots) this.#owners.fill(member, start, end + 1);
  }

  get sentCount(): number {
    return this.counts.restored + this.counts.kept + this.counts.expired;
  }

  ownerOf(slot: number): Member {
    return this.#owners[slot]!;
  }

  /** Takes a key, one of `total`. Returns a promise if the caller has to wait before the next. */
  add(key: RdbKey, total: number): Promise<void> | undefined {
    // A backup that was made during a restore has the marker of that one.
    if (marker.equals(key.key)) return undefined;
    this.#batch.push(key);
    this.#batchBytes += key.key.length + key.payload.length;
    if (this.#batch.length < batchKeysMax && this.#batchBytes < batchBytesMax) return undefined;
    this.#fleet.report.heartbeat(`  ${this.sentCount} of ${total} keys`);
    return this.flush();
  }

  async flush(): Promise<void> {
    this.#fleet.signal.throwIfAborted();
    const byNode = Map.groupBy(this.#batch, (key) => this.ownerOf(slotOfName(key)));
    this.#batch = [];
    this.#batchBytes = 0;
    await Promise.all([...byNode].map(([node, keys]) => this.#send(node, keys)));
  }

  async #send(node: Member, keys: readonly RdbKey[]): Promise<void> {
    const outcomes = await (await this.#fleet.client(node)).pipeline(keys.map((key) => this.#restoreWords(key)));
    const nowMs = Date.now();
    for (const [at, outcome] of outcomes.entries()) {
      const { key, expiresAt } = keys[at]!;
      if (outcome.status === 'fulfilled') this.counts[expiresAt !== 0n && expiresAt <= nowMs ? 'expired' : 'restored']++;
      else if (reasonOf(outcome.reason).startsWith('BUSYKEY')) this.counts.kept++;
      else {
        const name = quoteWord(Buffer.from(key.subarray(0, keyShownBytesMax)).toString());
        throw new CommandError(`${node.name} did not take the key ${name}: ${reasonOf(outcome.reason)}. The same command goes on from here`);
      }
    }
    const blessed = keys.filter(({ isBlessed, expiresAt }) => isBlessed && (expiresAt === 0n || expiresAt > nowMs));
    if (blessed.length > 0) await this.#fleet.pipeline(node, blessed.map(({ key }) => ['BLESS', 'SET', key, 'NO-EVICT']));
  }

  #restoreWords({ key, expiresAt, payload, idleSeconds, frequency }: RdbKey): Word[] {
    const use = frequency === undefined ? idleSeconds === undefined ? [] : ['IDLETIME', String(idleSeconds)] : ['FREQ', String(frequency)];
    return ['RESTORE', key, String(expiresAt), payload, 'ABSTTL', ...use, ...(this.#replaces ? ['REPLACE'] : [])];
  }
}
