/** Makes a load like a profile's: the same commands in the same proportions, on made-up data. */
import { Random } from '../../base/random.ts';
import { type Command, type Exchange, type Load, usualClientCount } from '../../benchmark/loads.ts';
import { CommandError } from '../usage.ts';
import { forms } from './command-forms.ts';
import { expirySeconds, type Key, MadeUpData, memberOf, valueOf } from './made-up-data.ts';
import type { Profile } from './profile.ts';

export interface Imitation {
  readonly load: Load;
  /** The share of all calls that the load leaves out, and that of each such command. */
  readonly missedShare: number;
  readonly missed: Readonly<Record<string, number>>;
  /** The first tells those shares. */
  readonly notes: readonly string[];
}

type Calls = readonly (readonly [name: string, count: number])[];

/** Monitoring, replication and administration are no part of an application's load. */
const administration = new Set(
  'acl bgrewriteaof bgsave client cluster command config dbsize debug info lastsave latency memory module object'
    .concat(' psync replconf role save slowlog sync activity backup commandlog group hotkeys monitor sentinel')
    .split(' '),
);
const keyless = ['ping', 'time', 'select'];
const [pushes, blockingPops] = [
  ['lpush', 'rpush'],
  ['blpop', 'brpop'],
];
/** The statistics tell neither how many keys or fields a command has, nor how many commands a transaction has. */
const [argumentCount, transactionLength] = [10, 3];
const clientCountMax = 1000;
/** Pushes go to so many lists, so that few added LTRIMs keep all lists bounded. */
const pushedListsMax = 100;

/** Throws CommandError if there is nothing to imitate. */
export function imitate(profile: Profile): Imitation {
  const calls = [...profile.calls].filter(([name, count]) => count > 0 && !administration.has(name.split('|')[0]!));
  const played = calls.filter(([name]) => forms.has(name));
  const countOf = (...names: string[]): number => totalOf(calls.filter(([name]) => names.includes(name)));
  if (played.every(([name]) => keyless.includes(name))) {
    const reason = calls.length === 0 ? 'no calls by applications' : `only ${sharesText(calls, totalOf(calls))}`;
    throw new CommandError(`there is nothing to imitate: INFO commandstats of ${profile.name} has ${reason}`);
  }
  // A blocking pop needs a push before it, and a transaction needs a command.
  const popCount = Math.min(countOf(...blockingPops), countOf(...pushes));
  const transactionCount = Math.min(countOf('exec'), totalOf(played));
  const missedCount = (name: string, count: number): number => {
    if (blockingPops.includes(name)) return count * (1 - popCount / countOf(...blockingPops));
    return name === 'multi' || name === 'exec' ? count - transactionCount : forms.has(name) ? 0 : count;
  };
  const missed = calls
    .map(([name, count]) => [name, missedCount(name, count)] as const)
    .filter(([, count]) => count > 0);

  const data = new MadeUpData(profile, new Set(played.map(([name]) => forms.get(name)!.type)));
  const player = new Player(data, {
    played,
    pops: calls.filter(([name]) => blockingPops.includes(name)),
    popsPerPush: popCount / countOf(...pushes),
    transactionsPerCommand: transactionCount / totalOf(played),
    missShare: profile.missShare,
  });
  const total = totalOf(calls);
  const missedShare = totalOf(missed) / total;
  const coverage = `Of the commands, ${percent(missedShare)} cannot be imitated: ${sharesText(missed, total)}.`;
  return {
    load: {
      name: `a load like ${profile.name}`,
      summary: `${sharesText(played, total)}${profile.hasAof ? ', with an AOF' : ''}`,
      clientCount: Math.max(usualClientCount, Math.min(profile.clientCount, clientCountMax)),
      fill: () => [...data.fill(), ...(profile.hasAof ? [['CONFIG', 'SET', 'appendonly', 'yes']] : [])],
      exchange: () => player.exchange(),
    },
    missedShare,
    missed: Object.fromEntries(missed.map(([name, count]) => [name, count / total])),
    notes: [missed.length === 0 ? 'The load imitates 100% of the commands.' : coverage, ...data.notes],
  };
}

interface Mix {
  readonly played: Calls;
  readonly pops: Calls;
  readonly popsPerPush: number;
  readonly transactionsPerCommand: number;
  readonly missShare: number;
}

class Player {
  readonly #data: MadeUpData;
  readonly #mix: Mix;
  readonly #random = new Random(1);
  readonly #pushedLists: Key[] = [];

  constructor(data: MadeUpData, mix: Mix) {
    this.#data = data;
    this.#mix = mix;
  }

  exchange(): Exchange {
    const share = this.#mix.transactionsPerCommand;
    const length = Math.min(transactionLength, Math.floor(1 / share));
    // A transaction takes `length` commands from the mix, and any other exchange takes one.
    if (this.#random.float() >= share / (1 - share * (length - 1))) return this.#next();
    return [['MULTI'], ...Array.from({ length }, () => this.#next()).flat(), ['EXEC']];
  }

  #next(): Exchange {
    const name = this.#draw(this.#mix.played);
    const key = this.#data.draw(forms.get(name)!.type, this.#random);
    if (pushes.includes(name)) return this.#push(name, key);
    // Pops would soon empty a list that gets no pushes.
    const lists = this.#pushedLists;
    const isPop = (name === 'lpop' || name === 'rpop') && lists.length > 0;
    return [this.#command(name, isPop ? lists[this.#random.below(lists.length)]! : key)];
  }

  #push(name: string, key: Key): Exchange {
    if (this.#random.float() < this.#mix.popsPerPush) {
      // No other command takes from this list, so the pop finds an element.
      const queue = `queue:${key.name}`;
      return [this.#command(name, { ...key, name: queue }), [this.#draw(this.#mix.pops).toUpperCase(), queue, 1]];
    }
    const lists = this.#pushedLists;
    if (lists.length === pushedListsMax) return [this.#command(name, lists[this.#random.below(lists.length)]!)];
    lists.push(key);
    return [this.#command(name, key), this.#command('ltrim', key)];
  }

  #draw(calls: Calls): string {
    let lot = this.#random.below(totalOf(calls));
    return calls.find(([, count]) => (lot -= count) < 0)![0];
  }

  #command(name: string, key: Key): Command {
    return [name.toUpperCase(), ...forms.get(name)!.words.flatMap((word) => this.#fillIn(word, key))];
  }

  #fillIn(word: string, key: Key): Command {
    const random = this.#random;
    const others = (): Key[] => Array.from({ length: argumentCount }, () => this.#data.draw(key.type, random));
    switch (word) {
      case 'key':
        return [key.name];
      case 'keyOrMiss':
        return [random.float() < this.#mix.missShare ? `no:${key.name}` : key.name];
      case 'counter':
        return [`count:${key.name}`];
      case 'keys':
        return others().flatMap((other) => this.#fillIn('keyOrMiss', other));
      case 'pairs':
        return others().flatMap((other) => [other.name, valueOf(other)]);
      case 'value':
        return [valueOf(key)];
      case 'expiry':
        return key.expires ? ['EX', expirySeconds] : [];
      case 'member':
        return [memberOf(key, random.below(key.elementCount))];
      case 'members':
        return Array.from({ length: Math.min(argumentCount, key.elementCount) }, (_, i) => memberOf(key, i));
      case 'score':
        return [random.below(key.elementCount)];
      case 'length':
        return [key.elementCount];
      default:
        return [word];
    }
  }
}

/** Such as `GET 90%, SET 10%`, for the five most frequent commands. */
function sharesText(calls: Calls, total: number): string {
  const top = calls.toSorted(([, a], [, b]) => b - a).slice(0, 5);
  const texts = top.map(([name, count]) => `${name.toUpperCase().replace('|', ' ')} ${percent(count / total)}`);
  return `${texts.join(', ')}${calls.length > top.length ? ` and ${calls.length - top.length} more` : ''}`;
}

function percent(share: number): string {
  return share < 0.001 ? 'under 0.1%' : `${Number((100 * share).toFixed(1))}%`;
}

function totalOf(calls: Calls): number {
  return calls.reduce((sum, [, count]) => sum + count, 0);
}
