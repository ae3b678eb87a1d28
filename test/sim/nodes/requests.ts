/** Draws what clients send, and reads the replies into the steps of the history. */
import { type Reply, ReplyError } from '../../support/resp-reply.ts';
import { fail } from '../violation.ts';
import type { Words } from './connection.ts';
import { awaitedKeys } from './consumer.ts';
import type { Step } from './history.ts';
import type { World } from './world.ts';

/** Commands whose last reply tells the outcome of all steps. */
export interface Request {
  readonly commands: readonly Words[];
  readonly steps: readonly Step[];
  /** Takes the last reply, and all. */
  readonly read: (reply: Reply, replies?: readonly Reply[]) => void;
  /** The keys of its WATCH. */
  readonly watched?: readonly string[];
}

/** A request of one command. */
export type Command = Request & { readonly commands: readonly [Words]; readonly keyCount: number };

/** All tokens are this long, so that the length of a string tells their number. */
const tokenBytes = 6;
const eachToken = new RegExp(`.{1,${tokenBytes}}`, 'gs');
/** This is more than a reply ring holds. */
const messageBytesMax = 600_000;
const kinds = ['text', 'list', 'counter', 'register', 'queue', 'cached'] as const;
type Kind = (typeof kinds)[number];

export class Requests {
  readonly #world: World;
  /** Each seed has some forms of requests and some kinds of keys only, so that these meet more often. */
  readonly #forms: ((group: string) => Request)[];
  readonly #kinds: readonly Kind[];
  /** The kinds of keys that each of the seed's repeated scripts writes. */
  readonly #scriptKinds: readonly (readonly Kind[])[];
  /** The keys that are still to be moved to the second database, once. */
  readonly #unmoved: string[] = [];
  readonly #hasMessages: boolean;

  constructor(world: World) {
    const { scheduler } = world;
    const some = (group: string): Command[] => Array.from({ length: 2 + scheduler.random.below(3) }, () =>
      (this.#hasMessages && scheduler.chance(0.25) ? this.#message(group) : this.command(group)));
    const plain = (group: string): Request => this.command(group);
    const lasting = (group: string): Request => unchecked(this.#lastingNoise(group));
    const others = [
      (group: string) => transaction(some(group)),
      (group: string) => (scheduler.chance(0.1) ? script : commonScript)(some(group)),
      (group: string) => this.#manyKeys(group),
      (group: string) => pop(this.key(group, 'queue'), scheduler.pick([0.005, 0.02])),
      (group: string) => unchecked([this.#noise(group)]),
    ];
    this.#world = world;
    this.#hasMessages = world.plan.subscriberCount + world.plan.cachingCount > 0;
    this.#forms = [plain, plain, plain, plain, ...others.filter(() => scheduler.chance(0.45))];
    if (this.#hasMessages) this.#forms.push((group) => this.#message(group), (group) => this.#message(group));
    if (world.plan.hasLastingNoise) this.#forms.push(lasting, lasting);
    // With a key, the call goes to a node that has the library.
    const called = (group: string): Request => commonScript([this.command(group), ...some(group)], asFunction);
    if (world.has('functions')) this.#forms.push(called);
    if (world.has('indexes') || world.has('field-expiry')) this.#forms.push((group) => this.#document(group));
    const evicts = world.plan.episodePolicy !== undefined;
    const further = kinds.filter((kind) => (kind === 'cached' ? evicts : scheduler.chance(0.5)));
    this.#kinds = [scheduler.pick(['text', 'list'] as const), ...further];
    if (evicts) this.#forms.push((group) => this.command(group, 0.7, 'cached'));
    this.#scriptKinds = Array.from({ length: 3 }, () => [scheduler.pick(this.#kinds), scheduler.pick(this.#kinds)]);
    if (world.plan.consumerCount > 0) this.#forms.push((group) => this.job(group));
    if (scheduler.chance(0.3)) this.#forms.push((group) => this.repeatedScript(group));
  }

  addForms(forms: readonly (() => Request)[]): void {
    this.#forms.push(...forms);
  }

  drawPipeline(group: string, onlyReads: boolean): Request[] {
    const { scheduler, plan } = this.#world;
    const drawRead = (): Request => {
      const kind = scheduler.pick(this.#kinds.filter((each) => each !== 'queue'));
      return read(this.key(group, kind), kind);
    };
    if (plan.isChained && !onlyReads) return [drawRead(), this.#hasMessages && scheduler.chance(0.4) ? this.#message(group) : this.command(group, 0)];
    return Array.from({ length: Math.floor(scheduler.spread(1, plan.pipelineMax)) }, () => (onlyReads ? drawRead() : scheduler.pick(this.#forms)(group)));
  }

  /** Returns small writes outside the history that use the seed's functions, index and field expiry. */
  drawFeatureWrites(group: string): Request[] {
    const world = this.#world;
    return [
      ...(world.has('functions') ? [unchecked([[...asFunction, 1, `${group}calls`, 1, 0, 'INCR']])] : []),
      ...(world.has('indexes') || world.has('field-expiry') ? [this.#document(group)] : []),
    ];
  }

  /** Returns reads of all keys that the history is about. */
  readAll(group: string): Request[] {
    const { keysOfKind } = this.#world.plan;
    return kinds.flatMap((kind) => Array.from({ length: keysOfKind }, (_, i) => `${group}${kind}${i}`).flatMap((key) =>
      (kind === 'queue' ? [read(key, 'list'), read(`${key}:done`, 'list')] : [read(key, kind)])));
  }

  key(group: string, kind: string): string {
    return `${group}${kind}${this.#world.scheduler.random.below(this.#world.plan.keysOfKind)}`;
  }

  token(): string {
    return `t${(this.#world.tokenCount++).toString(36).padStart(tokenBytes - 1, '0')}`;
  }

  /** Most values are small, also where a seed allows large ones. */
  #size(): number {
    const { scheduler, plan } = this.#world;
    return Math.floor(scheduler.spread(1, scheduler.chance(0.1) ? plan.valueBytesMax : Math.min(2000, plan.valueBytesMax))) - 1;
  }

  command(group: string, readChance = 0.35, kind = this.#world.scheduler.pick(this.#kinds)): Command {
    const { scheduler } = this.#world;
    const key = this.key(group, kind);
    if (scheduler.chance(readChance)) return kind === 'queue' ? pop(key) : read(key, kind);
    if (kind === 'counter') return increment(key);
    const token = this.token();
    if (kind === 'text') return append(key, token);
    if (kind === 'cached') {
      const words = ['SET', key, padded(token, scheduler.pick([20, 2000])), 'GET', 'EX', 1e6];
      return command(words, { kind: 'swap', key, token, mayVanish: true }, tokenOf);
    }
    if (kind === 'register') return command(['SET', key, padded(token, this.#size()), 'GET'], { kind: 'swap', key, token }, tokenOf);
    return command(['RPUSH', key, token], { kind: kind === 'list' ? 'append' : 'push', key, token }, Number);
  }

  /** Returns a command that subscribers hear of. No other sets a bit, so the events of SETBIT name the token. */
  #message(group: string): Command {
    const { scheduler, plan } = this.#world;
    const token = this.token();
    if (plan.hasKeyEvents && scheduler.chance(0.35)) return command(['SETBIT', `${group}mark-${token}`, 0, 1], { kind: 'notify', key: `${group}mark`, token }, Number);
    const isSharded = scheduler.chance(0.3);
    const key = this.key(group, isSharded ? 'shard' : 'news');
    const text = padded(token, Math.min(this.#size(), messageBytesMax));
    return command([isSharded ? 'SPUBLISH' : 'PUBLISH', key, text], { kind: 'publish', key, token }, Number, Number(isSharded));
  }

  /** Its text stays the same, so doors run it. It names its keys, so it locks only their shards. */
  repeatedScript(group: string): Request {
    return script(this.#world.scheduler.pick(this.#scriptKinds).map((kind) => this.command(group, 0, kind)));
  }

  job(group: string): Request {
    return unchecked([['LPUSH', this.#world.scheduler.pick(awaitedKeys(group, 'work')), 'job']]);
  }

  #manyKeys(group: string): Request {
    const keys = Array.from({ length: this.#world.plan.keysOfKind }, (_, i) => `${group}register${i}`);
    if (this.#world.scheduler.chance(0.5)) {
      const steps = keys.map((key): Step => ({ kind: 'set', key, token: this.token() }));
      return { commands: [['MSET', ...steps.flatMap(({ key, token }) => [key, padded(token!, this.#size())])]], steps, read: () => undefined };
    }
    const reads = [...keys.map((key) => read(key, 'register')), read(this.key(group, 'text'), 'text'), read(this.key(group, 'counter'), 'counter')];
    return together([['MGET', ...reads.map(({ steps }) => steps[0]!.key)]], reads);
  }

  /** Returns a command on other keys. They are checked by comparing a primary with its replica, and with itself after a restart. */
  #noise(group: string): Words {
    const { scheduler } = this.#world;
    const key = (kind: string): string => this.key(group, `other-${kind}`);
    const [member, value, ttlMs] = [`m${scheduler.random.below(200)}`, 'v'.repeat(this.#size()), scheduler.pick([1, 30, 300, 1e9])];
    return scheduler.pick<() => Words>([
      () => ['SET', key('string'), value, 'PX', ttlMs],
      () => ['SETRANGE', key('string'), 3, value],
      () => ['COPY', key('string'), key('copy'), 'REPLACE'],
      () => (this.#world.plan.isCluster ? ['TOUCH', key('copy')] : ['MOVE', key('copy'), 1]),
      () => ['HSET', key('hash'), member, value],
      () => ['HINCRBYFLOAT', key('hash'), 'sum', 0.1],
      () => ['HPEXPIRE', key('hash'), ttlMs, 'FIELDS', 1, member],
      () => ['SADD', key('set'), member, value],
      () => ['SPOP', key('set')],
      () => ['SUNIONSTORE', key('set'), key('set'), key('set')],
      () => ['ZINCRBY', key('scores'), 1.5, member],
      () => ['BZPOPMIN', key('scores'), key('scores'), 0.01],
      () => ['XADD', key('stream'), 'MAXLEN', 20, '*', member, value],
      () => ['SORT', `${group}list0`, 'ALPHA', 'LIMIT', 0, 20, 'STORE', key('sorted')],
      () => ['PEXPIRE', key(scheduler.pick(['hash', 'set', 'scores'])), ttlMs],
      () => [scheduler.pick(['DEL', 'UNLINK']), key('string'), key('hash'), key('stream')],
      () => ['PUBLISH', 'news', member],
      () => ['CLIENT', 'ID'],
    ])();
  }

  /** Returns a write to a hash that the index covers, and whose fields may expire. */
  #document(group: string): Request {
    const { scheduler } = this.#world;
    const key = `${group}document${scheduler.random.below(8)}`;
    const color = ['color', scheduler.pick(['red', 'blue'])];
    const expiring: Words[] = [
      ['HSETEX', key, 'PX', scheduler.pick([1, 30, 300, 1e9]), 'FIELDS', 1, ...color],
      ['HPEXPIRE', key, scheduler.pick([1, 30, 300, 1e9]), 'FIELDS', 2, 'color', 'title'],
      ['HPERSIST', key, 'FIELDS', 1, 'color'],
    ];
    return unchecked([scheduler.pick<Words>([
      ['HSET', key, ...color, 'title', padded('title', 60), 'text', padded('text', 60)],
      ['HSET', key, ...color],
      scheduler.pick([['DEL', key], ['HDEL', key, 'color']]),
      ...(this.#world.has('field-expiry') ? expiring : []),
    ])]);
  }

  /** Returns commands whose effects nothing overwrites, so that a difference between two copies lasts until they are compared. */
  #lastingNoise(group: string): Words[] {
    const { scheduler, plan } = this.#world;
    const [key, old] = [`${group}once-${this.token()}`, `${group}spare${scheduler.random.below(plan.ballastCount + 1)}`];
    if (plan.isCluster || scheduler.chance(0.5)) return [['APPEND', old, key]];
    this.#unmoved.push(key);
    return [['RPUSH', key, 'a'], ['MOVE', this.#unmoved.length > 5 ? this.#unmoved.shift()! : 'none', 1]];
  }
}

export function command(words: Words, step: Step, seenIn: (reply: Reply) => NonNullable<Step['seen']> | null, keyCount = 1): Command {
  return { commands: [words], steps: [step], keyCount, read: (reply) => { step.seen = seenIn(reply); } };
}

export function append(key: string, token: string): Command {
  return command(['APPEND', key, token], { kind: 'append', key, token }, (length) => Number(length) / tokenBytes);
}

export function increment(key: string): Command {
  return command(['INCR', key], { kind: 'add', key }, Number);
}

export function read(key: string, kind: Exclude<Kind, 'queue'>): Command {
  if (kind === 'list') return command(['LRANGE', key, 0, -1], { kind: 'read', key }, (tokens) => tokens as string[]);
  if (kind === 'text') return command(['GET', key], { kind: 'read', key }, (text) => (text as string | null)?.match(eachToken) ?? []);
  if (kind === 'cached') return command(['GET', key], { kind: 'get', key, mayVanish: true }, tokenOf);
  return kind === 'counter' ? command(['GET', key], { kind: 'count', key }, Number) : command(['GET', key], { kind: 'get', key }, tokenOf);
}

function pop(key: string, waitSeconds?: number): Command {
  const words = [key, `${key}:done`, 'LEFT', 'RIGHT'];
  return command(waitSeconds === undefined ? ['LMOVE', ...words] : ['BLMOVE', ...words, waitSeconds], { kind: 'pop', key }, (token) => token as string | null, 2);
}

export function unchecked(commands: readonly Words[]): Request {
  return { commands, steps: [], read: () => undefined };
}

export function transaction(parts: readonly Command[]): Request {
  return together([['MULTI'], ...parts.map(({ commands: [words] }) => words), ['EXEC']], parts);
}

function script(parts: readonly Command[]): Request {
  const [keys, args]: [(string | number)[], (string | number)[]] = [[], []];
  const calls = parts.map(({ commands: [[name, ...rest]], keyCount }) =>
    `redis.call('${name}'${rest.map((word, i) => (i < keyCount ? `, KEYS[${keys.push(word)}]` : `, ARGV[${args.push(word)}]`)).join('')})`);
  return together([['EVAL', `return {${calls.join(', ')}}`, keys.length, ...keys, ...args]], parts);
}

/** Has the same text each time, so that it need not be compiled. Each command is the number of its keys and of its other arguments, its name, and those. */
export const commonText = `local replies, key, at = {}, 0, 1
while at <= #ARGV do
  local words, keyCount, count = {ARGV[at + 2]}, tonumber(ARGV[at]), tonumber(ARGV[at + 1])
  for i = 1, keyCount do words[#words + 1] = KEYS[key + i] end
  for i = 1, count do words[#words + 1] = ARGV[at + 2 + i] end
  replies[#replies + 1], key, at = redis.call(unpack(words)), key + keyCount, at + 3 + count
end
return replies`;

/** Calls that text as a function (definitions.ts). */
const asFunction: Words = ['FCALL', 'run'];

function commonScript(parts: readonly Command[], call: Words = ['EVAL', commonText]): Request {
  const keys = parts.flatMap(({ commands: [words], keyCount }) => words.slice(1, 1 + keyCount));
  const args = parts.flatMap(({ commands: [[name, ...rest]], keyCount }) => [keyCount, rest.length - keyCount, name!, ...rest.slice(keyCount)]);
  return together([[...call, keys.length, ...keys, ...args]], parts);
}

/** Returns a request whose reply is the list of the replies of `parts`. */
export function together(commands: readonly Words[], parts: readonly Command[]): Request {
  return {
    commands,
    steps: parts.flatMap(({ steps }) => steps),
    read: (reply) => {
      const isWhole = Array.isArray(reply) && reply.length === parts.length && !reply.some((each) => each instanceof ReplyError);
      if (!isWhole) fail('replies', `${commands.at(-1)![0]} of ${parts.length} commands is answered with ${JSON.stringify(reply).slice(0, 200)}`);
      parts.forEach((part, i) => part.read(reply[i]!));
    },
  };
}

/** Returns a value that tells its token and its length, and in which any wrong byte shows. */
export function padded(token: string, size: number): string {
  return `${token}:${size}:`.padEnd(size, `${token};`);
}

export function tokenOf(value: Reply): string | null {
  if (value === null) return null;
  const [token, size] = String(value).split(':', 2);
  if (value !== padded(token!, Number(size))) fail('replies', `nobody has written the value ${String(value).slice(0, 60)}`);
  return token!;
}
