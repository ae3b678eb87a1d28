/** Begins terms for this node, and keeps track of what entitles it to (archive/succession.ts). */
import type { Catalog } from '../../archive/catalog.ts';
import type { Line, Point } from '../../archive/line.ts';
import { type Base, mainLine, nextTerm, type Slots, type TermHeader } from '../../archive/objects.ts';
import { type Candidate, decideSuccession } from '../../archive/succession.ts';
import { randomHexId } from '../../base/random-hex.ts';
import { overlap, parseRanges, type Range } from '../../cluster/migration/ranges.ts';
import { systemReason } from '../../config/system-reason.ts';
import { noHistory } from '../../replication/history.ts';
import type { Host } from '../host.ts';
import type { Replication } from '../replication/replication.ts';
import { type Ownership, readOwnership, writeOwnership } from './owner-file.ts';
import type { Tape } from './tape.ts';

/** What is needed of the node. */
export type ClaimHost = Pick<Host, 'clock' | 'cluster' | 'config' | 'group' | 'logger' | 'persistence' | 'pool'> & {
  readonly persistence: { readonly foundExtent?: unknown };
};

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
  origin: Candidate['origin'];
  /** Whether a restore has begun and not ended, in this process or an earlier one. */
  isPartial: boolean;
  /** Whether the store refuses a second object of a name, so that of two servers which begin a term at once only one does. */
  isExclusive = false;
  readonly #host: ClaimHost;
  readonly #replication: Replication;
  readonly #catalog: Catalog;
  #terms: readonly string[];

  /** Called once the data is loaded. */
  constructor(host: ClaimHost, replication: Replication, catalog: Catalog) {
    const { config: { values }, persistence: { dump, foundExtent } } = host;
    this.#host = host;
    this.#replication = replication;
    this.#catalog = catalog;
    const kept = readOwnership(values.dir);
    const isBlank = (kept !== undefined && kept.data !== 'whole') || (!this.hasKeys && (kept === undefined || (dump ?? foundExtent) === undefined));
    this.origin = isBlank ? 'blank' : 'files';
    this.isPartial = kept?.data === 'partial';
    this.#terms = isBlank ? [] : kept?.terms ?? [];
    this.#keep();
  }

  get hasKeys(): boolean {
    const { pool } = this.#host;
    return Array.from({ length: pool.keyspaces[0]!.databaseCount }, (_, db) => pool.keyCount(db)).some((count) => count > 0);
  }

  get lineName(): string {
    return this.#host.cluster?.myself.shardId ?? mainLine;
  }

  /** Throws if that cannot be written down. */
  noteRestoring(): void {
    this.isPartial = true;
    writeOwnership(this.#host.config.values.dir, { data: 'partial', terms: [] });
  }

  noteOrigin(origin: Candidate['origin'], terms = this.#terms): void {
    if (origin === this.origin && terms === this.#terms) return;
    [this.origin, this.isPartial, this.#terms] = [origin, false, terms];
    this.#keep();
  }

  /** Writes the next term. Resolves with undefined if it is too early for that, or another was faster. Throws Refusal. The stream has to be open. */
  async claim(tape: Tape, isLeading: () => boolean): Promise<Claimed | undefined> {
    const { clock, config: { values } } = this.#host;
    const lookedAtMs = clock.now();
    const line = await this.#catalog.line(this.lineName);
    const [last, tip] = [line.terms.at(-1), await line.tip()];
    if (tip === undefined) await this.#expectNoRival(tape.slots);
    if (!isLeading()) return undefined;
    const me = this.#candidate(line, tip);
    const decision = decideSuccession(me, last, tip);
    if (decision.is === 'refused') {
      if (this.origin === 'archive') this.noteOrigin('archive', []);
      throw new Refusal(decision.reason);
    }
    // A server that is still at work shows that by its next upload.
    if (decision.is === 'stranger' && lookedAtMs >= tip!.atMs && lookedAtMs < tip!.atMs + tip!.term.intervalMs + 1000) return undefined;
    const isSeamless = decision.is === 'successor' && this.origin !== 'standby';
    const base: Base | undefined = me.hasTip && tape.has(tip!.offset)
      ? { term: tip!.term.id, offset: tip!.offset, atMs: tip!.atMs, source: tip!.source, isSeamless } : undefined;
    const header: TermHeader = {
      startMs: Math.max(tape.now(), tip?.atMs ?? 0), server: this.#name(), owner: me.owner, epoch: me.epoch, historyIds: me.historyIds, databases: values.databases,
      intervalMs: values['archive-interval'] * 1000, base,
    };
    const term = nextTerm(line.name, last?.id, randomHexId());
    // A term whose upload seems to fail may be there all the same.
    const termsBefore = this.#terms;
    this.#terms = [...termsBefore.filter((id) => id === last?.id), term];
    this.#keep();
    if (!await this.#catalog.beginTerm(term, header, this.isExclusive)) {
      this.#terms = termsBefore;
      this.#keep();
      return undefined;
    }
    this.noteOrigin('term', [term]);
    const isBehind = tip !== undefined && !me.hasTip && line.chainOf(tip.term).some(({ historyIds }) => me.historyIds.includes(historyIds[0]!));
    return { term, header, line, tip, isBehind };
  }

  #candidate(line: Line, tip: Point | undefined): Candidate {
    const { cluster, group } = this.#host;
    const { history, sync: { reach: { reach } } } = this.#replication;
    const [owner, epoch] = cluster !== undefined ? [cluster.myself.shardId, Number(cluster.myself.configEpoch)]
      : group !== undefined && reach !== undefined ? [reach.origin, reach.term] : ['', 0];
    return {
      owner, epoch, historyIds: [history.id, history.formerId].filter((id) => id !== noHistory), origin: this.origin,
      ownTerms: this.#terms.filter((own) => line.terms.some(({ id }) => id === own)),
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

  #keep(): void {
    const { config: { values }, logger } = this.#host;
    const data: Ownership['data'] = this.isPartial ? 'partial' : this.origin === 'blank' ? 'blank' : 'whole';
    try {
      writeOwnership(values.dir, { data, terms: this.#terms });
    } catch (error) {
      logger.warning(`Can't write tessera.archive in ${values.dir} (${systemReason(error)}), so the archive may not know this server after a crash`);
    }
  }
}

/** A server outside a cluster has all slots. */
function rangesOf(slots: Slots | undefined): Range[] {
  return parseRanges(slots?.owned ?? '0-16383', ',') ?? [];
}
