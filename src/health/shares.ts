/** Divides a node's load among commands, clients and keys, to name the one with the largest share. */
import { nameText } from '../base/name-text.ts';
import { type ClientActivity, type NodeActivity, poolOf } from './activity.ts';
import { sum, type Watch } from './watch.ts';
import { bytesText, callerText, commandText, countText, percentText } from './wording.ts';

export interface CommandUse {
  readonly name: string;
  readonly calls: number;
  readonly us: number;
  /** Refused before execution. These are not among `calls`, as the failed ones are. */
  readonly rejected: number;
  readonly failed: number;
}

/** The work of a connection between two readings. */
interface Sample {
  readonly client: ClientActivity;
  readonly commands: number;
  readonly sentBytes: number;
  readonly receivedBytes: number;
}

/** The active connections of one pool. */
export interface Sender {
  readonly text: string;
  readonly connectionCount: number;
  readonly commands: number;
  readonly bytes: number;
  readonly samples: readonly Sample[];
}

export const scripts = /^(eval|fcall)/;
/** Much of the time of these commands is spent waiting, while others are served. */
export const waiting =
  /^(wait|waitaof|activity|info|save|migrate|(memory|client|config|group|cluster|hotkeys|backup)\|(?!usage).*)$/;

/** Returns the item with the largest figure, if that is above 0. */
export function largest<Item>(items: readonly Item[] | undefined, figure: (item: Item) => number): Item | undefined {
  return items?.filter((item) => figure(item) > 0).toSorted((a, b) => figure(b) - figure(a))[0];
}

export function ratio(part: number, whole: number): number {
  return whole > 0 ? part / whole : 0;
}

/** Returns the commands that were called, by descending time. */
export function commandUses(watch: Watch): CommandUse[] {
  const uses = watch.fields(/^cmdstat_/).map((field) => ({
    name: field.slice('cmdstat_'.length),
    calls: watch.increase([field, 'calls']),
    us: watch.increase([field, 'usec']),
    rejected: watch.increase([field, 'rejected_calls']),
    failed: watch.increase([field, 'failed_calls']),
  }));
  return uses.filter(({ calls, rejected, failed }) => calls + rejected + failed > 0).toSorted((a, b) => b.us - a.us);
}

/** Returns the commands whose time is work of this node. A forwarded command takes no time here. */
export function executedCommands(watch: Watch): CommandUse[] {
  return commandUses(watch).filter(({ name, calls, us }) => calls > 0 && us > 0 && !waiting.test(name));
}

/** Returns the node's own clients, and on a primary those of all members. Only notable connections are known. */
export function sendersOf(watch: Watch): Sender[] {
  const all = (watch.info.get('role') === 'master' ? watch.members : [watch.readings]).flatMap(samplesOf);
  return Array.from(
    Map.groupBy(all, ({ client }) => callerText(poolOf(client))),
    ([pool, samples]) => {
      const connectionCount = new Set(samples.map(({ client }) => `${client.id} ${client.address}`)).size;
      return {
        text: connectionCount === 1 ? callerText(samples[0]!.client) : pool,
        connectionCount,
        samples,
        commands: sum(samples.map(({ commands }) => commands)),
        bytes: sum(samples.map(({ sentBytes, receivedBytes }) => sentBytes + receivedBytes)),
      };
    },
  );
}

/**
 * Names the sender of `count` calls of a command. Readings have only each client's last command, so of several senders
 * this picks the one whose rate fits best.
 */
export function senderText(watch: Watch, command: string, count: number): string | undefined {
  const candidates = sendersOf(watch).flatMap(({ text, samples }) => {
    const seen = samples.filter(({ client, sentBytes }) => client.command === command && sentBytes > 0);
    // A client whose commands are all refused has a count of 0.
    const calls = sum(seen.map(({ commands }) => commands)) || count;
    const fit = (Math.min(calls, count) / Math.max(calls, count)) * (seen.length / samples.length);
    return seen.length === 0 ? [] : { text, fit };
  });
  const best = largest(candidates, ({ fit }) => fit);
  return best && `The likeliest sender is ${best.text}.`;
}

export function topCommandText(watch: Watch): string | undefined {
  const uses = executedCommands(watch);
  const totalUs = sum(uses.map(({ us }) => us));
  return uses[0] && `${commandText(uses[0].name)} takes ${percentText(uses[0].us / totalUs)} of the execution time.`;
}

export function topSenderText(watch: Watch, figure: 'commands' | 'bytes'): string | undefined {
  const senders = sendersOf(watch);
  const top = largest(senders, (sender) => sender[figure]);
  if (top === undefined) return undefined;
  const perSecond = top[figure] / watch.seconds;
  const rate = figure === 'bytes' ? bytesText(perSecond) : countText(perSecond, 'command');
  return `The busiest client is ${top.text}, with ${rate} a second.`;
}

/** Readers fill no memory, however much traffic they cause. */
export function topWriterText(watch: Watch): string | undefined {
  const perSecond = ({ samples }: Sender): number => sum(samples.map(({ sentBytes }) => sentBytes)) / watch.seconds;
  const top = largest(sendersOf(watch), perSecond);
  return top && `The most data comes from ${top.text}, with ${bytesText(perSecond(top))} a second.`;
}

export function topKeyText({ last }: Watch, figure: 'timeShare' | 'trafficShare'): string | undefined {
  const key = largest(last.hot, (each) => (Math.min(each.timeShare, each.trafficShare) >= 0.2 ? each[figure] : 0));
  const whole = figure === 'timeShare' ? 'execution time' : 'traffic';
  return key && `The key ${nameText(key.name)} has ${percentText(key[figure])} of the ${whole}.`;
}

function samplesOf(readings: readonly NodeActivity[]): Sample[] {
  const known = new Map(readings[0]!.clients?.notable.map((client) => [client.id, client]));
  const samples: Sample[] = [];
  for (const { clients, atMs } of readings.slice(1)) {
    for (const client of clients?.notable ?? []) {
      // The totals of an old connection that has just become notable are not of the watched time.
      const before = known.get(client.id) ?? (client.ageSeconds * 1000 > atMs - readings[0]!.atMs ? client : undefined);
      const gain = (field: 'commandCount' | 'sentBytes' | 'receivedBytes'): number =>
        (client[field] ?? 0) - (before?.[field] ?? 0);
      samples.push({
        client,
        commands: gain('commandCount'),
        sentBytes: gain('sentBytes'),
        receivedBytes: gain('receivedBytes'),
      });
      known.set(client.id, client);
    }
  }
  return samples.filter(
    ({ client, sentBytes, receivedBytes }) => sentBytes + receivedBytes > 0 && client.command !== 'activity',
  );
}
