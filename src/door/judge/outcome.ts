/** What becomes of a client's request. */
import { Wait } from '../clients/wait.ts';
import { execId } from '../../commands/table/table.ts';
import * as errors from '../../protocol/errors.ts';
import { KeyHomes } from './key-homes.ts';

export const Outcome = {
  /** Nothing speaks against the command so far. Only guards say this, which others follow. */
  none: 0,
  /** The command belongs to `shard`. */
  shard: 1,
  /** The command belongs to the shards of `homes`, the first of which executes it. */
  shards: 2,
  /** The same, but that shard redirects the client if it does not find the keys. `slotInput` says how. */
  shardsDecide: 3,
  /** The door executes the command. */
  door: 4,
  /** EXEC was called, and the client's transaction is whole. What it carries has yet to be judged. */
  transaction: 5,
  /** The client's transaction takes the command up. Its keys live in `home`. */
  queue: 6,
  /** The same, if the keys of `homes` are here. `slotInput` says what else is known. */
  queueIfHere: 7,
  /** The client is answered with the error `text`. */
  refusal: 8,
  /** The client waits with the command, for `reason`. */
  wait: 9,
  /** The client speaks another protocol. */
  foreign: 10,
  /** Another node executes the command (door/forwarding.ts). */
  forward: 11,
  /** The client's transaction takes up the conditions of this EXEC, which is then judged again. */
  conditions: 12,
} as const;
export type Outcome = (typeof Outcome)[keyof typeof Outcome];

/** What belongs to the newest outcome. One object serves all requests, so that nothing is allocated for them. */
export class Verdict {
  shard = 0;
  readonly homes = new KeyHomes();
  /** The shard on which all keys live, or one of Home. */
  home = 0;
  /** Bits of SlotInput, which say all but whether the keys are here. */
  slotInput = 0;
  text = '';
  /** The command that is counted as refused; -1 for none. */
  id = -1;
  /** Whether the command counts as executed, and failed. */
  isCalled = false;
  reason: Wait = 0;
  /** Whether the main thread is in the middle of a change of the node, so that this door's view may show only a part of it. */
  isNodeChanging = false;
  wait(reason: Wait): Outcome {
    this.reason = reason;
    return Outcome.wait;
  }

  refuse(id: number, text: string, isCalled = false): Outcome {
    this.id = id;
    this.text = text;
    this.isCalled = isCalled;
    return Outcome.refusal;
  }

  /** Refuses a command because of the node's state, once that is whole: the rest of a change may have the command served or forwarded. */
  refuseForNow(id: number, text: string): Outcome {
    return this.isNodeChanging ? this.wait(Wait.door) : this.refuse(id, text);
  }

  /** Refuses a command to which Redis does not come. EXEC says so in its own words, and ends the transaction. */
  reject(id: number, text: string): Outcome {
    return this.refuse(id, id === execId ? errors.execRejected(text) : text);
  }
}
