/**
 * Tells subscribers what happens to keys: `__keyspace@0__:key` gets the name of the event, `__keyevent@0__:event` the key.
 * Clients of this node alone are told. What happens to a hash is followed by its fields for those who want them.
 */
import { copyBytes } from '../base/copy-bytes.ts';
import type { NewsReader } from '../channel/news.ts';
import { keyEvents, classesOf } from '../effects/key-events.ts';
import type { Broker } from './broker.ts';
import { FieldNotifications } from './field-notifications.ts';
import { Message } from './message.ts';

/** Room for a longer key is not kept. */
const keptBytes = 64 * 1024;

export class KeyNotifications {
  readonly #broker: Pick<Broker, 'clientCount' | 'deliverHere'>;
  readonly #fields: FieldNotifications;
  #classes = 0;
  #toKeyspace = false;
  #toKeyevent = false;
  /** The `__keyevent` channels, by database and then by the event's index. */
  readonly #eventChannels: Buffer[][] = [];
  /** The events' names, by the event's index. */
  readonly #names: readonly Buffer[] = keyEvents.map(({ name }) => Buffer.from(name));
  readonly #message = new Message();
  /** `__keyspace@0__:` with the last database, and room for a key behind it. */
  #keyChannel = Buffer.alloc(0);
  #keyAt = 0;
  #db = -1;

  constructor(broker: Pick<Broker, 'clientCount' | 'deliverHere'>) {
    this.#broker = broker;
    this.#fields = new FieldNotifications(broker);
  }

  /** Takes over `notify-keyspace-events`. Returns the classes of which shards have to tell; 0 for none. */
  configure(letters: string): number {
    this.#toKeyspace = letters.includes('K');
    this.#toKeyevent = letters.includes('E');
    this.#classes = this.#fields.configure(letters) | (this.#toKeyspace || this.#toKeyevent ? classesOf(letters) : 0);
    return this.#classes;
  }

  /** Something has happened to the key that is the first text of these news. */
  tell(news: NewsReader): void {
    const { event, db, bytes, offset, firstLength } = news;
    if ((keyEvents[event]!.classes & this.#classes) === 0) return;
    const message = this.#message;
    if (this.#toKeyspace) {
      this.#makeRoom(db, firstLength);
      copyBytes(this.#keyChannel, this.#keyAt, bytes, offset, firstLength);
      this.#broker.deliverHere(message.to(this.#keyChannel, 0, this.#keyAt + firstLength).of(this.#names[event]!));
    }
    if (this.#toKeyevent) {
      const channel = (this.#eventChannels[db] ??= [])[event] ??= Buffer.from(`__keyevent@${db}__:${keyEvents[event]!.name}`);
      this.#broker.deliverHere(message.to(channel).of(bytes, offset, firstLength));
    }
    if (news.secondLength > 0) this.#fields.tell(news);
  }

  #makeRoom(db: number, keyBytes: number): void {
    const { length } = this.#keyChannel;
    if (db === this.#db && this.#keyAt + keyBytes <= length && length <= keptBytes) return;
    const prefix = `__keyspace@${db}__:`;
    this.#db = db;
    this.#keyAt = prefix.length;
    this.#keyChannel = Buffer.alloc(Math.max(256, prefix.length + keyBytes));
    this.#keyChannel.write(prefix);
  }
}
