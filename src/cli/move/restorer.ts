/**
 * Sends the contents of RDB files to a running server, group or cluster, for `restore --into`, `group restore` and `cluster restore`. It writes as an
 * import does. But its target serves clients meanwhile, may keep the keys that it has, and may be a Redis.
 */
import { createHash } from 'node:crypto';
import { slotOfKey } from '../../base/slot-of-key.ts';
import { slotTag } from '../../base/slot-tags.ts';
import type { RdbFile, RdbKey } from '../../persistence/rdb/rdb-file.ts';
import type { SavedSettings } from '../../persistence/rdb/saved-settings.ts';
import { plural } from '../amounts.ts';
import { WrongNode } from '../link-errors.ts';
import { firstContactReason } from '../reason.ts';
import { CommandError } from '../usage.ts';
import { Evictions } from './evictions.ts';
import { define, indexesOf, isDictionary, shownName, writeIndex } from './indexes.ts';
import type { Endpoint } from '../connect.ts';
import { Pace } from './pace.ts';
import { ErrorReply, pairsIn } from './resp-reader.ts';
import { expectAllNodes, restoreSettings } from './restore-settings.ts';
import type { SettingsMode } from '../arguments.ts';
import { type Route, Side, StartOver } from './side.ts';
import { inPieces } from './spool.ts';
import { TargetWriter } from './target-writer.ts';

export interface RestoreTarget extends Omit<Endpoint, 'db'> {
  /** The primaries of a cluster, if they are known. */
  readonly routes?: readonly Route[];
  readonly replaces: boolean;
  /** The backup's users and settings. Of several with the same user, as the nodes of a cluster have, the first counts. */
  readonly settings?: { readonly saved: readonly SavedSettings[]; readonly mode: SettingsMode };
  readonly isDryRun?: boolean;
  readonly signal: AbortSignal;
  readonly note: (text: string) => void;
}

export interface RestoreCounts {
  restored: number;
  /** The keys that the target had already. With `replaces` that is known only in a dry run. */
  kept: number;
  expired: number;
  indexes: number;
  keptDefinitions: number;
  /** The libraries, indexes, dictionaries, users and directives that were restored. */
  otherItems: number;
}

const patienceMs = 60_000;
const waitingKeysMax = 1000;
/** The default of proto-max-bulk-len, less the few bytes by which a string of JavaScript is shorter. */
const payloadBytesMax = 2 ** 29 - 2 ** 10;

export class Restorer {
  readonly isSealed = true;
  readonly #counts: RestoreCounts = { restored: 0, kept: 0, expired: 0, indexes: 0, keptDefinitions: 0, otherItems: 0 };
  readonly #request: RestoreTarget;
  readonly #target: Side;
  readonly #writer: TargetWriter;
  readonly #dbs = new Set<number>();
  #db = -1;
  /** The keys that are yet to be looked up in a dry run, and else those that get their BLESS once the target has taken them. */
  readonly #waiting = new Set<string>();
  /** A larger payload goes in pieces. */
  #wholeBytesMax = Infinity;

  private constructor(request: RestoreTarget, target: Side) {
    this.#request = request;
    this.#target = target;
    this.#writer = new TargetWriter(target, new Pace({ keysPerSecond: Infinity, bytesPerSecond: Infinity }));
    this.#writer.onBusyKey = (key) => this.#keep(key);
  }

  /** Resolves once the target has all that `fill` has given the restorer. Throws CommandError. */
  static async run(request: RestoreTarget, fill: (restorer: Restorer) => Promise<void>): Promise<RestoreCounts> {
    const target = await open(request);
    try {
      const restorer = new Restorer(request, target);
      const { info } = target;
      const evictions = await Evictions.fromNow(target);
      await restorer.#prepare();
      if (request.settings !== undefined) await expectAllNodes({ ...request, ...request.settings, info });
      await fill(restorer);
      await restorer.flush();
      if (request.isDryRun !== true) await restorer.#refuseLoss(evictions);
      // They come last, since limits and rates among them could hold up the keys.
      if (request.settings !== undefined) {
        restorer.#counts.otherItems += await restoreSettings({ ...request, ...request.settings, info });
      }
      return restorer.#counts;
    } catch (error) {
      throw error instanceof StartOver ? new CommandError(`${error.message}, and may have lost keys: run it again`) : error;
    } finally {
      target.close();
    }
  }

  get keyCount(): number {
    return this.#counts.restored + this.#counts.kept + this.#counts.expired;
  }

  async define(functions: readonly Uint8Array[], definitions: Readonly<RdbFile['definitions']>): Promise<void> {
    if (this.#request.isDryRun === true) return;
    for (const code of new Set(functions.map((source) => Buffer.from(source).toString('latin1')))) await this.#loadLibrary(code);
    if (definitions.length > 0) await this.#writeIndexes(definitions);
  }

  /** Returns a promise if the caller has to wait before the next key. */
  add(key: RdbKey): Promise<void> | undefined {
    const { replaces, isDryRun = false, signal } = this.#request;
    signal.throwIfAborted();
    // With REPLACE, a key that has expired would delete the one that is there.
    if (key.expiresAt !== 0n && key.expiresAt <= Date.now()) return void this.#counts.expired++;
    if (key.db !== this.#db) return this.#select(key.db).then(() => this.add(key));
    this.#counts.restored++;
    if (isDryRun || key.isBlessed) this.#waiting.add(Buffer.from(key.key).toString('latin1'));
    if (!isDryRun) {
      if (key.payload.length > this.#wholeBytesMax) return this.#addInPieces(key);
      this.#writer.restore(key.db, key, [...useOf(key), ...replaces ? ['REPLACE'] : []]);
    }
    if (this.#waiting.size >= waitingKeysMax) return this.flush();
    return this.#writer.isFull ? this.#writer.room() : undefined;
  }

  /** Resolves when all keys so far are written. */
  async flush(): Promise<void> {
    const [target, { isDryRun = false }] = [this.#target, this.#request];
    await this.#writer.drain();
    await Promise.all([...this.#waiting].map(async (key) => {
      const reply = await target.ask(target.nodeOf(key), this.#db, isDryRun ? ['EXISTS', key] : ['BLESS', 'SET', key, 'NO-EVICT']);
      if (reply instanceof ErrorReply && !/unknown command|no such key/.test(reply.text)) throw this.#writer.refusal(key, reply);
      if (isDryRun && reply === 1) this.#keep(key);
    }));
    this.#waiting.clear();
  }

  async #prepare(): Promise<void> {
    const { info, name, nodes } = this.#target;
    if (info.get('slave_read_only') === '1' && !isMember(this.#target) && this.#request.isDryRun !== true) {
      throw new CommandError(`${name} is a replica: name its primary, ${info.get('master_host')}:${info.get('master_port')}`);
    }
    if (!nodes.every((node) => node.info.has('tessera_version'))) return;
    const limits = await Promise.all(nodes.map((node) => this.#target.tryCall(node, 0, 'CONFIG', 'GET', 'proto-max-bulk-len')));
    this.#wholeBytesMax = Math.min(payloadBytesMax, ...limits.flatMap((reply) => [...pairsIn(reply).values()].map(Number)));
  }

  async #loadLibrary(code: string): Promise<void> {
    const target = this.#target;
    if (target.kind === 'server' && target.info.get('cluster_enabled') === '1') {
      throw new CommandError('functions have to be loaded on each primary of the cluster, and not all can be reached');
    }
    const words = ['FUNCTION', 'LOAD', ...this.#request.replaces ? ['REPLACE'] : [], code];
    const loaded = await Promise.all(target.nodes.map((node) => define(target, words, node)));
    if (loaded.includes(true)) this.#counts.otherItems++;
    if (loaded.includes(false)) this.#counts.keptDefinitions++;
  }

  async #writeIndexes(definitions: Readonly<RdbFile['definitions']>): Promise<void> {
    const [target, { note, replaces }, indexes] = [this.#target, this.#request, indexesOf(definitions)];
    const listed = await target.ask(target.nodes[0]!, 0, ['FT._LIST']);
    if (listed instanceof ErrorReply && /unknown command/i.test(listed.text)) {
      note(`${target.name} cannot search, so these indexes are left out: ${indexes.map(shownName).join(', ')}`);
      return;
    }
    for (const index of indexes) {
      if (await writeIndex(target, index, replaces)) {
        this.#counts.otherItems++;
        if (!isDictionary(index)) this.#counts.indexes++;
      } else {
        this.#counts.keptDefinitions++;
        note(`${target.name} has an index ${shownName(index)} already, which stays as it is`);
      }
    }
  }

  async #select(db: number): Promise<void> {
    await this.flush();
    if (!this.#dbs.has(db)) await this.#target.expectDatabase(db);
    this.#dbs.add(db);
    this.#db = db;
  }

  /** The pieces wait under another key of the slot, so that neither a client nor a later run takes them for the value. */
  async #addInPieces({ db, key, expiresAt, payload }: RdbKey): Promise<void> {
    const [target, name] = [this.#target, Buffer.from(key).toString('latin1')];
    const temporary = `tessera:restoring:{${slotTag(slotOfKey(Buffer.from(key)))}}${createHash('sha1').update(key).digest('hex')}`;
    await this.#writer.restoreLong(db, temporary, String(expiresAt), inPieces(payload));
    const reply = await target.ask(target.nodeOf(name), db, [this.#request.replaces ? 'RENAME' : 'RENAMENX', temporary, name]);
    await target.ask(target.nodeOf(name), db, ['UNLINK', temporary]);
    if (reply instanceof ErrorReply) throw this.#writer.refusal(name, reply);
    if (reply === 0) this.#keep(name);
  }

  #keep(key: string): void {
    this.#counts.restored--;
    this.#counts.kept++;
    this.#waiting.delete(key);
  }

  async #refuseLoss(evictions: Evictions): Promise<void> {
    const count = await evictions.countIn([...this.#dbs]);
    if (count === 0) return;
    throw new CommandError(`${this.#target.name} has evicted ${plural(count, 'key')} during the restore: raise its memory limit, and run it again`);
  }
}

/** Where the primaries cannot be reached, as from behind a tunnel, the node that was named passes the keys on or redirects them. */
async function open({ name, address, access, routes, signal, note }: RestoreTarget): Promise<Side> {
  const endpoint = { name, address, access, db: undefined };
  const options = { patienceMs, followsFailover: true, followsRedirects: true, signal, onBreak: note };
  const named = await Side.open(endpoint, { ...options, routes: routes ?? [{ address, access, slots: [] }] }).catch((error: Error) => {
    throw new CommandError(`cannot use ${name}: ${firstContactReason(error.cause ?? error, access.tls !== undefined)}`, { cause: error });
  });
  if (routes !== undefined || !isMember(named)) return named;
  return await Side.open(endpoint, options).catch((error: Error) => {
    if ((error.cause as Error | undefined)?.cause instanceof WrongNode) {
      named.close();
      throw error;
    }
    const reason = firstContactReason(error.cause ?? error, access.tls !== undefined);
    note(`not all primaries can be reached (${reason}), so the keys go through ${name}, and evictions on other nodes go unnoticed`);
    return named;
  });
}

function isMember({ info }: Side): boolean {
  return info.has('group_state') || info.get('cluster_enabled') === '1';
}

function useOf({ frequency, idleSeconds }: RdbKey): string[] {
  if (frequency !== undefined) return ['FREQ', String(frequency)];
  return idleSeconds === undefined ? [] : ['IDLETIME', String(idleSeconds)];
}
