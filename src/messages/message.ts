/**
 * A message on its way to subscribers: its channel and its content where they lie. One is filled anew for each message, so it is
 * good during the call that is handed it.
 */
import { copyOf } from '../base/copy-bytes.ts';
import { latin1 } from '../protocol/ascii.ts';

const nothing = new Uint8Array(0);

export class Message {
  isSharded = false;
  channelBytes: Uint8Array = nothing;
  channelAt = 0;
  channelLength = 0;
  bytes: Uint8Array = nothing;
  at = 0;
  length = 0;

  to(channel: Uint8Array, offset = 0, length = channel.length): this {
    this.channelBytes = channel;
    this.channelAt = offset;
    this.channelLength = length;
    return this;
  }

  of(content: Uint8Array, offset = 0, length = content.length): this {
    this.bytes = content;
    this.at = offset;
    this.length = length;
    return this;
  }

  /** Returns a message that stays good. */
  copy(): Message {
    return Object.assign(new Message().to(this.channel).of(this.content), { isSharded: this.isSharded });
  }

  /** The channel's name, one character a byte. */
  get channelName(): string {
    return latin1(this.channelBytes, this.channelAt, this.channelLength);
  }

  /** A copy of the channel's name, and one of the content. */
  get channel(): Uint8Array {
    return copyOf(this.channelBytes, this.channelAt, this.channelAt + this.channelLength);
  }

  get content(): Uint8Array {
    return copyOf(this.bytes, this.at, this.at + this.length);
  }
}
