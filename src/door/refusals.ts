/** Tells why the door refuses what it would execute at other times: data is being loaded, may be old, or cannot be changed. */
import { CommandFlag } from '../commands/table/command.ts';
import * as errors from '../protocol/errors.ts';

/** Each text is the answer to commands while its reason holds, and '' otherwise. */
export interface Reasons {
  /** Whether data is being loaded. Only commands that allow it are served then. */
  readonly isLoading: boolean;
  /** The data may be old. */
  readonly stale: string;
  /** Writes cannot be saved, the last snapshot could not be, or clients may not write. */
  readonly unsaved: string;
  readonly unsavedSnapshot: string;
  readonly unwanted: string;
}

const noReasons: Reasons = { isLoading: false, stale: '', unsaved: '', unsavedSnapshot: '', unwanted: '' };

export class Refusals {
  /** Called when other commands are refused than before, or in other words. */
  onChange: () => void = () => {};
  #reasons = noReasons;
  /** The CommandFlag bits that a client's command must have to be served now. */
  #demands = 0;
  #ofWrites = '';

  get reasons(): Reasons {
    return this.#reasons;
  }

  /** Changes some of the reasons. */
  set(changed: Partial<Reasons>): void {
    const before = this.#reasons;
    const { isLoading, stale, unsaved, unsavedSnapshot, unwanted } = this.#reasons = { ...before, ...changed };
    const ofWrites = unsaved || unsavedSnapshot || unwanted;
    if (isLoading === before.isLoading && stale === before.stale && ofWrites === this.#ofWrites) return;
    this.#demands = (isLoading ? CommandFlag.loading : 0) | (stale === '' ? 0 : CommandFlag.stale);
    this.#ofWrites = ofWrites;
    this.onChange();
  }

  get isLoading(): boolean {
    return this.#reasons.isLoading;
  }

  /** The answer to a client's writes; '' if they are executed. */
  get ofWrites(): string {
    return this.#ofWrites;
  }

  /** Whether any command is refused now. */
  get areSome(): boolean {
    return this.#ofWrites !== '' || this.#demands !== 0;
  }

  /** The answer to a command with these flags now; '' if it is executed. */
  now({ isInternal }: { readonly isInternal: boolean }, flags: number): string {
    if (isInternal) return (flags & CommandFlag.write) === 0 ? '' : this.#reasons.unsaved;
    if ((flags & CommandFlag.write) !== 0 && this.#ofWrites !== '') return this.#ofWrites;
    const missing = this.#demands & ~flags;
    if ((missing & CommandFlag.stale) !== 0) return this.#reasons.stale;
    return missing === 0 ? '' : errors.loading;
  }
}
