/** Finds what is wrong with the load of a node that was watched for some seconds: with its clients, its keys and its memory. */
import { formatBytesHuman } from '../base/memory-size.ts';
import { nameText, patternText } from '../base/name-text.ts';
import type { ClientActivity } from './activity.ts';
import type { Problem } from './problem.ts';
import type { Watch } from './watch.ts';
import { callerText, percentText } from './wording.ts';

type Finding = Omit<Problem, 'scope'> | false;

const unreadBytesMin = 256 * 1024;
const coreShareMin = 0.5;
const stormPerSecond = 100;
/** A key is hot with this share of both time and traffic, on a node that executes so many commands a second. */
const [hotShare, hotPerSecond] = [0.3, 1000];

export function loadProblems(watch: Watch): Problem[] {
  return [unreadOutput, slowSyncs, connectionStorm, eviction, hotKey, growth].map((find) => find(watch))
    .flatMap((found) => (found === false ? [] : { ...found, scope: 'node' as const }));
}

/** For a node whose requests are slow, or that others wait for. */
export function starvationProblems({ coreShare }: Watch): Problem[] {
  return coreShare > coreShareMin ? [] : [{
    code: 'cpu-starved', level: 'slow', scope: 'node', summary: 'the server gets too little CPU time',
    evidence: `Its threads waited for a core for ${percentText(1 - coreShare)} of the time in which they had work.`,
    detail: "Move other programs off its host, or raise its container's CPU limit.",
  }];
}

function unreadOutput(watch: Watch): Finding {
  // A client with a large reply is behind only for a moment. One that gets messages may read and still fall behind.
  const isStuck = ({ id, isListener, unreadBytes, receivedBytes }: ClientActivity): boolean => {
    const earlier = watch.first.clients?.notable.find((client) => client.id === id);
    return unreadBytes >= unreadBytesMin && (isListener ? unreadBytes >= (earlier?.unreadBytes ?? 0) : receivedBytes === earlier?.receivedBytes);
  };
  const [worst] = watch.last.clients?.notable.filter(isStuck).toSorted((a, b) => b.unreadBytes - a.unreadBytes) ?? [];
  const closedCount = watch.increase('client_output_buffer_limit_disconnections');
  const problem = { code: 'client-not-reading', level: 'warning' } as const;
  if (worst === undefined) {
    return closedCount > 0 && {
      ...problem, summary: 'clients were closed since they did not read', evidence: `${closedCount} reached client-output-buffer-limit.`,
      detail: "The server's log has their addresses. Make them read faster, or raise the limit.",
    };
  }
  return {
    ...problem, summary: worst.isListener ? 'a subscriber does not read its messages' : 'a client does not read its replies',
    evidence: `${formatBytesHuman(worst.unreadBytes)} wait for ${callerText(worst)}.`,
    detail: `Repair that client, or close it with CLIENT KILL ID ${worst.id}. client-output-buffer-limit bounds its memory.`,
  };
}

function slowSyncs(watch: Watch): Finding {
  const count = watch.increase('aof_delayed_fsync');
  return count > 0 && {
    code: 'slow-syncs', level: 'warning', summary: 'the disk is slow to sync', evidence: `aof_delayed_fsync has grown by ${count}.`,
    detail: 'A power failure could lose more than a second of writes. Find what else uses the disk, or move the data to a faster one.',
  };
}

function connectionStorm(watch: Watch): Finding {
  const perSecond = watch.perSecond('total_connections_received');
  const newest = [watch.first, watch.last].flatMap(({ clients }) => clients?.notable ?? [])
    .filter(({ ageSeconds, command }) => ageSeconds === 0 && command !== 'activity');
  const [commonest] = [...Map.groupBy(newest, ({ address }) => address.replace(/:\d+$/, ''))].toSorted(([, a], [, b]) => b.length - a.length);
  return perSecond >= stormPerSecond && {
    code: 'connection-storm', level: 'advice', summary: 'clients open a storm of connections',
    evidence: `${perSecond} came each second.${commonest === undefined ? '' : ` Most of the newest are from ${commonest[0]}.`}`,
    detail: 'Have clients keep their connections, and back off before they reconnect. connections-per-second-per-address limits them.',
  };
}

function eviction(watch: Watch): Finding {
  const { info, seconds } = watch;
  const count = watch.increase('evicted_keys');
  const limit = Number(info.get('maxmemory')) > 0 ? `maxmemory is ${info.get('maxmemory_human')}` : 'INFO databases has the limits';
  return count > 0 && {
    code: 'evicting', level: 'advice', summary: 'keys are evicted for want of memory',
    evidence: `${count} were evicted in ${Math.round(seconds)} seconds. ${info.get('used_memory_human')} are used, and ${limit}.`,
    detail: 'That is as it should be for a cache whose hit rate is good. Otherwise raise the limit; tessera memory shows what fills it.',
  };
}

function hotKey(watch: Watch): Finding {
  const perSecond = watch.perSecond('total_commands_processed') - watch.perSecond('total_forwarded_commands');
  const key = watch.last.hot?.find(({ timeShare, trafficShare }) => Math.min(timeShare, trafficShare) >= hotShare);
  return key !== undefined && perSecond >= hotPerSecond && {
    code: 'hot-key', level: 'advice', summary: `the key ${nameText(key.name)} is hot`,
    evidence: `It has ${percentText(key.timeShare)} of the time and ${percentText(key.trafficShare)} of the traffic of ${perSecond} commands a second.`,
    detail: 'One key uses one core at most. Cache it in the clients (CLIENT TRACKING), or split it over several keys.',
  };
}

function growth({ growth: found, prefix }: Watch): Finding {
  const sentence = prefix === undefined ? '' : ` Those of this prefix take ${formatBytesHuman(prefix.persistentBytes)} so far.`;
  return found !== undefined && {
    code: 'growing-prefix', level: 'advice',
    summary: prefix === undefined ? 'keys without expiry pile up'
      : `${patternText(prefix.pattern)} grows without expiry`,
    evidence: `Database ${found.db} gains ${Math.round(found.keysPerSecond)} keys without expiry each second.${sentence}`,
    detail: 'If they are not meant to stay, write them with an expiry. tessera keys --match PATTERN --expire SECONDS gives one to those that are there.',
  };
}
