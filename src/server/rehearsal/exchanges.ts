/**
 * What the clients of a rehearsal send: the commands of caches, sessions, rate limiters, queues, rankings and streams.
 * Each takes the branches that real data takes, so values and collections are small and large, and keys are missing,
 * expire and are replaced. All data stays below a megabyte.
 */
import { crypto } from '../../base/lazy-modules.ts';
import { Random } from '../../base/random.ts';

/** Commands that a client sends at once. */
export interface Exchange {
  readonly bytes: Buffer;
  readonly replyCount: number;
}

type Command = readonly (string | number)[];

const counter =
  "local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end " +
  "return math.floor(n / 2) + tonumber(redis.call('GET', KEYS[2]) or 0)";
const unlock =
  "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end " +
  "local found = {} for i, key in ipairs(KEYS) do found[#found + 1] = key .. ':' .. tostring(i) end return found";

const keyCount = 160;
const memberCount = 250;
/** The ranking has so many times as many members, which fill several segments of a table and chunks of a snapshot. */
const rankingFactor = 16;
/** The stream is full from the start, so its nodes are trimmed before V8 has optimized that code. */
const addEvent = ['XADD', 'events', 'MAXLEN', '~', 100, '*', 'type', 'click', 'body', 'x'.repeat(200)];
/** The sizes of strings, with the rare ones once. */
const valueSizes = [1, 8, 20, 40, 100, 100, 300, 400, 400, 700, 700, 1500, 1500, 3000, 6000];

export class Exchanges {
  readonly #random = new Random(1);
  readonly #isCluster: boolean;
  readonly #counterDigest = crypto().hash('sha1', counter, 'hex');
  /** The hash tag of the keys in hand, in a cluster. */
  #tag = 0;

  constructor(isCluster: boolean) {
    this.#isCluster = isCluster;
  }

  of(...commands: readonly Command[]): Exchange {
    const requests = commands.map((command) => {
      const words = command.map(String);
      return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
    });
    return { bytes: Buffer.from(requests.join(''), 'latin1'), replyCount: commands.length };
  }

  /** Returns what has to come before all else. */
  fill(): Exchange[] {
    const members = Array.from({ length: memberCount }, (_, i) => `member:${i}`);
    const rank = (_: unknown, i: number): Exchange =>
      this.of(['ZADD', 'ranking', ...members.flatMap((member) => [this.#below(1e6) / 2, `${i || ''}${member}`])]);
    return [
      this.of(['SCRIPT', 'LOAD', counter]),
      this.of(['SET', 'cache:huge', 'x'.repeat(70_000)]),
      ...Array.from({ length: rankingFactor }, rank),
      // Whole nodes of a tree are joined and freed only in large collections.
      this.of(['ZREMRANGEBYRANK', 'ranking', 0, 2 * memberCount]),
      this.of(...members.map(() => ['ZPOPMIN', 'ranking'])),
      this.of(['SADD', 'seen', ...members], ['HSET', 'index', 'user', 'x'.repeat(100)]),
      this.of(['XGROUP', 'CREATE', 'events', 'readers', '$', 'MKSTREAM'], ['RPUSH', 'feed', ...members]),
      this.of(...members.map(() => addEvent)),
    ];
  }

  /** Returns `count` exchanges of all kinds, the common ones more often. The shortest act meets each kind. */
  mix(count: number): Exchange[] {
    const kinds = [this.#strings(), this.#hashes(), this.#rankings(), this.#queues(), this.#others()].flat();
    const all = Array.from({ length: count }, (_, i) => {
      this.#tag = this.#below(4);
      return {
        exchange: this.of(...kinds[i % kinds.length]!()),
        rank: Math.floor(i / kinds.length) + this.#random.float(),
      };
    });
    return all.toSorted((one, other) => one.rank - other.rank).map(({ exchange }) => exchange);
  }

  #strings(): (() => Command[])[] {
    const key = (): string => this.#key('cache:page');
    const keys = (most: number): string[] => Array.from({ length: 2 + this.#below(most) }, key);
    const set = (): Command => ['SET', key(), this.#value(), ...this.#pick([['EX', 86_400], ['PX', 3_600_000], []])];
    return [
      ...times(8, () => [['GET', key()]]),
      ...times(4, () => [set()]),
      ...times(2, () => [['MGET', ...keys(40)]]),
      () => keys(6).map(set),
      () => keys(16).map((each) => (this.#below(4) === 0 ? set() : ['GET', each])),
      () => [['MSET', ...keys(3).flatMap((each) => [each, this.#value()])]],
      () => [[this.#pick(['DEL', 'UNLINK']), ...keys(3).slice(1)]],
      () => [
        ['SETEX', key(), 600, this.#value()],
        [this.#pick(['EXISTS', 'TTL', 'PTTL', 'TYPE']), key()],
      ],
      () => [['SET', this.#key('lock'), this.#below(3), 'NX', 'PX', 20]],
      () => [
        this.#pick<Command>([
          ['INCR', this.#key('count')],
          ['INCRBY', this.#key('count'), 5],
        ]),
      ],
      () => [
        ['SET', 'cache:large', 'x'.repeat(this.#pick([9000, 20_000]))],
        ['GET', 'cache:large'],
        ['EXPIRE', 'cache:huge', 86_400],
      ],
    ];
  }

  #hashes(): (() => Command[])[] {
    const key = (): string => this.#key('session');
    const touch = (session: string): Command[] => [
      ['HSET', session, 'seen', this.#below(1e9), 'context', 'x'.repeat(this.#pick([10, 10, 600]))],
      ['EXPIRE', session, 1800],
      ['ZADD', this.#isCluster ? `{${this.#tag}}ending` : 'ending', this.#below(2e9), session],
    ];
    const transaction = (): Command[] => [['MULTI'], ...touch(key()), ['EXEC']];
    return [
      ...times(3, () => [['HGETALL', key()]]),
      ...times(2, transaction),
      () => [...transaction(), ...transaction()],
      () => [['HSET', key(), 'user', this.#below(1e6), 'token', 'x'.repeat(40)]],
      () => [
        ['HGET', this.#pick([key(), 'index']), 'user'],
        ['HMGET', key(), 'user', 'seen', 'absent'],
      ],
      () => [
        this.#pick<Command>([
          ['HINCRBY', key(), 'visits', 1],
          ['HDEL', key(), 'token'],
          ['DEL', key()],
        ]),
      ],
    ];
  }

  #rankings(): (() => Command[])[] {
    const key = (): string => this.#pick(['ranking', 'ranking', this.#key('window', 8)]);
    const member = (): string => `member:${this.#below(memberCount)}`;
    const range = (): Command => [key(), 0, this.#pick([9, 99]), ...this.#pick([['WITHSCORES'], []])];
    return [
      ...times(2, () => [['ZINCRBY', key(), this.#pick([1, 7000, 0.5]), member()]]),
      ...times(2, () => [[this.#pick(['ZRANK', 'ZREVRANK', 'ZSCORE']), key(), member()]]),
      ...times(2, () => [[this.#pick(['ZRANGE', 'ZREVRANGE']), ...range()]]),
      () => [
        ['ZADD', key(), this.#below(1e6), member()],
        ['ZREM', key(), member()],
        ['ZCARD', key()],
      ],
      () => [
        ['ZRANGEBYSCORE', key(), '-inf', 5e5, 'LIMIT', 0, 10],
        ['ZREMRANGEBYSCORE', this.#key('window', 8), 0, 9],
      ],
      () => [[this.#pick(['SADD', 'SISMEMBER', 'SREM']), this.#pick(['seen', this.#key('tags', 8)]), member()]],
      () => [
        ['SADD', this.#key('ids', 8), this.#below(50)],
        ['SMEMBERS', this.#key('tags', 8)],
      ],
    ];
  }

  #queues(): (() => Command[])[] {
    const group = ['GROUP', 'readers', 'one', 'COUNT', 20];
    const job = (queue: string): Command[] => [
      [this.#pick(['LPUSH', 'RPUSH']), queue, 'x'.repeat(300)],
      this.#pick<Command>([
        ['RPOP', queue],
        ['LPOP', queue],
        ['BRPOP', queue, 1],
      ]),
    ];
    return [
      ...times(4, () => [addEvent]),
      () => [['XREADGROUP', ...group, 'NOACK', 'STREAMS', 'events', '>']],
      () => [
        ['XREVRANGE', 'events', '+', '-', 'COUNT', 5],
        ['XACK', 'events', 'readers', '1-1'],
      ],
      ...times(2, () => job(this.#key('queue', 1e6))),
      () => [
        ['LPUSH', 'feed', 'entry'],
        ['LTRIM', 'feed', 0, memberCount],
        ['LRANGE', 'feed', 0, 19],
        ['LLEN', 'feed'],
      ],
    ];
  }

  #others(): (() => Command[])[] {
    const greeting = (): Command => this.#pick<Command>([['PING'], ['SELECT', 0], ['CLIENT', 'SETNAME', 'web']]);
    return [
      ...times(5, () => [['EVALSHA', this.#counterDigest, 2, this.#key('limit'), this.#key('count'), 50]]),
      ...times(2, () => [['EVAL', unlock, 1, this.#key('lock'), 1]]),
      () => [greeting(), ['PUBLISH', 'news', 'x'.repeat(50)]],
      () => this.#pick([watched(this.#key('count')), [['SCAN', 0]], [['DBSIZE']]]),
    ];
  }

  #key(prefix: string, count = keyCount): string {
    return this.#isCluster ? `{${this.#tag}}${prefix}:${this.#below(count / 4)}` : `${prefix}:${this.#below(count)}`;
  }

  #value(): string {
    return 'x'.repeat(this.#pick(valueSizes));
  }

  #pick<Choice>(choices: readonly Choice[]): Choice {
    return choices[this.#below(choices.length)]!;
  }

  #below(bound: number): number {
    return this.#random.below(bound);
  }
}

function watched(key: string): Command[] {
  return [['WATCH', key], ['GET', key], ['MULTI'], ['INCR', key], ['EXEC']];
}

function times(count: number, make: () => Command[]): (() => Command[])[] {
  return Array.from({ length: count }, () => make);
}
