/** Notes what has happened to keys for clients who want to be told (channel/news.ts). */
import { compareBytes } from '../base/compare-bytes.ts';
import { keySlot } from '../base/crc16.ts';
import { type Audience, Interest, Topic } from '../channel/audience.ts';
import { type Control, Setting } from '../channel/control.ts';
import type { NewsWriter } from '../channel/news.ts';
import type { TrackedKeys } from '../channel/tracked-keys.ts';
import type { ChangedKey } from '../effects/changed-key.ts';
import { fieldsClass, KeyEvent } from '../effects/key-events.ts';
import type { EffectReader } from '../effects/shared-effects.ts';
import { Replaced, replacement } from '../keyspace/change-mark.ts';
import type { NewKey } from '../keyspace/keyspace.ts';

export class KeyNews implements EffectReader {
  readonly #news: NewsWriter;
  readonly #control: Control;
  readonly #audience: Audience;
  readonly #trackedKeys: TrackedKeys;
  /** New keys that nobody has been told of. */
  readonly #newKeys: NewKey[] = [];

  constructor(news: NewsWriter, control: Control) {
    this.#news = news;
    this.#control = control;
    this.#audience = control.audience;
    this.#trackedKeys = control.trackedKeys;
  }

  /** Whether anybody may want to be told of anything. */
  get isWanted(): boolean {
    return this.#doorsOf(-1) !== 0 || this.#audience.doorsWith(Interest.changes) !== 0;
  }

  /** The list in which these keyspaces note new keys; undefined if nobody wants to know. */
  get newKeys(): NewKey[] | undefined {
    return this.#doorsOf(KeyEvent.new.classes) === 0 ? undefined : this.#newKeys;
  }

  change(event: KeyEvent, changed: ChangedKey): undefined {
    const { db, bytes, offset, length } = changed;
    if (this.#newKeys.length > 0 && this.#isAboutNew(event, changed)) this.#tellNew();
    const hasOverwritten = event.overwritten !== 'never' && replacement.replaced !== Replaced.nothing;
    if (hasOverwritten && event.overwritten === 'before') this.#tellOverwritten(db, bytes, offset, length);
    const subscribed = this.#subscribedDoorsOf(event, bytes, offset, length);
    const doors = subscribed | (event.isChange ? this.#cachingDoorsOf(bytes, offset, length) : 0);
    if (doors !== 0) this.#news.to(doors).keyEvent(event.index, db, bytes, offset, length);
    if (doors !== 0 && subscribed === 0) this.#news.keepForCaches();
    this.#news.takesFields = subscribed !== 0 && event.letter === 'h' && this.#doorsOf(fieldsClass) !== 0;
    if (hasOverwritten && event.overwritten === 'behind') this.#tellOverwritten(db, bytes, offset, length);
  }

  /** Clients that cache keys are told of no exchange, as in Redis: their caches do not know of databases. */
  changeDatabases(areEmptied: boolean): void {
    const doors = this.#audience.doorsWith(Interest.changes);
    if (areEmptied && doors !== 0) this.#news.to(doors).databases();
  }

  /** A new key is told of before the first event about it; that of RENAME and MOVE is there before the old one has gone. */
  #isAboutNew(event: KeyEvent, { bytes, offset, length }: ChangedKey): boolean {
    if (event === KeyEvent.renameFrom || event === KeyEvent.moveFrom) return true;
    return this.#newKeys.some(({ key }) => compareBytes(key, 0, key.length, bytes, offset, length) === 0);
  }

  #tellNew(): void {
    for (const { db, key } of this.#newKeys.splice(0)) this.#tell(KeyEvent.new, db, key, 0, key.length);
  }

  #tellOverwritten(db: number, key: Uint8Array, offset: number, length: number): void {
    this.#tell(KeyEvent.overwritten, db, key, offset, length);
    if (replacement.replaced === Replaced.otherType) this.#tell(KeyEvent.typeChanged, db, key, offset, length);
  }

  #tell(event: KeyEvent, db: number, key: Uint8Array, offset: number, length: number): void {
    const doors = this.#subscribedDoorsOf(event, key, offset, length);
    if (doors !== 0) this.#news.to(doors).keyEvent(event.index, db, key, offset, length);
  }

  /** A key that is on its way from or to another node has its events there. */
  #subscribedDoorsOf(event: KeyEvent, key: Uint8Array, offset: number, length: number): number {
    const doors = this.#doorsOf(event.classes);
    return doors !== 0 && this.#control.settings[Setting.hasHiddenSlots] !== 0 && this.#control.isHidden(keySlot(key, offset, length)) ? 0 : doors;
  }

  /** Returns the doors that may have subscribers to events of these classes. */
  #doorsOf(classes: number): number {
    return (this.#control.settings[Setting.eventClasses]! & classes) === 0 ? 0 : this.#audience.doorsWith(Interest.keyEvents);
  }

  #cachingDoorsOf(key: Uint8Array, offset: number, length: number): number {
    const audience = this.#audience;
    if (audience.doorsWith(Interest.changes) === 0) return 0;
    const hasPrefix = audience.nameCount(Topic.prefix) > 0 && audience.count(Topic.prefix, key, offset, length) > 0;
    return this.#trackedKeys.doorsOf(key, offset, length) | (hasPrefix ? audience.doors : 0);
  }
}
