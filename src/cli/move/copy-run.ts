/**
 * One run of an import: all keys, and then round after round of changes. Whatever makes the run lose track of the source throws StartOver.
 *
 *   with PSYNC   snapshot of each node → keys → rounds: repeat the stream up to the present, copy what cannot be repeated
 *   without      listen for changes → SCAN and DUMP → rounds: copy the keys that have changed
 */
import { formatAmount, formatCount, formatKeys } from '../amounts.ts';
import type { Definitions } from './definitions.ts';
import { EventFeed } from './event-feed.ts';
import { KeyCopier } from './key-copier.ts';
import type { ImportRequest } from './move-arguments.ts';
import { Pace } from './pace.ts';
import type { Progress } from './progress.ts';
import { ReplicaFeed } from './replica-feed.ts';
import { keyCountsOf, type Side, StartOver } from './side.ts';
import { checkSnapshot, loadSnapshot } from './snapshot-load.ts';
import { StreamReplay } from './stream-replay.ts';
import { TargetWriter } from './target-writer.ts';

export interface RunParts {
  readonly request: ImportRequest;
  readonly source: Side;
  readonly target: Side;
  readonly databases: ReadonlyMap<number, number>;
  readonly definitions: Definitions;
  readonly progress: Progress;
}

/** So many changed keys are remembered during a scan before they are copied. */
const changedKeysMax = 100_000;
const layoutCheckMs = 1000;
const progressMs = 200;

export class CopyRun {
  keyCount = 0;
  /** How the keys come, for people. */
  way = 'PSYNC';
  readonly #parts: RunParts;
  readonly #writer: TargetWriter;
  readonly #copier: KeyCopier;
  /** The feeds, with the database that each stream has selected. */
  #replicas: { readonly feed: ReplicaFeed; db: number }[] = [];
  readonly #listeners: EventFeed[] = [];
  #replay: StreamReplay | undefined;
  #layoutDueMs = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(parts: RunParts) {
    const pace = new Pace(parts.request.rate);
    this.#parts = parts;
    this.#writer = new TargetWriter(parts.target, pace);
    this.#copier = new KeyCopier(parts.source, this.#writer, pace, parts.databases);
  }

  /** What is known to wait for the target, for people. */
  get backlog(): string {
    const bytes = this.#replicas.reduce((sum, { feed }) => sum + feed.waitingBytes, 0);
    return this.#replicas.length > 0 ? `${formatAmount(bytes)} of commands` : formatKeys(this.#copier.changedCount);
  }

  /** Finds the way to the source's keys and changes, and leaves the target as it is. Throws CommandError if there is none. */
  async begin(): Promise<void> {
    const { request, source, databases, progress } = this.#parts;
    const total = [...source.databases].reduce((sum, [db, { keys }]) => sum + (databases.has(db) ? keys : 0), 0);
    this.#timer = setInterval(() => {
      if (this.keyCount > 0) progress.show(this.keyCount / total, `${formatCount(this.keyCount)} of ${formatKeys(total)}`);
      else if (progress.isDue && this.#replicas.length > 0) progress.say(`  Waiting for the snapshot, which ${source.name} begins after its repl-diskless-sync-delay`);
    }, progressMs);
    const refusal = request.avoidsPsync ? '' : await this.#askForSnapshots();
    if (refusal) progress.note(`${source.name} does not allow PSYNC (${refusal}), so its keys are scanned`);
    if (request.existingKeys === 'flush') {
      if (refusal !== undefined || request.follows) await this.#copier.tryOut(refusal !== undefined);
      await this.#writer.tryOut();
    }
    if (refusal !== undefined) await this.#listen();
  }

  /** Resolves once the snapshots, if there are any, have come whole and can be read. */
  async checkSnapshots(): Promise<void> {
    for (const { feed } of this.#replicas) await checkSnapshot(feed, this.#parts.source.name);
  }

  async copyAll(): Promise<void> {
    const { source, definitions } = this.#parts;
    await definitions.copyFunctions();
    await (this.#replicas.length > 0 ? this.#loadSnapshots() : this.#scan());
    await this.#writer.drain();
    clearInterval(this.#timer);
    await source.checkLayout();
  }

  /** Copies all that has changed up to the moment of the call. Resolves with the number of changes. */
  async catchUp(): Promise<number> {
    const { request, source, target, databases } = this.#parts;
    if (performance.now() >= this.#layoutDueMs) {
      await Promise.all([source.checkLayout(), target.checkLayout()]);
      this.#layoutDueMs = performance.now() + layoutCheckMs;
    }
    const infos = await source.infos('replication', 'keyspace');
    const added = request.databases === undefined ? [...keyCountsOf(infos).keys()].find((db) => !databases.has(db)) : undefined;
    if (added !== undefined) throw new StartOver(`${source.name} has begun to use database ${added}`);
    const repeated = this.#replay === undefined ? await this.#hearEvents() : await this.#repeatStreams(infos.map((info) => Number(info.get('master_repl_offset'))));
    const copied = this.#copier.changedCount;
    await this.#copier.copyChanged();
    await this.#writer.drain();
    return repeated || copied;
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    for (const { feed } of this.#replicas.splice(0)) feed.close();
    for (const listener of this.#listeners.splice(0)) {
      await listener.close().catch(() => this.#parts.progress.note(`notify-keyspace-events of ${this.#parts.source.name} could not be put back`));
    }
  }

  /** Resolves with the reason if a node refuses. */
  async #askForSnapshots(): Promise<string | undefined> {
    const { request, source } = this.#parts;
    this.#replicas = source.nodes.map((node) => ({ feed: new ReplicaFeed(source, node), db: 0 }));
    const refusal = (await Promise.all(this.#replicas.map(({ feed }) => feed.begin(request.follows)))).find((reason) => reason !== undefined);
    if (refusal !== undefined) for (const { feed } of this.#replicas.splice(0)) feed.close();
    return refusal;
  }

  async #loadSnapshots(): Promise<void> {
    const { request, source, databases, definitions, progress } = this.#parts;
    const onKey = (): void => {
      if (this.keyCount++ === 0) progress.beginStep();
    };
    for (const [index, replica] of this.#replicas.entries()) {
      const file = await loadSnapshot(replica.feed, source.name, { writer: this.#writer, targetOf: (db) => databases.get(db), onKey });
      await replica.feed.untilSnapshotHas(Infinity);
      replica.db = Math.max(0, Number(file.facts['repl-stream-db'] ?? 0));
      replica.feed.snapshot.clear();
      if (index === 0) await definitions.copyFromSnapshot(file);
    }
    await this.#writer.drain();
    if (request.follows) this.#replay = await StreamReplay.open({ ...this.#parts, writer: this.#writer, copier: this.#copier });
  }

  async #listen(): Promise<void> {
    const { request, source, progress } = this.#parts;
    for (const node of request.follows ? source.nodes : []) {
      const listener = new EventFeed(source, node);
      this.#listeners.push(listener);
      await listener.open(request.enablesEvents, (db, key) => this.#copier.noteChange(db, key));
      if (listener.isUnsure) progress.note(`${source.name} allows neither CONFIG nor CLIENT TRACKING: changes are lost unless its notify-keyspace-events has A, and K or E`);
    }
    this.way = request.follows ? `SCAN and ${this.#listeners[0]!.way}` : 'SCAN';
  }

  async #scan(): Promise<void> {
    const { request, source, databases, definitions, progress } = this.#parts;
    const copier = this.#copier;
    await definitions.copyIndexes();
    progress.beginStep();
    for (const db of databases.keys()) {
      for await (const keys of source.scan(db, Math.min(1000, Math.ceil(request.rate.keysPerSecond)))) {
        await copier.copy(db, keys);
        this.keyCount += keys.length;
        if (copier.changedCount > changedKeysMax) await copier.copyChanged();
      }
    }
  }

  async #repeatStreams(offsets: readonly number[]): Promise<number> {
    const replay = this.#replay!;
    const before = replay.changeCount;
    await replay.settleDoubts();
    for (const [index, replica] of this.#replicas.entries()) {
      for await (const commands of replica.feed.commandsUpTo(offsets[index]!)) await replay.repeat(commands, replica);
    }
    await this.#writer.drain();
    await replay.settleDoubts();
    return replay.changeCount - before;
  }

  async #hearEvents(): Promise<number> {
    const { source, definitions } = this.#parts;
    const changed = new Set((await Promise.all(this.#listeners.map((listener) => listener.catchUp()))).flat());
    if (changed.has('databases')) throw new StartOver(`${source.name} has executed FLUSHDB, FLUSHALL or SWAPDB`);
    if (changed.has('functions')) await definitions.copyFunctions();
    if (changed.has('indexes')) await definitions.copyIndexes();
    if (changed.has('streams')) this.#copier.noteChangeOfAllStreams();
    return 0;
  }
}
