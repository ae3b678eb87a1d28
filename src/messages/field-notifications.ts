/**
 * Tells subscribers which fields of a hash something has happened to, in any of four ways:
 *
 *   __subkeyspace@0__:key            event|5:field,6:field2
 *   __subkeyevent@0__:event          3:key|5:field,6:field2
 *   __subkeyspaceitem@0__:key\nfield event, in a message for each field
 *   __subkeyspaceevent@0__:event|key 5:field,6:field2
 */
import type { NewsReader } from '../channel/news.ts';
import { classesOf, fieldsClass, KeyEvent, keyEvents } from '../effects/key-events.ts';
import { parseInteger } from '../protocol/ascii.ts';
import type { Broker } from './broker.ts';
import { JoinedText } from './joined-text.ts';
import { Message } from './message.ts';

const colon = 0x3a;
const lineFeed = 0x0a;

export class FieldNotifications {
  readonly #broker: Pick<Broker, 'clientCount' | 'deliverHere'>;
  readonly #message = new Message();
  readonly #channel = new JoinedText();
  readonly #content = new JoinedText();
  #letters = '';

  constructor(broker: Pick<Broker, 'clientCount' | 'deliverHere'>) {
    this.#broker = broker;
  }

  /** Takes over `notify-keyspace-events`. Returns the classes of which shards have to tell, with the fields; 0 for none. */
  configure(letters: string): number {
    this.#letters = letters;
    const hashClass = classesOf(letters) & KeyEvent.hset.classes;
    return hashClass !== 0 && /[STIV]/.test(letters) ? hashClass | fieldsClass : 0;
  }

  /** Something has happened to the key that is the first text of these news, and to the fields that the second one lists. */
  tell(news: NewsReader): void {
    if (this.#broker.clientCount === 0) return;
    const { event, db, bytes, offset, firstLength, secondLength } = news;
    const { name } = keyEvents[event]!;
    const fieldsAt = offset + firstLength;
    if (this.#letters.includes('S')) {
      this.#channel.begin(`__subkeyspace@${db}__:`).add(bytes, offset, firstLength);
      this.#content.begin(`${name}|`).add(bytes, fieldsAt, secondLength);
      this.#send();
    }
    if (this.#letters.includes('T')) {
      this.#channel.begin(`__subkeyevent@${db}__:${name}`);
      this.#content.begin(`${firstLength}:`).add(bytes, offset, firstLength).text('|').add(bytes, fieldsAt, secondLength);
      this.#send();
    }
    if (this.#letters.includes('I')) this.#tellEach(news, name);
    if (this.#letters.includes('V')) {
      this.#channel.begin(`__subkeyspaceevent@${db}__:${name}|`).add(bytes, offset, firstLength);
      this.#content.begin('').add(bytes, fieldsAt, secondLength);
      this.#send();
    }
  }

  /** A key with a line feed has no such channels: where it ends could not be told. */
  #tellEach({ db, bytes, offset, firstLength, secondLength }: NewsReader, name: string): void {
    const fieldsAt = offset + firstLength;
    const end = fieldsAt + secondLength;
    if (bytes.subarray(offset, fieldsAt).includes(lineFeed)) return;
    this.#content.begin(name);
    this.#channel.begin(`__subkeyspaceitem@${db}__:`).add(bytes, offset, firstLength).text('\n');
    const { length } = this.#channel;
    for (let at = fieldsAt; at < end;) {
      const colonAt = bytes.indexOf(colon, at);
      const fieldLength = parseInteger(bytes, at, colonAt - at);
      this.#channel.length = length;
      this.#channel.add(bytes, colonAt + 1, fieldLength);
      this.#send();
      at = colonAt + 1 + fieldLength + 1;
    }
  }

  #send(): void {
    const { bytes: channel, length: channelLength } = this.#channel;
    const { bytes, length } = this.#content;
    this.#broker.deliverHere(this.#message.to(channel, 0, channelLength).of(bytes, 0, length));
  }
}
