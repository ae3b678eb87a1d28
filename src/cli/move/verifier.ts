/**
 * Finds the keys that an import has got wrong while it followed. A repeated command has another effect on a key that has expired in the target
 * meanwhile, so the keys that have changed are compared. Where changes may have gone untold, all keys are.
 */
import { CommandError } from '../usage.ts';
import { DatabasePair, type Finding } from './database-pair.ts';
import { KeySets } from './key-sets.ts';
import type { ImportRequest } from './requests.ts';
import { keyText, type Progress } from './progress.ts';
import type { Side } from './side.ts';
import { digestingSink } from './value-difference.ts';

export interface VerifierParts {
  readonly request: ImportRequest;
  readonly source: Side;
  readonly target: Side;
  readonly databases: ReadonlyMap<number, number>;
  readonly progress: Progress;
}

export class Differences extends KeySets {
  /** The first of them, for people. */
  example = '';
}

/** So many changed keys are remembered before they are compared. */
const changedKeysMax = 200_000;
const toleranceMs = 1000;

export class Verifier {
  /** Why all keys have to be compared, if they have to. */
  doubt: string | undefined;
  /** Whether the target may lack keys, as a cache that has evicted some. */
  allowsMissing = false;
  readonly #parts: VerifierParts;
  readonly #sides: readonly [Side, Side];
  #changed = new KeySets();

  constructor(parts: VerifierParts) {
    this.#parts = parts;
    this.#sides = [parts.source.withSink(digestingSink), parts.target.withSink(digestingSink)];
  }

  get isFull(): boolean {
    return this.#changed.keyCount >= changedKeysMax;
  }

  noteChange(db: number, key: string): void {
    this.#changed.add(db, key);
  }

  /** Compares the keys that have changed since the last call. Those that the user may not read count as different. */
  async compareChanged(): Promise<KeySets> {
    const changed = this.#changed;
    this.#changed = new KeySets();
    return await this.#compareIfAllowed(changed, false) ?? changed;
  }

  /** Compares keys that have just been copied, with time for those that are about to expire. */
  async compareCopies(keys: KeySets): Promise<Differences> {
    return await this.#compareIfAllowed(keys, true) ?? new Differences();
  }

  /** Compares all keys if there is a doubt, which ends with that. */
  async compareDoubted(): Promise<KeySets> {
    const { progress, request } = this.#parts;
    if (this.doubt === undefined) return new KeySets();
    progress.say(`Comparing all keys, since ${this.doubt}.`);
    if (request.existingKeys === 'merge') progress.note('with --merge, keys that the source has removed without an event stay in the target');
    this.doubt = undefined;
    return await this.#compare(undefined, false);
  }

  close(): void {
    for (const side of this.#sides) side.close();
  }

  async #compareIfAllowed(keys: KeySets, looksAgain: boolean): Promise<Differences | undefined> {
    return await this.#compare(keys, looksAgain).catch((error: unknown) => {
      if (!(error instanceof CommandError && /says: (?:NOPERM|ERR unknown command)/.test(error.message))) throw error;
      this.#parts.progress.note(`the keys that have changed cannot be compared, and are copied again instead: ${error.message}`);
      return undefined;
    });
  }

  /** Without `keys` it compares all. */
  async #compare(keys: KeySets | undefined, looksAgain: boolean): Promise<Differences> {
    const { request, databases, progress } = this.#parts;
    const found = new Differences();
    const allowsExtra = keys === undefined && request.existingKeys === 'merge';
    const add = ([db]: readonly [number, number], key: string, { kind, text }: Finding): void => {
      if ((kind === 'missing' && this.allowsMissing) || (kind === 'extra' && allowsExtra)) return;
      found.add(db, key);
      found.example ||= `${keyText(key)}: ${text}`;
    };
    for (const dbs of databases) {
      const pair = new DatabasePair({ rate: request.rate, toleranceMs, looksAgain }, this.#sides, dbs, { add, progress });
      await (keys === undefined ? pair.compare() : pair.compareKeys([...keys.get(dbs[0]) ?? []]));
    }
    return found;
  }
}
