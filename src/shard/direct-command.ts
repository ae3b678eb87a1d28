/** What a door and a shard tell each other of the commands of one hold (hold.ts), mostly one. One object serves all holds. */
import type { Keyspace } from '../keyspace/keyspace.ts';

export class DirectCommand {
  /** The client's position, its context, and a number among the door's runs (channel/records.ts). */
  connection = 0;
  context = 0;
  number = 0;
  /** Whether the client is a listener, and if so the reply's position among messages (channel/position.ts). */
  needsRank = false;
  rank = 0.5;
  ticket = 0;

  /** The shards in which the client has writes that are not in the AOF yet. */
  unsaved: readonly number[] = [];

  /** How much of `retriesMax` the command has used. */
  retryCount = 0;

  /** Where the command stands in the sequence. */
  place = 0;
  isLogged = false;
  /** The shards whose AOFs it depends on, ascending; none without an AOF. Once it is executed, those of them that are not saved that far. */
  readonly logged: number[] = [];
  /** The place of the last write in any of these files. */
  loggedPlace = 0;
  /** Whether it counts only as a whole in those files, and so holds its door's horizon of saved batches. */
  isMarked = false;
  /** All keyspaces in which a client waits for several shards, if the command may serve one. They are locked too. */
  readonly awaited: Keyspace[] = [];

  /** Whether it is a script over all shards, as the door's last command was, and nobody has held a shard between. */
  isRepeat = false;

  /** The number of commands, and the position at which their replies begin. */
  count = 0;
  replyAt = 0;
  /** Whether it was executed under shared locks. */
  hasShared = false;
  /** Whether it is a script that has not ended. Its shards are locked until it is handed over. */
  isSuspended = false;
  /** RunEnd bits. */
  end = 0;
  hasMessages = false;
}
