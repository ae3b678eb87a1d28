/** The arguments of XREAD and XREADGROUP before the keys and ids. */
import { wordBytes } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import * as streamErrors from '../../protocol/stream-errors.ts';
import { type Arguments, isWord } from '../call/asked-elements.ts';
import type { Call } from '../call/call.ts';
import type { KeyWait } from '../call/key-waits.ts';
import { CommandOptions } from '../call/options.ts';
import { readTimeoutMs } from '../call/timeout.ts';

const [blockWord, groupWord, streamsWord] = [wordBytes('block'), wordBytes('group'), wordBytes('streams')];

export class ReadOptions {
  isGroup = false;
  /** The most entries of each stream, Infinity for all. */
  count = Infinity;
  /** Index of the group's name, with the consumer's behind it; 0 for XREAD. */
  groupAt = 0;
  noAck = false;
  /** How long a pending entry must have been idle to be claimed; NaN to claim nothing. */
  minIdleMs = Number.NaN;
  /** How long the client waits for entries, 0 for ever; NaN if it does not wait. */
  blockMs = Number.NaN;
  /** What may still be returned of all streams together: so many entries, and about so many bytes. */
  entriesLeft = Infinity;
  bytesLeft = Infinity;
  /** Index of the first key. */
  keysAt = 0;
  keyCount = 0;

  /** Reads the arguments before the keys. Returns false after an error reply. */
  read(call: Call, isGroup: boolean): boolean {
    this.isGroup = isGroup;
    this.count = Infinity;
    this.groupAt = 0;
    this.noAck = false;
    this.minIdleMs = Number.NaN;
    this.blockMs = Number.NaN;
    this.entriesLeft = Infinity;
    this.bytesLeft = Infinity;
    this.keysAt = 0;
    if (!options.read(call, 1, this)) return false;
    if (this.keysAt === 0) call.fail(errors.syntax);
    else if (isGroup && this.groupAt === 0) call.fail(streamErrors.groupOptionMissing);
    return !call.failed;
  }

  /** Whether the client would wait if there were nothing. */
  get blocks(): boolean {
    return !Number.isNaN(this.blockMs);
  }

  /** Returns the command about key `i` alone, with the id behind which its entries are wanted. */
  wordsAbout(i: number, id: Uint8Array): KeyWait['words'] {
    const words: (number | Uint8Array)[] = [];
    for (let at = 0; at < this.keysAt; at++) words.push(at);
    words.push(this.keysAt + i, id);
    return words;
  }

  /** How many entries of one stream may still be returned. */
  get limit(): number {
    return this.bytesLeft > 0 ? Math.min(this.count, this.entriesLeft) : 0;
  }

  /** Returns how many of `available` entries still may be returned, and takes them off what is left, where their bytes do not count. */
  admit(available: number): number {
    const admitted = Math.min(available, this.entriesLeft);
    this.entriesLeft -= admitted;
    return admitted;
  }

  get countsBytes(): boolean {
    return this.bytesLeft !== Infinity;
  }

  /** Does what `admit` does where bytes count. `bytesOf` tells what each entry takes, in order. One is admitted if nothing was returned yet. */
  admitBytes(available: number, isFirst: boolean, bytesOf: (i: number) => number): number {
    const most = Math.min(available, this.entriesLeft);
    let admitted = 0;
    for (; admitted < most && this.bytesLeft > 0; admitted++) {
      const bytes = bytesOf(admitted);
      if (bytes > this.bytesLeft && !(isFirst && admitted === 0)) {
        this.bytesLeft = 0;
        break;
      }
      this.bytesLeft -= bytes;
    }
    this.entriesLeft -= admitted;
    return admitted;
  }
}

const options = new CommandOptions<ReadOptions>()
  .on('streams', 1, takeKeys)
  .on('count', 1, takeCount)
  .on('block', 1, (asked, call, i) => { asked.blockMs = readTimeoutMs(call, i) ?? Number.NaN; })
  .on('group', 2, (asked, call, i) => {
    if (!asked.isGroup) call.fail(streamErrors.groupOptionOfRead);
    asked.groupAt = i;
  })
  .on('noack', 0, (asked, call) => {
    if (!asked.isGroup) call.fail(streamErrors.noAckOptionOfRead);
    asked.noAck = true;
  })
  .on('claim', 1, takeMinIdle)
  .on('maxcount', 1, (asked, call, i) => {
    asked.entriesLeft = call.int(i);
    if (!(asked.entriesLeft > 0)) call.fail(streamErrors.readLimitNotPositive('MAXCOUNT'));
  })
  .on('maxsize', 1, (asked, call, i) => {
    asked.bytesLeft = call.int(i);
    if (!(asked.bytesLeft > 0)) call.fail(streamErrors.readLimitNotPositive('MAXSIZE'));
  });

/** Takes all arguments from `i` on, which are keys and as many ids. Returns the index of the last. */
function takeKeys(asked: ReadOptions, call: Call, i: number): number {
  const rest = call.argc - i;
  if (rest % 2 !== 0) call.fail(asked.isGroup ? streamErrors.unbalancedReadGroup : streamErrors.unbalancedRead);
  asked.keysAt = i;
  asked.keyCount = rest / 2;
  return call.argc - 1;
}

function takeCount(asked: ReadOptions, call: Call, i: number): void {
  const count = call.int(i);
  if (Number.isNaN(count)) call.fail(errors.notInteger);
  asked.count = count > 0 ? count : Infinity;
}

function takeMinIdle(asked: ReadOptions, call: Call, i: number): void {
  if (!asked.isGroup) return call.fail(streamErrors.claimOptionOfRead);
  asked.minIdleMs = call.int(i);
  if (Number.isNaN(asked.minIdleMs)) call.fail(streamErrors.minIdleNotInteger);
  else if (asked.minIdleMs < 0) call.fail(streamErrors.minIdleNegative);
}

/** Whether a call has the option BLOCK. */
export function mayBlock(request: Arguments): boolean {
  for (let i = 1; i < request.argc && !isWord(request, i, streamsWord); i++) {
    if (isWord(request, i, blockWord)) return true;
    if (isWord(request, i, groupWord)) i += 2;
  }
  return false;
}
