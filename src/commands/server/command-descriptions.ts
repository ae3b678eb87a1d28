/**
 * Keeps the bytes with which COMMAND and COMMAND DOCS describe each command. They never change, and some clients ask
 * for all of them on each connection.
 */
import { timeSlices } from '../../base/time-slices.ts';
import { BufferSink } from '../../protocol/buffer-sink.ts';
import { ReplyWriter } from '../../protocol/reply-writer.ts';
import type { DoorCall } from '../call/door-call.ts';
import type { ListedCommand } from './listed-command.ts';

type Describe = (reply: ReplyWriter, command: ListedCommand) => void;

export class CommandDescriptions {
  readonly #describe: Describe;
  readonly #byProtocol = { 2: new Map<number, Uint8Array>(), 3: new Map<number, Uint8Array>() };
  readonly #sink = new BufferSink();
  readonly #writer = new ReplyWriter(this.#sink);

  constructor(describe: Describe) {
    this.#describe = describe;
  }

  /** Writes a description of each command, or nil. Making all takes tens of milliseconds, and so is done in slices. */
  reply(call: DoorCall, commands: readonly (ListedCommand | undefined)[]): Promise<void> | void {
    const { reply } = call;
    const missing = commands.filter((one) => one !== undefined && !this.#byProtocol[reply.resp].has(one.id));
    if (missing.length > 1 && call.mayTakeTime) return this.#replyLater(call, commands);
    for (const command of commands) {
      const bytes = command && this.#bytesOf(command, reply.resp);
      if (bytes === undefined) reply.nil();
      else reply.raw(bytes, 0, bytes.length);
    }
    return undefined;
  }

  async #replyLater(call: DoorCall, commands: readonly (ListedCommand | undefined)[]): Promise<void> {
    const pause = timeSlices(call.server.clock);
    for (const command of commands) {
      if (command !== undefined) this.#bytesOf(command, call.reply.resp);
      await pause();
    }
    await this.reply(call, commands);
  }

  #bytesOf(command: ListedCommand, resp: 2 | 3): Uint8Array {
    let bytes = this.#byProtocol[resp].get(command.id);
    if (bytes !== undefined) return bytes;
    this.#writer.resp = resp;
    this.#describe(this.#writer, command);
    this.#byProtocol[resp].set(command.id, (bytes = new Uint8Array(this.#sink.peek())));
    this.#sink.clear();
    return bytes;
  }
}
