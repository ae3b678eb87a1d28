/** CPU time: how busy the threads are, whether they get a core, and work that serves no application. */
import { rowsNamed } from '../info-fields.ts';
import {
  commandUses,
  largest,
  ratio,
  sendersOf,
  senderText,
  topCommandText,
  topKeyText,
  topSenderText,
} from '../shares.ts';
import { sum, type Watch } from '../watch.ts';
import { callerText, commandText, countText, percentText, sentences, timeText } from '../wording.ts';
import { burden, type Measurement, type Resource } from './resource.ts';

const threadKinds = [
  { code: 'main-thread-busy', rows: /^door$/, subject: 'the main thread is', remedy: 'raise io-threads if it is 1' },
  { code: 'doors-busy', rows: /^sockets\d+$/, subject: 'the I/O threads are', remedy: 'raise cores or io-threads' },
  { code: 'shards-busy', rows: /^worker\d+$/, subject: 'the workers are', remedy: 'raise cores or shards' },
];
/** Threads are near their limit from the first share on, and at it from the second, as for health. */
const [fullShare, limitShare] = [0.8, 0.9];
/** A client floods the node if it sends this share of the commands over a minority of the active connections. */
const floodShare = 0.8;
/** Shares of the wanted CPU time: the first explains slow requests. The second is always too little. */
const [scarceShare, starvedShare] = [0.5, 0.05];
const stalledShareMin = 0.1;
const inspections =
  /^(info|command(\|docs)?|client\|list|config\|.*|cluster\|(nodes|slots|shards)|memory\|(stats|prefixes))$/;
const inspectionShareMax = 0.2;

export const cpu: Resource = {
  name: 'CPU',
  utilization: [cores, threads, monitors, inspection],
  saturation: [runQueue, stalls],
  errors: [],
  trend: [],
  largestShare: (watch) =>
    sentences(topCommandText(watch), topKeyText(watch, 'timeShare'), topSenderText(watch, 'commands')),
  explains: ['slow-requests', ...threadKinds.map(({ code }) => code)],
};

function cores(watch: Watch): Measurement | [] {
  if (!watch.info.has('used_cpu_sys')) return [];
  const used = (watch.increase('used_cpu_sys') + watch.increase('used_cpu_user')) / watch.seconds;
  return { text: `${used.toFixed(2)}${watch.last.host ? ` of ${watch.last.host.cores}` : ''} cores are in use` };
}

function threads(watch: Watch): Measurement[] {
  return threadKinds
    .filter(({ rows }) => watch.fields(rows).length > 0)
    .map(({ code, rows, subject, remedy }) => {
      const share = watch.mean((info) => {
        const running = rowsNamed(info, rows).filter((row) => row.get('running') !== '0');
        return ratio(sum(running.map((row) => Number(row.get('busy_percent')))), 100 * running.length);
      });
      return {
        text: `${subject} ${percentText(share)} busy`,
        finding: share >= fullShare && {
          code,
          level: watch.isSlow || share >= limitShare || isFlooded(watch) ? burden(watch) : 'note',
          summary: `${subject} near the limit`,
          remedy: `Limit the client with commands-per-second-per-user, ${remedy}, or add nodes.`,
        },
      };
    });
}

function isFlooded(watch: Watch): boolean {
  const senders = sendersOf(watch);
  const top = largest(senders, ({ commands }) => commands);
  if (top === undefined || top.commands < floodShare * watch.increase('total_commands_processed')) return false;
  return 2 * top.connectionCount <= sum(senders.map(({ connectionCount }) => connectionCount));
}

function monitors(watch: Watch): Measurement | [] {
  const monitor = watch.readings
    .flatMap(({ clients }) => clients?.notable ?? [])
    .findLast(({ isMonitor }) => isMonitor);
  if (monitor === undefined) return [];
  return {
    text: `${countText(watch.perSecond('total_commands_processed'), 'command')} a second are copied for MONITOR`,
    finding: {
      code: 'monitor',
      level: burden(watch),
      summary: 'MONITOR slows every command down',
      cause: `Its client is ${callerText(monitor)}.`,
      remedy: `End it, or close it with CLIENT KILL ID ${monitor.id}.`,
    },
  };
}

function inspection(watch: Watch): Measurement | [] {
  const uses = commandUses(watch).filter(({ name, calls }) => inspections.test(name) && calls >= 5 * watch.seconds);
  const [top] = uses;
  if (top === undefined) return [];
  const share = sum(uses.map(({ us }) => us)) / watch.seconds / 1e6;
  return {
    text: `commands about the server take ${percentText(share)} of the time`,
    finding: share >= inspectionShareMax && {
      code: 'polling',
      level: burden(watch),
      summary: `${commandText(top.name)} is called ${Math.round(top.calls / watch.seconds)} times a second`,
      cause: sentences(senderText(watch, top.name, top.calls)),
      remedy: 'Poll less often, and use PING for health checks.',
    },
  };
}

function runQueue(watch: Watch): Measurement | [] {
  if (watch.last.cpu === undefined) return [];
  const { coreShare } = watch;
  const waitedShare = watch.timeShare((_, reading) => 1000 * (reading.cpu?.waitedMs ?? NaN));
  const isStarved = coreShare <= starvedShare && waitedShare >= 0.5 && watch.now('latency_target_ms') > 0;
  const isHarmful = watch.isSlow || isStarved;
  return {
    text: `threads waited for a core for ${percentText(1 - coreShare)} of the time in which they had work`,
    finding: coreShare <= scarceShare &&
      (isHarmful || waitedShare >= 0.1) && {
        code: 'cpu-starved',
        level: isHarmful ? 'slow' : 'note',
        summary: 'the server gets too little CPU time',
        cause: '',
        remedy: "Move other programs off its host, or raise its container's CPU limit.",
      },
  };
}

/** The latency of requests does not show a stall, during which they wait unread in the kernel. */
function stalls(watch: Watch): Measurement | [] {
  if (watch.last.host === undefined || watch.now('latency_target_ms') === 0) return [];
  const us = 1000 * watch.increase((_, { host }) => host?.stalledMs ?? NaN);
  return {
    text: us === 0 ? 'no stalls' : `the main thread stood still for ${timeText(us)}`,
    finding: us >= stalledShareMin * watch.seconds * 1e6 && {
      code: 'process-stalled',
      level: 'slow',
      summary: 'the process stalls',
      cause: '',
      remedy: 'Look for a CPU quota, swapping, a paused virtual machine, or a debugger or signal that stops it.',
    },
  };
}
