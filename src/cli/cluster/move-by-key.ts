/**
 * Moves slots key by key with MIGRATE, which all servers know. While a slot is open, its keys are on two nodes and clients follow ASK.
 * The marks are set and removed in the order in which an interruption at any point leaves a state that
 * `planClosing` can finish.
 */
import { plural } from '../amounts.ts';
import { CommandError } from '../usage.ts';
import { ignoring } from './fleet.ts';
import type { Fleet } from './fleet.ts';
import { answers, hasSlots, isPrimary } from './members.ts';
import type { Member } from './members.ts';

export interface Pair {
  readonly from: Member;
  readonly to: Member;
  /** All members; the primaries among them are told the new owner. */
  readonly members: readonly Member[];
}

interface Mark {
  readonly slot: number;
  readonly direction: 'to' | 'from';
  readonly from: Member | undefined;
  readonly to: Member | undefined;
}

/** How many slots are open at a time. Commands with several keys of an open slot may get TRYAGAIN. */
const openSlotsMax = 16;
/** The source serves nobody during one MIGRATE. */
const keysPerMigrate = 100;

export async function moveByKey(fleet: Fleet, pair: Pair, slots: readonly number[]): Promise<void> {
  const { from, to } = pair;
  const migrate = await migrateWords(fleet, pair);
  for (let at = 0; at < slots.length; at += openSlotsMax) {
    fleet.signal.throwIfAborted();
    const batch = slots.slice(at, at + openSlotsMax);
    await setSlots(fleet, to, batch, 'IMPORTING', from.id);
    await setSlots(fleet, from, batch, 'MIGRATING', to.id);
    for (let left = batch; left.length > 0;) {
      const keys = await fleet.pipeline(from, left.map((slot) => ['CLUSTER', 'GETKEYSINSLOT', String(slot), String(keysPerMigrate)])) as Buffer[][];
      left = left.filter((_, index) => keys[index]!.length > 0);
      for (const some of keys.filter(({ length }) => length > 0)) {
        // MIGRATE gives the keys to whoever has the address. This fails if that is no longer the target.
        await fleet.call(to, 'CLUSTER', 'MYID');
        await fleet.call(from, ...migrate, ...some);
      }
      fleet.report.heartbeat(`  ${at} of ${plural(slots.length, 'slot')} are on ${to.name}`);
    }
    await announceOwner(fleet, pair, batch);
  }
}

/** Says which slot is marked as migrating or importing; undefined if none is. */
export function findOpenSlot(members: readonly Member[]): string | undefined {
  const member = members.find(({ open }) => open.length > 0);
  return member && `slot ${member.open[0]!.slot} of ${member.name} is in the middle of a move`;
}

/** Throws CommandError if a slot is open. */
export function refuseOpenSlots(members: readonly Member[]): void {
  const open = findOpenSlot(members);
  if (open !== undefined) throw new CommandError(`${open}. If nothing is moving it, "tessera cluster rebalance" finishes that`);
}

/** Returns the marks of open slots. Those with the direction `to` are on the source. */
function marksOf(members: readonly Member[]): Mark[] {
  return members.filter(isPrimary).flatMap((member) => member.open.map(({ slot, direction, nodeId }) => {
    const other = leaderOf(members, nodeId, member, slot);
    return { slot, direction, ...(direction === 'to' ? { from: member, to: other } : { from: other, to: member }) };
  }));
}

/**
 * Returns the steps that finish the moves that an interrupted run, or redis-cli, has left open. Throws CommandError if
 * one cannot be finished.
 */
export async function planClosing(fleet: Fleet, members: readonly Member[]): Promise<(() => Promise<void>)[]> {
  const steps: (() => Promise<void>)[] = [];
  for (const [slot, ofSlot] of Map.groupBy(marksOf(members), (mark) => mark.slot)) {
    const { from, to } = ofSlot[0]!;
    const owns = ({ slots }: Member): boolean => slots.some(({ start, end }) => start <= slot && slot <= end);
    const isEmptyOn = async (node: Member): Promise<boolean> => await fleet.call(node, 'CLUSTER', 'COUNTKEYSINSLOT', String(slot)) === 0;
    const unclear = new CommandError(`slot ${slot} is open, and it is not clear where its keys belong: "redis-cli --cluster fix" can close it`);
    if (from === undefined || to === undefined || ofSlot.some((mark) => mark.from !== from || mark.to !== to)) throw unclear;
    if (!answers(to)) {
      const command = `CLUSTER SETSLOT ${slot} STABLE`;
      const advice = `start it, or else give up the keys that have moved: send ${command} to ${from.name}`;
      throw new CommandError(`slot ${slot} was moving to ${to.name}, which does not answer (${to.failure}): ${advice}`);
    }
    const pair = { from, to, members };
    if (!ofSlot.some(({ direction }) => direction === 'to')) {
      // The source has not let go of any key, so keys on the target would be stale ones.
      if (!await isEmptyOn(to)) throw unclear;
      steps.push(() => setSlots(fleet, to, [slot], 'STABLE'));
    } else if (owns(to) && await isEmptyOn(from)) steps.push(() => announceOwner(fleet, pair, [slot]));
    else if (owns(from) && !owns(to)) steps.push(() => moveByKey(fleet, pair, [slot]));
    else throw unclear;
  }
  return steps;
}

/** Returns the node that a mark of `marked` stands for. A Redis goes on naming a primary that has been replaced. */
function leaderOf(members: readonly Member[], id: string, marked: Member, slot: number): Member | undefined {
  const named = members.find((member) => member.id === id);
  if (named === undefined || hasSlots(named) || (answers(named) && isPrimary(named))) return named;
  const isOtherEnd = (member: Member): boolean =>
    isPrimary(member) && member.open.some((mark) => mark.slot === slot && mark.nodeId === marked.id);
  const primary = members.find((member) => member.id === named.primaryId && member !== marked);
  return members.find(isOtherEnd) ?? primary ?? named;
}

/** The target is told first, so that the slots always have a node that serves them. */
async function announceOwner(fleet: Fleet, { from, to, members }: Pair, slots: readonly number[]): Promise<void> {
  await setSlots(fleet, to, slots, 'NODE', to.id);
  const others = members.filter((member) => answers(member) && isPrimary(member) && member.id !== from.id && member.id !== to.id);
  // A primary that has lost its last slot may have become a replica.
  for (const node of [from, ...others]) await setSlots(fleet, node, slots, 'NODE', to.id).catch(ignoring(/only with (masters|primaries)/));
}

async function setSlots(fleet: Fleet, node: Member, slots: readonly number[], ...words: readonly string[]): Promise<void> {
  // A node refuses while it cleans up after an atomic migration.
  await fleet.wait(async (advance) => {
    const replies = await fleet.pipeline(node, slots.map((slot) => ['CLUSTER', 'SETSLOT', String(slot), ...words])).catch(ignoring(/Slot \w+ in progress/));
    if (replies !== undefined) return undefined;
    advance('deleted keys', -Number(await fleet.call(node, 'DBSIZE')));
    return `${node.name} is ending a migration`;
  });
}

/** Returns MIGRATE up to its keys. It has REPLACE, since a key that the source still has is the one that clients see. */
async function migrateWords(fleet: Fleet, { from, to }: Pair): Promise<string[]> {
  const { login, tls } = fleet.access;
  const auth = login === undefined ? [] : login.user === undefined ? ['AUTH', login.password] : ['AUTH2', login.user, login.password];
  // Nodes list the port of the kind that they are asked on, and MIGRATE uses the kind that tls-cluster names.
  const betweenNodes = await fleet.setting(from, 'tls-cluster');
  const isOtherKind = betweenNodes !== undefined && (betweenNodes === 'yes') !== (tls !== undefined);
  const port = isOtherKind ? await fleet.setting(to, betweenNodes === 'yes' ? 'tls-port' : 'port') : undefined;
  const host = from.view.find(({ id }) => id === to.id)?.host ?? to.host;
  return ['MIGRATE', host, port ?? String(to.port), '', '0', String(fleet.timeoutMs), 'REPLACE', ...auth, 'KEYS'];
}
