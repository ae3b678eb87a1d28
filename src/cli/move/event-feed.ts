/**
 * Learns which keys of one node change, where PSYNC is barred. Keyspace events tell that if they are on. The invalidations of client-side caching
 * tell it without any setting, but not in which database. Neither is stored, so a broken link loses some.
 *
 * Neither tells of FLUSHDB, SWAPDB, functions, indexes, or what consumers of streams do. The command statistics show that those have happened.
 */
import { type Fields, pairsOf } from '../../health/info-fields.ts';
import { CommandError } from '../usage.ts';
import { Link, LinkError } from './link.ts';
import { pairsIn } from './resp-reader.ts';
import { type Node, type Side, StartOver } from './side.ts';

/** The commands that change something without an event, by what they change. */
const unannounced = {
  databases: /^cmdstat_(?:flushall|flushdb|swapdb)$/,
  functions: /^cmdstat_function\|(?:load|delete|flush|restore)$/,
  indexes: /^cmdstat__?ft\._?(?:create|alter|drop|alias(?!list)|synupdate|dictadd|dictdel)/i,
  streams: /^cmdstat_x(?:ack|nack|claim|autoclaim|readgroup|group|setid)/,
} as const;
export type Unannounced = keyof typeof unannounced;

const setting = 'notify-keyspace-events';
/** So many looks in a row may find that data has changed before the first event has to be there. */
const unheardLooksMax = 10;

export class EventFeed {
  /** How it learns of changes, for people. */
  way = 'keyspace events';
  /** Whether nobody knows if the events are on. */
  isUnsure = false;
  eventCount = 0;
  readonly #side: Side;
  readonly #node: Node;
  #link: Link | undefined;
  /** The connection whose invalidations are redirected to the link. */
  #tracker: Link | undefined;
  /** What the setting was, if it has been changed. */
  #formerSetting: string | undefined;
  #info: Fields = new Map();
  #unheardLooks = 0;

  constructor(side: Side, node: Node) {
    this.#side = side;
    this.#node = node;
  }

  /** Throws CommandError. */
  async open(enablesEvents: boolean, onChange: (db: number | undefined, key: string) => void): Promise<void> {
    const [side, node] = [this.#side, this.#node];
    const classes = pairsIn(await side.tryCall(node, 0, 'CONFIG', 'GET', setting)).get(setting) as string | undefined;
    const areOn = classes !== undefined && /A/.test(classes) && /[KE]/.test(classes);
    if (!areOn && enablesEvents) {
      if (classes === undefined) throw new CommandError(`${side.name} does not allow CONFIG, so --enable-events cannot work: leave it out`);
      await side.call(node, 0, 'CONFIG', 'SET', setting, `${classes}AE`);
      this.#formerSetting = classes;
    }
    await side.retrying(async () => {
      this.#hangUp();
      const link = this.#link = await Link.open(node.address, node.access, 0);
      if (!areOn && !enablesEvents && await this.#track(link, onChange)) return;
      if (!areOn && !enablesEvents && classes !== undefined) {
        throw new CommandError(`${side.name} allows neither PSYNC nor CLIENT TRACKING, and its keyspace events are off: add --enable-events, or set ${setting} to AE`);
      }
      this.isUnsure = classes === undefined;
      await this.#listen(link, classes === undefined ? '*' : areOn && !classes.includes('E') ? 'space' : 'event', onChange);
    });
    this.#info = await this.#statistics();
  }

  /** Resolves once all changes so far have been told, with what has changed unannounced. Throws StartOver or CommandError. */
  async catchUp(): Promise<Unannounced[]> {
    const [before, now] = [this.#info, this.#info = await this.#statistics()];
    try {
      // Invalidations leave at the end of the server's turn, so a first answer may overtake them.
      for (const link of [this.#tracker ?? this.#link!, this.#link!]) await link.tryCall('PING');
    } catch (error) {
      throw error instanceof LinkError ? new StartOver(`the link that brings the changes of ${this.#side.name} broke (${error.message})`) : error;
    }
    const hasChanged = Number(now.get('rdb_changes_since_last_save')) > Number(before.get('rdb_changes_since_last_save'));
    if (this.isUnsure && this.eventCount === 0 && hasChanged && ++this.#unheardLooks === unheardLooksMax) {
      throw new CommandError(`${this.#side.name} is written to and sends no keyspace events: set its ${setting} to AE, or allow CLIENT TRACKING`);
    }
    return (Object.keys(unannounced) as Unannounced[]).filter((kind) => callsOf(now, kind) !== callsOf(before, kind));
  }

  /** Ends the feed, and puts the setting back. */
  async close(): Promise<void> {
    this.#hangUp();
    if (this.#formerSetting === undefined) return;
    const link = await Link.open(this.#node.address, this.#node.access, 0);
    await link.call('CONFIG', 'SET', setting, this.#formerSetting).finally(() => link.close());
  }

  #hangUp(): void {
    this.#link?.close();
    this.#tracker?.close();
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
    return await this.#side.infoOf(this.#node, 'commandstats', 'persistence');
  }
}

function callsOf(info: Fields, kind: Unannounced): number {
  return [...info].reduce((sum, [name, line]) => sum + (unannounced[kind].test(name) ? Number(pairsOf(line).get('calls')) : 0), 0);
}
