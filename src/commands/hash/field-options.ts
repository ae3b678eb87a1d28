/**
 * The words of HGETEX and HSETEX, in any order: a time as EX, PX, EXAT or PXAT or one word in its place
 * (PERSIST, KEEPTTL), FNX or FXX, Valkey's NX or XX, and the block of fields. What was read stands here until the next
 * command reads its own.
 */
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import { FieldBlock } from './field-block.ts';
import { readFieldTime } from './field-time.ts';

type KeepWord = 'persist' | 'keepttl';

export class FieldOptions {
  readonly block: FieldBlock;
  /** The time that is given, in milliseconds since 1970; -1 without one. */
  atMs = -1;
  isTimeGiven = false;
  /** Whether the word in place of a time is given. */
  isKeepGiven = false;
  wantsNone = false;
  wantsAll = false;
  /** Whether the key has to be there (true) or not to be there (false). */
  wantsKey: boolean | undefined;
  readonly #command: string;
  readonly #conflict: string;
  readonly #options = new CommandOptions({ unknown: (call, i) => errors.unknownArgument(call.latin1(i)) });

  /** `step`: arguments a field; `keepWord` stands in place of a time; `conflict`: what the command says to two of them. */
  constructor(command: string, step: 1 | 2, keepWord: KeepWord, conflict: string, hasConditions: boolean) {
    this.block = new FieldBlock(step, errors.invalidFieldCount);
    this.#command = command;
    this.#conflict = conflict;
    this.#options
      .on('fields', 0, (_, call, i) => this.block.read(call, i))
      .on('ex', 0, (_, call, i) => this.#takeTime(call, i + 1, 1000, call.countedFromMs))
      .on('px', 0, (_, call, i) => this.#takeTime(call, i + 1, 1, call.countedFromMs))
      .on('exat', 0, (_, call, i) => this.#takeTime(call, i + 1, 1000, 0))
      .on('pxat', 0, (_, call, i) => this.#takeTime(call, i + 1, 1, 0))
      .on(keepWord, 0, (_, call) => {
        if (this.changesExpiry) call.fail(conflict);
        this.isKeepGiven = true;
      });
    if (!hasConditions) return;
    this.#options
      .on('fnx', 0, (_, call) => this.#takeCondition(call, false))
      .on('fxx', 0, (_, call) => this.#takeCondition(call, true))
      .on('nx', 0, (_, call) => this.#takeKeyCondition(call, false))
      .on('xx', 0, (_, call) => this.#takeKeyCondition(call, true));
  }

  get changesExpiry(): boolean {
    return this.isTimeGiven || this.isKeepGiven;
  }

  /** Reads the arguments from 2 on; false after an error reply. */
  read(call: Call): boolean {
    this.#forget();
    if (!this.#options.read(call, 2)) return false;
    if (this.block.first === 0) call.fail(errors.fieldsAbsent);
    return !call.failed;
  }

  #forget(): void {
    this.block.first = 0;
    this.atMs = -1;
    this.isTimeGiven = false;
    this.isKeepGiven = false;
    this.wantsNone = false;
    this.wantsAll = false;
    this.wantsKey = undefined;
  }

  /** Takes the time in argument `i`, in units after `fromMs`. Returns `i`. */
  #takeTime(call: Call, i: number, unitMs: number, fromMs: number): number {
    if (this.changesExpiry) call.fail(this.#conflict);
    else if (i === call.argc) call.fail(errors.expireMissing);
    else this.atMs = readFieldTime(call, i, unitMs, fromMs, this.#command);
    this.isTimeGiven = true;
    return i;
  }

  #takeCondition(call: Call, wantsAll: boolean): void {
    if (this.wantsNone || this.wantsAll) call.fail(errors.fieldConditionConflict);
    this.wantsNone = !wantsAll;
    this.wantsAll = wantsAll;
  }

  #takeKeyCondition(call: Call, wantsKey: boolean): void {
    if (this.wantsKey !== undefined) call.fail(errors.syntax);
    this.wantsKey = wantsKey;
  }
}
