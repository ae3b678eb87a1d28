/** Sends a restore to a running server, group or cluster, with RESTORE. In a cluster it learns the owners of slots from their redirects. */
import { quoteWord } from '../../base/words.ts';
import type { RdbFile, RdbKey } from '../../persistence/rdb/rdb-file.ts';
import { parseAddress } from '../arguments.ts';
import { type Access, type Address, Client, isErrorReply, memberAccess, type Reply, type Word } from '../connect.ts';
import { slotOfName } from '../cluster/backup-files.ts';
import { indexesOf } from '../cluster/indexes.ts';
import { firstContactReason, reasonOf } from '../reason.ts';
import { isMyself, parseInfo, parseNodeLines } from '../replies.ts';
import { CommandError } from '../usage.ts';
import type { Sink } from './read-moment.ts';

export interface ServerTarget {
  readonly address: Address;
  readonly access: Access;
  readonly replaces: boolean;
  readonly isDryRun: boolean;
}

const [batchKeysMax, batchBytesMax] = [2000, 4 * 2 ** 20];
const redirectsMax = 5;
const silenceMsMax = 120_000;
const keyShownBytesMax = 128;

export class ServerSink implements Sink {
  readonly isSealed = true;
  /** `there` counts keys that the target had already. With `replaces` that is known only in a dry run. */
  readonly counts = { sent: 0, there: 0, definitionsThere: 0 };
  readonly #target: ServerTarget;
  readonly #first: Client;
  readonly #isCluster: boolean;
  readonly #others = new Map<string, Promise<Client>>();
  readonly #owners = new Map<number, Client>();
  #batch: RdbKey[] = [];
  #batchBytes = 0;
  #db = 0;

  private constructor(target: ServerTarget, first: Client, isCluster: boolean) {
    this.#target = target;
    this.#first = first;
    this.#isCluster = isCluster;
  }

  /** Throws CommandError. */
  static async open(target: ServerTarget): Promise<ServerSink> {
    let client: Client | undefined;
    try {
      client = await Client.connect(target.address, { ...target.access, silenceMsMax });
      return new ServerSink(target, client, parseInfo(await client.text('INFO', 'cluster')).get('cluster_enabled') === '1');
    } catch (error) {
      client?.close();
      throw new CommandError(`cannot use the server of --into: ${firstContactReason(error, target.access.tls !== undefined)}`, { cause: error });
    }
  }

  async define(functions: readonly Uint8Array[], definitions: RdbFile['definitions']): Promise<void> {
    const { replaces, isDryRun } = this.#target;
    if (isDryRun || functions.length + definitions.length === 0) return;
    const primaries = await this.#primaries();
    for (const source of functions) {
      const loaded = await Promise.all(primaries.map((node) => create(node, 'FUNCTION', 'LOAD', ...(replaces ? ['REPLACE'] : []), source)));
      if (loaded.includes(false)) this.counts.definitionsThere++;
    }
    const [node] = primaries as [Client];
    for (const { words, aliases } of indexesOf(definitions)) {
      if (!await create(node, 'FT.CREATE', ...words)) {
        if (!replaces) this.counts.definitionsThere++;
        // FT.DROPINDEX would delete the documents of a TEMPORARY index.
        else for (const command of [['FT.DROP', words[0]!, 'KEEPDOCS'], ['FT.CREATE', ...words]]) await create(node, ...command);
      }
      for (const alias of aliases) await create(node, replaces ? 'FT.ALIASUPDATE' : 'FT.ALIASADD', alias, words[0]!);
    }
  }

  add(key: RdbKey): Promise<void> | undefined {
    // With REPLACE, a key that has expired would delete the one that is there.
    if (key.expiresAt !== 0n && key.expiresAt <= Date.now()) return undefined;
    if (key.db !== this.#db) return this.#select(key.db).then(() => this.add(key));
    this.#batch.push(key);
    this.#batchBytes += key.key.length + key.payload.length;
    return this.#batch.length < batchKeysMax && this.#batchBytes < batchBytesMax ? undefined : this.flush();
  }

  async flush(): Promise<void> {
    const byNode = Map.groupBy(this.#batch, (key) => this.#owners.get(slotOfName(key)) ?? this.#first);
    [this.#batch, this.#batchBytes] = [[], 0];
    await Promise.all([...byNode].map(async ([node, keys]) => {
      const outcomes = await node.pipeline(keys.map((key) => this.#wordsOf(key)));
      await Promise.all(outcomes.map((outcome, at) => this.#settle(keys[at]!, node, outcome)));
    }));
  }

  close(): void {
    this.#first.close();
    for (const client of this.#others.values()) client.then((open) => open.close(), () => undefined);
  }

  async #select(db: number): Promise<void> {
    await this.flush();
    await this.#first.call('SELECT', String(db)).catch((error: unknown) => {
      throw new CommandError(`the archive has keys in database ${db}, which the target refuses: ${reasonOf(error)}`, { cause: error });
    });
    this.#db = db;
  }

  #wordsOf({ key, expiresAt, payload }: RdbKey): Word[] {
    const { replaces, isDryRun } = this.#target;
    return isDryRun ? ['EXISTS', key] : ['RESTORE', key, String(expiresAt), payload, 'ABSTTL', ...(replaces ? ['REPLACE'] : [])];
  }

  async #settle(key: RdbKey, node: Client, outcome: PromiseSettledResult<Reply>, redirectCount = 0): Promise<void> {
    const reason = outcome.status === 'rejected' ? reasonOf(outcome.reason) : '';
    const [, redirect, slot, address] = /^(MOVED|ASK) (\d+) (\S+)$/.exec(reason) ?? [];
    if (address !== undefined && redirectCount < redirectsMax) {
      const next = await this.#clientOf(address);
      if (redirect === 'MOVED') this.#owners.set(Number(slot), next);
      return await this.#settle(key, next, (await next.pipeline([...(redirect === 'ASK' ? [['ASKING']] : []), this.#wordsOf(key)])).at(-1)!, redirectCount + 1);
    }
    if (outcome.status === 'rejected' && !reason.startsWith('BUSYKEY')) {
      throw new CommandError(`the target did not take the key ${quoteWord(Buffer.from(key.key.subarray(0, keyShownBytesMax)).toString())}: ${reason}`);
    }
    if (outcome.status === 'rejected' || outcome.value === 1) this.counts.there++;
    else this.counts.sent++;
    // Servers that do not know BLESS have the key all the same.
    if (key.isBlessed && outcome.status === 'fulfilled' && !this.#target.isDryRun) await node.pipeline([['BLESS', 'SET', key.key, 'NO-EVICT']]);
    return undefined;
  }

  async #primaries(): Promise<Client[]> {
    if (!this.#isCluster) return [this.#first];
    const lines = parseNodeLines(await this.#first.text('CLUSTER', 'NODES')).filter(({ slots }) => slots.length > 0);
    if (lines.length === 0) throw new CommandError('the cluster has no slots yet');
    return await Promise.all(lines.map((line) => (isMyself(line) ? this.#first : this.#clientOf(`${line.host}:${line.port}`))));
  }

  #clientOf(name: string): Promise<Client> {
    const { address, access } = this.#target;
    // A node that does not know its address is on the host of the one that was asked.
    const client = this.#others.get(name) ?? Client.connect(parseAddress(name.startsWith(':') && 'host' in address ? address.host + name : name), {
      ...memberAccess(access), silenceMsMax,
    }).catch((error: unknown) => { throw new CommandError(`cannot use ${name}: ${reasonOf(error)}`, { cause: error }); });
    this.#others.set(name, client);
    return client;
  }
}

/** Resolves with false if the server has something of that name already. */
async function create(client: Client, ...words: readonly Word[]): Promise<boolean> {
  try {
    await client.call(...words);
    return true;
  } catch (error) {
    if (isErrorReply(error) && error.message.includes('already exists')) return false;
    throw new CommandError(`the target refuses ${String(words[0])}: ${reasonOf(error)}`, { cause: error });
  }
}
