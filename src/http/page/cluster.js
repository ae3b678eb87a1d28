/** Draws the cluster: who has which of the 16384 slots, each node's state and load, and what moves. Members are those of live/cluster-watch.ts. */
import { bar, legend, stack } from './charts.js';
import { make, note, table } from './elements.js';
import { nameOf } from './live.js';
import { count, counted, size } from './units.js';

const slotCount = 16384;
const kinds = 6;
const titles = [
  'Node',
  'State',
  'Slots>',
  'Commands a second',
  'Busiest thread>',
  'Memory>',
  'Keys>',
  'Clients>',
  'Version>',
];
/** Fewer commands a second do not fill a bar, so that an idle cluster looks idle. */
const fullBarMin = 100;
const loopback = /^(127\.|::1$|localhost$)/;

/**
 * @param {{ members: any[], moves: any[] }} cluster
 * @param {any[]} problems
 */
export function drawCluster({ members, moves }, problems) {
  const byPlace = members.toSorted(
    (a, b) => firstSlotOf(a) - firstSlotOf(b) || a.address.localeCompare(b.address, 'en', { numeric: true }),
  );
  const primaries = byPlace.filter(
    ({ primaryId }) => !members.some(({ id, primaryId: above }) => id === primaryId && above === ''),
  );
  const kindOf = new Map(
    primaries.map((member, i) => [
      member.id,
      member.slotCount === 0 ? 'none' : isGone(member) ? 'lost' : String(i % kinds),
    ]),
  );
  const busiest = Math.max(fullBarMin, ...members.map(({ load }) => load?.commandsPerSecond ?? 0));
  const rows = primaries
    .flatMap((primary) => [
      primary,
      ...byPlace.filter((member) => member.primaryId === primary.id && !primaries.includes(member)),
    ])
    .map((member) => [
      nameCell(member, kindOf.get(member.id)),
      stateCell(member, problems),
      member.primaryId === '' ? count(member.slotCount) : '',
      ...loadCells(member, busiest),
    ]);
  const rejected = members.find(
    (member) => member.failure !== undefined && !problems.some(({ nodeId }) => nodeId === member.id),
  );
  return [
    ...drawSlots(primaries, kindOf),
    table(titles, rows),
    ...(rejected === undefined ? [] : [note(`No figures of ${nameOf(rejected)}: ${rejected.failure}.`)]),
    ...(moves.length === 0 ? [] : drawMoves(moves, members)),
  ];
}

/** @param {any} member */
function firstSlotOf({ ranges }) {
  return ranges[0]?.[0] ?? slotCount;
}

/** @param {any} member */
function isGone({ flags, isLinked }) {
  return !flags.includes('myself') && (!isLinked || ['fail', 'fail?', 'noaddr'].some((flag) => flags.includes(flag)));
}

/**
 * @param {any[]} primaries
 * @param {Map<string, string>} kindOf
 */
function drawSlots(primaries, kindOf) {
  const owned = primaries
    .flatMap((member) =>
      member.ranges.map((/** @type {[number, number]} */ [first, last]) => ({ first, last, member })),
    )
    .toSorted((a, b) => a.first - b.first);
  /** @type {{ share: number, kind: string, title: string }[]} */
  const parts = [];
  let next = 0;
  for (const { first, last, member } of [...owned, { first: slotCount }]) {
    if (first > next) parts.push({ share: first - next, kind: 'none', title: `${next} to ${first - 1}: no node` });
    if (member !== undefined)
      parts.push({
        share: last - first + 1,
        kind: kindOf.get(member.id) ?? 'none',
        title: `${first} to ${last}: ${nameOf(member)}`,
      });
    next = last + 1;
  }
  const sumOf = (/** @type {string} */ wanted) =>
    parts.reduce((sum, { kind, share }) => sum + (kind === wanted ? share : 0), 0);
  const gaps = [
    { kind: 'lost', text: 'out of reach' },
    { kind: 'none', text: 'without a node' },
  ].filter(({ kind }) => sumOf(kind) > 0);
  return [
    stack(parts),
    make(
      'div',
      { class: 'slot-axis' },
      'slot 0',
      legend(gaps.map(({ kind, text }) => ({ kind, text: `${counted(sumOf(kind), 'slot')} ${text}` }))),
      '16383',
    ),
  ];
}

/**
 * @param {any} member
 * @param {string | undefined} kind the colour of a primary
 */
function nameCell(member, kind) {
  const mark =
    kind === undefined
      ? make('i', { class: 'branch', 'aria-hidden': 'true' }, '└')
      : make('i', { class: `chip kind-${kind}` });
  const role = make(
    'span',
    { class: 'quiet' },
    member.flags.includes('slave') ? ' replica' : ' primary',
    member.flags.includes('myself') ? ', this node' : '',
  );
  const page = member.load?.page;
  if (member.flags.includes('myself')) return make('span', {}, mark, make('b', {}, nameOf(member)), role);
  return make(
    'span',
    {},
    mark,
    page ? make('a', { href: `${page.scheme}://${hostOf(member)}:${page.port}/` }, nameOf(member)) : nameOf(member),
    role,
  );
}

/**
 * A member at a loopback address is on the host of this page.
 * @param {any} member
 */
function hostOf({ hostname, ip }) {
  const host = hostname || ip;
  if (loopback.test(host) && !/^(127\.|\[::1\]$)/.test(location.hostname)) return location.hostname;
  return host.includes(':') ? `[${host}]` : host;
}

/**
 * @param {any} member
 * @param {any[]} problems
 */
function stateCell({ id, flags, load, failure }, problems) {
  if (flags.includes('handshake')) return 'joining';
  const isHere = flags.includes('myself');
  const own =
    problems.find(({ nodeId, scope }) => (nodeId === undefined ? isHere && scope === 'node' : nodeId === id)) ??
    problems.find(({ nodeId, code }) => nodeId === undefined && code === 'cluster-down');
  if (own !== undefined)
    return make(
      'span',
      { class: `state ${own.level}`, title: own.summary },
      own.code.replace(/^node-/, '').replaceAll('-', ' '),
    );
  if (load === undefined) return make('span', { class: 'quiet' }, failure === undefined ? '…' : 'on the bus');
  return make('span', { class: 'state' }, 'ok');
}

/**
 * @param {any} member
 * @param {number} busiest
 */
function loadCells({ load }, busiest) {
  if (load === undefined) return titles.slice(3).map(() => '');
  const { commandsPerSecond, busyPercent, usedBytes, fullness, keys, clients, server } = load;
  return [
    make('div', { class: 'load' }, make('span', {}, count(commandsPerSecond)), bar(commandsPerSecond / busiest, false)),
    busyPercent === null ? '–' : `${busyPercent}%`,
    fullness < 0.01 ? size(usedBytes) : `${size(usedBytes)}, ${Math.round(100 * fullness)}% full`,
    count(keys),
    count(clients),
    server,
  ];
}

/**
 * @param {any[]} moves
 * @param {any[]} members
 */
function drawMoves(moves, members) {
  const addressOf = (/** @type {string} */ id) =>
    nameOf(members.find((member) => member.id === id) ?? { address: id.slice(0, 8) });
  const rows = moves.map(({ slots, sourceId, targetId, stage }) => [
    addressOf(sourceId),
    addressOf(targetId),
    stage,
    make('span', { title: slots }, slots),
  ]);
  return [make('h3', {}, 'Slots on the move'), table(['From', 'To', 'Stage', 'Slots…'], rows)];
}
