/**
 * Finds the commands in the replication stream that some versions of Redis or Valkey cannot apply.
 *
 * What such a command needs is given as the name of a command, since that is what a replica can be asked for. For an
 * option or a type of value it is a command that came with the same release or module.
 */
import { arityOf, lookup, rows, topLevelCount } from '../../commands/table/table.ts';
import { moduleName } from '../../persistence/rdb/module-data.ts';
import { RdbType, valkeyTypes } from '../../persistence/rdb/rdb-types.ts';
import type { Backlog } from '../../replication/backlog.ts';

export const needs = { redis7: 'FUNCTION', references: 'XDELEX', producers: 'XCFGSET', tessera: 'GROUP' } as const;

const needsOfRdbTypes = new Map<number, string>([
  [RdbType.streamListpacks4, needs.producers],
  [RdbType.streamListpacks5, 'XNACK'],
  [RdbType.array, 'ARSET'],
  [RdbType.valkeyPathHash - valkeyTypes, 'PHSET'],
]);
const needsOfModuleTypes = new Map([
  ['vectorset', 'VADD'],
  ['ReJSON-RL', 'JSON.SET'],
  ['MBbloom--', 'BF.ADD'],
  ['MBbloomCF', 'CF.ADD'],
  ['CMSk-TYPE', 'CMS.INCRBY'],
  ['TopK-TYPE', 'TOPK.ADD'],
  ['TDIS-TYPE', 'TDIGEST.ADD'],
  ['TSDB-TYPE', 'TS.ADD'],
  ['trietype0', 'FT.SUGADD'],
]);
const needsOfStreamOptions = new Map<string, string>([
  ['KEEPREF', needs.references],
  ['DELREF', needs.references],
  ['ACKED', needs.references],
  ['IDMP', needs.producers],
  ['IDMPAUTO', needs.producers],
]);
/** Redis hides these from clients. */
const needsOfInternalCommands = [
  [/^(?:_ft\.|ft\._)/, 'FT.CREATE'],
  [/^xidmprecord$/, needs.producers],
] as const;
/** These change no value, but a replica that does not know one discards the transaction that it is in. */
const harmlessAlone = new Set(['bless', 'spublish']);

/** What the command with each id needs whatever its arguments are. A replica is asked with a call that is too short. */
const needsOfNames = rows.slice(0, topLevelCount).map(({ name, text }, id) => {
  const internal = needsOfInternalCommands.find(([form]) => form.test(name));
  const isNew = name.includes('.') || Number.parseInt(text.since) >= 7;
  return internal?.[1] ?? (isNew && Math.abs(arityOf[id]!) > 1 ? name.toUpperCase() : undefined);
});

/** Only so many arguments of a command are looked at, and so many bytes of each. */
const argumentsMax = 12;
const wordBytesMax = 32;
const [asterisk, dollar, carriageReturn, zero] = [0x2a, 0x24, 0x0d, 0x30];
const nothing = Buffer.alloc(0);

export class NeedScanner {
  /** The start of the next command. It is infinite behind bytes that are no command, which nobody can judge. */
  position: number;
  readonly #backlog: Backlog;
  readonly #starts = new Float64Array(argumentsMax);
  readonly #lengths = new Float64Array(argumentsMax);
  readonly #word = Buffer.alloc(wordBytesMax);
  #argc = 0;
  #cursor = 0;
  #isInTransaction = false;
  #block: Buffer = nothing;
  #blockStart = 0;

  constructor(backlog: Backlog, position: number) {
    this.#backlog = backlog;
    this.position = position;
  }

  /**
   * Passes whole commands until `position` has reached `end`. It stops before one that needs what is not in `met`, and
   * returns that.
   */
  advance(end: number, met: ReadonlySet<string>): string | undefined {
    this.#block = nothing;
    while (this.position < end && this.#readCommand()) {
      const need = this.#need(met);
      if (need !== undefined && !met.has(need)) return need;
      this.position = this.#cursor;
    }
    return undefined;
  }

  #need(met: ReadonlySet<string>): string | undefined {
    const id = this.#argc === 0 ? -1 : lookup(this.#word, 0, this.#copy(0));
    if (id < 0) return undefined;
    const { name } = rows[id]!;
    switch (name) {
      case 'multi':
      case 'exec':
        this.#isInTransaction = name === 'multi';
        return undefined;
      case 'restore':
        return this.#needOfPayload();
      case 'xadd':
      case 'xtrim':
        return this.#needOfStreamOptions(met);
      case 'xgroup':
        return this.#argc > 5 && this.#text(this.#argc - 2) === 'ENTRIESREAD' ? needs.redis7 : undefined;
      case 'xsetid':
        return this.#argc > 3 ? needs.redis7 : undefined;
      default:
        return needsOfNames[id] !== undefined && (this.#isInTransaction || !harmlessAlone.has(name))
          ? needsOfNames[id]
          : undefined;
    }
  }

  #needOfPayload(): string {
    // RESTORE with JOIN has no payload.
    if (this.#argc < 4 || this.#copy(3) === 0) return needs.tessera;
    const type = this.#word[0]!;
    if (type === RdbType.module) {
      return needsOfModuleTypes.get(moduleName(this.#word.readBigUInt64BE(2))) ?? needs.tessera;
    }
    return type <= RdbType.streamListpacks3 ? needs.redis7 : (needsOfRdbTypes.get(type) ?? needs.tessera);
  }

  /** The options end at the entry's id. A threshold of trimming may look like one. */
  #needOfStreamOptions(met: ReadonlySet<string>): string | undefined {
    let previous = '';
    for (let i = 2; i < Math.min(this.#argc, argumentsMax); i++) {
      const word = this.#text(i);
      if (/^\d/.test(word) && !/^(?:=|~|MAXLEN|MINID|LIMIT)$/.test(previous)) break;
      const need = needsOfStreamOptions.get(word);
      if (need !== undefined && !met.has(need)) return need;
      // The names of a producer and its message follow, which may be any words.
      if (need === needs.producers) i += word === 'IDMP' ? 2 : 1;
      previous = word;
    }
    return undefined;
  }

  /** Finds the arguments of the command at `position`, and its end. Returns false unless the backlog has all of it. */
  #readCommand(): boolean {
    this.#cursor = this.position;
    this.#argc = this.#readCount(asterisk);
    for (let i = 0; i < this.#argc; i++) {
      const length = this.#readCount(dollar);
      if (length < 0) return false;
      if (i < argumentsMax) {
        this.#starts[i] = this.#cursor;
        this.#lengths[i] = length;
      }
      this.#cursor += length + 2;
    }
    return this.#argc >= 0 && this.#cursor <= this.#backlog.end;
  }

  /** Reads a line such as `$5`. Returns -1 if it is not whole or has another mark. */
  #readCount(mark: number): number {
    const first = this.#byteAt(this.#cursor++);
    if (first >= 0 && first !== mark) this.position = Infinity;
    if (first !== mark) return -1;
    for (let count = 0; ;) {
      const byte = this.#byteAt(this.#cursor++);
      if (byte < 0) return -1;
      if (byte === carriageReturn) {
        this.#cursor++;
        return count;
      }
      count = count * 10 + byte - zero;
    }
  }

  #text(i: number): string {
    return i < argumentsMax ? this.#word.toString('latin1', 0, this.#copy(i)).toUpperCase() : '';
  }

  /** Copies the first bytes of an argument into `#word`, and returns their number. */
  #copy(i: number): number {
    const length = Math.min(this.#lengths[i]!, wordBytesMax);
    for (let at = 0; at < length; at++) this.#word[at] = this.#byteAt(this.#starts[i]! + at);
    return length;
  }

  /** Returns -1 beyond the end of the backlog. */
  #byteAt(position: number): number {
    const at = position - this.#blockStart;
    if (at >= 0 && at < this.#block.length) return this.#block[at]!;
    if (position >= this.#backlog.end) return -1;
    this.#block = this.#backlog.read(position, Infinity);
    this.#blockStart = position;
    return this.#block[0]!;
  }
}
