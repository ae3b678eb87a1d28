/**
 * Resolves host names so that one whose lookup hangs does not hold up the others.
 *
 * The system's resolver blocks a thread of libuv's pool, which runs two lookups at a time and keeps its other threads for files. A lookup cannot
 * be cancelled, so each attempt to reach a dead member would queue one more. Here all who ask for a name share one lookup, the threads of the process
 * take turns with a name, and the names whose last lookup has failed take turns with each other.
 */
import type { LookupAddress, LookupOptions } from 'node:dns';
import { isIP, type LookupFunction } from 'node:net';

type Resolver = (host: string, options: LookupOptions) => Promise<LookupAddress[]>;

/** MIGRATE takes any name, so only so many failures are remembered. */
const failedCountMax = 1000;

export class NameLookup {
  readonly #resolver: Resolver;
  readonly #running = new Map<string, Promise<LookupAddress[]>>();
  readonly #failed = new Set<string>();

  constructor(resolver: Resolver) {
    this.#resolver = resolver;
  }

  addresses(host: string, { family, hints }: LookupOptions = {}): Promise<LookupAddress[]> {
    const key = `${host} ${family ?? 0} ${hints ?? 0}`;
    const running = this.#running.get(key) ?? this.#run(key, () => this.#resolver(host, { family, hints }));
    this.#running.set(key, running);
    return running;
  }

  async #run(key: string, lookUp: () => Promise<LookupAddress[]>): Promise<LookupAddress[]> {
    const { locks } = process.getBuiltinModule('node:worker_threads');
    const inTurn = (): Promise<LookupAddress[]> => locks.request(`lookup of ${key}`, lookUp);
    try {
      const found = await (this.#failed.has(key) ? locks.request('lookups that have failed', inTurn) : inTurn());
      this.#failed.delete(key);
      return found;
    } catch (error) {
      if (this.#failed.size >= failedCountMax) this.#failed.clear();
      this.#failed.add(key);
      throw error;
    } finally {
      this.#running.delete(key);
    }
  }
}

const names = new NameLookup((host, options) => process.getBuiltinModule('node:dns/promises').lookup(host, { ...options, all: true }));

/** Returns the addresses of a host, which may be an address itself; none if it does not resolve. */
export async function ipsOf(host: string): Promise<string[]> {
  return isIP(host) === 0 ? (await names.addresses(host).catch(() => [])).map(({ address }) => address) : [host];
}

/** The `lookup` option of a socket. */
export const lookup: LookupFunction = (host, options, callback) => {
  names.addresses(host, options).then(
    (found) => process.nextTick(() => (options.all === true ? callback(null, found) : callback(null, found[0]!.address, found[0]!.family))),
    (error: NodeJS.ErrnoException) => process.nextTick(callback, error),
  );
};
