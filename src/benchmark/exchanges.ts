/** Encodes a load's requests before it is measured, so that the load generator only has to send bytes. */
import { linuxFfi } from '../base/ffi.ts';
import type { Command, Exchange, Load } from './loads.ts';

/** Commands that are sent at once, and those of the same exchange that follow their replies. */
export interface RoundTrip {
  readonly bytes: Buffer;
  readonly address: bigint;
  readonly replyCount: number;
  readonly next: RoundTrip | undefined;
}

/** Exchanges of one round trip each, in memory that threads share. */
export interface SharedExchanges {
  readonly memory: SharedArrayBuffer;
  readonly lengths: Uint32Array;
  readonly replyCounts: Uint32Array;
}

const preparedBytesMax = 64e6;

/** Returns up to `count` exchanges, which are then sent again and again. */
export function prepareExchanges(load: Load, count: number, commandCountMax = Infinity): RoundTrip[] {
  const exchanges: RoundTrip[] = [];
  let [bytes, commandCount] = [0, 0];
  while (exchanges.length < count && bytes < preparedBytesMax && commandCount < commandCountMax) {
    const commands = load.exchange(exchanges.length);
    exchanges.push(load.reconnects ? oneByOne(commands)! : roundTrip(commands));
    bytes += exchanges.at(-1)!.bytes.length;
    commandCount += commands.length;
  }
  return exchanges;
}

export function shareExchanges(exchanges: readonly RoundTrip[]): SharedExchanges {
  const lengths = Uint32Array.from(exchanges, ({ bytes }) => bytes.length);
  const memory = new SharedArrayBuffer(lengths.reduce((sum, length) => sum + length, 0));
  const target = Buffer.from(memory);
  let offset = 0;
  for (const { bytes } of exchanges) offset += bytes.copy(target, offset);
  return { memory, lengths, replyCounts: Uint32Array.from(exchanges, ({ replyCount }) => replyCount) };
}

export function openExchanges({ memory, lengths, replyCounts }: SharedExchanges): RoundTrip[] {
  let end = 0;
  return Array.from(lengths, (length, i) =>
    ofBytes(Buffer.from(memory, (end += length) - length, length), replyCounts[i]!),
  );
}

export function roundTrip(commands: Exchange, next?: RoundTrip): RoundTrip {
  return ofBytes(Buffer.concat(commands.map(encodeCommand)), commands.length, next);
}

/** A command as a RESP array of bulk strings. */
export function encodeCommand(words: Command): Buffer {
  const parts: Uint8Array[] = [];
  // One text is made much faster than a buffer for each word.
  let text = `*${words.length}\r\n`;
  for (const word of words) {
    if (word instanceof Uint8Array) {
      parts.push(Buffer.from(`${text}$${word.length}\r\n`), word);
      text = '\r\n';
    } else {
      text += `$${Buffer.byteLength(String(word))}\r\n${word}\r\n`;
    }
  }
  return parts.length === 0 ? Buffer.from(text) : Buffer.concat([...parts, Buffer.from(text)]);
}

function ofBytes(bytes: Buffer, replyCount: number, next?: RoundTrip): RoundTrip {
  return { bytes, address: linuxFfi()!.getRawPointer(bytes), replyCount, next };
}

function oneByOne([first, ...rest]: Exchange): RoundTrip | undefined {
  return first && roundTrip([first], oneByOne(rest));
}
