/**
 * Watches the link of a source that is a replica. One that is cut off looks like a server that nobody writes to, and says for a minute that its link
 * is up. A primary pings its replicas every ten seconds, so an offset that moves shows that the link works.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Fields } from '../../health/info-fields.ts';
import { CommandError } from '../usage.ts';
import type { Side } from './side.ts';

const lookMs = 100;

export class Upstream {
  readonly #source: Side;
  /** Of a group or a cluster only primaries are read. */
  #info: Fields;
  #lookedMs = -Infinity;
  /** A time after which the replica has heard from its primary. */
  #heardMs = -Infinity;

  constructor(source: Side) {
    this.#source = source;
    this.#info = source.info;
  }

  get isReplica(): boolean {
    return this.#info.get('role') === 'slave';
  }

  /** Says so if the link is down. */
  get trouble(): string | undefined {
    if (this.#source.info.get('group_role') === 'witness') return `${this.#source.name} is a witness`;
    const isDown = this.isReplica && this.#info.get('master_link_status') !== 'up';
    return isDown ? `${this.#source.name} is a replica whose link to its primary is down` : undefined;
  }

  /** Whether the source has what its primary, if it has one, had sent by then. */
  isCurrentAt(timeMs: number): boolean {
    return !this.isReplica || (this.trouble === undefined && this.#heardMs >= timeMs);
  }

  async look(): Promise<void> {
    const askedMs = performance.now();
    const info = await this.#source.infoOf(this.#source.nodes[0]!, 'replication');
    if (info.get('slave_repl_offset') !== this.#info.get('slave_repl_offset')) this.#heardMs = this.#lookedMs;
    [this.#info, this.#lookedMs] = [info, askedMs];
  }

  /** Throws CommandError if the link is down. */
  async expectLinked(): Promise<void> {
    await this.look();
    if (this.trouble !== undefined) throw this.#failure(this.trouble);
  }

  /** Resolves once the source has heard from its primary. Throws CommandError. */
  async expectCurrent(patienceMs: number): Promise<void> {
    for (const startMs = performance.now(); performance.now() - startMs < patienceMs; await sleep(lookMs)) {
      await this.expectLinked();
      if (this.isCurrentAt(startMs)) return;
    }
    throw this.#failure(`${this.#source.name} is a replica that has heard nothing from its primary for ${patienceMs / 1000} s`);
  }

  #failure(trouble: string): CommandError {
    const primary = `${this.#info.get('master_host')}:${this.#info.get('master_port')}`;
    return new CommandError(`${trouble}, so the target may lack writes: import from ${primary}, or send REPLICAOF NO ONE first if that is lost`);
  }
}
