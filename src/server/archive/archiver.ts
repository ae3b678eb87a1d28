/**
 * The node's part in its archive. While it leads it has a term and uploads; as a standby it follows the archive; as any other replica it only
 * keeps what it would need to go on. Nothing here is waited for by a client, and a failure is only reported and tried again.
 */
import { resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { Catalog } from '../../archive/catalog.ts';
import { readKeyFile } from '../../archive/key-file.ts';
import { mainLine, timeText } from '../../archive/objects.ts';
import type { Age } from '../../archive/older-files.ts';
import { ArchiveError } from '../../archive/store.ts';
import type { ConfigValues } from '../../config/options.ts';
import { systemReason } from '../../config/system-reason.ts';
import type { ShutdownStep } from '../../lifecycle/shutdown.ts';
import { StartError } from '../../lifecycle/start-error.ts';
import type { ArchiveFigures } from '../../observe/info/archive-section.ts';
import type { Replication } from '../replication/replication.ts';
import { saveAside } from '../replication/set-aside.ts';
import type { ArchivePart } from '../replication/stream-source.ts';
import type { SettingsBackup } from '../settings/settings-backup.ts';
import type { Goal } from './archive-link.ts';
import { ArchiveSource, latestIn } from './archive-source.ts';
import { logSizeOf } from './file-facts.ts';
import { probeRights, readBucketClock } from './probe.ts';
import { followSlots } from './shard-slots.ts';
import { Tape } from './tape.ts';
import { type ClaimHost, Refusal, TermClaim } from './term-claim.ts';
import { TermKeeper } from './term-keeper.ts';
import { Uploader, type UploaderHost } from './uploader.ts';
import { vaultInThread } from './vault-thread.ts';

/** What is needed of the node. */
type Surroundings = ClaimHost & UploaderHost;

const lookMs = 100;
const retryMs = 1000;
/** A stop waits this long for the last upload, and before that for the heartbeat of a crashed process to time out. */
const [flushMsMax, claimMsMax] = [10_000, 20_000];
/** A start with files waits this long to compare them with the archive. */
const compareMsMax = 10_000;

/** Called when the data is loaded and replication has begun, before clients are served. Throws StartError. */
export async function openArchiver(host: Surroundings, replication: Replication, settings: SettingsBackup): Promise<Archiver> {
  const archiver = replication.archive = new Archiver(host, replication, settings);
  await archiver.open();
  return archiver;
}

class Archiver implements ArchivePart {
  /** The first upload is for a primary that is about to hand its role over. The last comes when the stream has ended. */
  readonly stopSteps: Readonly<Record<'first' | 'last', readonly ShutdownStep[]>> = {
    first: [{
      name: 'upload to the archive', timeoutMs: claimMsMax + 2 * flushMsMax,
      isProgressing: () => this.#isFlushing, run: () => this.#flush(),
    }],
    last: [{
      name: 'upload the last writes to the archive', timeoutMs: 2 * flushMsMax,
      isProgressing: () => this.#isFlushing, run: () => this.#close(),
    }],
  };
  readonly #host: Surroundings;
  readonly #replication: Replication;
  readonly #settings: SettingsBackup;
  readonly #catalog: Catalog;
  readonly #claim: TermClaim;
  readonly #tape: Tape;
  #keeper: TermKeeper | undefined;
  #source: ArchiveSource | undefined;
  #isProbed = false;
  /** Whether the node was started as a standby, and has not led since. */
  #awaitsPromotion = false;
  /** Whether clients may have written since the start. */
  #hasLed = false;
  /** The last uptime at which the clocks needed no check. */
  #clocksAgreedAtMs = 0;
  #copyCheckAtMs = 0;
  #lastHeartbeat: Promise<void> | undefined;
  #isRestoring = false;
  #failure: Error | undefined;
  #loggedFailure = '';
  #isFlushing = false;
  #flushTo = 0;
  #uploadedBytes = 0;
  #uploadedAtMs: number | undefined;
  /** Since when this node has led without having a moment in the archive. */
  #exposedSinceMs: number | undefined;

  constructor(host: Surroundings, replication: Replication, settings: SettingsBackup) {
    const { values } = host.config;
    this.#host = host;
    this.#replication = replication;
    this.#settings = settings;
    this.#catalog = new Catalog(vaultInThread({
      url: values['archive-url'], endpoint: values['archive-endpoint'], region: values['archive-region'],
      usesInstanceMetadata: values['archive-instance-metadata'], secret: secretOf(values),
    }));
    this.#claim = new TermClaim(host, replication, this.#catalog);
    this.#tape = new Tape(host);
  }

  async open(): Promise<void> {
    await this.#claim.saved;
    const { config: { values }, cluster, logger } = this.#host;
    if (this.#claim.isPromoted) {
      logger.warning('This standby was promoted, so it starts as a primary. Remove archive-standby, or empty its directory to make it a standby');
      Object.assign(values, { 'archive-standby': false });
    }
    this.#awaitsPromotion = values['archive-standby'];
    try {
      if (values['archive-standby']) await this.#standBy();
      else if (values.group.length === 0 && values.replicaof === undefined && await this.#restore(true)) await this.#replication.lead();
    } catch (error) {
      throw new StartError(this.#restoreFailure(error), { cause: error });
    }
    this.#tape.noteSettings(this.#settings.text());
    if (cluster !== undefined) followSlots(cluster, this.#replication, this.#tape);
    setInterval(() => this.#watch(), lookMs).unref();
    void this.#run();
  }

  async healGroup(isElected: () => boolean): Promise<void> {
    while (isElected()) {
      try {
        await this.#restore(false, isElected);
        return;
      } catch (error) {
        this.#failure = error as Error;
        this.#host.logger.warning(this.#restoreFailure(error));
        await delay(this.#host.config.values['archive-interval'] * 1000);
      }
    }
  }

  get wantsRestore(): boolean {
    return this.#lacksData || (this.#claim.mayHaveOlderFiles && !this.#hasLed);
  }

  get #lacksData(): boolean {
    const claim = this.#claim;
    return claim.isPartial || (claim.heals && claim.origin === 'blank' && !claim.hasKeys);
  }

  async #close(): Promise<void> {
    await this.#flush();
    const last = this.#keeper?.heartbeats.end() ?? this.#lastHeartbeat;
    if (this.#error === '') await Promise.race([last, delay(flushMsMax / 2, undefined, { ref: false })]);
  }

  /** Uploads what is committed, unless the archive fails. */
  async #flush(): Promise<void> {
    const { clock, logger } = this.#host;
    const startMs = clock.uptimeMs();
    if (!this.#isLeading()) return;
    await this.#replication.settle();
    this.#isFlushing = true;
    this.#flushTo = Math.min(this.#replication.history.offset, this.#commitOffset());
    this.#tape.noteSettings(this.#settings.text());
    const isDone = (): boolean => this.#keeper?.uploader.isGrounded === true && this.#keeper.uploader.offset >= this.#flushTo
      && this.#keeper.uploader.hasSettings;
    const mayCome = (): boolean => this.#failure === undefined && this.#isLeading() && (!this.#isClosing || this.#keeper !== undefined);
    let progress = this.#flushProgress;
    for (let sinceMs = startMs; !isDone() && mayCome() && clock.uptimeMs() < sinceMs + flushMsMax; await delay(lookMs / 10)) {
      if (this.#claim.isWaiting) sinceMs = Math.min(clock.uptimeMs(), startMs + claimMsMax);
      if (this.#flushProgress > progress) [progress, sinceMs] = [this.#flushProgress, clock.uptimeMs()];
    }
    if (this.#isClosing && !isDone()) logger.warning('The last writes are not in the archive');
    [this.#isFlushing, this.#flushTo] = [false, 0];
  }

  /** A long first snapshot is only waited for behind the handover and the local save, which a SIGKILL must not cost. */
  get #flushProgress(): number {
    const uploader = this.#keeper?.uploader;
    if (uploader === undefined) return 0;
    return Math.min(this.#flushTo, uploader.offset) + (this.#isClosing ? uploader.snapshotBytes : 0);
  }

  /** Once the node's last commands are executed, no term or snapshot is begun, which would open the stream again. */
  get #isClosing(): boolean {
    return this.#host.door.pause.has('stop');
  }

  figures(): ArchiveFigures {
    const { clock, config: { values } } = this.#host;
    const [keeper, source, error] = [this.#keeper, this.#source, this.#error];
    const uploader = keeper?.uploader.isOver === false ? keeper.uploader : undefined;
    const sinceMs = this.#exposedSinceMs ?? uploader?.waitingSinceMs();
    const standbyLagMs = clock.uptimeMs() - (source?.sent?.lookedAtMs ?? 0);
    return {
      url: values['archive-url'], state: this.#state(), error, uploadedBytes: this.#uploadedBytes,
      uploadAgeMs: this.#uploadedAtMs === undefined ? undefined : clock.uptimeMs() - this.#uploadedAtMs,
      lagMs: source !== undefined ? standbyLagMs : sinceMs === undefined ? 0 : this.#tape.time.now() - sinceMs,
      clockSkewMs: source === undefined ? this.#tape.time.skewMs : 0,
      intervalMs: values['archive-interval'] * 1000,
      waitingBytes: uploader === undefined ? 0 : this.#replication.history.offset - uploader.offset,
      snapshotAtMs: keeper?.snapshot?.atMs,
      following: source && { momentMs: source.applied?.atMs ?? 0, errorCount: this.#replication.follower?.errorCount ?? 0 },
    };
  }

  get #error(): string {
    return this.#source?.failure || this.#failure?.message || this.#keeper?.failure || '';
  }

  #state(): ArchiveFigures['state'] {
    if (this.#isRestoring) return 'restoring';
    if (this.#source !== undefined) return this.#source.failure === '' ? 'standby' : 'failing';
    if (this.#error !== '') return this.#failure instanceof Refusal ? 'refused' : 'failing';
    if (!this.#isLeading()) return 'passive';
    return this.#keeper?.uploader.isGrounded === true ? 'uploading' : 'starting';
  }

  /** `tessera restore` has a server of its own load one moment of a line, which it names in this variable. */
  async #pinnedGoal(): Promise<Goal | undefined> {
    const [name, atMs, term] = process.env['TESSERA_ARCHIVE_MOMENT']?.split(' ') ?? [];
    if (name === undefined) return undefined;
    const line = await this.#catalog.line(name);
    const found = await line.find(Number(atMs), line.grounded.find(({ id }) => id === term));
    if (found === undefined || found.gapUntilMs !== undefined) throw new ArchiveError(`it does not have the moment ${timeText(Number(atMs))}`);
    return { line, point: found.point };
  }

  async #standBy(): Promise<void> {
    const pinned = await this.#pinnedGoal();
    const source = new ArchiveSource(this.#host, this.#catalog, pinned);
    if (pinned === undefined) source.onGoal = (goal) => this.#restoreSettings(goal, false);
    await this.#follow(source);
  }

  async #restoreSettings({ line, point }: Goal, isOwn: boolean): Promise<void> {
    if (!await this.#settings.restore(await line.settingsAt(point), isOwn)) throw new ArchiveError('the group has not stored its users and settings');
    this.#tape.noteSettings(this.#settings.text());
  }

  async #follow(source: ArchiveSource): Promise<void> {
    this.#source = source;
    source.isOnlySource = !this.#claim.hasKeys;
    source.onPromotion = () => {
      this.#notePromotion(source.sent?.point.term.id);
      return this.#claim.saved;
    };
    await this.#replication.standBy(source.primary);
  }

  #notePromotion(followed?: string): void {
    if (this.#awaitsPromotion) this.#claim.notePromotion(followed);
    this.#awaitsPromotion = false;
  }

  /** An archive that cannot be read does not keep a server with files from serving. The claim of its first term compares them then. */
  async #compareFiles(): Promise<Age> {
    const compared = this.#catalog.line(mainLine).then(async (line) => await this.#claim.ageOfFiles(line, await line.tip()));
    const late = delay(compareMsMax, undefined, { ref: false }).then(() => { throw new ArchiveError('it does not answer'); });
    try {
      return await Promise.race([compared, late]);
    } catch (error) {
      this.#host.logger.warning(`Can't tell whether the archive has more than the files here, which are used as they are: ${systemReason(error)}`);
      return 'current';
    }
  }

  /** Resolves with whether the archive was loaded. The node is still its replica then. */
  async #restore(isAtStart: boolean, isWanted = (): boolean => true): Promise<boolean> {
    const { config: { values }, logger } = this.#host;
    if (!this.wantsRestore) return false;
    const age = this.#lacksData ? undefined : await this.#compareFiles();
    if (age === 'current') return false;
    const goal = await latestIn(this.#catalog);
    if (goal === undefined && this.#claim.isPartial) throw new ArchiveError('it has no data, and the files here are those of a restore that was interrupted');
    if (goal === undefined || !isWanted()) return false;
    const lack = age === undefined ? 'no data' : 'files that are older than its archive';
    logger.notice(`This server has ${lack}, and restores ${values['archive-url']} as of ${timeText(goal.point.atMs)}`);
    if (age === 'older' && this.#claim.hasKeys) {
      const risk = { reason: 'are older', isRoutine: false };
      await saveAside(this.#host, "The archive's data", this.#claim.keyCount, risk);
    }
    // The settings come first, since a server that has its data does not restore again.
    if (isWanted()) await this.#restoreSettings(goal, true);
    if (!isWanted()) return false;
    // The dump of a server of its own stays as it is, so it still counts if the restore fails.
    if (age === undefined || values.appendonly || !isAtStart) await this.#claim.noteRestoring();
    if (!isWanted()) return false;
    const source = new ArchiveSource(this.#host, this.#catalog, goal, isAtStart);
    this.#isRestoring = true;
    try {
      await this.#follow(source);
      while (!source.isApplied && source.failure === '' && isWanted()) await delay(lookMs / 10);
      if (!isWanted()) return false;
      const { failure } = source;
      await this.#replication.standBy({ host: 'archive', port: 0 });
      if (failure !== '') throw new ArchiveError(failure);
      await this.#host.persistence.sync();
    } finally {
      [this.#isRestoring, this.#source] = [false, undefined];
    }
    this.#claim.noteOrigin('archive', [goal.line.terms.at(-1)!.id]);
    await this.#claim.saved;
    this.#failure = undefined;
    logger.notice('The archive is restored');
    return true;
  }

  #restoreFailure(error: unknown): string {
    return `Can't restore the archive ${this.#host.config.values['archive-url']}: ${systemReason(error)}`;
  }

  /** Follows the node's role, and logs changes of the error. It waits for nothing. */
  #watch(): void {
    const { config: { values }, logger } = this.#host;
    const { follower } = this.#replication;
    if (this.#source !== undefined && !this.#isRestoring && follower?.primary.source !== this.#source) {
      if (this.#source.sent !== undefined) this.#claim.noteOrigin('standby');
      this.#source = undefined;
      Object.assign(values, { 'archive-standby': false });
    }
    if (follower?.isConnected === true && !this.#isRestoring) this.#claim.noteOrigin(this.#source === undefined ? 'primary' : 'standby');
    if (this.#isLeading()) {
      this.#hasLed = true;
      this.#notePromotion();
    }
    const uploader = this.#keeper?.uploader;
    if (uploader?.isOver === true) {
      if (uploader.isOverrun) logger.warning('More than archive-buffer-size waits for the archive, which will have a gap and go on with a new snapshot');
      this.#exposedSinceMs ??= uploader.waitingSinceMs();
      uploader.end();
      if (!this.#isLeading()) this.#lastHeartbeat = this.#keeper!.heartbeats.end();
      this.#keeper = undefined;
    }
    const isExposed = this.#isLeading() && this.#keeper?.uploader.isGrounded !== true;
    this.#exposedSinceMs = isExposed ? this.#exposedSinceMs ?? this.#tape.time.now() : undefined;
    this.#tape.noteSettings(this.#settings.text());
    this.#tape.trim();
    const error = this.#source === undefined && !this.#lacksData ? this.#error : this.#loggedFailure;
    if (error === this.#loggedFailure) return;
    this.#loggedFailure = error;
    const advice = this.#failure instanceof Refusal ? `. Only if this server's data is to replace that, run "tessera archive release ${values['archive-url']}"` : '';
    if (error === '') logger.notice(`The archive ${values['archive-url']} works again`);
    else logger.warning(`Can't upload to the archive ${values['archive-url']}: ${error}${advice}`);
  }

  async #run(): Promise<void> {
    for (;;) {
      let pauseMs = lookMs;
      try {
        const hasUploaded = await this.#step();
        if (this.#flushTo > 0) pauseMs = 1;
        if (!this.#lacksData || this.#isLeading()) this.#failure = undefined;
        if (hasUploaded) continue;
      } catch (error) {
        this.#failure = error as Error;
        if (!(error instanceof Refusal)) this.#claim.ownerWatch.noteFailure();
        pauseMs = error instanceof Refusal ? this.#host.config.values['archive-interval'] * 1000 : retryMs;
      }
      await delay(pauseMs, undefined, { ref: false });
    }
  }

  /** Resolves with whether a segment was uploaded, so that there may be more to do at once. */
  async #step(): Promise<boolean> {
    if (this.#source !== undefined) return false;
    if (!this.#isProbed) await this.#probe();
    if (this.#isClockCheckDue()) await this.#checkClock();
    this.#watch();
    if (this.#isCopyCheckDue()) await this.#claim.checkCopy();
    if (this.#keeper === undefined && this.#isLeading() && !this.#isClosing) await this.#beginTerm();
    return this.#keeper?.uploader.isOver === false && await this.#keeper.step(this.#flushTo, !this.#isClosing);
  }

  async #probe(): Promise<void> {
    this.#claim.isExclusive = await probeRights(this.#host, this.#catalog.vault);
    await this.#checkClock();
    this.#isProbed = true;
  }

  #isCopyCheckDue(): boolean {
    const { clock, config: { values } } = this.#host;
    if (!this.#claim.isCopy || this.#replication.follower?.isConnected !== true) return false;
    if (clock.uptimeMs() < this.#copyCheckAtMs) return false;
    this.#copyCheckAtMs = clock.uptimeMs() + values['archive-interval'] * 1000;
    return true;
  }

  /** A jump that is undone within an interval needs no check. */
  #isClockCheckDue(): boolean {
    const { clock, config: { values } } = this.#host;
    if (!this.#tape.time.needsCheck) this.#clocksAgreedAtMs = clock.uptimeMs();
    return clock.uptimeMs() - this.#clocksAgreedAtMs >= values['archive-interval'] * 1000;
  }

  async #checkClock(): Promise<void> {
    const { time } = this.#tape;
    if (time.check(await readBucketClock(this.#host, this.#catalog.vault))) {
      this.#keeper?.uploader.end();
      this.#keeper = this.#exposedSinceMs = undefined;
      this.#tape.forgetTimes();
    }
    const seconds = Math.round(time.skewMs / 1000);
    if (seconds !== 0) this.#host.logger.warning(`The clock of this host differs by ${seconds} s from the bucket's, which the archive goes by`);
  }

  async #beginTerm(): Promise<void> {
    const { config: { values }, logger } = this.#host;
    const [tape, { history }] = [this.#tape, this.#replication];
    await this.#replication.atMoment(() => undefined, () => undefined);
    const [{ id }, { backlog }, { lineName }] = [history, tape, this.#claim];
    const isLeading = (): boolean => this.#isLeading() && history.id === id && tape.backlog === backlog && this.#claim.lineName === lineName;
    const wasWaiting = this.#claim.isWaiting;
    const claimed = backlog === undefined ? undefined : await this.#claim.claim(tape, isLeading);
    if (this.#claim.isWaiting && !wasWaiting) logger.notice('Uploads wait until it is clear that the last process of the archive has ended');
    if (claimed === undefined) await delay(this.#claim.isWaiting ? retryMs : 2 * lookMs);
    // Settings that cannot be read are uploaded again.
    const settings = claimed?.header.base === undefined ? tape.settings : await claimed.line.settingsAt(claimed.tip!).catch(() => '?');
    if (claimed === undefined || !isLeading()) return;
    const { term, header: { base }, tip } = claimed;
    const uploader = new Uploader({
      host: this.#host, vault: this.#catalog.vault, tape, term, isLeading, isGrounded: base !== undefined,
      start: { offset: base?.offset ?? history.offset, atMs: base?.atMs ?? tape.now(), slots: base === undefined ? tape.slots : undefined, settings },
      commitOffset: () => this.#commitOffset(),
      logSize: () => logSizeOf(this.#host.persistence.neededExtent),
      onUploaded: (byteCount) => {
        this.#uploadedBytes += byteCount;
        this.#uploadedAtMs = this.#host.clock.uptimeMs();
      },
    });
    const url = values['archive-url'];
    if (claimed.isBehind) logger.warning(`The data here is older than the archive's. "tessera restore --at ${timeText(tip!.atMs)}" has the writes that it lacks`);
    if (tip === undefined) logger.notice(`Beginning the archive ${url} with a snapshot`);
    else if (base === undefined) logger.warning(`The archive ${url} has a gap after ${timeText(tip.atMs)}, and goes on with a snapshot of the data here`);
    else logger.notice(`The archive ${url} goes on from ${timeText(tip.atMs)}`);
    this.#keeper = await TermKeeper.open({ host: this.#host, catalog: this.#catalog, time: tape.time, uploader, claimed });
  }

  /** A node that is no part of a cluster yet, and may become a replica, begins no line. */
  #isLeading(): boolean {
    const { cluster, door } = this.#host;
    const isMember = cluster === undefined || this.#claim.origin === 'term' || this.#tape.slots?.owned !== '' || cluster.table.health.up;
    return this.#replication.isLeading && isMember && (!door.loading || this.#keeper !== undefined);
  }

  #commitOffset(): number {
    const { sync } = this.#replication;
    return sync.isOn ? sync.primary?.replicatedOffset ?? -1 : Infinity;
  }
}

function secretOf({ dir, 'archive-key-file': path }: ConfigValues): Uint8Array | undefined {
  try {
    return readKeyFile(path && resolve(dir, path));
  } catch (error) {
    throw new StartError(`Can't use the archive: ${(error as Error).message}`, { cause: error });
  }
}
