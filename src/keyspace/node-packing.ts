/** When a command compresses the nodes of a list or a stream itself, so that it needs no room for all in plain form. */
import { lentBytesMax } from '../base/capacities.ts';
import { unpaidBytesMax } from '../memory/growth.ts';
import type { ValueKind } from './value-kind.ts';
import type { ValueLimits } from './value-limits.ts';

/** The parts of a Keyspace that lists and streams need for that. */
export interface NodeHost {
  readonly arena: { readonly grownBytes: number };
  readonly accounts: { valueBytes(entry: number): number };
  readonly compressed: { isMemoryShort(): boolean };
  readonly limits: ValueLimits;
  readonly isReplaying: boolean;
  kindOf(entry: number): ValueKind;
}

/** Whether a node that a change has expanded is compressed again at once. */
export function packsAgain({ arena, compressed, limits }: NodeHost): boolean {
  return limits.valueCompression === 1 && (arena.grownBytes > lentBytesMax || compressed.isMemoryShort());
}

/** A codec calls this after each node that it has added to the open entry. */
export function compressWhileLoading(keyspace: NodeHost, entry: number): void {
  const { accounts, compressed, limits } = keyspace;
  if (limits.valueCompression !== 1 || accounts.valueBytes(entry) < unpaidBytesMax) return;
  if (compressed.isMemoryShort()) while (keyspace.kindOf(entry).compressSome!(entry));
}
