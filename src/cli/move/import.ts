/** `tessera import`: makes sure that the target may be written, and does one run after another (copy-run.ts) until one has ended well. */
import { setTimeout as sleep } from 'node:timers/promises';
import { formatCount, plural } from '../amounts.ts';
import type { Terminal } from '../terminal.ts';
import { CommandError } from '../usage.ts';
import { CopyRun } from './copy-run.ts';
import { type Copied, Definitions } from './definitions.ts';
import { Following, roundMs } from './following.ts';
import { ImportGuard } from './import-guard.ts';
import { KeySets } from './key-sets.ts';
import type { ImportRequest } from './requests.ts';
import { durationText, Progress } from './progress.ts';
import { type KeyCounts, keyCountsOf, Side, StartOver, watched } from './side.ts';
import { spoolingSink } from './spool.ts';
import { Upstream } from './upstream.ts';

/** The pause before another run. */
const againMs = 1000;
/** A source that restarts with a smaller share of the keys that were copied has lost its data. */
const keptShareMin = 0.9;
const mayHaveSwitched = 'Clients may have switched, so the target is left as it is: if none has, --flush begins anew';
const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

export class Import {
  readonly #request: ImportRequest;
  readonly #progress: Progress;
  readonly #copied: Copied = { libraries: new Map(), indexes: new Map() };
  /** The target's databases that hold keys of this import alone, and may be emptied for another run. */
  readonly #ownDatabases = new Set<number>();
  readonly #guard: ImportGuard | undefined;
  /** This rejects when the import is to end at once. */
  readonly #abort = Promise.withResolvers<never>();
  #isTouched = false;
  #isFollowing = false;
  #isToEnd = false;
  /** Whether clients may have switched, so that the target may have writes which the source lacks. */
  #wasInSync = false;

  constructor(request: ImportRequest, terminal: Terminal) {
    this.#request = request;
    this.#progress = new Progress(terminal);
    this.#guard = request.existingKeys === 'merge' ? undefined : new ImportGuard(this.#progress);
  }

  /** Throws CommandError. */
  async run(): Promise<boolean> {
    const { patienceMs } = this.#request;
    const onBreak = (text: string): void => this.#progress.say(text);
    let source = await Side.open(this.#request.source, { patienceMs, onBreak, openSink: spoolingSink });
    let target: Side | undefined;
    void watched(this.#abort.promise);
    for (const name of signals) process.on(name, () => this.#interrupt());
    try {
      const guard = this.#guard;
      target = await Side.open(this.#request.target, { patienceMs, onBreak, followsFailover: true, guard });
      this.#progress.say(`From ${source.name} (${source.description}) into ${target.name} (${target.description})`);
      for (;;) {
        const reason = await this.#runOnce(source, target);
        if (reason === undefined) return true;
        await sleep(againMs);
        const runIds = runIdsOf(source);
        [source, target] = await Promise.race([Promise.all([source.reopen(), target.reopen()]), this.#abort.promise]);
        if (runIdsOf(source) !== runIds) this.#refuseLoss(source, target);
        if (this.#wasInSync) throw new CommandError(`${reason}. ${mayHaveSwitched}`);
        this.#progress.say(`Copying everything again, since ${reason}. Clients must not switch yet.`);
        if (this.#request.existingKeys === 'merge') this.#progress.note('with --merge, keys that the source has lost meanwhile stay in the target');
      }
    } finally {
      source.close();
      target?.close();
    }
  }

  /** After a source has lost its data in a restart, the target may have the only copy. */
  #refuseLoss(source: Side, target: Side): void {
    const left = sumOver(source.databases, this.#request.databases?.keys() ?? source.databases.keys(), ({ keys }) => keys);
    const copied = sumOver(target.databases, this.#ownDatabases, ({ keys }) => keys);
    if (left >= copied * keptShareMin) return;
    throw new CommandError(`${source.name} has come back with ${plural(left, 'key')}, so the target is left as it is, with ${formatCount(copied)}: --flush copies it all the same`);
  }

  /** Resolves with the reason if another run is needed. */
  async #runOnce(source: Side, target: Side): Promise<string | undefined> {
    const [request, progress] = [this.#request, this.#progress];
    const databases = request.databases ?? new Map([...source.databases.size === 0 ? [0] : source.databases.keys()].map((db) => [db, db]));
    const definitions = new Definitions({
      source, target, databases, progress, copied: this.#copied, replaces: request.existingKeys !== 'refuse', dictionaries: request.dictionaries,
      skipsUnsupported: request.skipsUnsupported,
    });
    const run = new CopyRun({ request, source, target, databases, definitions, progress, guard: this.#guard });
    const work = async (): Promise<void> => {
      const startMs = performance.now();
      await this.#expectRoom(source, target, databases);
      const upstream = new Upstream(source);
      // What a replica hears only after the copy has begun may be missing from the copy.
      if (!request.follows && upstream.isReplica) await upstream.expectCurrent(request.patienceMs);
      await run.begin();
      await this.#empty(run, target, databases);
      await run.copyAll();
      const copied = `Copied ${plural(run.keyCount, 'key')} in ${durationText(performance.now() - startMs)}, by ${run.way}.`;
      if (request.follows) progress.say(copied);
      else await upstream.expectLinked();
      this.#isFollowing = request.follows;
      const parts = { request, source, progress, onInSync: () => { this.#wasInSync = true; } };
      const ending = request.follows ? await new Following(run, parts).follow(() => this.#isToEnd) : copied;
      const evicted = await run.checkEvictions();
      if (evicted > 0) return progress.succeed(`${request.follows ? 'All changes so far were copied.' : copied} The target has evicted ${plural(evicted, 'key')}.`);
      if (request.follows) await refuseLack(run, source, target, databases);
      return progress.succeed(ending);
    };
    try {
      return await Promise.race([watched(work()), this.#abort.promise]).then(() => undefined);
    } catch (error) {
      if (!(error instanceof StartOver) || this.#isToEnd) throw error;
      return error.message;
    } finally {
      this.#isFollowing = false;
      await run.close();
    }
  }

  async #expectRoom(source: Side, target: Side, databases: ReadonlyMap<number, number>): Promise<void> {
    refuseUnfit(source, target, databases);
    for (const [db, { keys }] of source.databases) if (!databases.has(db)) this.#progress.note(`database ${db} of ${source.name} is left out, with ${plural(keys, 'key')}`);
    for (const db of databases.keys()) if (!source.databases.has(db)) await source.expectDatabase(db);
    for (const db of databases.values()) await target.expectDatabase(db);
    // An import that is refused must not arm the guards of another one anew.
    this.#expectEmpty(target, target.databases, databases);
    await this.#guard?.arm(target, databases.values());
    this.#expectEmpty(target, keyCountsOf(await target.infos('keyspace')), databases);
  }

  #expectEmpty(target: Side, counts: ReadonlyMap<number, KeyCounts>, databases: ReadonlyMap<number, number>): void {
    for (const db of databases.values()) {
      const keys = counts.get(db)?.keys ?? 0;
      if (keys === 0 || this.#request.existingKeys !== 'refuse' || this.#ownDatabases.has(db)) continue;
      throw new CommandError(`database ${db} of ${target.name} has ${plural(keys, 'key')}: choose another with --db, keep them with --merge, or remove them with --flush`);
    }
  }

  /** Keys of the target go only once the source has shown that it gives its own. */
  async #empty(run: CopyRun, target: Side, databases: ReadonlyMap<number, number>): Promise<void> {
    const dbs = this.#request.existingKeys === 'merge' ? [] : [...new Set([...databases.values(), ...this.#ownDatabases])];
    if (dbs.some((db) => target.databases.has(db))) await run.checkSnapshots();
    await this.#guard?.check(target);
    this.#isTouched = true;
    for (const db of dbs) {
      if (target.databases.has(db) || this.#ownDatabases.has(db)) for (const node of target.nodes) await target.call(node, db, 'FLUSHDB', 'ASYNC');
      this.#ownDatabases.add(db);
    }
  }

  #interrupt(): void {
    const state = this.#isFollowing ? 'may lack the last changes, which "tessera compare" tells'
      : this.#isTouched ? 'has only a part of the data, and --flush begins anew' : 'is as it was';
    if (!this.#isFollowing || this.#isToEnd) this.#abort.reject(new CommandError(`interrupted: the target ${state}`));
    else this.#progress.say('Copying the last changes. Another Ctrl-C ends at once.');
    this.#isToEnd = true;
  }
}

function refuseUnfit(source: Side, target: Side, databases: ReadonlyMap<number, number>): void {
  if (!target.info.has('tessera_version')) throw new CommandError(`${target.name} is no Tessera: the source comes first, and then the target`);
  if (target.info.get('role') === 'slave') throw new CommandError(`${target.name} is a replica: name its primary, ${target.info.get('master_host')}:${target.info.get('master_port')}`);
  if (source.majorVersion < 6) throw new CommandError(`${source.name} is ${source.description}, and this needs 6 or newer: "tessera --replicaof" takes the data of older ones`);
  const beyond = target.kind === 'cluster' ? [...databases].find(([, db]) => db !== 0) : undefined;
  if (beyond !== undefined) throw new CommandError(`${target.name} is a cluster, which has only database 0: say --db ${beyond[0]}:0`);
  if (source.overlaps(target) && [...databases.values()].some((db) => databases.has(db))) throw new CommandError('the source and the target are the same');
}

/** Throws CommandError if somebody else has removed keys from the target. It counts those without an expiry time, and only while the source rests. */
async function refuseLack(run: CopyRun, source: Side, target: Side, databases: ReadonlyMap<number, number>): Promise<void> {
  const lacking = await lastingKeysIn(source, databases.keys()) - await lastingKeysIn(target, databases.values());
  if (lacking <= 0) return;
  // A server with several threads may tell of a write after it has counted it.
  await sleep(roundMs);
  if (await run.catchUp(new KeySets()) > 0) return;
  throw new CommandError(`${target.name} lacks ${plural(lacking, 'key')} that it was given: --flush begins anew`);
}

async function lastingKeysIn(side: Side, dbs: Iterable<number>): Promise<number> {
  return sumOver(keyCountsOf(await side.infos('keyspace')), dbs, ({ keys, expires }) => keys - expires);
}

function sumOver(counts: ReadonlyMap<number, KeyCounts>, dbs: Iterable<number>, pick: (counts: KeyCounts) => number): number {
  return [...dbs].reduce((sum, db) => sum + pick(counts.get(db) ?? { keys: 0, expires: 0 }), 0);
}

function runIdsOf({ nodes }: Side): string {
  return nodes.map(({ info }) => info.get('run_id')).join();
}
