/**
 * Has values read from disk before the commands that need them are taken up, so that no shard waits for the disk and nothing is executed out of
 * order. It looks ahead through what a client has sent, and looks the keys up. Where a value needs the disk or a shard is locked, it asks that
 * shard, which has the door read what the page cache lacks (shards/cold-reads.ts), all at once. The client waits meanwhile, and others go on.
 *
 * Nothing depends on it but time: a value that is missing after all is read in place.
 */
import { prefetchedBytesMax } from '../base/capacities.ts';
import { contextDb } from '../channel/records.ts';
import { leavesValues } from '../commands/table/command.ts';
import { arityOf, execId, flagsOf, hasExtraWord, lookupForClient, Place, placeOf } from '../commands/table/table.ts';
import type { RequestLimits } from '../protocol/request-limits.ts';
import { ParseStatus, RequestParser } from '../protocol/request-parser.ts';
import type { Session } from './clients/session.ts';
import { Wait } from './clients/wait.ts';
import type { CommonParts } from './common-parts.ts';
import { KeyHomes } from './judge/key-homes.ts';

const asterisk = 0x2a;

export class Prefetch {
  readonly #parts: CommonParts;
  readonly #parser: RequestParser;
  readonly #homes = new KeyHomes();

  constructor(parts: CommonParts, limits: RequestLimits) {
    this.#parts = parts;
    this.#parser = new RequestParser(limits);
    this.#parser.authenticated = true;
  }

  /** Whether the client's commands are to be looked at before they are taken up. Shards that load data would answer only at its end. */
  concerns({ who }: Session): boolean {
    return who.authenticated && !who.isInternal && this.#parts.links.hasColdValues && !this.#parts.refusals.isLoading;
  }

  /** Looks at the commands from `bytes[start]` on, unless that has been done. Returns whether the client has to wait for their values. */
  holds(session: Session, bytes: Uint8Array, start: number, end: number): boolean {
    const { wait, replies } = session;
    if (wait.prefetched > 0 || replies.forwarded !== undefined) return false;
    const parser = this.#parser;
    const last = Math.min(end, start + prefetchedBytesMax);
    let hasAsked = false;
    parser.reset();
    this.#parts.send.closeRun();
    // The parser would change the bytes of an inline command.
    for (let at = start; at < last && bytes[at] === asterisk && wait.prefetched < replies.window; at = parser.request.next) {
      if (parser.parseNext(bytes, at, last) !== ParseStatus.Complete) break;
      wait.prefetched++;
      if (this.#ask(contextDb(session.context))) hasAsked = true;
    }
    parser.request.release();
    wait.isPrefetched = wait.prefetched > 0;
    this.#parts.send.begin(session);
    if (hasAsked) this.#parts.waiting.begin(session, Wait.disk);
    return hasAsked;
  }

  /** Asks the shards of the parsed command. Returns false if none was asked. */
  #ask(db: number): boolean {
    const { request } = this.#parser;
    const { links } = this.#parts;
    const id = lookupForClient(request.bytes, request.offset(0), request.length(0));
    if (id < 0 || id === execId || placeOf[id] !== Place.shard || (flagsOf[id]! & leavesValues) !== 0) return false;
    const hasArity = arityOf[id]! > 0 ? request.argc === arityOf[id] : request.argc >= -arityOf[id]!;
    if (!hasArity && !hasExtraWord(id, request)) return false;
    request.id = id;
    this.#homes.find(request, links.count);
    request.slot = this.#homes.slot;
    let hasAsked = false;
    for (const shard of this.#homes.shards) {
      if (links.linkOf(shard).cold!.valueCount === 0 || links.direct?.areAtHand(request, this.#homes.keys, shard, db) === true) continue;
      if (this.#parts.send.fetch(request, shard) === Wait.nothing) hasAsked = true;
    }
    return hasAsked;
  }
}
