/**
 * `tessera cluster remove --lose-keys`: the way out when a primary is gone for good and has no replica. Another primary
 * claims its slots, empty, under a new epoch. That needs no majority, which the cluster may have lost with the node.
 */
import { plural } from '../amounts.ts';
import type { NodeLine } from '../replies.ts';
import { countSlots, rangesOf, type SlotRange, slotsIn } from '../slot-ranges.ts';
import { CommandError } from '../usage.ts';
import type { Fleet } from './fleet.ts';
import { answers, isDoubted, isPrimary, type Member, type Peer } from './members.ts';
import { marksOf } from './move-by-key.ts';
import type { Step } from './report.ts';

export interface Loss {
  readonly steps: readonly Step[];
  readonly run: () => Promise<void>;
}

/** Returns undefined if the nodes that leave have no keys to lose. All that stay have to answer. */
export function planLoss(fleet: Fleet, members: readonly Member[], stays: (node: Peer) => boolean): Loss | undefined {
  const lost = members.filter((member) => !stays(member) && !answers(member));
  const isLost = (node: Member | undefined): boolean => lost.some((member) => member === node);
  const marks = marksOf(members);
  const outgoing = marks.filter(({ direction, to }) => direction === 'to' && isLost(to));
  const incoming = marks.filter(({ direction, from }) => direction === 'from' && isLost(from));
  const slots = slotsIn(lost.flatMap((member) => member.slots));
  if (slots.length + outgoing.length === 0) return undefined;
  for (const node of lost) refuseNeedlessLoss(members.filter(stays), node);
  const running = members.find((member) => !stays(member) && answers(member));
  if (running !== undefined) throw new CommandError(`${running.name} answers: remove it without --lose-keys, later`);

  const primaries = members.filter((member) => stays(member) && isPrimary(member));
  const [smallest] = primaries.toSorted((a, b) => countSlots(a.slots) - countSlots(b.slots));
  // A node that was importing a slot has some of its keys.
  const claims = [...Map.groupBy(slots, (slot) => incoming.find((mark) => mark.slot === slot)?.to ?? smallest!)];
  return {
    steps: [
      ...claims.map(([{ name }, own]) => {
        const text = `give ${plural(own.length, 'slot')} to ${name}, without their keys`;
        return { step: 'claim', node: name, slots: rangesOf(own), text };
      }),
      ...outgoing.map(({ slot, from, to }) => {
        const text = `keep slot ${slot} on ${from!.name}, without the keys that have moved to ${to!.name}`;
        return { step: 'keep', node: from!.name, slot, text };
      }),
    ],
    async run() {
      for (const [node, own] of claims) await claim(fleet, node, rangesOf(own));
      for (const { slot, direction, from, to } of [...outgoing, ...incoming]) {
        await fleet.call(direction === 'to' ? from! : to!, 'CLUSTER', 'SETSLOT', String(slot), 'STABLE');
      }
    },
  };
}

/** A node may be out of this machine's reach only, or have a replica with its keys. */
function refuseNeedlessLoss(others: readonly Member[], { id, name }: Member): void {
  // Valkey nodes may keep telling each other the address of a replaced node, which then gets no flag.
  const isReached = (line: NodeLine): boolean => line.id === id && line.isLinked && !isDoubted(line);
  const dissenter = others.find(({ view }) => view.some(isReached));
  if (dissenter !== undefined) {
    throw new CommandError(`${dissenter.name} still reaches ${name}, whose keys may not be lost`);
  }
  const replica = others.find(({ primaryId }) => primaryId === id);
  if (replica !== undefined) {
    throw new CommandError(`${name} has a replica with its keys: send CLUSTER FAILOVER TAKEOVER to ${replica.name}`);
  }
}

async function claim(fleet: Fleet, node: Member, ranges: readonly SlotRange[]): Promise<void> {
  const bounds = ranges.flatMap(({ start, end }) => [String(start), String(end)]);
  // They go in one write, so that no interruption leaves the slots without an owner.
  await fleet.pipeline(node, [
    ['CLUSTER', 'BUMPEPOCH'],
    ['CLUSTER', 'DELSLOTSRANGE', ...bounds],
    ['CLUSTER', 'ADDSLOTSRANGE', ...bounds],
  ]);
  fleet.report.progress(`${node.name} has taken ${plural(countSlots(ranges), 'slot')}`);
}
