/** Draws the group: who leads, who is in sync, and the lag. The group is that of health/group-state.ts. */
import { make, note, table } from './elements.js';
import { size } from './units.js';

const roles = ['primary', 'replica', 'witness'];
/** @type {Record<string, string>} */
const levels = { 'unreachable': 'error', 'cannot vote': 'error', 'cannot write': 'error', 'not in sync': 'warning' };

/** @param {{ name: string, myself: string, epoch: number, members: any[] }} group */
export function drawGroup({ name, myself, epoch, members }) {
  const rows = members.toSorted((a, b) => roles.indexOf(a.role) - roles.indexOf(b.role)).map((member) => [
    member.address === myself ? make('span', {}, make('b', {}, myself), make('span', { class: 'quiet' }, ' this node')) : member.address,
    member.role,
    make('span', { class: `state ${levels[member.condition] ?? ''}` }, member.condition),
    member.role === 'replica' && member.lagBytes !== null ? size(member.lagBytes) : '',
  ]);
  return [table(['Member', 'Role', 'State', 'Lag>'], rows), note(`${name}, epoch ${epoch}. Members that are in sync have every acknowledged write, and can be elected.`)];
}

/**
 * Returns this node's role; undefined outside a group.
 * @param {{ myself: string, members: any[] } | null} group
 */
export function roleIn(group) {
  return group?.members.find(({ address }) => address === group.myself)?.role;
}
