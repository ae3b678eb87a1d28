/**
 * Collects what a node and the other members of its group are doing, for ACTIVITY and the live page. It waits for no shard. Hot keys are counted
 * from a question on until nobody has asked for some seconds, so the first answer has none.
 */
import type { AccessControl } from '../../acl/access-control.ts';
import type { KnownDenial } from '../../commands/acl/access.ts';
import type { Login } from '../../commands/call/client.ts';
import { fullNames, singleKeyOf } from '../../commands/table/table.ts';
import { contentOf, isError } from '../../forward/replies.ts';
import type { Denial, LoggedCommand, NodeActivity } from '../../health/activity.ts';
import { healthSections } from '../../health/health.ts';
import type { CommandLogEntry } from '../../observe/command-log.ts';
import type { ChangeLog } from '../audit/change-log.ts';
import { joinClients } from '../doors/notable-clients.ts';
import type { Host } from '../host.ts';
import { readCpuWaits } from './cpu-waits.ts';
import { readHostUse } from './host-use.ts';
import type { HotKeyHost } from './hot-keys.ts';
import { RecentHotKeys } from './recent-hot-keys.ts';
import { type Rights, visibleActivity } from './visible-activity.ts';

type Surroundings = HotKeyHost & Pick<Host, 'clock' | 'commandLogs' | 'config' | 'door' | 'doors' | 'group' | 'observer' | 'takeReports'> & {
  readonly access: Rights & Pick<AccessControl, 'denials'>;
  readonly changes: Pick<ChangeLog, 'recent'>;
};

const sections = [
  'server', 'stats', 'cpu', 'commandstats', 'errorstats', 'requeststats', 'databases', 'keyspace', 'throttling',
  'search', ...healthSections,
];
const entriesMax = 32;
const wordBytesMax = 60;
/** This is longer than the wait for a member that does not answer. */
const countedSeconds = 8;
const tickMs = 100;
/** A tick that is later than this, and than `latency-target`, counts as a stall. */
const stallMsMin = 200;

export class Activity {
  readonly #host: Surroundings;
  readonly #hotKeys: RecentHotKeys;
  #secondsLeft = 0;
  #stalledMs = 0;

  constructor(host: Surroundings) {
    this.#host = host;
    this.#hotKeys = new RecentHotKeys(host);
  }

  /** Returns the parts for which no other thread is asked. */
  atHand(): NodeActivity {
    const { clock, commandLogs, config, door, group } = this.#host;
    // A look at a witness's keys would only start a thread for its shard.
    const hasKeys = !door.loading && !config.values.witness;
    if (hasKeys) this.#keepSampling();
    this.#host.takeReports();
    return {
      address: group?.view().me ?? '', atMs: clock.uptimeMs(), hot: this.#hotKeys.latest,
      slow: commandLogs.slow.newest(entriesMax).map(loggedOf), largeReplies: commandLogs['large-reply'].newest(entriesMax).map(loggedOf),
    };
  }

  /** Resolves with this node first. Members that do not answer, or do not know the command, are left out. */
  async collect(asksOthers: boolean, login?: Login): Promise<NodeActivity[]> {
    const others = asksOthers ? this.#host.group?.askOthers(['ACTIVITY'], undefined, login) : undefined;
    const [own, replies = []] = await Promise.all([this.#own(), others]);
    return [own, ...replies.filter((reply) => !isError(reply)).flatMap((reply) => JSON.parse(String(contentOf(reply))) as NodeActivity[])];
  }

  visibleTo(user: string, nodes: readonly NodeActivity[]): NodeActivity[] {
    return nodes.map((node) => visibleActivity(node, this.#host.access, user));
  }

  async report(user: string, asksOthers: boolean, login?: Login): Promise<string> {
    return JSON.stringify(this.visibleTo(user, await this.collect(asksOthers, login)));
  }

  async #own(): Promise<NodeActivity> {
    const { access, changes, clock, commandLogs, config, doors, observer } = this.#host;
    const host = { ...await readHostUse(config.values), stalledMs: this.#stalledMs };
    const clients = joinClients(await doors.ask('notableClients'));
    const flush = changes.recent.find(({ text }) => /^(FLUSHALL|FLUSHDB)/.test(text));
    return {
      info: await observer.infoInSlices(sections, clock), cpu: readCpuWaits(), host, clients, ...this.atHand(),
      largeRequests: commandLogs['large-request'].newest(entriesMax).map(loggedOf),
      denials: access.denials.newest(entriesMax).map(denialOf),
      flush: flush && { secondsAgo: Math.round((clock.now() - flush.atMs) / 1000), text: flush.text },
    };
  }

  #keepSampling(): void {
    const isCounting = this.#secondsLeft > 0;
    this.#secondsLeft = countedSeconds;
    if (isCounting) return;
    this.#hotKeys.look();
    const { clock, config } = this.#host;
    let [tickCount, lastMs] = [0, clock.uptimeMs()];
    const timer = setInterval(() => {
      const lateMs = clock.uptimeMs() - lastMs - tickMs;
      lastMs = clock.uptimeMs();
      if (lateMs >= Math.max(stallMsMin, config.values['latency-target'] || Infinity)) this.#stalledMs += lateMs;
      if (++tickCount % (1000 / tickMs) !== 0) return;
      if (--this.#secondsLeft > 0) return void this.#hotKeys.look();
      clearInterval(timer);
      this.#hotKeys.end();
    }, tickMs).unref();
  }
}

function denialOf({ id, count, reason, object, user, client }: KnownDenial): Denial {
  const [, address = '', name = ''] = / addr=(\S*).*? name=(\S*)/.exec(client) ?? [];
  return { id, count, reason, object, client: { address, name, user } };
}

function loggedOf({ id, atSeconds, figure, args, commandId, clientAddress, clientName, user }: CommandLogEntry): LoggedCommand {
  const words = args.map((arg) => Buffer.from(arg).toString('latin1'));
  return {
    id, atSeconds, figure, command: fullNames[commandId]!, client: { address: clientAddress, name: clientName, user },
    key: singleKeyOf[commandId] === 0 ? undefined : words[singleKeyOf[commandId]!],
    words: words.map((word) => (word.length > wordBytesMax ? `${word.slice(0, wordBytesMax)}...` : word)),
  };
}
