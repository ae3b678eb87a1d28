/** What applications send beyond the commands of requests.ts. These checks allow for no loss and no redirection, so only steady seeds have them. */
import { ReplyError } from '../../support/resp-reply.ts';
import { fail } from '../violation.ts';
import type { Workload } from './client.ts';
import type { Words } from './connection.ts';
import { Flags } from './flags.ts';
import { describe, type Operation, type Step } from './history.ts';
import {
  append, type Command, command, padded, read, type Request, type Requests, together, tokenOf, transaction, unchecked,
} from './requests.ts';
import type { World } from './world.ts';

const fillerBytes = 16_000;

export class Applications {
  readonly flags: Flags;
  readonly jobKeys: readonly string[];
  readonly #world: World;
  readonly #requests: Requests;
  readonly #group: string;
  /** With one consumer any wrong order of jobs shows. With many, they compete for each job. */
  readonly #jobs: 'none' | 'one consumer' | 'caching consumer' | 'among all';

  constructor(world: World, requests: Requests) {
    this.#world = world;
    this.#requests = requests;
    this.#group = world.plan.groups[0]!;
    const cached = world.plan.cachingCount > 0 ? 'caching consumer' : 'none';
    this.#jobs = world.scheduler.pick([cached, cached, 'one consumer', 'one consumer', 'among all'] as const);
    this.flags = new Flags(world, this.#group);
    // The first list has the slot of the string that a caching consumer reads.
    const first = this.#group.startsWith('{') ? this.#group : `{${this.#group}text0}`;
    this.jobKeys = [`${first}jobs0`, `${this.#group}jobs1`, `${this.#group}jobs2`];
  }

  /** Returns a few of the forms of requests, so that these meet often. */
  drawForms(): (() => Request)[] {
    const [{ scheduler, plan }, { flags }] = [this.#world, this];
    const forms = [
      [() => this.#optimisticTransaction()],
      [() => this.#manyStrings()],
      [() => (scheduler.chance(0.3) ? flags.change() : scheduler.chance(0.1) ? flags.list() : flags.exists())],
    ].filter(() => scheduler.chance(0.3)).flat();
    if (this.#jobs === 'among all') forms.push(() => this.#pushJob(scheduler.pick(this.jobKeys)), () => this.#popJob(this.#someJobKeys()));
    if (plan.valueBytesMax >= 100_000) forms.push(() => this.#largeValue());
    if (plan.evictionPolicy !== undefined) forms.push(() => this.#filler());
    return forms;
  }

  /** What a producer and a consumer of jobs send, if the round has these. */
  get queueWorkloads(): Workload[] {
    if (this.#jobs === 'caching consumer') return [{ drawPipeline: () => [this.#pushJobAndWrite()] }];
    if (this.#jobs !== 'one consumer') return [];
    return [
      { drawPipeline: (group) => [...this.#requests.drawPipeline(group, false).slice(0, 3), ...this.jobKeys.map((key) => this.#pushJob(key))] },
      { drawPipeline: () => Array.from({ length: 8 }, () => this.#popJob(this.jobKeys)) },
    ];
  }

  /** Caching clients often begin with PING, whose reply must not overtake an invalidation. */
  get cachingWorkloads(): Workload[] {
    const ping = (): Request[] => (this.#world.scheduler.chance(0.5) ? [unchecked([['PING']])] : []);
    const usual: Workload = { drawPipeline: (group, onlyReads) => [...ping(), ...this.#requests.drawPipeline(group, onlyReads)] };
    const pops = (): Request[] => [read(`${this.#group}text0`, 'text'), this.#popJob(this.jobKeys.slice(0, 1))];
    const consumers = this.#jobs === 'caching consumer' ? [{ drawPipeline: () => [...pops(), ...pops(), ...pops(), ...pops()] }] : [];
    return [...Array.from({ length: this.#world.plan.cachingCount }, () => usual), ...consumers];
  }

  #readString(): Command {
    const kind = this.#world.scheduler.pick(['text', 'counter', 'register'] as const);
    return read(this.#requests.key(this.#group, kind), kind);
  }

  /** Unless it is aborted, what it has read before MULTI still holds at EXEC. So the history takes all of it for one operation. */
  #optimisticTransaction(): Request {
    const some = (draw: () => Command): Command[] => Array.from({ length: 1 + this.#world.scheduler.random.below(2) }, draw);
    const reads = some(() => this.#readString());
    const writes = transaction(some(() => this.#requests.command(this.#group, 0)));
    const watched = reads.map(({ steps }) => steps[0]!.key);
    const steps = [...reads, writes].flatMap((request) => request.steps);
    return {
      commands: [['WATCH', ...watched], ...[...reads, writes].flatMap(({ commands }) => commands)],
      steps,
      watched,
      read: (reply, replies) => {
        writes.read(reply);
        // A node may end its load between the reads and MULTI.
        if (replies!.some((each) => each instanceof ReplyError && each.text.startsWith('LOADING'))) steps.splice(0, reads.length);
        else reads.forEach((each, i) => each.read(replies![1 + i]!));
      },
    };
  }

  #manyStrings(): Request {
    const reads = Array.from({ length: Math.floor(this.#world.scheduler.spread(2, 40)) }, () => this.#readString());
    return together([['MGET', ...reads.map(({ steps }) => steps[0]!.key)]], reads);
  }

  #pushJob(key: string): Command {
    const token = this.#requests.token();
    return command(['RPUSH', key, token], { kind: 'give', key, token }, Number);
  }

  /** Whoever waits for the job has to be told of the write first. */
  #pushJobAndWrite(): Request {
    return transaction([this.#pushJob(this.jobKeys[0]!), append(`${this.#group}text0`, this.#requests.token())]);
  }

  #someJobKeys(): string[] {
    const { scheduler } = this.#world;
    const first = scheduler.random.below(this.jobKeys.length);
    return [...this.jobKeys, ...this.jobKeys].slice(first, first + scheduler.pick([2, 3]));
  }

  #popJob(keys: readonly string[]): Request {
    const { scheduler } = this.#world;
    const steps = keys.map((key): Step => ({ kind: 'take', key }));
    const seconds = scheduler.pick([0.005, 0.03]);
    return {
      commands: [scheduler.pick<Words>([['BLPOP', ...keys, seconds], ['BLMPOP', seconds, keys.length, ...keys, 'LEFT']])],
      steps,
      read: (reply) => {
        const [key, job] = ((reply ?? []) as (string | string[])[]).flat();
        for (const step of steps) step.seen = step.key === key ? job! : null;
      },
    };
  }

  #largeValue(): Request {
    const { scheduler, plan } = this.#world;
    const [key, token] = [this.#requests.key(this.#group, 'register'), this.#requests.token()];
    if (scheduler.chance(0.4)) return read(key, 'register');
    return command(['SET', key, padded(token, scheduler.chance(0.3) ? plan.valueBytesMax : 0), 'GET'], { kind: 'swap', key, token }, tokenOf);
  }

  /** Takes the node over `maxmemory` and back. The keys of the history have no TTL, and so are not evicted. */
  #filler(): Request {
    const { scheduler } = this.#world;
    const key = `${this.#group}filler${scheduler.random.below(16)}`;
    return unchecked([scheduler.chance(0.6) ? ['SET', key, 'f'.repeat(fillerBytes), 'EX', 1000] : ['DEL', key]]);
  }
}

/** WATCH aborts a transaction only if another connection may have written one of its keys meanwhile. */
export function checkAborts(world: World): void {
  for (const aborted of world.operations) {
    const { abortedBy, connection, sentMs, answeredMs } = aborted;
    if (abortedBy === undefined) continue;
    world.reach('WATCH aborts a transaction');
    const isCause = (other: Operation): boolean =>
      other.answeredMs >= sentMs && other.sentMs <= answeredMs && other.connection !== connection && other.outcome !== 'refused'
      && other.steps.some(({ kind, key, token }) => (kind === 'add' || token !== undefined) && abortedBy.includes(key));
    if (world.endCount === 0 && !world.operations.some(isCause)) fail('replies', `nobody has written the watched keys of ${describe(aborted)}`);
  }
}
