/**
 * The requests of one client. Its values that shrink are under `NAME:`, and those that do not under `noise:NAME:`.
 * Client A also sends commands of the general grammar, whose values count as noise.
 */
import { type Command, grammarOf, randomCommand } from '../grammar.ts';
import type { Pick } from '../pick.ts';
import { DataGrammar, isLong } from './data-grammar.ts';
import type { Plan } from './plan.ts';
import type { Request } from './request.ts';
import { noiseText } from './values.ts';

export const clientNames = ['A', 'B', 'C'];
/** Matches all keys but those whose values shrink. */
export const noisePattern = '[^A-C]*';

const general = grammarOf();
/** These see or change other clients' keys, leave database 0, or tell an encoding. */
const leftOut = /^(FLUSH.*|SWAPDB|SELECT|MOVE|KEYS|DBSIZE|RANDOMKEY|OBJECT)$/i;
/** What a command of the general grammar adds at most, and what a feed takes. */
const [generalBytes, feedBytes] = [20_000, 100_000];

export class Load {
  readonly #pick: Pick;
  readonly #plan: Plan;
  readonly #name: string;
  readonly #data: DataGrammar;
  #noiseCount = 0;

  constructor(pick: Pick, plan: Plan, name: string) {
    this.#pick = pick;
    this.#plan = plan;
    this.#name = name;
    this.#data = new DataGrammar(pick, plan, name);
  }

  /** Returns requests that add about so many bytes of values that shrink. */
  additions(bytes: number): Request[] {
    const requests: Request[] = [];
    for (let left = bytes; left > 0; left -= requests.at(-1)!.growthBytes) {
      requests.push(...this.#wrap(this.#data.add(this.#pick.of(this.#plan.kinds)), 0));
    }
    return requests;
  }

  /** Returns reads and writes of the values that are there. */
  traffic(count: number, hasGeneral: boolean): Request[] {
    const [pick, data] = [this.#pick, this.#data];
    return Array.from({ length: count }, (): Request[] => {
      const kind = pick.of(this.#plan.kinds);
      if (pick.chance(0.015)) return [{ ...this.#group(data.sweep(kind), 0), growthBytes: feedBytes }];
      const copiedBytes = { text: this.#plan.valueBytes, json: this.#plan.valueBytes, feed: feedBytes }[kind as string];
      const addedBytes = copiedBytes ?? generalBytes;
      if (pick.chance(0.02)) {
        return [{ form: 'command', commands: [data.wide(kind)], growthBytes: addedBytes, isLarge: true }];
      }
      const length = pick.of([1, 1, 1, 4]);
      if (hasGeneral && this.#name === 'A' && pick.chance(0.4)) {
        return this.#wrap(
          Array.from({ length }, () => this.#generalCommand()),
          length * generalBytes,
        );
      }
      const commands = Array.from({ length }, () => data.use(kind)).flat();
      const copyCount = commands.filter((words) => /^(COPY|BITOP|SORT|.*STORE)$/.test(words[0]!)).length;
      return this.#wrap(commands, copyCount * addedBytes);
    }).flat();
  }

  /** Returns requests that add four values of so many bytes that do not shrink. */
  noise(bytes: number): Request[] {
    const pick = this.#pick;
    const [first, ...copies] = Array.from({ length: 4 }, () => this.#newNoiseKey());
    const pairs = Array.from({ length: bytes / 200 }, (_, i) => [`field ${i}`, noiseText(pick, 150)]);
    const write = pick.chance(0.8) ? ['SET', first!, noiseText(pick, bytes)] : ['HSET', first!, ...pairs.flat()];
    // A script that has taken a job is not refused any more.
    const pop = pick.chance(0.3) ? [['LPOP', this.#data.key('feed')]] : [];
    const requests = [
      ...this.#wrap([write], 0),
      ...this.#wrap([...pop, ...copies.map((key) => ['COPY', first!, key])], 1.5 * copies.length * bytes),
    ];
    return requests.map((request) => ({ ...request, isNoise: true }));
  }

  /** Returns the deletion of a share of this client's noise. */
  deleteNoise(share: number): Request[] {
    const keys = Array.from({ length: this.#noiseCount }, (_, i) => `noise:${this.#name}:${i}`);
    const commands = [['DEL', 'noise:none', ...keys.filter(() => this.#pick.chance(share))]];
    return [{ form: 'command', commands, growthBytes: 0 }];
  }

  /** Returns a copy of a long list or stream, and its deletion. `bytes` is the most that it can have. */
  copyLongValue(bytes: number): Request[] {
    const kind = this.#plan.kinds.find(isLong);
    if (kind === undefined) return [];
    const copy = `${this.#name}:copy`;
    return [
      { form: 'command', commands: [['COPY', this.#data.key(kind), copy]], growthBytes: bytes, isLarge: true },
      { form: 'command', commands: [['DEL', copy]], growthBytes: 0 },
    ];
  }

  /** Returns a write of noise, and a transaction or script that replaces values by so many bytes of its copies. */
  excess(bytes: number): Request[] {
    const [source, valueBytes] = [this.#newNoiseKey(), Math.min(2e6, Math.ceil(bytes / 16))];
    const keys = Array.from({ length: bytes / valueBytes }, () => this.#newNoiseKey());
    const writes = [
      ['SET', source, noiseText(this.#pick, valueBytes)],
      ['MSET', ...keys.flatMap((key) => [key, 'old'])],
    ];
    const replacement = this.#group([['DEL', ...keys], ...keys.map((key) => ['COPY', source, key])], 1.25 * bytes);
    return [...this.#wrap(writes, 0), replacement].map((request) => ({ ...request, isNoise: true, isLarge: true }));
  }

  /** Returns the commands one by one, or as one transaction or script. They add `addedBytes` beyond their words. */
  #wrap(commands: readonly Command[], addedBytes: number): Request[] {
    if (this.#pick.chance(commands.length > 1 ? 0.7 : 0.2)) return [this.#group(commands, addedBytes)];
    return commands.map((command, i) => ({
      form: 'command',
      commands: [command],
      growthBytes: bytesOf([command]) + (i === 0 ? addedBytes : 0),
    }));
  }

  #group(commands: readonly Command[], addedBytes: number): Request {
    const pick = this.#pick;
    const form = pick.of(['transaction', 'transaction', 'script', 'script', 'flagged script'] as const);
    const own = [...new Set(commands.flat().filter((word) => /^(noise:)?[A-C]:\w+(:\d+)?$/.test(word)))];
    const watched = pick.chance(0.01) ? this.#data.manyKeys(pick.of(this.#plan.kinds)) : own;
    const keys = pick.chance(0.5) ? [] : form === 'transaction' ? watched : own;
    return { form, commands, keys, growthBytes: bytesOf(commands) + addedBytes };
  }

  #generalCommand(): Command {
    for (;;) {
      const command = randomCommand(this.#pick, general);
      const isFar = /^(SETBIT|BITFIELD)$/i.test(command[0]!) && command.some((word) => /^#?\d{5,}$/.test(word));
      if (!leftOut.test(command[0]!) && !isFar && !command.includes('DB')) return command;
    }
  }

  #newNoiseKey(): string {
    return `noise:${this.#name}:${this.#noiseCount++}`;
  }
}

/** Returns the most memory that the words of commands take as data. */
function bytesOf(commands: readonly Command[]): number {
  return commands.flat().reduce((sum, word) => sum + 1.25 * word.length + 16, 0);
}
