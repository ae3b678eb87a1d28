/** Tells why the door refuses what it would execute at other times: data is being loaded, may be old, or cannot be changed. */
import { CommandFlag } from '../commands/table/command.ts';
import * as errors from '../protocol/errors.ts';

export interface SavedRefusals {
  readonly demands: number;
  readonly ofWrites: string;
  readonly ofStale: string;
}

export class Refusals {
  /** Called when other commands are refused than before. */
  onChange: () => void = () => {};
  /** The CommandFlag bits that a client's command must have to be served now. */
  #demands = 0;
  /** What `ofWrites` was at the last change. */
  #ofWrites = '';
  #unsaved = '';
  #unsavedSnapshot = '';
  #unwanted = '';
  #ofStale = '';

  /** Whether data is being loaded. Only commands that allow it are served then. */
  set isLoading(isLoading: boolean) {
    this.#demand(CommandFlag.loading, isLoading);
  }

  get isLoading(): boolean {
    return (this.#demands & CommandFlag.loading) !== 0;
  }

  /** The answer to commands that need current data while it may be old; '' while it is not. */
  set stale(text: string) {
    const isReworded = text !== this.#ofStale && text !== '' && this.#ofStale !== '';
    this.#ofStale = text;
    this.#demand(CommandFlag.stale, text !== '');
    if (isReworded) this.onChange();
  }

  /** The answer to writes while they cannot be saved; '' while they can be. */
  set unsaved(text: string) {
    this.#unsaved = text;
    this.#noteWrites();
  }

  get unsaved(): string {
    return this.#unsaved;
  }

  /** The answer to writes by which clients know that the last snapshot could not be saved; '' if it could. */
  set unsavedSnapshot(text: string) {
    this.#unsavedSnapshot = text;
    this.#noteWrites();
  }

  /** The answer to clients' writes while they may not write; '' while they may. */
  set unwanted(text: string) {
    this.#unwanted = text;
    this.#noteWrites();
  }

  /** The answer to a client's writes; '' if they are executed. */
  get ofWrites(): string {
    return this.#unsaved || this.#unsavedSnapshot || this.#unwanted;
  }

  /** Whether any command is refused now. */
  get areSome(): boolean {
    return this.#ofWrites !== '' || this.#demands !== 0;
  }

  /** The answer to a command with these flags now; '' if it is executed. */
  now({ isInternal }: { readonly isInternal: boolean }, flags: number): string {
    if (isInternal) return (flags & CommandFlag.write) === 0 ? '' : this.#unsaved;
    if ((flags & CommandFlag.write) !== 0 && this.ofWrites !== '') return this.ofWrites;
    const missing = this.#demands & ~flags;
    if ((missing & CommandFlag.stale) !== 0) return this.#ofStale;
    return missing === 0 ? '' : errors.loading;
  }

  save(): SavedRefusals {
    return { demands: this.#demands, ofWrites: this.ofWrites, ofStale: this.#ofStale };
  }

  /** Takes over what another door refuses. */
  follow({ demands, ofWrites, ofStale }: SavedRefusals): void {
    this.#ofStale = ofStale;
    this.#demands = demands;
    this.unwanted = ofWrites;
  }

  #noteWrites(): void {
    const before = this.#ofWrites;
    this.#ofWrites = this.ofWrites;
    if (this.#ofWrites !== before) this.onChange();
  }

  #demand(flag: number, isOn: boolean): void {
    const before = this.#demands;
    this.#demands = isOn ? before | flag : before & ~flag;
    if (this.#demands !== before) this.onChange();
  }
}
