/** The service as clients see it: how many commands there are, which take long, and which fail. */
import { nameText } from '../../base/name-text.ts';
import type { LoggedCommand } from '../activity.ts';
import { groupStateOf } from '../group-state.ts';
import { requestLatencyOf } from '../request-latency.ts';
import { type CommandUse, executedCommands, largest, scripts, senderText, topSenderText, waiting } from '../shares.ts';
import { sum, type Watch } from '../watch.ts';
import { bytesText, callerText, commandText, durationText, percentText, sentences, timeText } from '../wording.ts';
import { denials, errorReplies } from './error-replies.ts';
import { burden, type Finding, lastingCounter, type Measurement, recentSeconds, type Resource } from './resource.ts';

/** A command is costly if its calls take so long on average, and this share of the time together. */
const [costlyUs, costlyShare] = [1000, 0.05];
/** Shorter calls have to take a larger share. */
const [heavyUs, heavyShare] = [200, 0.25];
/** Repeated calls of this length are long on any host. A single one may have waited for a core. */
const surelyLongUs = 500_000;
/** KEYS, large requests and large replies are reported from so many calls on, whatever they have cost so far. */
const repeatsMin = 3;
const wholeReads = /^(get|dump|hgetall|hkeys|hvals|smembers|lrange|[xz](rev)?range(byscore|bylex)?|json\.get)$/;
/** Milliseconds are normal for these commands. */
const searches = /^(ft\.|vsim|vadd|ts\.m)/;
const remedies: Readonly<Record<string, string>> = {
  del: 'Use UNLINK, which frees large values in the background.',
  scan: 'Lower its COUNT, or keep the wanted keys in a set.',
  exec: 'Put fewer commands into each transaction.',
  publish: 'Use fewer patterns, or fewer subscribers for each channel.',
  debug: 'Forbid it with enable-debug-command no.',
};

export const commands: Resource = {
  name: 'commands',
  utilization: [(watch) => ({ text: `${watch.perSecond('total_commands_processed')} a second` })],
  saturation: [latency, (watch) => executedCommands(watch).flatMap((use) => cost(use, watch))],
  errors: [errorReplies, denials, lostAuditLines],
  trend: [earlierStall],
  largestShare: (watch) => sentences(topSenderText(watch, 'commands')),
  explains: [],
};

/** Health reports an audit log that is losing lines now (node-problems.ts). */
function lostAuditLines(watch: Watch): Measurement | readonly Measurement[] {
  if (/failing|losing/.test(watch.info.get('audit_status') ?? '')) return [];
  return lastingCounter('audit_lost_lines', {
    code: 'audit-losing',
    level: 'warning',
    summary: 'the audit log has lost lines',
    cause: '',
    remedy: 'Give audit-log a faster disk, or select less with audit-commands.',
  })(watch);
}

/** Health decides whether these are too many (request-latency.ts). */
function latency({ info, before }: Watch): Measurement | [] {
  const { targetUs, total } = requestLatencyOf(info, before);
  return targetUs === 0
    ? []
    : { text: `${total.slowCount} of ${total.count} requests took over ${timeText(targetUs)}` };
}

function cost(use: CommandUse, watch: Watch): Measurement | [] {
  const { name, calls, us } = use;
  const [slow = [], replies = [], requests = []] = (['slow', 'largeReplies', 'largeRequests'] as const).map((log) =>
    watch.logged(log).filter(({ command }) => command === name),
  );
  const isLong = isCostly(use, slow, watch);
  if (!isLong && (name === 'keys' ? calls : Math.max(replies.length, requests.length)) < repeatsMin) return [];

  const examples = [replies, requests].find(({ length }) => length > 0) ?? slow;
  const example = examples.find((entry) => !isReplicated(entry, watch)) ?? examples[0];
  const key =
    example === undefined
      ? watch.last.hot?.find((hot) => Math.min(hot.timeShare, hot.trafficShare) >= 0.5)?.name
      : example.key;
  const cause = sentences(
    slow[0] && `The longest took ${timeText(slow[0].figure)}: ${wordsText(slow[0])}.`,
    replies[0] && `The largest reply had ${bytesText(replies[0].figure)}.`,
    requests[0] && `The largest request had ${bytesText(requests[0].figure)}.`,
    example === undefined ? senderText(watch, name, calls) : originText(example, watch),
  );
  const time = `${timeText(us / calls)} on average and ${percentText(us / watch.seconds / 1e6)} of the time`;
  return {
    text: `${commandText(name)} ran ${calls === 1 ? 'once' : `${calls} times`}, for ${time}`,
    finding: {
      ...kindOf(name, key, isLong, replies.length > 0, requests.length > 0),
      level: isLong ? 'slow' : burden(watch),
      cause,
    },
  };
}

/** A replica's logs have its primary as the client. After a failover that may be any member. */
function isReplicated({ client: { address } }: LoggedCommand, { before }: Watch): boolean {
  const isMember = groupStateOf(before)?.members.some((member) => member.address === address);
  return isMember === true || address === `${before.get('master_host')}:${before.get('master_port')}`;
}

function originText(entry: LoggedCommand, watch: Watch): string {
  return isReplicated(entry, watch)
    ? `It was replicated from ${entry.client.address}.`
    : `A client that sends it is ${callerText(entry.client)}.`;
}

function kindOf(
  name: string,
  key: string | undefined,
  isLong: boolean,
  hasLargeReply: boolean,
  hasLargeRequest: boolean,
): Omit<Finding, 'level'> {
  const onKey = key === undefined ? '' : ` on the key ${nameText(key)}`;
  if (name === 'keys')
    return {
      code: 'keys-command',
      summary: 'KEYS goes through all keys while every shard waits',
      remedy: 'Use SCAN. ACL SETUSER with -keys forbids it at once.',
    };
  if (scripts.test(name) && isLong)
    return {
      code: 'long-script',
      summary: 'a long script holds its shards',
      remedy: 'Split its work over several calls, and declare all its keys.',
    };
  if (hasLargeRequest && !hasLargeReply)
    return {
      code: isLong ? 'slow-command' : 'large-write',
      summary: `${commandText(name)} carries very large requests${onKey}`,
      remedy: 'Send less in each call: compress or split large values.',
    };
  if (hasLargeReply || wholeReads.test(name)) {
    return {
      code: 'large-read',
      summary: `${key === undefined ? 'a large key' : `the large key ${nameText(key)}`} is read whole`,
      remedy: 'Read it in pieces, as with HSCAN, SSCAN, ZSCAN or a range, or split it over several keys.',
    };
  }
  return {
    code: 'slow-command',
    summary: `${commandText(name)} takes long${onKey}`,
    remedy: remedies[name] ?? 'Give each call fewer keys or elements.',
  };
}

/** Time without a core is taken off, since it makes any command look long. */
function isCostly({ name, calls, us }: CommandUse, slow: readonly LoggedCommand[], watch: Watch): boolean {
  if (searches.test(name) && !watch.isSlow) return false;
  const { coreShare } = watch;
  const [watchedUs, ranUs] = [watch.seconds * 1e6, us * coreShare];
  if (ranUs / calls >= costlyUs && ranUs >= costlyShare * watchedUs) return true;
  if (ranUs / calls >= heavyUs && ranUs >= heavyShare * watchedUs && !scripts.test(name)) return true;
  // A few long calls may hide among many short ones, above all with scripts, which share their command.
  const loggedUsMin = (scripts.test(name) ? 10 : 30) * costlyUs;
  const repeats = slow.filter(({ figure }) => figure >= surelyLongUs).length > 1;
  const logged = slow.map(({ figure }) => (repeats && figure >= surelyLongUs ? figure : figure * coreShare));
  return sum(logged.filter((each) => each >= loggedUsMin)) >= costlyShare * watchedUs;
}

function earlierStall(watch: Watch): Measurement | [] {
  const ageOf = ({ atSeconds }: LoggedCommand): number => watch.now('server_time_usec') / 1e6 - atSeconds;
  const worst = largest(
    watch.first.slow?.filter((entry) => ageOf(entry) <= recentSeconds && !waiting.test(entry.command)),
    ({ figure }) => figure,
  );
  if (worst === undefined) return [];
  return {
    text: `the slow log has a call of ${timeText(worst.figure)} from ${durationText(ageOf(worst))} ago`,
    finding: worst.figure >= surelyLongUs && {
      code: 'slow-command',
      level: 'note',
      summary: 'a command took long before the watch',
      cause: `${isReplicated(worst, watch) ? 'The primary' : callerText(worst.client)} sent ${wordsText(worst)}.`,
      remedy: 'SLOWLOG GET shows more.',
    },
  };
}

function wordsText({ words }: LoggedCommand): string {
  return nameText(words.slice(0, 4).join(' '));
}
