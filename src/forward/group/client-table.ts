/**
 * What becomes of a member's client at each event. relay.ts holds the state, and it and listeners.ts carry the actions out.
 *
 *   unlinked ─▶ greeting ◀─▶ linked ─▶ draining ─▶ parked ─▶ rejoining ─▶ linked, or unlinked on the new primary itself
 *                               └──────────┴──────────┴──────────┴─▶ stranded ─▶ closing
 *
 * A client for which a primary keeps something is served again only by way of `rejoining`. On every other way it is closed, so that it knows
 * that it may have missed messages.
 */

/** The states, each with its phase. Commands wait in all phases but `serving`. `moving` and `stranded` have a time limit. */
export const phaseOf = {
  unlinked: 'serving',
  /** The primary has yet to answer CLIENT RELAY. */
  greeting: 'serving',
  linked: 'serving',
  /** The client takes what the former primary still has for it. */
  draining: 'moving',
  /** The same, but the handover has ended without it. */
  late: 'moving',
  /** It has all of that, and waits for the successor. */
  parked: 'moving',
  /** The successor is given its subscriptions and tracking. */
  rejoining: 'moving',
  /** It may have missed something, and stays only to be told of the new primary. */
  stranded: 'stranded',
  closing: 'closing',
} as const;
export type ClientState = keyof typeof phaseOf;

export type ClientEvent =
  /** The primary has to be told of the client; it has accepted that, behind all that it had for the client; the link has ended. */
  | 'needed' | 'accepted' | 'linkEnded'
  /** The client's primary has given its role up, as planned or not. */
  | 'handover' | 'failover'
  /** The successor holds writes back for listeners; no handover is in progress, with a primary or without one. */
  | 'successorWaits' | 'primaryServes' | 'noPrimary'
  /** The ends of `rejoining`. */
  | 'rejoined' | 'rejoinedHere' | 'refused'
  | 'timeout'
  /** The client has gone, or sent RESET. */
  | 'left';

/** What a primary keeps for the client, on another member or on this one. What is pinned cannot be given to the next primary. */
export type Kept = 'nothing' | 'remote' | 'remotePinned' | 'local' | 'localPinned';

export type LinkAction = 'none' | 'greet' | 'serve' | 'wake' | 'retry' | 'retire' | 'release';
export type MoveAction = 'drain' | 'park' | 'rejoin' | 'strand' | 'giveUp' | 'announce' | 'close';

export interface Transition {
  readonly next: ClientState;
  readonly action: LinkAction | MoveAction;
}

/** '-' fits everything. As the next state it means the same one. */
type Cell<T> = '-' | T | readonly T[];
type Row = readonly [Cell<ClientState>, Cell<ClientEvent>, Cell<Kept>, ClientState | '-', Transition['action']];

const onLink = ['greeting', 'linked'] as const;
const serving = ['unlinked', ...onLink] as const;
const moving = ['draining', 'late', 'parked', 'rejoining'] as const;
const roleEnds = ['handover', 'failover'] as const;
const noHandover = ['primaryServes', 'noPrimary'] as const;
const rejoinEnds = ['rejoined', 'rejoinedHere', 'refused'] as const;
const movable = ['remote', 'local'] as const;
const here = ['local', 'localPinned'] as const;

/** The first row that fits decides. */
const rows: readonly Row[] = [
  // state      event             kept       next         action
  ['-',         'left',           '-',       'unlinked',  'release'],

  ['unlinked',  'needed',         '-',       'greeting',  'greet'],
  ['linked',    'needed',         '-',       'greeting',  'greet'],
  ['greeting',  'accepted',       '-',       'linked',    'serve'],
  ['greeting',  'linkEnded',      'nothing', 'unlinked',  'retry'],
  ['linked',    'linkEnded',      'nothing', 'unlinked',  'wake'],
  [onLink,      'linkEnded',      '-',       'stranded',  'strand'],

  ['unlinked',  'handover',       'local',   'draining',  'drain'],
  [onLink,      'handover',       movable,   'draining',  'drain'],
  [serving,     roleEnds,         here,      'stranded',  'strand'],
  ['-',         roleEnds,         '-',       '-',         'retire'],

  ['draining',  'accepted',       '-',       'parked',    'park'],
  ['draining',  noHandover,       '-',       'late',      'none'],
  ['late',      'accepted',       '-',       'stranded',  'giveUp'],
  ['parked',    'successorWaits', '-',       'rejoining', 'rejoin'],
  ['parked',    noHandover,       '-',       'stranded',  'giveUp'],
  ['parked',    'linkEnded',      '-',       '-',         'none'],
  ['rejoining', 'accepted',       '-',       '-',         'none'],
  ['rejoining', 'rejoined',       '-',       'linked',    'wake'],
  ['rejoining', 'rejoinedHere',   '-',       'unlinked',  'wake'],
  ['rejoining', 'refused',        '-',       'stranded',  'giveUp'],
  [moving,      'linkEnded',      '-',       'stranded',  'giveUp'],
  [moving,      'timeout',        '-',       'closing',   'close'],

  ['stranded',  'successorWaits', '-',       'closing',   'announce'],
  ['stranded',  'primaryServes',  '-',       'closing',   'announce'],
  ['stranded',  'timeout',        '-',       'closing',   'close'],
  ['closing',   'accepted',       '-',       '-',         'none'],
  ['closing',   'linkEnded',      '-',       '-',         'none'],

  ['-',         'needed',         '-',       '-',         'none'],
  ['-',         'successorWaits', '-',       '-',         'none'],
  ['-',         noHandover,       '-',       '-',         'none'],
  ['-',         rejoinEnds,       '-',       '-',         'none'],
];

/** Returns undefined for what cannot happen: an event of a link or a timer in a state that has none. */
export function transitionOf(state: ClientState, event: ClientEvent, kept: Kept): Transition | undefined {
  const row = rows.find((cells) => fits(cells[0], state) && fits(cells[1], event) && fits(cells[2], kept));
  return row && { next: row[3] === '-' ? state : row[3], action: row[4] };
}

function fits(cell: Cell<string>, value: string): boolean {
  return typeof cell === 'string' ? cell === '-' || cell === value : cell.includes(value);
}
