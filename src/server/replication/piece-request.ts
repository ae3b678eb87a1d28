/**
 * A small piece of a primary's stream as one request, which the main thread executes under one hold. It is made from
 * the piece's index (routing.ts), so no command is parsed again, judged or copied.
 *
 * Several commands become the plan of an EXEC that counts as no call (commands/transactions/plan.ts). Readers and the
 * AOF then get the piece whole or not at all, and so each of its transactions.
 */
import { empty } from '../../base/empty.ts';
import { withRoom } from '../../base/with-room.ts';
import { commandArgc, commandId, contextDb } from '../../channel/records.ts';
import { execId } from '../../commands/table/table.ts';
import { hasSlowPart, partWord, PlanMode, planWord } from '../../commands/transactions/plan.ts';
import { Request } from '../../protocol/request.ts';
import { entryWord, homeOf, indexWord, slotBits } from '../../shard/routed-parts.ts';
import { plainArgcOf } from '../../shard/work-bound.ts';
import type { Routing } from './routing.ts';

export class PieceRequest {
  /** Its bytes have to be released after use. */
  readonly request = new Request();
  readonly shards: number[] = [];
  /** The database of the first command. */
  db = 0;
  /** The id of the last command. */
  lastId = 0;

  /** `bytes` is the piece, which lies in `memory`. */
  fill(routing: Routing, bytes: Uint8Array, memory: Uint8Array, shardCount: number): void {
    const { words: index, count } = routing;
    const { request, shards } = this;
    // A command's head in the plan has one word more than its entry in the index.
    const args = (request.args = withRoom(request.args, planWord.firstCommand + routing.end + count));
    let { flags } = routing;
    let part: number = planWord.firstCommand;
    index[indexWord.bytesOffset] = request.at = bytes.byteOffset;
    request.next = request.at + bytes.length;
    request.bytes = memory;
    empty(shards);
    for (let i = 0, entry: number = indexWord.entries; i < count; i++) {
      const head = index[entry + entryWord.head]!;
      const home = homeOf(index, memory, i, shardCount);
      const pairWords = commandArgc(head) * 2;
      if (!shards.includes(home >> slotBits)) shards.push(home >> slotBits);
      if (commandArgc(head) > plainArgcOf[commandId(head)]!) flags |= hasSlowPart;
      args[part + partWord.id] = this.lastId = commandId(head);
      args[part + partWord.argc] = commandArgc(head);
      args[part + partWord.slot] = home & ((1 << slotBits) - 1);
      args[part + partWord.db] = contextDb(index[entry + entryWord.context]!);
      part += partWord.args;
      entry += entryWord.pairs;
      for (let word = 0; word < pairWords; word++) args[part++] = index[entry++]!;
    }
    this.db = args[planWord.firstCommand + partWord.db]!;
    request.slot = args[planWord.firstCommand + partWord.slot]!;
    if (count === 1) return this.#unwrap();
    request.id = execId;
    request.argc = part / 2;
    args[0] = args[1] = 0;
    args[planWord.flags] = flags;
    args[planWord.mode] = PlanMode.part;
  }

  /** A lone command is the request itself, so that the AOF gets no MULTI around it. */
  #unwrap(): void {
    const { request } = this;
    const { args } = request;
    const first = planWord.firstCommand;
    request.id = args[first + partWord.id]!;
    request.takeArguments(args, first + partWord.args, args[first + partWord.argc]!);
  }
}
