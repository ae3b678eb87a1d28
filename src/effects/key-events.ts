/** What can happen to a key, by the names and classes of Redis's keyspace notifications. */
import { families } from '../families/list.ts';

export interface KeyEvent {
  /** Position among `keyEvents`, by which threads name it. */
  readonly index: number;
  /** The name in channels and messages; '' for none. */
  readonly name: string;
  /** The class's letter in `notify-keyspace-events`. */
  readonly letter: string;
  /** Its bit among `classesOf`; 0 for an event without a name. */
  readonly classes: number;
  /** Whether the key has changed for those who watch it: the bookkeeping of a stream's groups changes nothing. */
  readonly isChange: boolean;
  /** When it is told that a key had a value, by an event that gives it another as a whole: before this event or behind it. */
  readonly overwritten: 'never' | 'before' | 'behind';
}

/** Letters of classes, in the order of their bits. */
const letters = 'g$lshzxetdapmnoc';
/** Stands beside the class of hashes if subscribers want to know which fields an event is about. */
export const fieldsClass: number = 1 << letters.length;

/** The classes that letters of `notify-keyspace-events` name, as bits. */
export function classesOf(text: string): number {
  const wanted = text.replace('A', letters.slice(0, letters.indexOf('m')));
  return [...letters].reduce((bits, letter, i) => (wanted.includes(letter) ? bits | (1 << i) : bits), 0);
}

/** All events. */
export const keyEvents: KeyEvent[] = [];

export const KeyEvent = {
  /** Nobody is told: bookkeeping, or the second part of something that has been told already. */
  none: event('', '', false),
  /** A change that Redis has no name for, so that only those who watch the key are told. */
  unnamed: event('', '', true),
  /** A key is blessed, or no longer, as the one is that its value comes from. That is part of something that has been told. */
  markInherited: event('', '', false),
  /** A key is there that was not. The change that has made it follows. */
  new: event('n', 'new', false),
  /** A command has looked for a key that is not there. */
  keyMiss: event('m', 'keymiss', false),
  /** A key has got another value as a whole. */
  overwritten: event('o', 'overwritten', false),
  /** The other value is of another type. */
  typeChanged: event('c', 'type_changed', false),

  bless: change('g', 'bless'),
  copyTo: change('g', 'copy_to', 'behind'),
  del: change('g', 'del'),
  expire: change('g', 'expire'),
  moveFrom: change('g', 'move_from'),
  moveTo: change('g', 'move_to'),
  persist: change('g', 'persist'),
  renameFrom: change('g', 'rename_from'),
  renameTo: change('g', 'rename_to', 'behind'),
  restore: change('g', 'restore', 'behind'),
  unbless: change('g', 'unbless'),
  expired: change('x', 'expired'),
  evicted: change('e', 'evicted'),

  append: change('$', 'append'),
  incrby: change('$', 'incrby'),
  incrbyfloat: change('$', 'incrbyfloat'),
  pfadd: change('$', 'pfadd'),
  set: change('$', 'set', 'before'),
  setbit: change('$', 'setbit'),
  setrange: change('$', 'setrange'),

  linsert: change('l', 'linsert'),
  lpop: change('l', 'lpop'),
  lpush: change('l', 'lpush'),
  lrem: change('l', 'lrem'),
  lset: change('l', 'lset'),
  ltrim: change('l', 'ltrim'),
  rpop: change('l', 'rpop'),
  rpush: change('l', 'rpush'),
  sortstore: change('l', 'sortstore', 'before'),

  sadd: change('s', 'sadd'),
  sdiffstore: change('s', 'sdiffstore', 'before'),
  sexpire: change('s', 'sexpire'),
  sexpired: change('s', 'sexpired'),
  sinterstore: change('s', 'sinterstore', 'before'),
  spersist: change('s', 'spersist'),
  spop: change('s', 'spop'),
  srem: change('s', 'srem'),
  sunionstore: change('s', 'sunionstore', 'before'),

  hdel: change('h', 'hdel'),
  hexpire: change('h', 'hexpire'),
  hexpired: change('h', 'hexpired'),
  hincrby: change('h', 'hincrby'),
  hincrbyfloat: change('h', 'hincrbyfloat'),
  hpersist: change('h', 'hpersist'),
  hset: change('h', 'hset'),

  georadiusstore: change('z', 'georadiusstore', 'before'),
  geosearchstore: change('z', 'geosearchstore', 'before'),
  zadd: change('z', 'zadd'),
  zdiffstore: change('z', 'zdiffstore', 'before'),
  zincr: change('z', 'zincr'),
  zinterstore: change('z', 'zinterstore', 'before'),
  zpopmax: change('z', 'zpopmax'),
  zpopmin: change('z', 'zpopmin'),
  zrangestore: change('z', 'zrangestore', 'before'),
  zrem: change('z', 'zrem'),
  zremrangebylex: change('z', 'zremrangebylex'),
  zremrangebyrank: change('z', 'zremrangebyrank'),
  zremrangebyscore: change('z', 'zremrangebyscore'),
  zunionstore: change('z', 'zunionstore', 'before'),

  xadd: change('t', 'xadd'),
  xdel: change('t', 'xdel'),
  xtrim: change('t', 'xtrim'),
  xgroupCreate: groupEvent('xgroup-create'),
  xgroupCreateConsumer: groupEvent('xgroup-createconsumer'),
  xgroupDelConsumer: groupEvent('xgroup-delconsumer'),
  xgroupDestroy: groupEvent('xgroup-destroy'),
  xgroupSetId: groupEvent('xgroup-setid'),
  xsetid: groupEvent('xsetid'),
} as const satisfies Record<string, KeyEvent>;

for (const { events } of families) for (const name of events?.names ?? []) change(events!.letter, name);

function change(letter: string, name: string, overwritten: KeyEvent['overwritten'] = 'never'): KeyEvent {
  return event(letter, name, true, overwritten);
}

/** Notified, but no change to those who watch the stream. */
function groupEvent(name: string): KeyEvent {
  return event('t', name, false);
}

function event(letter: string, name: string, isChange: boolean, overwritten: KeyEvent['overwritten'] = 'never'): KeyEvent {
  const made = { index: keyEvents.length, name, letter, classes: name === '' ? 0 : classesOf(letter), isChange, overwritten };
  keyEvents.push(made);
  return made;
}
