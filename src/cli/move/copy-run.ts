/**
 * One run of an import: all keys, and then round after round of changes. Whatever makes the run lose track of the source throws StartOver.
 *
 *   with PSYNC   snapshot of each node → keys → rounds: repeat the stream up to the present, copy what cannot be repeated
 *   without      listen for changes → SCAN and DUMP → rounds: copy the keys that have changed
 */
import { formatAmount, formatCount, formatKeys, plural } from '../amounts.ts';
import { TemporarySettings } from '../temporary-settings.ts';
import { CommandError } from '../usage.ts';
import type { Definitions } from './definitions.ts';
import { EventFeed } from './event-feed.ts';
import { Evictions } from './evictions.ts';
import type { ImportGuard } from './import-guard.ts';
import { KeyCopier } from './key-copier.ts';
import type { KeySets } from './key-sets.ts';
import type { ImportRequest } from './requests.ts';
import { Pace } from './pace.ts';
import type { Progress } from './progress.ts';
import { ReplicaFeed } from './replica-feed.ts';
import { keyCountsOf, type Side, StartOver } from './side.ts';
import { checkSnapshot, loadSnapshot } from './snapshot-load.ts';
import { StreamReplay } from './stream-replay.ts';
import { TargetWriter } from './target-writer.ts';
import { Verifier } from './verifier.ts';

export interface RunParts {
  readonly request: ImportRequest;
  readonly source: Side;
  readonly target: Side;
  readonly databases: ReadonlyMap<number, number>;
  readonly definitions: Definitions;
  readonly progress: Progress;
  /** Undefined with --merge, where the target is meant to have other writers. */
  readonly guard: ImportGuard | undefined;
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
  readonly #verifier: Verifier;
  #evictions: Evictions | undefined;
  /** The feeds, with the database that each stream has selected. */
  #replicas: { readonly feed: ReplicaFeed; db: number }[] = [];
  readonly #listeners: EventFeed[] = [];
  readonly #settings = new TemporarySettings();
  #replay: StreamReplay | undefined;
  #layoutDueMs = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(parts: RunParts) {
    const pace = new Pace(parts.request.rate);
    this.#parts = parts;
    this.#writer = new TargetWriter(parts.target, pace);
    this.#copier = new KeyCopier(parts.source, this.#writer, pace, parts.databases);
    this.#verifier = new Verifier(parts);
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
      await this.#writer.tryOut([...databases.values()][0]!);
    }
    if (refusal !== undefined) await this.#listen();
  }

  /** Resolves once the snapshots, if there are any, have come whole and can be read. */
  async checkSnapshots(): Promise<void> {
    for (const { feed } of this.#replicas) await checkSnapshot(feed, this.#parts.source.name);
  }

  async copyAll(): Promise<void> {
    const { source, target, definitions } = this.#parts;
    this.#evictions = await Evictions.fromNow(target);
    await definitions.copyFunctions();
    await (this.#replicas.length > 0 ? this.#loadSnapshots() : this.#scan());
    await this.#writer.drain();
    clearInterval(this.#timer);
    await source.checkLayout();
    await this.#parts.guard?.check(target);
  }

  /** Resolves with the number of keys that the target has evicted, where it may. Throws CommandError. */
  async checkEvictions(): Promise<number> {
    const { request, target, databases, progress } = this.#parts;
    const count = await this.#evictions!.countIn([...databases.values()]);
    if (count === 0) return 0;
    if (!request.allowsEviction) {
      const advice = 'raise its limit of memory, or add --allow-eviction if it is a cache, and begin anew with --flush';
      throw new CommandError(`${target.name} has evicted ${plural(count, 'key')}: ${advice}`);
    }
    progress.note(`${target.name} evicts keys, so it will not have all`);
    this.#verifier.allowsMissing = true;
    return count;
  }

  /**
   * Compares the keys that may be wrong, and copies those again that are. Resolves with whether the source has rested meanwhile. Throws
   * CommandError if it has, and they still differ.
   */
  async verify(): Promise<boolean> {
    const verifier = this.#verifier;
    const repair = async (keys: KeySets): Promise<boolean> => {
      const count = await this.catchUp(keys);
      await this.checkEvictions();
      return count === 0 && (keys.size === 0 || verifier.doubt === undefined);
    };
    await this.checkEvictions();
    const wrong = await verifier.compareChanged();
    wrong.addAll(await verifier.compareDoubted());
    if (!await repair(wrong)) return false;
    const left = await verifier.compareCopies(wrong);
    if (wrong.size > 0 && !await repair(left)) return false;
    if (left.size === 0) return true;
    throw new CommandError(`${plural(left.keyCount, 'key differs', 'keys differ')} even after another copy, such as ${left.example}`);
  }

  /**
   * Copies all that has changed up to the moment of the call. Resolves with the number of changes. With `wrong` it copies those keys too, and
   * repeats no command.
   */
  async catchUp(wrong?: KeySets): Promise<number> {
    const { request, source, target, databases } = this.#parts;
    if (performance.now() >= this.#layoutDueMs) {
      await Promise.all([source.checkLayout(), target.checkLayout()]);
      await this.checkEvictions();
      this.#layoutDueMs = performance.now() + layoutCheckMs;
    }
    const infos = await source.infos('replication', 'keyspace');
    await this.#parts.guard?.check(target);
    const added = request.databases === undefined ? [...keyCountsOf(infos).keys()].find((db) => !databases.has(db)) : undefined;
    if (added !== undefined) throw new StartOver(`${source.name} has begun to use database ${added}`);
    if (this.#replay !== undefined) {
      this.#replay.copiesOnly = wrong !== undefined;
      if (infos[0]!.get('slave_read_only') === '0') this.#verifier.doubt = `${source.name} is a replica whose own writes are not in its stream`;
    }
    const repeated = this.#replay === undefined ? await this.#hearEvents() : await this.#repeatStreams(infos.map((info) => Number(info.get('master_repl_offset'))));
    const copied = this.#copier.changedCount;
    if (wrong !== undefined) this.#copier.noteChanges(wrong);
    for (const [db, keys] of await this.#copier.copyChanged(this.#replay !== undefined)) {
      for (const key of keys) this.#verifier.noteChange(db, key);
    }
    await this.#writer.drain();
    if (wrong === undefined) await this.#compareIfFull();
    return repeated || copied;
  }

  async close(): Promise<void> {
    this.#verifier.close();
    clearInterval(this.#timer);
    for (const { feed } of this.#replicas.splice(0)) feed.close();
    for (const listener of this.#listeners.splice(0)) listener.close();
    for (const failure of await this.#settings.undo()) this.#parts.progress.note(failure);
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
      definitions.checkModules(file.leftOut.modules);
      if (index === 0) await definitions.copyFromSnapshot(file);
    }
    await this.#writer.drain();
    if (!request.follows) return;
    this.#replay = await StreamReplay.open({ ...this.#parts, writer: this.#writer, copier: this.#copier, verifier: this.#verifier });
  }

  async #listen(): Promise<void> {
    const { request, source, progress } = this.#parts;
    const settings = request.enablesEvents ? this.#settings : undefined;
    for (const node of request.follows ? source.nodes : []) {
      const listener = new EventFeed(source, node, settings, (db, key) => this.#copier.noteChange(db, key));
      this.#listeners.push(listener);
      await listener.open();
      if (listener.formerSetting !== undefined) {
        const former = `it was "${listener.formerSetting}"`;
        progress.note(`notify-keyspace-events of ${source.name} is changed until the end: ${former}`);
      }
      if (listener.isUnsure) progress.note(`${source.name} allows neither CONFIG nor CLIENT TRACKING: its notify-keyspace-events has to be AE`);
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
        if (copier.changedCount > changedKeysMax) await copier.copyChanged(false);
      }
    }
  }

  async #repeatStreams(offsets: readonly number[]): Promise<number> {
    const replay = this.#replay!;
    const before = replay.changeCount;
    await replay.settleDoubts();
    for (const [index, replica] of this.#replicas.entries()) {
      const repeatUpTo = async (offset: number): Promise<void> => {
        for await (const commands of replica.feed.commandsUpTo(offset)) {
          await replay.repeat(commands, replica);
          await this.#compareIfFull();
        }
      };
      for (const offset of this.#copier.exactOffsets(replica.feed.node)) await repeatUpTo(offset);
      await repeatUpTo(offsets[index]!);
    }
    await this.#writer.drain();
    await replay.settleDoubts();
    return replay.changeCount - before;
  }

  /** Bounds the memory for keys that wait to be compared, and the time that they take when clients have stopped. */
  async #compareIfFull(): Promise<void> {
    if (!this.#verifier.isFull) return;
    await this.#writer.drain();
    this.#copier.noteChanges(await this.#verifier.compareChanged());
  }

  /** Resolves with 1 if there have been changes to unknown keys. */
  async #hearEvents(): Promise<number> {
    const { source, definitions } = this.#parts;
    const heard = await Promise.all(this.#listeners.map((listener) => listener.catchUp()));
    for (const { doubt } of heard) this.#verifier.doubt ??= doubt;
    const changed = new Set(heard.flatMap(({ unannounced }) => unannounced));
    if (changed.has('databases')) throw new StartOver(`${source.name} has executed FLUSHDB, FLUSHALL or SWAPDB`);
    if (changed.has('functions')) await definitions.copyFunctions();
    if (changed.has('indexes')) await definitions.copyIndexes();
    if (changed.has('streams')) this.#copier.noteChangeOfAllStreams();
    return heard.some(({ isDeaf }) => isDeaf) ? 1 : 0;
  }
}
