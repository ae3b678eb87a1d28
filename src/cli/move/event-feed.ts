/**
 * Learns which keys of one node change, where PSYNC is barred. Keyspace events tell that if they are on. The invalidations of client-side caching
 * tell it without any setting, but not in which database. Neither is stored, so a broken link loses some.
 *
 * Neither tells of FLUSHDB, SWAPDB, functions, indexes, or what consumers of streams do. The command statistics show that those have happened.
 * Events may also stop, or never come for some kinds of writes. The setting, the statistics and the count of changes give reasons to doubt them.
 */
import { type Fields, pairsOf } from '../../health/info-fields.ts';
import { addressText } from '../cluster/cluster-view.ts';
import type { TemporarySettings } from '../temporary-settings.ts';
import { CommandError } from '../usage.ts';
import { LinkError } from '../link-errors.ts';
import { Link } from './link.ts';
import { pairsIn } from './resp-reader.ts';
import { type Node, type Side, StartOver } from './side.ts';

/** The commands that change something without an event, by what they change. */
const unannounced = {
  databases: /^cmdstat_(?:flushall|flushdb|swapdb)$/,
  functions: /^cmdstat_function\|(?:load|delete|flush|restore)$/,
  indexes: /^cmdstat__?ft\._?(?:create|alter|drop|alias(?!list)|synupdate|dictadd|dictdel)/i,
  streams: /^cmdstat_x(?:ack|nack|claim|autoclaim|readgroup|group|setid|cfgset)/,
} as const;
export type Unannounced = keyof typeof unannounced;

export interface Heard {
  readonly unannounced: readonly Unannounced[];
  /** Why changes may have gone untold. */
  readonly doubt: string | undefined;
  /** Whether the node has counted changes, and told of none. */
  readonly isDeaf: boolean;
}

/** Modules need not send events. Those for JSON and for indexes are covered. */
const ofModules = /^cmdstat_(?:(?!json\.|_?ft\.|search\.)\w+\.|ft\.sug|v(?:add|rem|setattr)$)/i;
/** Redis 6 counts all of CONFIG as one. */
const ofSettings = /^cmdstat_config(?:\|set|\|resetstat)?$/;
const changeCounter = 'rdb_changes_since_last_save';
const setting = 'notify-keyspace-events';
/** So many looks in a row may find that data has changed before the first event has to be there. */
const unheardLooksMax = 10;

export class EventFeed {
  /** How it learns of changes, for people. */
  way = 'keyspace events';
  /** Whether nobody knows if the events are on. */
  isUnsure = false;
  eventCount = 0;
  /** What the setting was, if it has been changed. */
  formerSetting: string | undefined;
  readonly #side: Side;
  readonly #node: Node;
  /** Undefined if the feed may not turn events on. */
  readonly #settings: TemporarySettings | undefined;
  readonly #onChange: (db: number | undefined, key: string) => void;
  #link: Link | undefined;
  /** The connection whose invalidations are redirected to the link. */
  #tracker: Link | undefined;
  #info: Fields = new Map();
  #unheardLooks = 0;
  /** The last three looks, the newest first. The event of a change may come a look before or after the one that counts it. */
  #looks: { readonly hasChanged: boolean; readonly hasHeard: boolean }[] = [];
  #countedEvents = 0;
  /** The setting as it was when the feed was opened. */
  #classes: string | undefined;

  constructor(
    side: Side,
    node: Node,
    settings: TemporarySettings | undefined,
    onChange: (db: number | undefined, key: string) => void,
  ) {
    this.#side = side;
    this.#node = node;
    this.#settings = settings;
    this.#onChange = onChange;
  }

  /** Throws CommandError. */
  async open(): Promise<void> {
    await this.#subscribe();
    this.#info = await this.#statistics();
  }

  /** Resolves once all changes so far have been told. Throws StartOver or CommandError. */
  async catchUp(): Promise<Heard> {
    const [before, now] = [this.#info, this.#info = await this.#statistics()];
    try {
      // Invalidations leave at the end of the server's turn, so a first answer may overtake them.
      for (const link of [this.#tracker ?? this.#link!, this.#link!]) await link.tryCall('PING');
    } catch (error) {
      throw error instanceof LinkError ? new StartOver(`the link that brings the changes of ${this.#side.name} broke (${error.message})`) : error;
    }
    const hasChanged = mayHaveChanged(before, now);
    if (this.isUnsure && this.eventCount === 0 && hasChanged && ++this.#unheardLooks === unheardLooksMax) {
      throw new CommandError(`${this.#side.name} is written to and sends no keyspace events: set its ${setting} to AE, or allow CLIENT TRACKING`);
    }
    const wasCalled = (commands: RegExp): boolean => callsOf(now, commands) !== callsOf(before, commands);
    const kinds = (Object.keys(unannounced) as Unannounced[]).filter((kind) => wasCalled(unannounced[kind]));
    this.#looks = [{ hasChanged, hasHeard: kinds.length > 0 || this.eventCount > this.#countedEvents }, ...this.#looks.slice(0, 2)];
    this.#countedEvents = this.eventCount;
    const isDeaf = this.#looks[1]?.hasChanged === true && !this.#looks.some(({ hasHeard }) => hasHeard);
    const doubts = {
      'may have had its keyspace events off': await this.#followSetting(before, now),
      'has counted changes of which no event has told': isDeaf,
      'does not tell which keyspace events it sends': this.isUnsure && hasChanged,
      'does not count its changes or commands': !now.has(changeCounter) || callsOf(now, /^cmdstat_/) === 0,
      'has executed commands of modules, which may send no events': this.#looks.some((look) => look.hasChanged) && wasCalled(ofModules),
      'may have loaded other data from its primary': now.get('master_link_status') === 'down' || historyOf(now) !== historyOf(before),
    };
    const [doubt] = Object.entries(doubts).find(([, holds]) => holds) ?? [];
    return { unannounced: kinds, isDeaf, doubt: doubt && `${this.#side.name} ${doubt}` };
  }

  close(): void {
    this.#link?.close();
    this.#tracker?.close();
  }

  async #subscribe(): Promise<void> {
    const [side, node, settings, onChange] = [this.#side, this.#node, this.#settings, this.#onChange];
    const classes = this.#classes = await this.#setting();
    const areOn = classes !== undefined && /A/.test(classes) && /[KE]/.test(classes);
    await side.retrying(async () => {
      this.close();
      const link = this.#link = await Link.open(node.address, node.access, 0);
      // Tracking comes first, since it changes nothing for the source's other clients.
      if (!areOn && await this.#track(link, onChange)) return;
      if (!areOn && settings !== undefined) await this.#enableEvents(settings, classes);
      if (!areOn && settings === undefined && classes !== undefined) {
        throw new CommandError(`${side.name} allows neither PSYNC nor CLIENT TRACKING, and its keyspace events are off: add --enable-events, or set ${setting} to AE`);
      }
      this.isUnsure = classes === undefined;
      await this.#listen(link, classes === undefined ? '*' : areOn && !classes.includes('E') ? 'space' : 'event', onChange);
    });
  }

  async #enableEvents(settings: TemporarySettings, classes: string | undefined): Promise<void> {
    const side = this.#side;
    if (classes === undefined) {
      throw new CommandError(`${side.name} does not allow CONFIG, so --enable-events cannot work: leave it out`);
    }
    const { address, access } = this.#node;
    const server = 'host' in address ? addressText(address.host, address.port) : address.socketPath;
    const failure = await settings.change({ server, address, access, directive: setting, value: `${classes}AE` });
    if (failure !== undefined) throw new CommandError(`${setting} of ${server} could not be set: ${failure}`);
    this.formerSetting = classes;
    this.#classes = await this.#setting();
  }

  /** Subscribes anew if the setting is no longer what it was. Resolves with whether it may have been another meanwhile. */
  async #followSetting(before: Fields, now: Fields): Promise<boolean> {
    if (this.#tracker !== undefined || this.#classes === undefined) return false;
    // A provider may change the setting without a command that is counted.
    if (await this.#setting() !== this.#classes) return await this.#subscribe().then(() => true);
    const ownCalls = this.#side.majorVersion < 7 && this.#looks.length > 1 ? 1 : 0;
    return callsOf(now, ofSettings) !== callsOf(before, ofSettings) + ownCalls;
  }

  async #setting(): Promise<string | undefined> {
    return pairsIn(await this.#side.tryCall(this.#node, 0, 'CONFIG', 'GET', setting)).get(setting) as string | undefined;
  }

  async #track(link: Link, onChange: (db: undefined, key: string) => void): Promise<boolean> {
    const id = await link.tryCall('CLIENT', 'ID') as number | undefined;
    if (id === undefined) return false;
    const tracker = this.#tracker = await Link.open(this.#node.address, this.#node.access, 0);
    const isTracking = await tracker.tryCall('CLIENT', 'TRACKING', 'on', 'REDIRECT', String(id), 'BCAST') !== undefined;
    if (!isTracking || await link.tryCall('SUBSCRIBE', '__redis__:invalidate') === undefined) {
      tracker.close();
      this.#tracker = undefined;
      return false;
    }
    this.way = 'CLIENT TRACKING';
    link.onMessage = ([, , keys]) => {
      for (const key of (keys ?? []) as readonly string[]) onChange(undefined, key);
      this.eventCount++;
    };
    return true;
  }

  async #listen(link: Link, kind: string, onChange: (db: number, key: string) => void): Promise<void> {
    link.onMessage = (message) => {
      const [, , channel, text] = message as readonly string[];
      const [head, told, db] = /^__key(space|event)@(\d+)__:/.exec(channel!) ?? [];
      if (head === undefined) return;
      const [key, event] = told === 'space' ? [channel!.slice(head.length), text!] : [text!, channel!.slice(head.length)];
      if (event === 'keymiss') return;
      onChange(Number(db), key);
      this.eventCount++;
    };
    if (await link.tryCall('PSUBSCRIBE', `__key${kind}@*__:*`) !== undefined) return;
    throw new CommandError(`${this.#side.name} does not let this user subscribe, so its changes cannot be followed: allow SUBSCRIBE, PSUBSCRIBE and all channels (&*)`);
  }

  async #statistics(): Promise<Fields> {
    return await this.#side.infoOf(this.#node, 'commandstats', 'persistence', 'replication');
  }
}

/** A save takes the changes before it off the count, among which may be some that no look has seen. */
function mayHaveChanged(before: Fields, now: Fields): boolean {
  const hasSaved = ['rdb_last_save_time', 'rdb_saves'].some((field) => now.get(field) !== before.get(field));
  if (!hasSaved || now.get('rdb_bgsave_in_progress') === '1') return now.get(changeCounter) !== before.get(changeCounter);
  return now.get(changeCounter) !== '0' || before.get('rdb_bgsave_in_progress') !== '1';
}

/** Returns what changes when a replica links to a primary anew. */
function historyOf(info: Fields): string {
  return info.get('role') === 'slave' ? `${info.get('master_replid')} ${callsOf(info, /^cmdstat_(?:replica|slave)of$/)}` : '';
}

function callsOf(info: Fields, commands: RegExp): number {
  return [...info].reduce((sum, [name, line]) => sum + (commands.test(name) ? Number(pairsOf(line).get('calls')) : 0), 0);
}
