/**
 * Collects what a node and the other members of its group are doing, for ACTIVITY and the live page. It waits for no shard. Hot keys are counted
 * from a question on until nobody has asked for some seconds, so the first answer has none.
 */
import type { Login } from '../../commands/call/client.ts';
import { fullNames, singleKeyOf } from '../../commands/table/table.ts';
import { contentOf, isError } from '../../forward/replies.ts';
import type { LoggedCommand, NodeActivity } from '../../health/activity.ts';
import { healthSections } from '../../health/health.ts';
import type { CommandLogEntry } from '../../observe/command-log.ts';
import { notableOf } from '../doors/notable-clients.ts';
import type { Host } from '../host.ts';
import { readCpuWaits } from './cpu-waits.ts';
import type { HotKeyHost } from './hot-keys.ts';
import { RecentHotKeys } from './recent-hot-keys.ts';
import { type Rights, visibleActivity } from './visible-activity.ts';

type Surroundings = HotKeyHost & Pick<Host, 'clock' | 'commandLogs' | 'config' | 'door' | 'doors' | 'group' | 'observer' | 'takeReports'> & {
  readonly access: Rights;
};

const sections = ['server', 'stats', 'commandstats', 'requeststats', 'keyspace', ...healthSections];
const entriesMax = 32;
const wordBytesMax = 60;
/** This is longer than the wait for a member that does not answer. */
const countedSeconds = 8;

export class Activity {
  readonly #host: Surroundings;
  readonly #hotKeys: RecentHotKeys;
  #secondsLeft = 0;

  constructor(host: Surroundings) {
    this.#host = host;
    this.#hotKeys = new RecentHotKeys(host);
  }

  /** Returns the parts for which no other thread is asked. */
  atHand(): NodeActivity {
    const { clock, commandLogs, config, door, group } = this.#host;
    // A look at a witness's keys would only start a thread for its shard.
    const hasKeys = !door.loading && !config.values.witness;
    if (hasKeys) this.#countHotKeys();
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
    const { clock, doors, observer } = this.#host;
    const ofDoors = await doors.ask('notableClients');
    const clients = { count: ofDoors.reduce((sum, { count }) => sum + count, 0), notable: notableOf(ofDoors.flatMap(({ notable }) => notable)) };
    return { info: await observer.infoInSlices(sections, clock), cpu: readCpuWaits(), clients, ...this.atHand() };
  }

  #countHotKeys(): void {
    const isCounting = this.#secondsLeft > 0;
    this.#secondsLeft = countedSeconds;
    if (isCounting) return;
    this.#hotKeys.look();
    const timer = setInterval(() => {
      if (--this.#secondsLeft > 0) return void this.#hotKeys.look();
      clearInterval(timer);
      this.#hotKeys.end();
    }, 1000).unref();
  }
}

function loggedOf({ id, atSeconds, figure, args, commandId, clientAddress, clientName, user }: CommandLogEntry): LoggedCommand {
  const words = args.map((arg) => Buffer.from(arg).toString('latin1'));
  return {
    id, atSeconds, figure, command: fullNames[commandId]!, client: { address: clientAddress, name: clientName, user },
    key: singleKeyOf[commandId] === 0 ? undefined : words[singleKeyOf[commandId]!],
    words: words.map((word) => (word.length > wordBytesMax ? `${word.slice(0, wordBytesMax)}...` : word)),
  };
}
