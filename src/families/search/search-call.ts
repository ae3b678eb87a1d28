/** A client's command as the handlers of search get it, on the main thread or on the search thread. */
import type { DoorCall } from '../../commands/call/door-call.ts';
import type { ReplyWriter } from '../../protocol/reply-writer.ts';
import { argumentsMax } from './query/limits.ts';
import { SearchError } from './search-error.ts';
import type { SearchNode } from './threads/link.ts';

export interface Command {
  /** With the command's name. A character is a byte. */
  readonly words: readonly string[];
  readonly user: string;
  readonly db: number;
  /** The patterns of the keys that the client may read and write, or undefined for all keys. */
  readonly reader: string | undefined;
  readonly writer: string | undefined;
  /** Whether it is in a transaction that has the node to itself. */
  readonly isAlone: boolean;
}

export interface SearchCall extends Command {
  readonly server: SearchNode;
  readonly reply: ReplyWriter;
}

export type SearchHandler = (call: SearchCall) => Promise<void>;

export function commandOf(call: DoorCall): Command {
  const { argc, server, session, id } = call;
  if (argc > argumentsMax) throw new SearchError(`Command has more than ${argumentsMax} arguments`);
  const [reader, writer] = (['read', 'write'] as const).map((use) => server.access.keyPatternsOf(session, id, use)).map((patterns) => patterns && JSON.stringify(patterns));
  return { words: Array.from({ length: argc }, (_, i) => call.latin1(i)), user: session.who.user, db: session.modes.db, reader, writer, isAlone: session.wait.isAlone };
}
