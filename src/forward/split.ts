/** Commands with keys of several slots that are sent as one command for each slot. The parts are not atomic together. */
import { keySlot } from '../base/crc16.ts';
import { del, exists, touch, unlink } from '../commands/generic/presence.ts';
import { mget } from '../commands/string/get.ts';
import { mset } from '../commands/string/set-many.ts';
import type { CommandRow } from '../commands/table/command.ts';
import { fullNames, rows } from '../commands/table/table.ts';
import { wrongArity } from '../protocol/errors.ts';
import type { Request } from '../protocol/request.ts';
import { commandOf, wordsOf } from './command.ts';
import type { Exchange } from './exchange.ts';
import { arrayOf, elementsOf, errorReply, sumOf } from './replies.ts';

interface Split {
  /** The number of arguments that go with each key, the key included. */
  readonly step: number;
  /** Makes one reply of those to the parts. `places` has for each part which of the command's keys it had. */
  readonly merge: (replies: readonly Buffer[], places: readonly (readonly number[])[]) => Buffer;
}

const counted: Split = { step: 1, merge: sumOf };
const splits = new Map<CommandRow, Split>([
  [mget, { step: 1, merge: inOrderOfKeys }],
  [mset, { step: 2, merge: ([ok]) => ok! }],
  [del, counted], [unlink, counted], [exists, counted], [touch, counted],
]);

/** How each command is split; undefined if it is not. */
export const splitOf: readonly (Split | undefined)[] = rows.map((row) => splits.get(row));

export function split(exchange: Exchange, request: Request): void {
  const { step, merge } = splitOf[request.id]!;
  const [name, ...args] = wordsOf(request);
  if (args.length % step !== 0) return exchange.answer(errorReply(wrongArity(fullNames[request.id]!)));
  const keyNumbers = Array.from({ length: args.length / step }, (_, i) => i);
  const parts = Map.groupBy(keyNumbers, (i) => keySlot(args[i * step]!, 0, args[i * step]!.length));
  const commands = [...parts].map(([slot, numbers]) => [slot, commandOf(request.id, [name!, ...numbers.flatMap((i) => args.slice(i * step, (i + 1) * step))])] as const);
  return exchange.gather(commands, (replies) => merge(replies, [...parts.values()]));
}

function inOrderOfKeys(replies: readonly Buffer[], places: readonly (readonly number[])[]): Buffer {
  const values = Array.from<Buffer>({ length: places.reduce((count, { length }) => count + length, 0) });
  for (const [part, reply] of replies.entries()) for (const [i, value] of elementsOf(reply).entries()) values[places[part]![i]!] = value;
  return arrayOf(values);
}
