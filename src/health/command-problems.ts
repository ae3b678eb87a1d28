/** Finds the commands that have held others up while a node was watched. The statistics tell how much, and the command logs who has sent them. */
import { formatBytesHuman } from '../base/memory-size.ts';
import { nameText } from '../base/name-text.ts';
import type { LoggedCommand } from './activity.ts';
import type { Problem } from './problem.ts';
import type { Watch } from './watch.ts';
import { callerText, percentText, timeText } from './wording.ts';

interface CommandUse {
  readonly name: string;
  readonly calls: number;
  readonly us: number;
}

/** A command is costly if its calls take so long on average, or are in the slow log, and this share of the time together. */
const [costlyUs, costlyShare] = [1000, 0.05];
/** A call of this length is long on any host. */
const surelyLongUs = 500_000;
/** KEYS and replies of a megabyte are reported from so many calls on, whatever they have cost so far. */
const repeatsMin = 3;
const scripts = /^(eval|fcall)/;
const wholeReads = /^(get|dump|hgetall|hkeys|hvals|smembers|lrange|[xz](rev)?range(byscore|bylex)?|json\.get)$/;
/** The time of these is spent waiting, while others are served. */
const waiting = /^(wait|waitaof|activity|info|save|migrate|(memory|client|config|group|cluster|hotkeys|backup)\|.*)$/;

export function commandProblems(watch: Watch): Problem[] {
  return [...watch.info.keys()].filter((field) => field.startsWith('cmdstat_'))
    .map((field) => ({ name: field.slice('cmdstat_'.length), calls: watch.increase(field, 'calls'), us: watch.increase(field, 'usec') }))
    // A forwarded command takes no time here.
    .filter(({ name, calls, us }) => calls > 0 && us > 0 && !waiting.test(name))
    .toSorted((a, b) => b.us - a.us)
    .flatMap((use) => problemOf(use, watch) ?? []);
}

function problemOf({ name, calls, us }: CommandUse, watch: Watch): Problem | undefined {
  const [slow = [], large = []] = (['slow', 'largeReplies'] as const).map((log) => watch.logged(log).filter(({ command }) => command === name));
  const watchedUs = watch.seconds * 1e6;
  const isCostly = longUsOf({ name, calls, us }, slow, watch.coreShare) >= costlyShare * watchedUs;
  if (!isCostly && (name === 'keys' ? calls : large.length) < repeatsMin) return undefined;

  const shown = name.replace('|', ' ').toUpperCase();
  const example = large[0] ?? slow[0];
  const sender = example?.client ?? watch.callers.find(({ command }) => command === name);
  const evidence = [
    `${shown} ran ${calls === 1 ? 'once' : `${calls} times`}, for ${timeText(us / calls)} on average and ${percentText(us / watchedUs)} of the time.`,
    slow[0] && `The longest took ${timeText(slow[0].figure)}: ${nameText(slow[0].words.slice(0, 4).join(' '))}.`,
    large[0] && `The largest reply had ${formatBytesHuman(large[0].figure)}.`,
    sender && `A client that sends it is ${callerText(sender)}.`,
  ].filter((sentence) => sentence !== undefined).join(' ');
  const found = (code: string, summary: string, detail: string): Problem =>
    ({ code, level: isCostly ? 'slow' : 'advice', scope: 'node', summary, evidence, detail });

  if (name === 'keys') {
    return found('keys-command', 'KEYS goes through all keys while every shard waits', 'Use SCAN. ACL SETUSER with -keys forbids it at once.');
  }
  if (scripts.test(name) && isCostly) {
    return found('long-script', 'a long script holds its shards', 'Split its work over several calls, and declare all its keys.');
  }
  if (large.length === 0 && !wholeReads.test(name)) {
    return found('slow-command', `${shown} takes long`, 'Give each call fewer keys or elements.');
  }
  const key = example === undefined ? watch.last.hot?.find(({ trafficShare }) => trafficShare >= 0.5)?.name : example.key;
  return found('large-read', `${key === undefined ? 'a large key' : `the large key ${nameText(key)}`} is read whole`,
    'Read it in pieces, as with HSCAN, SSCAN, ZSCAN or a range, or split it over several keys.');
}

/** Returns the time of a command's long calls. Time without a core is taken off, since it makes any command look long. */
function longUsOf({ name, calls, us }: CommandUse, slow: readonly LoggedCommand[], coreShare: number): number {
  const ofAll = (us * coreShare) / calls >= costlyUs ? us * coreShare : 0;
  // A few long calls may hide among many short ones, above all with scripts, which share their command.
  const loggedUsMin = (scripts.test(name) ? 10 : 100) * costlyUs;
  const logged = slow.map(({ figure }) => (figure >= surelyLongUs ? figure : figure * coreShare)).filter((each) => each >= loggedUsMin);
  return Math.max(ofAll, logged.reduce((sum, each) => sum + each, 0));
}
