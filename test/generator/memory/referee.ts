/** Sends batches of requests to a server with a limit, and checks each batch against the model and the limit. */
import { escapeBytes } from '../../support/quoting.ts';
import type { Reply } from '../../support/resp-reply.ts';
import { agree } from '../judge.ts';
import { type Model, shrinkFactor } from './model.ts';
import { bytesOf, type Node, type Usage } from './node.ts';
import { mib, type Plan } from './plan.ts';
import { abridge, describeRequest, isError, isOom, partsOf, type Request } from './request.ts';

export type Rule =
  'atomicity' | 'data' | 'peak' | 'needless refusal' | 'needless eviction' | 'fit' | 'figure' | 'service';

/** After this the server and the model have different data, so the seed ends. */
export class Divergence extends Error {}

/** The plain values that a thread may hold beside the largest, while it executes a command on many. */
const expandedBytes = 4 * mib;
/** The fullness from which health warns. */
const warningShare = 0.9;
/** Data up to this fullness still leaves room after a load, whose tables and dictionaries differ. */
const slackShare = 0.95;

export class Referee {
  /** The first violation of each rule in each phase. */
  readonly findings = new Map<string, string>();
  readonly counts = { accepted: 0, refused: 0, evicted: 0 };
  phase = 'start';
  readonly #plan: Plan;
  readonly #model: Model;
  #node!: Node;
  #usage!: Usage;
  /** What scripts have added since the server was last below `maxmemory`. One that begins with a pop is not refused. */
  #overdraftBytes = 0;
  /** The most memory that any batch was allowed to leave. */
  #allowedBytesMax = 0;
  /** The most room that a server has had for its data, all of which it might have accepted. */
  #roomBytesMax = 0;

  constructor(plan: Plan, model: Model) {
    this.#plan = plan;
    this.#model = model;
  }

  get roomBytes(): number {
    return this.#usage.roomBytes;
  }

  /** Further batches go to this server. */
  async watch(node: Node): Promise<void> {
    this.#node = node;
    this.#usage = await node.usage();
  }

  report(rule: Rule, text: string): void {
    const name = `${rule}, in the phase "${this.phase}"`;
    if (!this.findings.has(name)) this.findings.set(name, text);
  }

  /** Sends a pipeline for each client, all at once. Returns whether the server has refused or evicted anything. */
  async play(pipelines: readonly (readonly Request[])[]): Promise<boolean> {
    const { compressedBytes } = await this.#model.sizes();
    const replies = await Promise.all(pipelines.map((requests, client) => this.#node.send(client, requests)));
    const [before, after] = [this.#usage, await this.#node.usage()];
    const evictedCount = after.evictedCount - before.evictedCount;
    this.#usage = after;
    this.#roomBytesMax = Math.max(this.#roomBytesMax, Math.min(before.roomBytes, after.roomBytes));
    this.counts.evicted += evictedCount;

    const all = pipelines.flat();
    const refused = new Set(replies.flat().flatMap((given, i) => (this.#isRefused(all[i]!, given) ? [all[i]!] : [])));
    const accepted = all.filter((request) => !refused.has(request));
    this.counts.refused += refused.size;
    this.counts.accepted += accepted.length;
    const executed = replies
      .flat()
      .map((given, i) => ({ request: refused.has(all[i]!) ? readsBefore(all[i]!, given) : all[i]!, given }))
      .filter(({ request }) => request.commands.length > 0);
    await this.#compare(
      executed.map(({ request }) => request),
      executed.map(({ given }) => given),
    );

    const addedBytes = sum(accepted.map(({ growthBytes, isNoise }) => growthBytes / (isNoise ? 1 : shrinkFactor)));
    this.#checkNeed(refused, evictedCount, compressedBytes + addedBytes, Math.min(before.roomBytes, after.roomBytes));
    this.#checkUsage(accepted, before);
    return refused.size + evictedCount > 0;
  }

  /** The server has the model's data, unless it has evicted keys. */
  async checkData(): Promise<void> {
    if (this.counts.evicted > 0) return;
    const [wanted, given] = await Promise.all([this.#model.node.digests(), this.#node.digests()]);
    const keys = differingKeys(wanted, given);
    if (keys.length > 0) this.#diverge('data', `${keys.length} keys differ from the model's, as ${keys[0]}`);
  }

  /** The figure of fullness warns if writes are refused, and not while the data would shrink to far below the room. */
  async checkFullness(): Promise<void> {
    const { compressedBytes } = await this.#model.sizes();
    const isRefusing = !(await this.#node.takesWrites());
    const { fullness, roomBytes } = await this.#node.usage();
    const hasRoom = compressedBytes < 0.85 * roomBytes;
    if (isRefusing ? fullness >= warningShare : fullness < warningShare || !hasRoom) return;
    const state = isRefusing ? 'writes are refused' : `the data shrinks to ${inMb(compressedBytes)}`;
    this.report('figure', `maxmemory_fullness is ${fullness}, although ${state}`);
  }

  /** A primary that has loaded data has all of it, has stayed within the limit, and has the room of the original. */
  async checkCopy(copy: Node, wanted: ReadonlyMap<string, Reply>): Promise<void> {
    const takesWrites = await copy.takesWrites();
    const { peakBytes, evictedCount, roomBytes, fullness } = await copy.usage();
    if (evictedCount > 0) this.#diverge('fit', `${evictedCount} keys were evicted`);
    if (!takesWrites && this.#usage.fullness < slackShare) {
      this.report('fit', `writes are refused, although the original had a fullness of ${this.#usage.fullness}`);
    }
    // A process that has outgrown its part of the limit has less room, which must not make it fuller than the original.
    if (roomBytes < 0.99 * this.#roomBytesMax && fullness > Math.max(slackShare, this.#usage.fullness + 0.01)) {
      this.report('fit', `the data has ${inMb(roomBytes)} of room, and the original had ${inMb(this.#roomBytesMax)}`);
    }
    const allowedBytes = this.#allowedBytesMax + expandedBytes;
    if (this.#plan.limit === 'maxmemory' && peakBytes > allowedBytes) {
      this.report('fit', `used_memory has reached ${inMb(peakBytes)}, and ${inMb(allowedBytes)} are allowed`);
    }
    this.checkResidentPeak(copy, 'fit');
    for (const key of differingKeys(wanted, await copy.digests())) {
      // A sorted set of the general grammar may have the score -0, which a file does not keep.
      const isExcused = !key.includes(':') && (await copy.call('TYPE', bytesOf(key))) === 'zset';
      if (!isExcused) this.#diverge('fit', `the key ${key} differs in the copy`);
    }
  }

  checkResidentPeak(node: Node, rule: Rule): void {
    const { limit, limitBytes } = this.#plan;
    if (limit !== 'maxmemory-process' || node.residentPeakBytes() <= limitBytes) return;
    this.report(rule, `the process has reached ${inMb(node.residentPeakBytes())}`);
  }

  /** Returns whether a request was refused whole. Any other OOM error breaks a rule. */
  #isRefused(request: Request, replies: readonly Buffer[]): boolean {
    const { form, commands } = request;
    const parts = partsOf(request, replies);
    if (parts === undefined) return isError(replies.at(-1)!) && replies.some(isOom);
    const at = parts.findIndex((part) => isOom(part) || part.includes('\r\n-OOM '));
    if (at < 0) return false;
    const hasWritten = parts
      .slice(0, at)
      .some((part, i) => !isError(part) && this.#model.hasFlag(commands[i]!, 'write'));
    if (isOom(parts[at]!) && form !== 'transaction' && !hasWritten) return true;
    const where = isOom(parts[at]!) ? 'as the reply' : 'within the reply';
    return this.#diverge('atomicity', `OOM ${where} to ${abridge(commands[at]!)}, in ${describeRequest(request)}`);
  }

  async #compare(requests: readonly Request[], replies: readonly (readonly Buffer[])[]): Promise<void> {
    const expected = await this.#model.node.send(0, requests);
    if (this.counts.evicted > 0) return;
    for (const [i, request] of requests.entries()) {
      const [wanted, given] = [expected[i]!, replies[i]!].map((all) => partsOf(request, all) ?? all.slice(-1));
      const at = wanted!.findIndex((part, j) => !agree(request.commands[j]!, part, given![j] ?? Buffer.from('_\r\n')));
      if (at < 0) continue;
      const [right, wrong] = [wanted![at], given![at]].map((part) => part && escapeBytes(part.subarray(0, 100)));
      const command = abridge(request.commands[at]!);
      this.#diverge('data', `${command} gets ${wrong} instead of ${right}, in ${describeRequest(request)}`);
    }
  }

  /** `compressedBytes` is the most that the data took at any moment of the batch, had it been compressed. */
  #checkNeed(refused: ReadonlySet<Request>, evictedCount: number, compressedBytes: number, roomBytes: number): void {
    const hasRoom = compressedBytes < 0.95 * roomBytes;
    const { usedBytes } = this.#usage;
    const state = `the data shrinks to ${inMb(compressedBytes)}, and takes ${inMb(usedBytes)} of ${inMb(roomBytes)}`;
    if (hasRoom && evictedCount > 0) this.report('needless eviction', `${evictedCount} keys were evicted; ${state}`);
    for (const request of refused) {
      if (request.isLarge && this.#plan.limit === 'maxmemory-process') continue;
      if (hasRoom || !this.#needsMemory(request)) {
        this.report('needless refusal', `${describeRequest(request)} was refused; ${state}`);
      }
    }
  }

  /** Reads, pops and deletions go on in a full server. */
  #needsMemory({ form, commands }: Request): boolean {
    if (form === 'transaction' || form === 'flagged script') return true;
    // A value that moves to another shard is there twice for a moment (docs/eviction.md).
    const mayNotFit = this.#plan.limit === 'maxmemory-process' && this.#plan.valueBytes > 2 ** 20;
    if (mayNotFit && commands.some(([name]) => name === 'RENAME')) return true;
    return commands.some((command) => this.#model.hasFlag(command, form === 'command' ? 'denyoom' : 'write'));
  }

  /** `used_memory` keeps the margin of docs/eviction.md, plus what the running requests add. */
  #checkUsage(accepted: readonly Request[], before: Usage): void {
    const { limit, limitBytes, clientCount, shards, valueBytes } = this.#plan;
    if (limit !== 'maxmemory') return;
    const { usedBytes, peakBytes } = this.#usage;
    if (before.usedBytes <= limitBytes) this.#overdraftBytes = 0;
    const isUnstoppable = ({ form, commands }: Request): boolean => {
      const first = commands.find((command) => this.#model.hasFlag(command, 'write'));
      return form === 'script' && first !== undefined && !this.#model.hasFlag(first, 'denyoom');
    };
    this.#overdraftBytes += sum(accepted.filter(isUnstoppable).map(({ growthBytes }) => growthBytes));
    const runningBytes = Math.max(clientCount, shards) * Math.max(0, ...accepted.map(({ growthBytes }) => growthBytes));
    const ceilingBytes = limitBytes + limitBytes / 32 + this.#overdraftBytes + runningBytes;
    this.#allowedBytesMax = Math.max(this.#allowedBytesMax, ceilingBytes);
    // A full server stays where the last accepted request has left it.
    if (usedBytes > this.#allowedBytesMax) {
      this.report('peak', `used_memory is ${inMb(usedBytes)}, and ${inMb(this.#allowedBytesMax)} are allowed`);
    }
    const needsAll = accepted.some(({ isLarge, commands }) => isLarge && /^(BITOP|[SZ])/.test(commands[0]![0]!));
    const allowedBytes = this.#allowedBytesMax + clientCount * (expandedBytes + valueBytes);
    if (peakBytes > before.peakBytes && peakBytes > allowedBytes && !needsAll) {
      this.report('peak', `used_memory has reached ${inMb(peakBytes)}, and ${inMb(allowedBytes)} are allowed`);
    }
  }

  #diverge(rule: Rule, text: string): never {
    this.report(rule, text);
    throw new Divergence(text);
  }
}

/** Returns what a script has executed before its first write was refused. PFCOUNT leaves its count in the value. */
function readsBefore(refused: Request, replies: readonly Buffer[]): Request {
  return { ...refused, commands: refused.commands.slice(0, partsOf(refused, replies)?.findIndex(isOom) ?? 0) };
}

function differingKeys(wanted: ReadonlyMap<string, Reply>, given: ReadonlyMap<string, Reply>): string[] {
  return [...new Set([...wanted.keys(), ...given.keys()])].filter((key) => wanted.get(key) !== given.get(key));
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

function inMb(bytes: number): string {
  return `${(bytes / mib).toFixed(1)} MB`;
}
