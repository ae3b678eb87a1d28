/** Gives a cluster node what it needs of synchronous replication (cluster/sync). */
import type { ReplicationPort } from '../../cluster/replication-port.ts';
import type { SyncPort } from '../../cluster/sync/sync-state.ts';
import type { Election } from '../../replication/reach.ts';
import type { Host } from '../host.ts';
import type { Replication } from '../replication/replication.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'clock' | 'config'> & { readonly replication: Replication };

export class ClusterSync implements SyncPort {
  /** Stands for that of replication, so that a term can wait for the change of role. */
  readonly port: ReplicationPort;
  readonly #host: Surroundings;
  /** The change to a primary that no term has waited for yet. */
  #leading: Promise<void> | undefined;

  constructor(host: Surroundings) {
    this.#host = host;
    this.port = { ...host.replication.port, lead: () => { this.#leading = host.replication.lead(); } };
  }

  /** Called after a restart, since the former process may have granted a lease. */
  assumePromise(): void {
    const { clock, config, replication } = this.#host;
    replication.sync.replica.promisedUntilMs = clock.uptimeMs() + config.values['group-timeout'];
  }

  /** CLUSTER RESET HARD gives the node another id, which is part of its copy id. */
  followName(id: string): void {
    const { copy } = this.#host.replication.sync;
    if (copy.name !== '' && copy.name !== id) copy.setName(id);
  }

  copyId(): string {
    return this.#host.replication.sync.copy.id;
  }

  files(): ReturnType<SyncPort['files']> {
    const { evidence, copy: { isFromLog } } = this.#host.replication.sync;
    return { evidence, isFromLog };
  }

  get hasUnloadedKeys(): boolean {
    return this.#host.replication.replacement.hasUnloadedKeys;
  }

  isPromised(): boolean {
    return this.#host.clock.uptimeMs() < this.#host.replication.sync.replica.promisedUntilMs;
  }

  async beginTerm(inSync: readonly string[], store: (inSync: readonly string[]) => Promise<boolean>, isWanted: () => boolean, election: Election): Promise<boolean> {
    const { replication, config } = this.#host;
    const leading = this.#leading ?? replication.lead();
    this.#leading = undefined;
    await leading;
    return isWanted() && await replication.sync.beginTerm({ election, inSync, store, timeoutMs: config.values['group-timeout'] });
  }

  commit(): Promise<boolean> {
    return this.#host.replication.sync.commit(undefined);
  }
}
