/** Notes which keys clients read that keep them in caches of their own (messages/tracking.ts). */
import type { NewsWriter } from '../channel/news.ts';
import type { Call } from '../commands/call/call.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { findKeys, KeyList } from '../commands/table/keys.ts';
import { flagsOf, hasSlotOnly } from '../commands/table/table.ts';
import { Request } from '../protocol/request.ts';

export class ReadKeys {
  readonly #news: NewsWriter;
  readonly #keys = new KeyList();
  readonly #request = new Request();

  constructor(news: NewsWriter) {
    this.#news = news;
  }

  /** Notes the keys that a command of such a client has read. */
  note(call: Call): void {
    // What a script reads is noted, not the keys that it is given.
    if ((flagsOf[call.id]! & (CommandFlag.readonly | CommandFlag.noscript)) !== CommandFlag.readonly || hasSlotOnly[call.id] === 1) return;
    call.showRequest(this.#request);
    findKeys(this.#request, this.#keys);
    const { trackedKeys } = call.control;
    const door = trackedKeys.doorOfReader[call.connection]!;
    for (let i = 0; i < this.#keys.length; i++) {
      const at = this.#keys.at(i);
      trackedKeys.add(door, call.bytes, call.offset(at), call.length(at));
      this.#news.read(door, call.bytes, call.offset(at), call.length(at));
    }
    this.#request.release();
  }
}
