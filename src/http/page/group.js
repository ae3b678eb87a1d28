/** Draws the group: who leads, who is in sync, the lag, and each member's load. The group is that of health/group-state.ts. */
import { make, note, table } from './elements.js';
import { count, rate, shortTime, size } from './units.js';

const roles = ['primary', 'replica', 'witness'];
/** @type {Record<string, string>} */
const levels = { 'unreachable': 'error', 'cannot vote': 'error', 'cannot write': 'error', 'not in sync': 'warning' };

/**
 * @param {{ name: string, myself: string, epoch: number, members: any[] }} group
 * @param {any[]} loads those of live/group-watch.ts
 */
export function drawGroup({ name, myself, epoch, members }, loads = []) {
  const rows = members.toSorted((a, b) => roles.indexOf(a.role) - roles.indexOf(b.role)).map((member) => [
    member.address === myself ? make('span', {}, make('b', {}, myself), make('span', { class: 'quiet' }, ' this node')) : member.address,
    member.role,
    make('span', { class: `state ${levels[member.condition] ?? ''}` }, member.condition),
    member.role === 'replica' && member.lagBytes !== null ? size(member.lagBytes) : '',
    ...loadCells(loads.find(({ address }) => address === member.address)),
  ]);
  const perSecond = loads.reduce((sum, { executed }) => sum + (executed ?? 0), 0);
  return [
    table(['Member', 'Role', 'State', 'Lag>', 'Executes>', 'Forwards>', 'p99>', 'Clients>', 'Memory>'], rows),
    note(`${name}, epoch ${epoch}: ${rate(perSecond)} commands a second. `,
      'Members that are in sync have every acknowledged write, and can be elected.'),
  ];
}

/** @param {any} load */
function loadCells(load) {
  if (load === undefined) return ['', '', '', '', ''];
  const { executed, forwarded, waits: { total }, clients, usedBytes } = load;
  const rates = [executed, forwarded].map((perSecond) => (perSecond === null ? '' : `${rate(perSecond)}/s`));
  return [...rates, total ? shortTime(total.p99Us) : '', count(clients), size(usedBytes)];
}

/**
 * Returns this node's role; undefined outside a group.
 * @param {{ myself: string, members: any[] } | null} group
 */
export function roleIn(group) {
  return group?.members.find(({ address }) => address === group.myself)?.role;
}
