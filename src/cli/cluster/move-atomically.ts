/**
 * Moves slots in one step, with the servers' own migration. Tessera and Valkey 9 do that with each other, asked at the source, and
 * Redis from 8.4 on with its own kind, asked at the target. The servers finish a migration also when this program ends.
 */
import { slotsText } from './cluster-view.ts';
import type { Reply } from '../connect.ts';
import { isMyself, parseNodeLines, parsePairs } from '../replies.ts';
import { rangesOf, slotsIn } from '../slot-ranges.ts';
import { CommandError } from '../usage.ts';
import type { Advance, Fleet } from './fleet.ts';
import { answers, isPrimary } from './members.ts';
import type { Member } from './members.ts';

interface Migration {
  readonly id: string;
  readonly state: string;
  readonly isOver: boolean;
  readonly failure: string;
  readonly retries: number;
}

const finalStates = new Set(['success', 'failed', 'cancelled', 'completed', 'canceled']);
/** In these states keys are copied or deleted, and the servers end a migration that makes no progress. In the others it may wait for a node for ever. */
const busyStates = new Set([
  'snapshotting', 'receiving-snapshot', 'replicating', 'cleaning-up',
  'wait-bgsave-start', 'send-bulk-and-stream', 'send-stream', 'accumulate-buffer', 'streaming-buffer',
]);
/** Redis tries a failed migration again without end; it is cancelled after this many tries. */
const retriesMax = 10;

/**
 * A Valkey source does not send the writes that follow an EVAL within MULTI (seen in 9.1), and the migration succeeds
 * without them. No release is known to be free of that, so its slots move key by key.
 */
export function movesAtomically(from: Member, to: Member): boolean {
  if (from.info.has('valkey_version') && !from.info.has('tessera_version')) return false;
  return dialectOf(from) !== undefined && dialectOf(from) === dialectOf(to);
}

/** Resolves when `to` has the slots. Throws CommandError with the servers' reason if the migration fails. */
export async function moveAtomically(fleet: Fleet, from: Member, to: Member, slots: readonly number[]): Promise<void> {
  const ranges = rangesOf(slots);
  const bounds = ranges.flatMap(({ start, end }) => [String(start), String(end)]);
  const asked = dialectOf(from) === 'redis' ? to : from;
  await untilReplicasAreLinked(fleet, to);
  const earlier = new Set((await migrationsOf(fleet, asked)).map(({ id }) => id));
  await fleet.call(asked, 'CLUSTER', ...(asked === to ? ['MIGRATION', 'IMPORT', ...bounds] : ['MIGRATESLOTS', 'SLOTSRANGE', ...bounds, 'NODE', to.id]));
  let migration: Migration | undefined;
  await fleet.wait(async (advance) => {
    migration = (await migrationsOf(fleet, asked)).find(({ id }) => !earlier.has(id));
    if (migration === undefined || migration.isOver) return undefined;
    if (migration.retries >= retriesMax) return void await fleet.call(asked, 'CLUSTER', 'MIGRATION', 'CANCEL', 'ID', migration.id);
    noteProgress(migration, advance);
    return `${slotsText(ranges)} on the way to ${to.name} (${migration.state})`;
  });
  const owned = new Set(slotsIn(parseNodeLines(String(await fleet.call(to, 'CLUSTER', 'NODES'))).find(isMyself)!.slots));
  if (slots.every((slot) => owned.has(slot))) return;
  // A Valkey source only sees its connection end.
  const ofTarget = (await migrationsOf(fleet, to)).find(({ id }) => id === migration?.id)?.failure;
  const reasons = [...new Set([migration?.failure, ofTarget].filter(Boolean))].join('; ');
  const reason = reasons || 'the migration was cancelled';
  throw new CommandError(`${slotsText(ranges)} did not move from ${from.name} to ${to.name}: ${reason}`);
}

/** A Redis or Valkey would take the slots although one of its replicas gets no keys. */
async function untilReplicasAreLinked(fleet: Fleet, primary: Member): Promise<void> {
  await fleet.until((members) => {
    const cutOff = members.find((one) => one.primaryId === primary.id && answers(one) && one.figures.isLinked !== true);
    return cutOff && `${cutOff.name} is not connected to its primary, and would not get the keys`;
  });
}

/** Says which member takes part in a migration that is under way; undefined if none does. */
export async function findMigrating(fleet: Fleet, members: readonly Member[], advance: Advance): Promise<string | undefined> {
  let text: string | undefined;
  for (const member of members.filter((one) => answers(one) && isPrimary(one))) {
    for (const migration of (await migrationsOf(fleet, member)).filter(({ isOver }) => !isOver)) {
      noteProgress(migration, advance);
      text ??= `${member.name} is moving slots (${migration.state})`;
    }
  }
  return text;
}

function noteProgress({ id, state, retries }: Migration, advance: Advance): void {
  if (retries < retriesMax) advance(`${id} ${state}`, busyStates.has(state) ? performance.now() : 0);
}

async function migrationsOf(fleet: Fleet, node: Member): Promise<Migration[]> {
  const dialect = dialectOf(node);
  if (dialect === undefined) return [];
  const reply = await fleet.call(node, 'CLUSTER', ...(dialect === 'redis' ? ['MIGRATION', 'STATUS', 'ALL'] : ['GETSLOTMIGRATIONS']));
  return (reply as readonly Reply[]).map(parsePairs).map((fields) => ({
    id: String(fields.get('name') ?? fields.get('id')),
    state: String(fields.get('state')),
    isOver: finalStates.has(String(fields.get('state'))),
    failure: String(fields.get('message') ?? fields.get('last_error') ?? ''),
    retries: Number(fields.get('retries') ?? 0),
  }));
}

function dialectOf({ info }: Member): 'valkey' | 'redis' | undefined {
  const isAtLeast = (field: string, version: string): boolean => (info.get(field) ?? '').localeCompare(version, 'en', { numeric: true }) >= 0;
  if (info.has('tessera_version') || isAtLeast('valkey_version', '9')) return 'valkey';
  return !info.has('valkey_version') && isAtLeast('redis_version', '8.4') ? 'redis' : undefined;
}
