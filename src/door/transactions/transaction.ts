/**
 * The commands that a client has queued since MULTI, kept as the one EXEC that brings them to the shards (exec-request.ts).
 * Those that the door executes itself, or needs the client's state for, make steps of their own.
 */
import { directRunCommandsMax, transactionKeptBytes } from '../../base/capacities.ts';
import { empty } from '../../base/empty.ts';
import type { DoorCommand } from '../../commands/table/command.ts';
import { Place, placeOf, rows } from '../../commands/table/table.ts';
import { hasConditions } from '../../commands/transactions/conditions.ts';
import { partWord, PlanMode, planWord, nextPart } from '../../commands/transactions/plan.ts';
import { MAX_COMMAND_BYTES } from '../../protocol/request-limits.ts';
import { moveOut } from '../../socket/input-memory.ts';
import { ExecRequest } from './exec-request.ts';
import { Request } from '../../protocol/request.ts';

/** What the dispatcher takes at once: an EXEC, or a command on its own. */
export interface Step {
  readonly exec?: ExecRequest;
  readonly command?: Request;
  /** The number of queued commands in it. */
  readonly commands: number;
  /** How the client is to be answered (records.ts), where commands about it have been executed since. */
  readonly context?: number;
}

/** How a client's commands are executed and answered at the moment. */
interface ModalClient {
  readonly modes: { readonly db: number };
  /** Database, protocol and flags (records.ts). */
  readonly context: number;
}

/** What stands in the place of a shard where the keys do not live on one. */
export const Home = { any: -1, severalOrUnknown: -2 } as const;

/** Holds 1 for each command that the door executes, or to which it adds what it knows of the client at that moment. */
export const isForDoor = Uint8Array.from(rows, (row, id) =>
  (placeOf[id] === Place.door && !('isCarried' in row)) || placeOf[id] === Place.container || 'sessionArgument' in row ? 1 : 0);

/** Ended transactions whose memory the next ones use. */
const pool: Transaction[] = [];

export class Transaction {
  /** Whether a command was refused, so that EXEC will be, too. */
  isBroken = false;
  /** Whether the door has to execute some of the commands itself. */
  needsDoor = false;
  /** The version of the user's rules by which the commands were queued. */
  rulesVersion = 0;
  /** The shards of the keys, that of the first key first. Some may be repeated, and some missing if `lacksShards`. */
  readonly shards: number[] = [];
  lacksShards = false;
  /** The first key's slot. */
  slot = 0;
  /** Whether there are keys of other slots. */
  isCrossed = false;
  /** The client's EXEC, if that has conditions. */
  asSent: Request | undefined;

  readonly #exec = new ExecRequest();
  /** The offset of each command's bytes. */
  readonly #starts: number[] = [];
  /** Where the last command ends. Conditions may follow. */
  #end = 0;
  #commands: readonly Request[] | undefined;

  static begin(rulesVersion: number): Transaction {
    const transaction = pool.pop() ?? new Transaction();
    transaction.rulesVersion = rulesVersion;
    return transaction;
  }

  /** Takes back a transaction that nobody needs any more. */
  end(): void {
    if (pool.length === directRunCommandsMax) return this.#exec.free();
    if (this.#exec.capacityBytes > transactionKeptBytes) return this.#exec.free();
    this.isBroken = this.needsDoor = this.isCrossed = this.lacksShards = false;
    empty(this.shards);
    this.slot = 0;
    this.#exec.clear();
    empty(this.#starts);
    this.#commands = this.asSent = undefined;
    pool.push(this);
  }

  /** The queued commands, each on its own. */
  get commands(): readonly Request[] {
    return (this.#commands ??= this.#apart());
  }

  get count(): number {
    return this.#starts.length;
  }

  get hasKeys(): boolean {
    return this.shards.length > 0 || this.lacksShards;
  }

  /** Bytes of all commands. */
  get byteLength(): number {
    return this.#exec.carriedBytes;
  }

  /** Bytes of all commands, and of what is kept about them. */
  get memoryBytes(): number {
    return this.byteLength + (this.#exec.request.argc + this.count) * 8;
  }

  /** What client-query-buffer-limit counts. */
  get argumentBytes(): number {
    return this.#exec.argumentBytes;
  }

  /** All commands have to fit into one EXEC, whatever client-query-buffer-limit allows. */
  hasRoomFor({ at, next }: Request): boolean {
    return this.#exec.request.next + next - at <= MAX_COMMAND_BYTES;
  }

  /** Adds a command with these CommandFlag bits for database `db`, all of whose keys are in `home`. */
  add(request: Request, flags: number, home: number, db: number, shardCount: number): void {
    if (!this.hasRoomFor(request)) {
      this.isBroken = true;
      return;
    }
    if (isForDoor[request.id] === 1) this.needsDoor = true;
    if (home !== Home.any) this.#settle(request.slot, home);
    this.#starts.push(this.#exec.request.next);
    this.#exec.add(request, db, shardCount, flags, moveOut);
    this.#end = this.#exec.request.next;
  }

  /** Adds a condition behind all commands. */
  addCondition(condition: Request, db: number, shardCount: number): void {
    // The commands may move to other memory.
    this.#commands = undefined;
    this.#settle(condition.slot, Home.severalOrUnknown);
    this.#exec.add(condition, db, shardCount, hasConditions);
  }

  /** Returns all commands as one EXEC. If the door has a part in them, the shards only judge it and begin the reply. */
  whole(): ExecRequest {
    return this.#exec.as(this.needsDoor ? PlanMode.judge : PlanMode.whole);
  }

  /**
   * Returns what can be executed at once from command `from` on: one for the door, or an EXEC of all until the next of those.
   * Commands about the client in between are executed now, by the caller, who is yielded each and gives its reply. So writes around a SELECT are one
   * transaction in the logs.
   */
  *stepFrom(from: number, client: ModalClient, shardCount: number): Generator<Request, Step, Uint8Array | undefined> {
    const { commands } = this;
    const first = commands[from]!;
    if (isForDoor[first.id] === 1 && !isAboutClients(first)) return { command: first, commands: 1 };
    const exec = new ExecRequest().as(PlanMode.part);
    const { context } = client;
    const modes = context - client.modes.db;
    for (let i = from; i < commands.length; i++) {
      const command = commands[i]!;
      if (isAboutClients(command)) exec.addReply((yield command)!);
      else if (isForDoor[command.id] === 1) break;
      else exec.add(command, client.modes.db, shardCount);
      // HELLO and CLIENT REPLY change the replies to what follows.
      if (client.context - client.modes.db !== modes) break;
    }
    return { exec, commands: exec.count, context };
  }

  #settle(slot: number, home: number): void {
    const { shards } = this;
    if (!this.hasKeys) this.slot = slot;
    else if (slot !== this.slot) this.isCrossed = true;
    if (home === Home.severalOrUnknown) this.lacksShards = true;
    else if (shards.length === 0 || shards[shards.length - 1] !== home) shards.push(home);
  }

  #apart(): Request[] {
    const { args: words, bytes } = this.#exec.request;
    let part: number = planWord.firstCommand;
    return this.#starts.map((start, i) => {
      const next = nextPart(words, part);
      const command = new Request(words.slice(part + partWord.args, next));
      for (let word = 0; word < command.args.length; word += 2) command.args[word]! -= start;
      command.id = words[part]!;
      command.argc = words[part + partWord.argc]!;
      command.slot = words[part + partWord.slot]!;
      command.bytes = bytes.subarray(start, this.#starts[i + 1] ?? this.#end);
      command.next = command.bytes.length;
      part = next;
      return command;
    });
  }
}

function isAboutClients({ id }: Request): boolean {
  return (rows[id] as DoorCommand).isAboutClients === true;
}
