/** Who reads along what commands do to keys, at the moment: nobody, mostly, and then effects go straight to their log. */
import type { NewsWriter } from '../channel/news.ts';
import { type Effects, noEffects } from '../effects/effects.ts';
import { type EffectReader, SharedEffects } from '../effects/shared-effects.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { KeyNews } from './key-news.ts';
import { indexReader, waitReader, watchReader } from './key-readers.ts';
import type { ShardParts } from './shard-parts.ts';

type ReaderParts = Pick<ShardParts, 'control' | 'keyspaces' | 'taps'>;

export class EffectReaders {
  /** Clients wait for keys of the shards asked for last. */
  hasWaiters = false;
  /** Snapshots and taps want keys before they change. */
  keepsKeys = false;
  /** Lets the next `before` keep its counts: it has the same shards, which have no new watch or waiting client. */
  isUpToDate = false;
  #hasWatches = false;
  readonly #parts: ReaderParts;
  readonly #shared = new SharedEffects();
  readonly #watchReader: EffectReader;
  readonly #waitReader: EffectReader;
  readonly #keyNews: KeyNews;
  readonly #indexReader: EffectReader;

  /** `held`: the keyspaces in which whole databases may change. */
  constructor(parts: ReaderParts, news: NewsWriter, held: () => readonly Keyspace[], runOrder: () => number) {
    this.#parts = parts;
    this.#watchReader = watchReader(parts.keyspaces);
    this.#waitReader = waitReader(parts.keyspaces, held);
    this.#keyNews = new KeyNews(news, parts.control);
    this.#indexReader = indexReader(parts.keyspaces, parts.control.definitions, runOrder);
  }

  /** Whether somebody reads the changes of all shards: subscribers, caching clients or indexes. */
  get areSomeForAll(): boolean {
    return this.#keyNews.isWanted || !this.#parts.control.definitions.isEmpty;
  }

  /** The effects for these shards if there is no log and no reader. */
  none(shards: readonly number[]): Effects {
    this.#hasWatches = this.hasWaiters = this.keepsKeys = false;
    for (let i = 0; i < shards.length; i++) this.#parts.keyspaces[shards[i]!]!.newKeys = undefined;
    return noEffects;
  }

  /** The effects into which commands over these shards write: they lead to `log`, past everybody who wants to read them. */
  before(log: Effects, shards: readonly number[]): Effects {
    const { control, keyspaces, taps } = this.#parts;
    const { newKeys } = this.#keyNews;
    if (!this.isUpToDate || keyspaces[0]!.newKeys !== newKeys) {
      this.#hasWatches = this.hasWaiters = false;
      for (let i = 0; i < shards.length; i++) {
        const keyspace = keyspaces[shards[i]!]!;
        this.#hasWatches ||= keyspace.watches.count > 0;
        this.hasWaiters ||= keyspace.waits.count > 0;
        keyspace.newKeys = newKeys;
      }
    }
    this.isUpToDate = false;
    this.keepsKeys = taps.areOpenOn(shards);
    const tellsEvents = this.#keyNews.isWanted;
    const hasIndexes = !control.definitions.isEmpty;
    if (!this.#hasWatches && !this.hasWaiters && !tellsEvents && !hasIndexes && !this.keepsKeys) return log;
    const shared = this.#shared;
    shared.reset(log);
    if (this.#hasWatches) shared.add(this.#watchReader);
    if (this.hasWaiters) shared.add(this.#waitReader);
    if (tellsEvents) shared.add(this.#keyNews);
    if (hasIndexes) shared.add(this.#indexReader);
    if (this.keepsKeys) taps.readAlong(shared, shards);
    return shared;
  }
}
