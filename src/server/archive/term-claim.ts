/** Begins terms for this node, and keeps track of what entitles it to (archive/succession.ts). */
import { clockStepMsMax } from '../../archive/archive-clock.ts';
import type { Catalog } from '../../archive/catalog.ts';
import type { Line, Point, Term } from '../../archive/line.ts';
import { type Base, mainLine, nextTerm, type Slots, type TermHeader } from '../../archive/objects.ts';
import { type Age, ageOf, type FileFacts } from '../../archive/older-files.ts';
import { type Candidate, decideSuccession, forkedReason, isPromotedOver } from '../../archive/succession.ts';
import { randomHexId } from '../../base/random-hex.ts';
import { overlap, parseRanges, type Range } from '../../cluster/migration/ranges.ts';
import { systemReason } from '../../config/system-reason.ts';
import { noHistory } from '../../replication/history.ts';
import type { Host } from '../host.ts';
import type { Replication } from '../replication/replication.ts';
import { fileFactsOf, type FilesHost } from './file-facts.ts';
import { type Flag, type Ownership, type Place, placeOf, readOwnership, writeOwnership } from './owner-file.ts';
import { OwnerWatch } from './owner-watch.ts';
import type { Tape } from './tape.ts';

/** What is needed of the node. */
export type ClaimHost = Pick<Host, 'clock' | 'cluster' | 'config' | 'group' | 'logger' | 'pool'> & FilesHost;

/** A member of a group or cluster may see this many heartbeats of a former primary that has not heard of the election yet. */
const lateHeartbeatsMax = 2;

/** The archive has a history that this server's data does not continue. */
export class Refusal extends Error {}

export interface Claimed {
  readonly term: string;
  readonly header: TermHeader;
  /** The line as it was before, and its newest point. */
  readonly line: Line;
  readonly tip: Point | undefined;
  /** Whether the node's data is known to be an earlier state of that point, as that of an old snapshot is. */
  readonly isBehind: boolean;
}

export class TermClaim {
  /** Resolves when all that has been noted is in tessera.archive, or has failed to get there. */
  saved: Promise<void> = Promise.resolve();
  origin: Candidate['origin'];
  /** Whether a restore has begun and not ended, in this process or an earlier one. */
  isPartial: boolean;
  /** Whether the store refuses a second object of a name, so that of two servers which begin a term at once only one does. */
  isExclusive = false;
  /** Whether the last claim could not tell yet if the archive's owner is alive. */
  isWaiting = false;
  /** Whether the node takes from the archive what its files lack. */
  readonly heals: boolean;
  readonly ownerWatch: OwnerWatch;
  readonly #host: ClaimHost;
  readonly #replication: Replication;
  readonly #catalog: Catalog;
  readonly #flags: Set<Flag>;
  readonly #here: Place;
  /** Where the data was last known to be the owner's. */
  #place: Place;
  #terms: readonly string[];
  /** The terms that this process has begun, or tried to. */
  readonly #begun = new Set<string>();
  /** The files of the start, while they are still to be compared with the archive. */
  #files: FileFacts | undefined;

  /** Called once the data is loaded. */
  constructor(host: ClaimHost, replication: Replication, catalog: Catalog) {
    const { config: { values }, persistence: { dump, found } } = host;
    this.#host = host;
    this.#replication = replication;
    this.#catalog = catalog;
    const kept = readOwnership(values.dir);
    const isBlank = (kept !== undefined && kept.data !== 'whole') || (!this.hasKeys && (kept === undefined || (dump ?? found) === undefined));
    this.origin = isBlank ? 'blank' : 'files';
    this.isPartial = kept?.data === 'partial';
    this.#terms = isBlank ? [] : kept?.terms ?? [];
    this.#here = placeOf(values.dir);
    const place = kept?.data === 'blank' ? undefined : kept?.flags.find(isPlace);
    this.#place = place ?? (kept === undefined && !isBlank ? 'at-unknown' : this.#here);
    this.#flags = new Set(kept?.flags.filter((flag) => !isPlace(flag)));
    if (isBlank) this.#flags.delete('forked');
    if (!values['archive-standby']) this.#flags.delete('promoted');
    if (values.appendonly && found === undefined && this.#terms.length > 0) this.#flags.add('new-aof');
    this.heals = values['archive-restore-if-empty'] || this.isPromoted;
    if (this.heals && !isBlank && kept !== undefined && !this.#flags.has('forked')) this.#files = fileFactsOf(host, replication, kept);
    this.ownerWatch = new OwnerWatch(host, catalog.vault);
    this.#keep();
  }

  get keyCount(): number {
    const { pool } = this.#host;
    return Array.from({ length: pool.keyspaces[0]!.databaseCount }, (_, db) => pool.keyCount(db)).reduce((sum, count) => sum + count);
  }

  get hasKeys(): boolean {
    return this.keyCount > 0;
  }

  get isPromoted(): boolean {
    return this.#flags.has('promoted');
  }

  get mayHaveOlderFiles(): boolean {
    return this.#files !== undefined;
  }

  get isCopy(): boolean {
    return this.#place !== this.#here;
  }

  /** A replica that has the history of the line's last term follows the owner, so its directory has only moved. */
  async checkCopy(): Promise<void> {
    const last = (await this.#catalog.line(this.lineName)).terms.at(-1);
    const { follower, history } = this.#replication;
    if (follower?.isConnected !== true || last?.historyIds[0] !== history.id) return;
    this.#place = this.#here;
    this.#keep();
  }

  get lineName(): string {
    return this.#host.cluster?.myself.shardId ?? mainLine;
  }

  /** Throws if that cannot be written down. */
  async noteRestoring(): Promise<void> {
    this.isPartial = true;
    await writeOwnership(this.#host.config.values.dir, { data: 'partial', terms: [], flags: this.#allFlags });
  }

  noteOrigin(origin: Candidate['origin'], terms = this.#terms): void {
    if (origin === this.origin && terms === this.#terms) return;
    [this.origin, this.isPartial, this.#terms] = [origin, false, terms];
    this.#files = undefined;
    this.#flags.delete('forked');
    if (origin === 'term') this.#flags.delete('new-aof');
    if (origin === 'archive' || origin === 'standby') this.#flags.add('new-aof');
    this.#keep();
  }

  /** `followed` is the last term that the standby has read, if any. */
  notePromotion(followed: string | undefined): void {
    this.#flags.add('promoted');
    this.#place = this.#here;
    if (followed === undefined) this.#keep();
    else this.noteOrigin('standby', [followed]);
  }

  async ageOfFiles(line: Line, tip: Point | undefined): Promise<Age> {
    const age = this.#files === undefined || tip === undefined ? 'current' : await ageOf(this.#files, this.#catalog.vault, line, tip);
    if (age === 'current') this.#files = undefined;
    return age;
  }

  /** Writes the next term. Resolves with undefined if it is too early for that, or another was faster. Throws Refusal. The stream has to be open. */
  async claim(tape: Tape, isLeading: () => boolean): Promise<Claimed | undefined> {
    const { clock, config: { values } } = this.#host;
    const [lookedAtMs, listedAtMs] = [tape.time.now(), clock.uptimeMs()];
    const line = await this.#catalog.line(this.lineName);
    const [last, tip] = [line.terms.at(-1), await line.tip()];
    if (tip === undefined) await this.#expectNoRival(tape.slots);
    // The archive could not be read at the start, and it is too late now to roll the files forward.
    if (await this.ageOfFiles(line, tip) !== 'current') this.#noteForked();
    if (!isLeading()) return undefined;
    const me = this.#candidate(line, tip);
    const decision = decideSuccession(me, last, tip);
    if (decision.is === 'refused') {
      if (this.origin === 'archive') this.#noteForked();
      throw new Refusal(decision.reason);
    }
    const needsLook = last?.hasHeartbeats === true && !this.#begun.has(last.id) && !isPromotedOver(me, last);
    this.isWaiting = needsLook && !await this.#isOwnerGone(me, last, listedAtMs);
    if (this.isWaiting || !isLeading()) return undefined;
    // Without heartbeats, a server that is still at work shows that only by its next upload.
    const isRecent = tip !== undefined && lookedAtMs >= tip.atMs && lookedAtMs < tip.atMs + tip.term.intervalMs + 1000;
    if (decision.is === 'stranger' && last!.hasHeartbeats !== true && isRecent) return undefined;
    const lastMs = tip === undefined ? 0 : Math.max(tip.atMs, tip.term.startMs);
    const setBackFromMs = tape.time.isChecked && lastMs > tape.time.now() + clockStepMsMax ? lastMs : undefined;
    if (setBackFromMs !== undefined) tape.forgetTimes();
    else if (tip !== undefined) tape.earliestMs = tip.atMs + 1;
    const isSeamless = decision.is === 'successor' && this.origin !== 'standby';
    const base: Base | undefined = me.hasTip && tape.has(tip!.offset) && setBackFromMs === undefined
      ? { term: tip!.term.id, offset: tip!.offset, atMs: tip!.atMs, source: tip!.source, isSeamless } : undefined;
    const header: TermHeader = {
      startMs: tape.now(), server: this.#name(), owner: me.owner, epoch: me.epoch, historyIds: me.historyIds, databases: values.databases,
      intervalMs: values['archive-interval'] * 1000, base, hasHeartbeats: true, setBackFromMs,
    };
    const term = nextTerm(line.name, last?.id, randomHexId());
    // A term whose upload seems to fail may be there all the same.
    this.#begun.add(term);
    const [termsBefore, placeBefore] = [this.#terms, this.#place];
    this.#place = this.#here;
    this.#terms = [...termsBefore.filter((id) => id === last?.id), term];
    this.#keep();
    await this.saved;
    if (!isLeading() || !await this.#catalog.beginTerm(term, header, this.isExclusive)) {
      [this.#terms, this.#place] = [termsBefore, placeBefore];
      this.#keep();
      return undefined;
    }
    this.noteOrigin('term', [term]);
    await this.saved;
    const isBehind = tip !== undefined && !me.hasTip && line.chainOf(tip.term).some(({ historyIds }) => me.historyIds.includes(historyIds[0]!));
    return { term, header, line, tip, isBehind };
  }

  /** Throws Refusal if the term's process is alive. */
  async #isOwnerGone(me: Candidate, last: Term, listedAtMs: number): Promise<boolean> {
    const { isGone, heartbeatCount } = await this.ownerWatch.look(last, listedAtMs);
    if (heartbeatCount <= (me.owner !== '' && me.owner === last.owner ? lateHeartbeatsMax : 0)) return isGone;
    this.#noteForked();
    throw new Refusal(forkedReason(last));
  }

  /** The node stays refused when the owner stops, which it may do only for a restart. */
  #noteForked(): void {
    if (this.#flags.has('forked')) return;
    this.#files = undefined;
    this.#flags.add('forked');
    this.#keep();
  }

  #candidate(line: Line, tip: Point | undefined): Candidate {
    const { cluster, group } = this.#host;
    const { history, sync: { reach: { reach } } } = this.#replication;
    const [owner, epoch] = cluster !== undefined ? [cluster.myself.shardId, Number(cluster.myself.configEpoch)]
      : group !== undefined && reach !== undefined ? [reach.origin, reach.term] : ['', 0];
    return {
      owner, epoch, historyIds: [history.id, history.formerId].filter((id) => id !== noHistory), origin: this.origin,
      ownTerms: this.#terms.filter((own) => line.terms.some(({ id }) => id === own)),
      isForked: this.#flags.has('forked'), isCopy: this.isCopy,
      hasTip: tip !== undefined && history.includes(tip.term.historyIds[0]!, tip.offset + 1) && tip.offset <= history.offset,
    };
  }

  /** Throws Refusal if a new line would have keys that the line of another server or cluster has. */
  async #expectNoRival(slots: Slots | undefined): Promise<void> {
    const shardIds = Array.from(this.#host.cluster?.state.nodes.values() ?? [], ({ shardId }) => shardId);
    for (const name of (await this.#catalog.lineNames()).filter((other) => other !== this.lineName && !shardIds.includes(other))) {
      const line = await this.#catalog.line(name);
      const tip = line.terms.at(-1)?.isRelease === true ? undefined : await line.tip();
      if (tip === undefined || !overlap(rangesOf(slots), rangesOf(await line.slotsAt(tip)))) continue;
      throw new Refusal(`it has the history of another ${name === mainLine ? 'server' : 'cluster'} (${tip.term.server})`);
    }
  }

  #name(): string {
    const { config: { values }, group } = this.#host;
    return group?.view().me ?? `${process.getBuiltinModule('node:os').hostname()}:${values.port || values['tls-port']}`;
  }

  get #allFlags(): Flag[] {
    return [...this.#flags, this.#place];
  }

  #keep(): void {
    const { config: { values }, logger } = this.#host;
    const data: Ownership['data'] = this.isPartial ? 'partial' : this.origin === 'blank' ? 'blank' : 'whole';
    const ownership = { data, terms: this.#terms, flags: this.#allFlags };
    this.saved = writeOwnership(values.dir, ownership).catch((error: unknown) => {
      logger.warning(`Can't write tessera.archive in ${values.dir} (${systemReason(error)}), so the archive may not know this server after a crash`);
    });
  }
}

function isPlace(flag: Flag): flag is Place {
  return flag.startsWith('at-');
}

/** A server outside a cluster has all slots. */
function rangesOf(slots: Slots | undefined): Range[] {
  return parseRanges(slots?.owned ?? '0-16383', ',') ?? [];
}
